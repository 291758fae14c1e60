// Cap'n Proto reads a message's body with one call, into memory that it has not touched yet.
#include "net/rpc/budgeted_input.hpp"

#include "storage/model/backoff.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

/// Smaller calls are read at once, and larger ones in pieces of at least this size.
constexpr std::size_t input_piece_bytes = 64u << 10;
constexpr backoff input_retries{std::chrono::milliseconds{2}, std::chrono::milliseconds{128}};
constexpr auto input_stall_timeout = 5 * kj::SECONDS;

class reserving_stream final : public kj::AsyncInputStream {
public:
  reserving_stream(kj::AsyncInputStream& socket, kj::Timer& timer, memory_account account)
      : socket_{socket}, timer_{timer}, account_{std::move(account)} {}

  kj::Promise<std::size_t> tryRead(void* buffer, std::size_t least, std::size_t most) override {
    if (least <= input_piece_bytes)
      return socket_.tryRead(buffer, least, most);
    return reserve_and_read({static_cast<kj::byte*>(buffer), least}, input_retries.first);
  }

private:
  kj::Promise<std::size_t> reserve_and_read(kj::ArrayPtr<kj::byte> into,
                                            std::chrono::milliseconds retry) {
    memory_reservation memory{account_};
    if (!memory.try_resize(into.size()))
      return timer_.afterDelay(retry.count() * kj::MILLISECONDS).then([this, into, retry] {
        return reserve_and_read(into, input_retries.after(retry));
      });
    return read_rest(into, 0).exclusiveJoin(fail_if_stalled()).attach(kj::mv(memory));
  }

  kj::Promise<std::size_t> read_rest(kj::ArrayPtr<kj::byte> into, std::size_t done) {
    const auto rest = into.size() - done, piece = std::min(rest, input_piece_bytes);
    return socket_.tryRead(into.begin() + done, piece, rest)
        .then([this, into, done, rest, piece](std::size_t count) -> kj::Promise<std::size_t> {
          ++pieces_;
          if (count < piece || count == rest)
            return done + count;
          return read_rest(into, done + count);
        });
  }

  kj::Promise<std::size_t> fail_if_stalled() {
    return timer_.afterDelay(input_stall_timeout)
        .then([this, pieces = pieces_,
               denials = account_.pool().denials.load()]() -> kj::Promise<std::size_t> {
          if (pieces == pieces_ && denials != account_.pool().denials)
            return KJ_EXCEPTION(DISCONNECTED,
                                "an incomplete call holds memory that other clients need");
          return fail_if_stalled();
        });
  }

  kj::AsyncInputStream& socket_;
  kj::Timer& timer_;
  const memory_account account_;
  std::uint64_t pieces_ = 0; ///< read so far
};

} // namespace

kj::Own<kj::AsyncInputStream> budgeted_input(kj::AsyncInputStream& socket, kj::Timer& timer,
                                             std::shared_ptr<memory_pool> pool) {
  return kj::heap<reserving_stream>(socket, timer, memory_account{std::move(pool)});
}

} // namespace waybill::rpc
