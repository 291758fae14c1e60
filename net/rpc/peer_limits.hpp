// Bounds the cost of a peer that takes no answers, never finishes its calls, or sends large ones.
// The RPC system bounds none of that: it keeps a call's state (about 4 KiB) until the peer ends the
// call. A stranger, who has not logged in, may send nothing large.
#pragma once

#include "net/transport/rpc_connection.hpp"
#include "storage/model/memory_pool.hpp"

#include <chrono>
#include <unordered_set>

namespace waybill::rpc {

class peer_limits final : public peer_guard {
public:
  struct options {
    std::size_t calls_max = 0;   ///< that the peer has not ended; one more closes the connection
    std::uint64_t bytes_max = 0; ///< of a message
    /// Large calls wait for it before they are read. They wait only for other calls to be read,
    /// never for a commit, so the connection's acks are not held up for long.
    std::shared_ptr<memory_pool> memory;
    std::function<bool()> has_logged_in;
  };

  /// `timer` outlives this.
  peer_limits(kj::Timer& timer, options given) : timer_{timer}, options_{std::move(given)} {}

private:
  std::uint64_t next_bytes_max() override;
  kj::Promise<std::size_t> read_large(std::size_t bytes, piece_reader read) override;
  void received(capnp::rpc::Message::Reader message, const message_output& output) override;
  void sending(capnp::rpc::Message::Builder message, const message_output& output) override;
  void drained() override { ahead_ = unread_answers_ = 0; }
  void input_ended() override { large_call_.resize(0); }

  [[nodiscard]] bool is_stranger();
  void open_call(std::uint32_t question);
  [[nodiscard]] kj::Promise<std::size_t> reserve_and_read(std::size_t bytes, piece_reader read,
                                                          std::chrono::milliseconds retry);
  [[nodiscard]] kj::Promise<std::size_t> fail_if_stalled();

  kj::Timer& timer_;
  const options options_;
  memory_reservation large_call_{memory_account{options_.memory}};
  bool is_known_ = false;                        ///< the peer has logged in once
  std::unordered_set<std::uint32_t> calls_;      ///< the questions that the peer has not finished
  std::unordered_set<std::uint32_t> unanswered_; ///< a stranger's calls, and administrative ones
  std::size_t unread_answers_ = 0;               ///< to such calls, in the backlog
  std::size_t ahead_ = 0;                        ///< messages read since there is a backlog
};

} // namespace waybill::rpc
