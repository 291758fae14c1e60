// Streamed calls (`StreamFrame` in net/waybill.capnp), at both ends of a connection. They need none
// of the RPC system's tables, pipelines and `Finish` messages. Loop thread only.
#pragma once

#include "net/waybill.capnp.h"

#include <capnp/rpc-twoparty.h>
#include <kj/function.h>

#include <functional>
#include <memory>
#include <unordered_map>

namespace waybill {

/// Lies between the RPC system and its stream, and takes the frames out. Capabilities share it,
/// because they may outlive their connection.
class call_stream final : public capnp::MessageStream,
                          public std::enable_shared_from_this<call_stream> {
public:
  using frame_writer = kj::FunctionParam<void(wire::StreamFrame::Builder)>;
  using segments = kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>;

  /// Answers one call of the peer; with `failed`, if it is destroyed unused.
  class responder {
  public:
    responder(std::shared_ptr<call_stream> over, wire::StreamFrame::Reader call, std::size_t bytes);
    ~responder();
    responder(const responder&) = delete;
    responder& operator=(const responder&) = delete;
    /// @pre it is the first call
    void answer(frame_writer write);

  private:
    std::shared_ptr<call_stream> over_; ///< null: answered
    std::uint64_t call_;
    std::size_t bytes_;
  };
  /// The frame is valid during the call. An exception closes the connection.
  using handler = std::function<void(wire::StreamFrame::Reader, std::shared_ptr<responder>)>;

  /// Takes the peer's calls while it exists.
  class target {
  public:
    target(std::shared_ptr<call_stream> over, handler on_call);
    ~target() { over_->targets_.erase(id_); }
    target(const target&) = delete;
    target& operator=(const target&) = delete;
    [[nodiscard]] std::uint64_t id() const { return id_; }

  private:
    std::shared_ptr<call_stream> over_;
    std::uint64_t id_;
  };

  struct response {
    wire::StreamFrame::Reader frame;       ///< of the kind that answers the call
    kj::Own<capnp::MessageReader> message; ///< holds `frame`
  };

  /// A target of the peer. False: the peer takes no frames.
  struct remote {
    std::shared_ptr<call_stream> over;
    std::uint64_t id = 0;

    explicit operator bool() const { return id != 0; }
    /// Fails like an RPC call, with DISCONNECTED at the connection's end. It cannot be cancelled.
    /// @param words about what `write` needs
    [[nodiscard]] kj::Promise<response> call(std::size_t words, frame_writer write) const;
  };

  /// @param inner must outlive every read and write
  /// @param unanswered_bytes_max of the peer's calls; beyond it nothing is read
  call_stream(capnp::MessageStream& inner, std::uint64_t unanswered_bytes_max)
      : inner_{inner}, unanswered_bytes_max_{unanswered_bytes_max} {}

  /// Frames are sent through `network`, in order with its own messages, until the result is
  /// destroyed. That fails the calls that have no answer.
  [[nodiscard]] std::shared_ptr<void> connect(capnp::TwoPartyVatNetwork& network);

  kj::Promise<kj::Maybe<capnp::MessageReaderAndFds>>
  tryReadMessage(kj::ArrayPtr<kj::AutoCloseFd> descriptors, capnp::ReaderOptions options,
                 kj::ArrayPtr<capnp::word> scratch) override;
  kj::Promise<void> writeMessage(kj::ArrayPtr<const int> descriptors, segments message) override {
    return inner_.writeMessage(descriptors, message);
  }
  kj::Promise<void> writeMessages(kj::ArrayPtr<segments> messages) override {
    return inner_.writeMessages(messages);
  }
  kj::Maybe<int> getSendBufferSize() override { return inner_.getSendBufferSize(); }
  kj::Promise<void> end() override { return inner_.end(); }

private:
  struct pending_call {
    wire::StreamFrame::Which kind;
    kj::Own<kj::PromiseFulfiller<response>> caller;
  };

  void send(std::size_t words, frame_writer write);
  void take(wire::StreamFrame::Reader frame, kj::Own<capnp::MessageReader> message);

  capnp::MessageStream& inner_;
  const std::uint64_t unanswered_bytes_max_;
  capnp::TwoPartyVatNetwork* network_ = nullptr;                    ///< null: not connected
  capnp::TwoPartyVatNetworkBase::Connection* connection_ = nullptr; ///< a part of `network_`
  std::uint64_t last_target_ = 0, last_call_ = 0, unanswered_bytes_ = 0;
  std::unordered_map<std::uint64_t, handler> targets_;
  std::unordered_map<std::uint64_t, pending_call> calls_;
  kj::Own<kj::PromiseFulfiller<void>> paused_reader_;
};

} // namespace waybill
