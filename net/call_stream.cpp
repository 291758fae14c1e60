// Sends frames, and passes those of the peer to their targets and callers.
#include "net/call_stream.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t frame_head_words = 8, usual_answer_words = 16;
/// What a call counts as at least, for the state that it has in the node.
constexpr std::size_t streamed_call_bytes_min = 1u << 10;

kj::Exception stream_ended() { return KJ_EXCEPTION(DISCONNECTED, "the connection was closed"); }

/// A missing outcome would read as `ok`.
bool answers(wire::StreamFrame::Reader frame, wire::StreamFrame::Which call) {
  if (call == wire::StreamFrame::DELIVER)
    return frame.isDelivered();
  return call == wire::StreamFrame::ACK ? frame.hasSettled() : frame.hasConfirm();
}

/// The reference is not kept, because the network ends only when nobody holds its connection.
capnp::TwoPartyVatNetworkBase::Connection& connection_of(capnp::TwoPartyVatNetwork& network) {
  using side = capnp::rpc::twoparty::Side;
  capnp::MallocMessageBuilder message{frame_head_words};
  auto peer = message.initRoot<capnp::rpc::twoparty::VatId>();
  peer.setSide(network.getSide() == side::SERVER ? side::CLIENT : side::SERVER);
  auto found = network.connect(peer);
  return *KJ_ASSERT_NONNULL(found);
}

} // namespace

call_stream::responder::responder(std::shared_ptr<call_stream> over, wire::StreamFrame::Reader call,
                                  std::size_t bytes)
    : over_{std::move(over)}, call_{call.getCall()}, bytes_{
                                                         std::max(bytes, streamed_call_bytes_min)} {
  over_->unanswered_bytes_ += bytes_;
}

call_stream::responder::~responder() {
  if (over_)
    answer([](wire::StreamFrame::Builder frame) { frame.setFailed(); });
}

void call_stream::responder::answer(frame_writer write) {
  const auto over = std::exchange(over_, nullptr);
  over->unanswered_bytes_ -= bytes_;
  if (auto reader = kj::mv(over->paused_reader_); reader.get() != nullptr)
    reader->fulfill();
  over->send(usual_answer_words, [&](wire::StreamFrame::Builder frame) {
    frame.setCall(call_);
    if (kj::runCatchingExceptions([&] { write(frame); }) != nullptr)
      frame.setFailed();
  });
}

call_stream::target::target(std::shared_ptr<call_stream> over, handler on_call)
    : over_{std::move(over)}, id_{++over_->last_target_} {
  over_->targets_.emplace(id_, std::move(on_call));
}

kj::Promise<call_stream::response> call_stream::remote::call(std::size_t words,
                                                             frame_writer write) const {
  if (!over->network_)
    return stream_ended();
  auto answer = kj::newPromiseAndFulfiller<response>();
  over->send(words, [&](wire::StreamFrame::Builder frame) {
    frame.setCall(++over->last_call_);
    frame.setTarget(id);
    write(frame);
    over->calls_.emplace(over->last_call_, pending_call{frame.which(), kj::mv(answer.fulfiller)});
  });
  return kj::mv(answer.promise);
}

std::shared_ptr<void> call_stream::connect(capnp::TwoPartyVatNetwork& network) {
  network_ = &network;
  return {nullptr, [self = shared_from_this()](void*) {
            self->network_ = nullptr;
            self->paused_reader_ = nullptr;
            for (auto& [number, each] : std::exchange(self->calls_, {}))
              each.caller->reject(stream_ended());
          }};
}

void call_stream::send(std::size_t words, frame_writer write) {
  if (!network_)
    return;
  if (!connection_)
    connection_ = &connection_of(*network_);
  auto message = connection_->newOutgoingMessage(static_cast<unsigned>(words + frame_head_words));
  auto frame = message->getBody().initAs<wire::StreamFrame>();
  frame.setMarker(wire::STREAM_MARKER);
  write(frame);
  // It throws once the RPC system has shut the connection down, which its owner learns anyway.
  kj::runCatchingExceptions([&] { message->send(); });
}

kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>
call_stream::tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd> descriptors, capnp::ReaderOptions options,
                            kj::ArrayPtr<capnp::word> /*scratch*/) {
  using next_message = kj::Maybe<capnp::MessageReaderAndFds>;
  if (unanswered_bytes_ > unanswered_bytes_max_) {
    auto answered = kj::newPromiseAndFulfiller<void>();
    paused_reader_ = kj::mv(answered.fulfiller);
    return answered.promise.then(
        [this, descriptors, options] { return tryReadMessage(descriptors, options, nullptr); });
  }
  return inner_.tryReadMessage(descriptors, options, nullptr)
      .then([this, descriptors, options](next_message&& read) -> kj::Promise<next_message> {
        KJ_IF_MAYBE (message, read) {
          const auto frame = message->reader->getRoot<wire::StreamFrame>();
          if (frame.getMarker() != wire::STREAM_MARKER)
            return kj::mv(read);
          take(frame, kj::mv(message->reader));
          // In a later turn, so that what the frame has caused comes before the next system call.
          return kj::evalLater([this, descriptors, options] {
            return tryReadMessage(descriptors, options, nullptr);
          });
        }
        return kj::mv(read);
      });
}

void call_stream::take(wire::StreamFrame::Reader frame, kj::Own<capnp::MessageReader> message) {
  if (frame.getTarget() != 0) {
    const auto found = targets_.find(frame.getTarget());
    KJ_REQUIRE(found != targets_.end(), "a StreamFrame names a target that is not open");
    const auto bytes = message->sizeInWords() * sizeof(capnp::word);
    return found->second(frame, std::make_shared<responder>(shared_from_this(), frame, bytes));
  }
  const auto found = calls_.extract(frame.getCall());
  KJ_REQUIRE(!found.empty(), "a StreamFrame answers a call that was not made");
  if (auto& [kind, caller] = found.mapped(); answers(frame, kind))
    caller->fulfill({frame, kj::mv(message)});
  else
    caller->reject(KJ_EXCEPTION(FAILED, "the call has ended without an outcome"));
}

} // namespace waybill
