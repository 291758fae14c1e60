// One end of a client's connection: Cap'n Proto's RPC system and the streamed calls, over one input
// and one output. On the wire it is Cap'n Proto's two-party network. Loop thread only.
#pragma once

#include "net/transport/call_stream.hpp"
#include "net/transport/message_input.hpp"
#include "net/transport/message_output.hpp"

#include <capnp/rpc-twoparty.h>
#include <capnp/rpc.capnp.h>

#include <optional>

namespace waybill {

/// What a node adds to a connection, because it does not trust its peer.
class peer_guard {
public:
  using piece_reader = std::function<kj::Promise<std::size_t>()>;

  /// The size limit of the next message; 0: none is read until more has been written.
  [[nodiscard]] virtual std::uint64_t next_bytes_max() = 0;
  /// Reads a piece of a message with so many bytes, when there is memory for it.
  [[nodiscard]] virtual kj::Promise<std::size_t> read_large(std::size_t bytes,
                                                            piece_reader read) = 0;
  /// Of frames too. An exception closes the connection.
  virtual void received(capnp::rpc::Message::Reader message, const message_output& output) = 0;
  virtual void sending(capnp::rpc::Message::Builder message, const message_output& output) = 0;
  virtual void drained() = 0;
  /// Nothing more is read, and the memory of a half-read message is free.
  virtual void input_ended() = 0;

protected:
  ~peer_guard() = default;
};

class rpc_connection final : private capnp::TwoPartyVatNetworkBase,
                             private capnp::TwoPartyVatNetworkBase::Connection,
                             private message_output::listener {
public:
  /// Of what a client reads: several batches, or all groups of a large topic.
  static constexpr std::uint64_t message_bytes_max = 128u << 20;
  /// A large message is read in pieces of at least this size.
  static constexpr std::size_t piece_bytes = 64u << 10;

  struct options {
    peer_guard* guard = nullptr; ///< outlives the connection
    std::uint64_t unanswered_bytes_max =
        0; ///< of frames, and of RPC calls; reading pauses beyond it
  };

  /// `socket` and `timer` outlive this. Nothing is read before `serve` or `bootstrap`.
  rpc_connection(transport_socket socket, kj::Timer& timer, options given);
  ~rpc_connection() noexcept(false);

  /// Call one of these two, once: the node offers a capability, and the client gets it.
  void serve(capnp::Capability::Client offered);
  [[nodiscard]] capnp::Capability::Client bootstrap();

  [[nodiscard]] const std::shared_ptr<call_stream>& calls() const { return calls_; }
  [[nodiscard]] kj::Promise<void> on_disconnect() { return disconnected_.addBranch(); }
  /// Reads and sends nothing more, and fails the streamed calls that have no answer.
  void close();

private:
  friend class call_stream;
  class outgoing;
  using Connection = capnp::TwoPartyVatNetworkBase::Connection; // both bases have the name
  using vat_id = capnp::rpc::twoparty::VatId;
  using next_message = kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>;

  kj::Maybe<kj::Own<Connection>> connect(vat_id::Reader peer) override;
  kj::Promise<kj::Own<Connection>> accept() override;
  vat_id::Reader getPeerVatId() override;
  kj::Own<capnp::OutgoingRpcMessage> newOutgoingMessage(unsigned words) override;
  kj::Promise<next_message> receiveIncomingMessage() override;
  kj::Promise<void> shutdown() override;
  void drained() override;
  void failed(kj::Exception why) override;

  [[nodiscard]] kj::Own<Connection> lend_to_rpc();
  void send(capnp::MessageBuilder& message, message_output::urgency how);
  void resume();
  void finish_read();
  void advance();
  void start_read();
  void dispatch(std::string_view message);

  kj::AsyncIoStream& stream_;
  const options options_;
  const std::shared_ptr<call_stream> calls_;
  message_input input_;
  message_output output_;
  std::uint64_t bytes_max_ = 0; ///< of the message that is being read; 0: none is
  bool is_client_ = false, is_accepted_ = false, is_paused_ = false;
  std::optional<kj::Exception> failure_;
  capnp::MallocMessageBuilder peer_id_{4};
  kj::Own<kj::PromiseFulfiller<next_message>> receiver_; ///< null: the RPC system takes nothing now
  kj::Own<kj::PromiseFulfiller<void>> shutting_down_, disconnecting_;
  kj::ForkedPromise<void> disconnected_{nullptr};
  loop_event next_turn_;
  promise_event<std::size_t> reading_;
  kj::Own<capnp::RpcSystem<vat_id>> rpc_;
};

} // namespace waybill
