// Streamed calls (`StreamFrame` in net/waybill.capnp), at both ends of a connection. They need none
// of the RPC system's tables, pipelines and `Finish` messages. Loop thread only.
#pragma once

#include "net/waybill.capnp.h"
#include "storage/model/types.hpp"

#include <kj/function.h>

#include <functional>
#include <memory>
#include <unordered_map>

namespace waybill {

class rpc_connection;

/// The failure of calls and reads on a closed connection.
[[nodiscard]] kj::Exception stream_ended();

/// Capabilities share it, because they may outlive their connection.
class call_stream final : public std::enable_shared_from_this<call_stream> {
public:
  using frame_writer = kj::FunctionParam<void(wire::StreamFrame::Builder)>;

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
    /// For the handler: `message_input::take` of a part of its frame, which is invalid afterwards.
    [[nodiscard]] shared_bytes keep(std::string_view part) const;

  private:
    std::shared_ptr<call_stream> over_;
    std::uint64_t id_;
  };

  /// Gets a frame of the kind that answers the call, valid during this call, or else a failure.
  using response_handler =
      std::function<void(wire::StreamFrame::Reader, const kj::Exception* failure)>;
  using response = kj::Own<wire::StreamFrame::Reader>; ///< empty for a delivery

  /// A target of the peer. False: the peer takes no frames.
  struct remote {
    std::shared_ptr<call_stream> over;
    std::uint64_t id = 0;

    explicit operator bool() const { return id != 0; }
    /// Fails like an RPC call, with DISCONNECTED at the connection's end. It cannot be cancelled.
    /// @param words about what `write` needs
    /// @param then is called once; at once if the connection has ended
    void call(std::size_t words, frame_writer write, response_handler then) const;
    [[nodiscard]] kj::Promise<response> call(std::size_t words, frame_writer write) const;
  };

  // ---- For the connection
  explicit call_stream(rpc_connection& over) : connection_{&over} {}
  /// Fails the calls that have no answer, and forgets the connection.
  void disconnect();
  /// @param bytes of the frame's message
  void take(wire::StreamFrame::Reader frame, std::size_t bytes);
  /// Of the peer's calls.
  [[nodiscard]] std::uint64_t unanswered_bytes() const { return unanswered_bytes_; }

private:
  struct pending_call {
    wire::StreamFrame::Which kind;
    response_handler then;
  };

  template <class Write>
  void send(std::size_t words, Write write);

  rpc_connection* connection_; ///< null: it has ended
  std::uint64_t last_target_ = 0, last_call_ = 0, unanswered_bytes_ = 0;
  std::unordered_map<std::uint64_t, handler> targets_;
  std::unordered_map<std::uint64_t, pending_call> calls_;
};

} // namespace waybill
