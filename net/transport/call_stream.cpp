// Sends frames, and passes those of the peer to their targets and callers.
#include "net/transport/call_stream.hpp"

#include "net/transport/rpc_connection.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <array>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t frame_head_words = 8, usual_answer_words = 16;
/// What a call counts as at least, for the state that it has in the node.
constexpr std::size_t streamed_call_bytes_min = 1u << 10;

/// A missing outcome would read as `ok`. @throws kj::Exception: a confirm is malformed
bool answers(wire::StreamFrame::Reader frame, wire::StreamFrame::Which call) {
  if (call == wire::StreamFrame::DELIVER)
    return frame.isDelivered();
  if (frame.isConfirm())
    static_cast<void>(frame.getConfirm());
  return call == wire::StreamFrame::ACK ? frame.hasSettled() : frame.hasConfirm();
}

} // namespace

kj::Exception stream_ended() { return KJ_EXCEPTION(DISCONNECTED, "the connection was closed"); }

template <class Write>
void call_stream::send(std::size_t words, Write write) {
  if (connection_ == nullptr)
    return;
  // A builder leaves its first segment zeroed again.
  static thread_local std::array<std::uint64_t, 256> scratch{};
  words += frame_head_words;
  auto message = words <= scratch.size()
                     ? capnp::MallocMessageBuilder{kj::arrayPtr(
                           reinterpret_cast<capnp::word*>(scratch.data()), scratch.size())}
                     : capnp::MallocMessageBuilder{static_cast<unsigned>(words)};
  auto frame = message.initRoot<wire::StreamFrame>();
  frame.setMarker(wire::STREAM_MARKER);
  write(frame);
  connection_->send(message, frame.isDelivered() ? message_output::urgency::may_wait
                                                 : message_output::urgency::awaited);
}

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
  over->send(usual_answer_words, [&](wire::StreamFrame::Builder frame) {
    frame.setCall(call_);
    try {
      write(frame);
    } catch (...) {
      frame.setFailed();
    }
  });
}

call_stream::target::target(std::shared_ptr<call_stream> over, handler on_call)
    : over_{std::move(over)}, id_{++over_->last_target_} {
  over_->targets_.emplace(id_, std::move(on_call));
}

shared_bytes call_stream::target::keep(std::string_view part) const {
  return over_->connection_->input_.take(part);
}

void call_stream::remote::call(std::size_t words, frame_writer write, response_handler then) const {
  if (over->connection_ == nullptr) {
    const auto why = stream_ended();
    return then({}, &why);
  }
  over->send(words, [&](wire::StreamFrame::Builder frame) {
    frame.setCall(++over->last_call_);
    frame.setTarget(id);
    write(frame);
    over->calls_.emplace(over->last_call_, pending_call{frame.which(), std::move(then)});
  });
}

kj::Promise<call_stream::response> call_stream::remote::call(std::size_t words,
                                                             frame_writer write) const {
  auto answer = kj::newPromiseAndFulfiller<response>();
  const auto caller = std::make_shared<decltype(answer.fulfiller)>(kj::mv(answer.fulfiller));
  call(words, kj::mv(write),
       [caller](wire::StreamFrame::Reader frame, const kj::Exception* failure) {
         if (failure != nullptr)
           (*caller)->reject(kj::cp(*failure));
         else
           (*caller)->fulfill(frame.isDelivered() ? kj::heap<wire::StreamFrame::Reader>()
                                                  : capnp::clone(frame));
       });
  return kj::mv(answer.promise);
}

void call_stream::disconnect() {
  connection_ = nullptr;
  const auto why = stream_ended();
  for (const auto& [number, each] : std::exchange(calls_, {}))
    each.then({}, &why);
}

void call_stream::take(wire::StreamFrame::Reader frame, std::size_t bytes) {
  if (frame.getTarget() != 0) {
    const auto found = targets_.find(frame.getTarget());
    KJ_REQUIRE(found != targets_.end(), "a StreamFrame names a target that is not open");
    return found->second(frame, std::make_shared<responder>(shared_from_this(), frame, bytes));
  }
  const auto found = calls_.find(frame.getCall());
  KJ_REQUIRE(found != calls_.end(), "a StreamFrame answers a call that was not made");
  const bool has_outcome =
      answers(frame, found->second.kind); // if it throws, `disconnect` ends the call
  const auto then = std::move(calls_.extract(found).mapped().then);
  if (has_outcome)
    return then(frame, nullptr);
  const auto why = KJ_EXCEPTION(FAILED, "the call has ended without an outcome");
  then({}, &why);
}

} // namespace waybill
