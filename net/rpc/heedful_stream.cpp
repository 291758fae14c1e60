// Counts a peer's calls and answers, and pauses reading when the peer is too far ahead.
#include "net/rpc/heedful_stream.hpp"

#include <capnp/message.h>
#include <kj/debug.h>

namespace waybill::rpc {

bool heedful_stream::is_stranger() {
  is_known_ = is_known_ || has_logged_in_();
  return !is_known_;
}

kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>
heedful_stream::tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd> descriptors,
                               capnp::ReaderOptions options, kj::ArrayPtr<capnp::word> scratch) {
  if (must_wait()) {
    auto waiting = kj::newPromiseAndFulfiller<void>();
    reader_ = kj::mv(waiting.fulfiller);
    return waiting.promise.then([this, descriptors, options, scratch] {
      return tryReadMessage(descriptors, options, scratch);
    });
  }
  options.traversalLimitInWords =
      (is_stranger() ? stranger_bytes_max : bytes_max_) / sizeof(capnp::word);
  return inner_.tryReadMessage(descriptors, options, scratch)
      .then([this](kj::Maybe<capnp::MessageReaderAndFds>&& read) {
        KJ_IF_MAYBE (message, read)
          count(*message->reader);
        return kj::mv(read);
      });
}

void heedful_stream::count(capnp::MessageReader& message) {
  if (writing_)
    ++ahead_;
  const auto what = message.getRoot<capnp::rpc::Message>();
  switch (what.which()) {
  case capnp::rpc::Message::CALL:
    if (is_stranger())
      asked_ = what.getCall().getQuestionId();
    [[fallthrough]];
  case capnp::rpc::Message::BOOTSTRAP:
    KJ_REQUIRE(++calls_ <= calls_max_,
               "the unfinished calls need more memory than net.connection-bytes-max allows");
    KJ_REQUIRE(calls_ <= stranger_calls_max || !is_stranger(),
               "too many unfinished calls from a peer that has not logged in");
    break;
  case capnp::rpc::Message::FINISH:
    calls_ -= calls_ > 0 ? 1 : 0; // the RPC system disconnects a peer that finishes an unknown call
    break;
  default:
    break;
  }
}

kj::Promise<void>
heedful_stream::writeMessage(kj::ArrayPtr<const int> descriptors,
                             kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments) {
  look_for_answer(segments);
  return watch(inner_.writeMessage(descriptors, segments));
}

kj::Promise<void> heedful_stream::writeMessages(
    kj::ArrayPtr<kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>> messages) {
  for (const auto each : messages)
    look_for_answer(each);
  return watch(inner_.writeMessages(messages));
}

/// Notes whether this message is the answer that a stranger waits for.
void heedful_stream::look_for_answer(kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> message) {
  if (!asked_)
    return;
  capnp::SegmentArrayMessageReader reader{message};
  const auto what = reader.getRoot<capnp::rpc::Message>();
  if (what.isReturn() && what.getReturn().getAnswerId() == *asked_)
    asked_.reset();
}

kj::Promise<void> heedful_stream::watch(kj::Promise<void> written) {
  writing_ = true;
  return written.then(
      [this] {
        writing_ = false;
        // Runs after all due events: any other waiting answer is being written by then.
        looking_ = kj::evalLast([this] {
                     if (!writing_)
                       resume();
                   }).eagerlyEvaluate(nullptr);
      },
      [this](kj::Exception&& e) {
        writing_ = false;
        resume(); // reading tells the connection's end
        kj::throwFatalException(kj::mv(e));
      });
}

void heedful_stream::resume() {
  ahead_ = 0;
  if (reader_.get() == nullptr)
    return;
  auto waiting = kj::mv(reader_);
  waiting->fulfill();
}

} // namespace waybill::rpc
