// Carries the messages of the RPC system, at both ends of a client's connection, with few system
// calls. Each write costs a pass through the network's layers and wakes the peer. So messages that
// wait in line are written together, and one that nobody waits for goes with the next.
#pragma once

#include "net/waybill.capnp.h"

#include <capnp/message.h>
#include <capnp/rpc-twoparty.h>
#include <capnp/rpc.capnp.h>
#include <capnp/serialize-async.h>
#include <kj/async-io.h>
#include <kj/timer.h>

#include <algorithm>
#include <string>
#include <utility>

namespace waybill {

/// Keeps the order and the bytes of messages. Loop thread only.
class message_line final : public capnp::MessageStream, private kj::AsyncOutputStream {
public:
  using segments = kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>;
  /// No message is held for longer.
  static constexpr auto held_span_max = 10 * kj::MILLISECONDS;
  /// So many that may wait are written at once: half of the deliveries that a node leaves
  /// unanswered, so that it never stops for held answers.
  static constexpr unsigned unhurried_max = 4;
  static constexpr std::size_t held_bytes_max = 16u << 10;

  /// `socket` and `timer` must outlive the line.
  message_line(kj::AsyncIoStream& socket, kj::Timer& timer, capnp::rpc::twoparty::Side side)
      : socket_{socket}, timer_{timer}, side_{side} {}
  /// Held messages go as far as the socket takes them at once, as they would have without the wait.
  ~message_line() {
    if (!held_.empty())
      kj::runCatchingExceptions([this] { (void)write_with_held(nullptr); });
  }
  message_line(const message_line&) = delete;
  message_line& operator=(const message_line&) = delete;
  /// Names the network that writes here. Its queue tells whether more is about to come.
  void serve(capnp::TwoPartyVatNetwork& network) { network_ = &network; }
  /// Whether that network has messages queued for this line.
  [[nodiscard]] bool has_queued() const { return network_ && network_->getCurrentQueueCount() > 0; }

  /// Messages are read through `input` instead of from the socket. It must outlive the line.
  void read_from(kj::AsyncInputStream& input) { input_ = &input; }

  kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>
  tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd>, capnp::ReaderOptions options,
                 kj::ArrayPtr<capnp::word> scratch) override {
    return capnp::tryReadMessage(*input_, options, scratch)
        .then([](kj::Maybe<kj::Own<capnp::MessageReader>>&& read) {
          return read.map([](kj::Own<capnp::MessageReader>& reader) {
            return capnp::MessageReaderAndFds{kj::mv(reader), nullptr};
          });
        });
  }

  kj::Promise<void> writeMessage(kj::ArrayPtr<const int>, segments message) override {
    note(message);
    kj::AsyncOutputStream& out = *this;
    return capnp::writeMessage(out, message);
  }

  /// Cap'n Proto 1 writes every message this way, also a single one.
  kj::Promise<void> writeMessages(kj::ArrayPtr<segments> messages) override {
    for (const auto each : messages)
      note(each);
    kj::AsyncOutputStream& out = *this;
    return capnp::writeMessages(out, messages);
  }

  kj::Maybe<int> getSendBufferSize() override {
    return capnp::AsyncIoMessageStream{socket_}.getSendBufferSize();
  }

  kj::Promise<void> end() override {
    return write_now(nullptr).then([this] { socket_.shutdownWrite(); });
  }

private:
  using pieces = kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>>;

  /// `Finish` only frees what the peer keeps of a call. A client's answers say nothing but that a
  /// delivery has come.
  [[nodiscard]] bool may_wait(segments message) const {
    capnp::SegmentArrayMessageReader reader{message};
    const auto root = reader.getRoot<capnp::AnyStruct>();
    if (const auto frame = root.as<wire::StreamFrame>(); frame.getMarker() == wire::STREAM_MARKER)
      return frame.isDelivered();
    const auto what = root.as<capnp::rpc::Message>();
    return what.isFinish() || (what.isReturn() && side_ == capnp::rpc::twoparty::Side::CLIENT);
  }

  void note(segments message) {
    if (is_awaited_ || !may_wait(message) || ++unhurried_ >= unhurried_max)
      is_awaited_ = true;
  }

  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    auto one = kj::heapArray<kj::ArrayPtr<const kj::byte>>(1);
    one[0] = kj::arrayPtr(static_cast<const kj::byte*>(bytes), size);
    auto written = write(one);
    return written.attach(kj::mv(one));
  }

  kj::Promise<void> write(pieces message) override {
    auto bytes = held_.size();
    for (const auto each : message)
      bytes += each.size();
    const bool is_more_due = network_ && network_->getCurrentQueueCount() > 1;
    if ((is_awaited_ && !is_more_due) || bytes > held_bytes_max)
      return write_now(message);
    if (is_overdue_)
      return after_overdue().then([this, message] { return write(message); });
    if (held_.empty())
      overdue_ = timer_.afterDelay(held_span_max)
                     .then([this] {
                       is_overdue_ = true;
                       return write_with_held(nullptr);
                     })
                     .eagerlyEvaluate(nullptr);
    for (const auto each : message)
      held_.append(each.asChars().begin(), each.size());
    return kj::READY_NOW;
  }

  kj::Promise<void> write_now(pieces message) {
    if (is_overdue_)
      return after_overdue().then([this, message] { return write_now(message); });
    overdue_ = nullptr;
    return write_with_held(message);
  }

  /// A stream takes one write at a time. If that of the timer has failed, the next one fails.
  kj::Promise<void> after_overdue() {
    is_overdue_ = false;
    return kj::mv(overdue_);
  }

  kj::Promise<void> write_with_held(pieces message) {
    is_awaited_ = false;
    unhurried_ = 0;
    if (held_.empty())
      return message.size() == 0 ? kj::READY_NOW : socket_.write(message);
    auto held = kj::heap(std::exchange(held_, {}));
    auto all = kj::heapArray<kj::ArrayPtr<const kj::byte>>(message.size() + 1);
    all[0] = kj::arrayPtr(held->data(), held->size()).asBytes();
    std::copy(message.begin(), message.end(), all.begin() + 1);
    auto written = socket_.write(all);
    return written.attach(kj::mv(all), kj::mv(held));
  }

  kj::Promise<void> whenWriteDisconnected() override { return socket_.whenWriteDisconnected(); }

  kj::AsyncIoStream& socket_;
  kj::AsyncInputStream* input_ = &socket_;
  kj::Timer& timer_;
  const capnp::rpc::twoparty::Side side_;
  capnp::TwoPartyVatNetwork* network_ = nullptr;
  std::string held_;        ///< whole messages that are not written yet
  unsigned unhurried_ = 0;  ///< messages that may wait, since the last write
  bool is_awaited_ = false; ///< the peer waits for a message that is not written yet
  bool is_overdue_ = false; ///< `overdue_` is no longer a wait but a write, which may have ended
  kj::Promise<void> overdue_ = nullptr;
};

} // namespace waybill
