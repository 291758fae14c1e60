// Counts a peer's calls and answers, and pauses reading when the peer is too far ahead.
#include "net/rpc/heedful_stream.hpp"

#include "net/waybill.capnp.h"

#include <capnp/any.h>
#include <capnp/message.h>
#include <kj/debug.h>

#include <algorithm>
#include <array>

namespace waybill::rpc {

namespace {

/// Cap'n Proto 1 sets `noFinishNeeded` in an answer without capabilities, and has no option against
/// that. The peer would then not finish the call, and it would count for ever. The flag is only a
/// hint, so it is cleared, in the RPC system's own buffer.
void require_finish([[maybe_unused]] message_line::segments message) {
#if CAPNP_VERSION_MAJOR >= 1
  capnp::SegmentArrayMessageReader reader{message};
  const auto what = reader.getRoot<capnp::rpc::Message>();
  if (!what.isReturn() || !what.getReturn().getNoFinishNeeded())
    return;
  constexpr unsigned flag_bit = 33; // of `Return` in rpc.capnp
  const auto fields = capnp::AnyStruct::Reader{what.getReturn()}.getDataSection();
  const_cast<kj::byte&>(fields[flag_bit / 8]) ^= 1u << flag_bit % 8;
#endif
}

/// Not the calls that open a producer or a subscription: a client may have thousands waiting.
bool is_administrative(capnp::rpc::Call::Reader call) {
  constexpr std::array<std::uint16_t, 3> opening{0, 1, 39}; // ordinals in waybill.capnp
  return call.getInterfaceId() == capnp::typeId<wire::Session>() &&
         std::ranges::find(opening, call.getMethodId()) == opening.end();
}

} // namespace

/// A stranger's call is answered before the next is read, because a client may send large calls
/// right after its login.
bool heedful_stream::must_wait() const {
  return (has_answers() && ahead_ >= ahead_max) ||
         unanswered_.size() >= (is_known_ ? unanswered_max : 1);
}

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
  if (has_answers())
    ++ahead_;
  const auto what = message.getRoot<capnp::rpc::Message>();
  switch (what.which()) {
  case capnp::rpc::Message::CALL:
    if (is_stranger() || is_administrative(what.getCall()))
      unanswered_.insert(what.getCall().getQuestionId());
    open_call(what.getCall().getQuestionId());
    break;
  case capnp::rpc::Message::BOOTSTRAP:
    open_call(what.getBootstrap().getQuestionId());
    break;
  case capnp::rpc::Message::FINISH:
    calls_.erase(what.getFinish().getQuestionId()); // Cap'n Proto 1 accepts an unknown question
    break;
  default:
    break;
  }
}

void heedful_stream::open_call(std::uint32_t question) {
  calls_.insert(question);
  KJ_REQUIRE(calls_.size() <= calls_max_,
             "the unfinished calls need more memory than net.connection-bytes-max allows");
  KJ_REQUIRE(calls_.size() <= stranger_calls_max || !is_stranger(),
             "too many unfinished calls from a peer that has not logged in");
}

kj::Promise<void>
heedful_stream::writeMessage(kj::ArrayPtr<const int> descriptors,
                             kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments) {
  look_for_answer(segments);
  require_finish(segments);
  return watch(inner_.writeMessage(descriptors, segments));
}

kj::Promise<void> heedful_stream::writeMessages(
    kj::ArrayPtr<kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>> messages) {
  for (const auto each : messages) {
    look_for_answer(each);
    require_finish(each);
  }
  return watch(inner_.writeMessages(messages));
}

void heedful_stream::look_for_answer(kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> message) {
  if (unanswered_.empty())
    return;
  capnp::SegmentArrayMessageReader reader{message};
  const auto what = reader.getRoot<capnp::rpc::Message>();
  if (what.isReturn())
    unanswered_.erase(what.getReturn().getAnswerId());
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
