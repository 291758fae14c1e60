// Counts a connection's messages, to bound the cost of a peer that takes no answers or never
// finishes its calls. The RPC system bounds neither. It keeps every answer until the peer takes it,
// and a call's state (about 4 KiB) until the peer ends the call. A stranger, who has not logged in,
// may send nothing large.
#pragma once

#include "net/message_line.hpp"

#include <capnp/rpc.capnp.h>
#include <capnp/serialize-async.h>
#include <kj/async-io.h>

#include <functional>
#include <unordered_set>

namespace waybill::rpc {

class heedful_stream final : public capnp::MessageStream {
public:
  /// @param line must outlive this
  /// @param calls_max calls that the peer has not ended; beyond it reading fails, which ends the
  /// connection
  /// @param bytes_max of a message that is read
  /// @param has_logged_in whether the peer is logged in at this moment
  heedful_stream(message_line& line, std::size_t calls_max, std::uint64_t bytes_max,
                 std::function<bool()> has_logged_in)
      : inner_{line}, calls_max_{calls_max}, bytes_max_{bytes_max}, has_logged_in_{
                                                                        std::move(has_logged_in)} {}

  kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>
  tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd> descriptors, capnp::ReaderOptions options,
                 kj::ArrayPtr<capnp::word> scratch) override;
  kj::Promise<void>
  writeMessage(kj::ArrayPtr<const int> descriptors,
               kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments) override;
  kj::Promise<void> writeMessages(
      kj::ArrayPtr<kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>> messages) override;
  kj::Maybe<int> getSendBufferSize() override { return inner_.getSendBufferSize(); }
  kj::Promise<void> end() override { return inner_.end(); }

private:
  /// Messages that are still read while answers wait for the peer.
  static constexpr std::size_t ahead_max = 200;
  /// Administrative calls that are not answered yet. Each may have a long answer, which the loop
  /// builds and keeps whether or not the peer reads it.
  static constexpr std::size_t unanswered_max = 200;
  /// The limit of a stranger's message: a login with the longest names has some 1,000 bytes.
  static constexpr std::uint64_t stranger_bytes_max = 16u << 10;
  static constexpr std::size_t stranger_calls_max = 16;

  /// Cap'n Proto 1 starts to write queued answers only when its loop has nothing else to do.
  [[nodiscard]] bool has_answers() const { return writing_ || inner_.has_queued(); }
  [[nodiscard]] bool must_wait() const;
  [[nodiscard]] bool is_stranger();
  void count(capnp::MessageReader& message);
  void open_call(std::uint32_t question);
  void look_for_answer(kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> message);
  kj::Promise<void> watch(kj::Promise<void> written);
  void resume();

  message_line& inner_;
  std::size_t calls_max_;
  std::uint64_t bytes_max_;
  std::function<bool()> has_logged_in_;
  bool is_known_ = false; ///< the peer has logged in once
  /// A stranger's calls, and administrative ones.
  std::unordered_set<std::uint32_t> unanswered_;
  std::unordered_set<std::uint32_t> calls_;    ///< the questions that the peer has not finished
  bool writing_ = false;                       ///< the RPC system writes one message at a time
  std::size_t ahead_ = 0;                      ///< read since the peer last had all its answers
  kj::Own<kj::PromiseFulfiller<void>> reader_; ///< waits for the peer; null: no reader waits
  kj::Promise<void> looking_ = nullptr;
};

} // namespace waybill::rpc
