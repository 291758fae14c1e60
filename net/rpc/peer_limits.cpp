// Counts a peer's calls and answers, and pauses reading when the peer is too far ahead.
#include "net/rpc/peer_limits.hpp"

#include "storage/model/backoff.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <array>

namespace waybill::rpc {

namespace {

/// Messages that are still read while answers wait for the peer.
constexpr std::size_t messages_ahead_max = 200;
/// Each may have a long answer, which the loop builds and keeps whether or not the peer reads it.
constexpr std::size_t administrative_calls_max = 200;
/// A login with the longest names has some 1,000 bytes.
constexpr std::uint64_t stranger_bytes_max = 16u << 10;
constexpr std::size_t stranger_calls_max = 16;

constexpr backoff input_retries{std::chrono::milliseconds{2}, std::chrono::milliseconds{128}};
constexpr auto input_stall_timeout = 5 * kj::SECONDS;

/// Not the calls that open a producer or a subscription: a client may have thousands waiting.
bool is_administrative(capnp::rpc::Call::Reader call) {
  constexpr std::array<std::uint16_t, 3> opening{0, 1, 39}; // ordinals in waybill.capnp
  return call.getInterfaceId() == capnp::typeId<wire::Session>() &&
         std::ranges::find(opening, call.getMethodId()) == opening.end();
}

} // namespace

bool peer_limits::is_stranger() {
  is_known_ = is_known_ || options_.has_logged_in();
  return !is_known_;
}

/// A stranger's call is answered before the next is read, because a client may send large calls
/// right after its login.
std::uint64_t peer_limits::next_bytes_max() {
  if (ahead_ >= messages_ahead_max ||
      unanswered_.size() + unread_answers_ >= (is_known_ ? administrative_calls_max : 1))
    return 0;
  return is_stranger() ? stranger_bytes_max : options_.bytes_max;
}

void peer_limits::received(capnp::rpc::Message::Reader message, const message_output& output) {
  large_call_.resize(0);
  if (output.has_backlog())
    ++ahead_;
  if (message.isCall()) {
    if (is_stranger() || is_administrative(message.getCall()))
      unanswered_.insert(message.getCall().getQuestionId());
    open_call(message.getCall().getQuestionId());
  } else if (message.isBootstrap()) {
    open_call(message.getBootstrap().getQuestionId());
  } else if (message.isFinish()) {
    calls_.erase(message.getFinish().getQuestionId()); // Cap'n Proto 1 accepts an unknown question
  }
}

void peer_limits::open_call(std::uint32_t question) {
  calls_.insert(question);
  KJ_REQUIRE(calls_.size() <= options_.calls_max,
             "the unfinished calls need more memory than net.connection-bytes-max allows");
  KJ_REQUIRE(calls_.size() <= stranger_calls_max || !is_stranger(),
             "too many unfinished calls from a peer that has not logged in");
}

void peer_limits::sending(capnp::rpc::Message::Builder message, const message_output& output) {
  if (!message.isReturn())
    return;
#if CAPNP_VERSION_MAJOR >= 1
  // With this hint the peer would not finish the call, which would then count for ever.
  message.getReturn().setNoFinishNeeded(false);
#endif
  if (unanswered_.erase(message.getReturn().getAnswerId()) > 0 && output.has_backlog())
    ++unread_answers_;
}

kj::Promise<std::size_t> peer_limits::read_large(std::size_t bytes, piece_reader read) {
  return reserve_and_read(bytes, std::move(read), input_retries.first);
}

kj::Promise<std::size_t> peer_limits::reserve_and_read(std::size_t bytes, piece_reader read,
                                                       std::chrono::milliseconds retry) {
  if (large_call_.try_resize(bytes))
    return read().exclusiveJoin(fail_if_stalled());
  return timer_.afterDelay(retry.count() * kj::MILLISECONDS)
      .then([this, bytes, read = std::move(read), retry] {
        return reserve_and_read(bytes, read, input_retries.after(retry));
      });
}

kj::Promise<std::size_t> peer_limits::fail_if_stalled() {
  return timer_.afterDelay(input_stall_timeout)
      .then([this, denials = options_.memory->denials.load()]() -> kj::Promise<std::size_t> {
        if (denials == options_.memory->denials)
          return fail_if_stalled();
        return KJ_EXCEPTION(DISCONNECTED,
                            "an incomplete call holds memory that other clients need");
      });
}

} // namespace waybill::rpc
