// One client from its socket up: TLS if the client asks for it, then the RPC system. On the loop.
#pragma once

#include "net/rpc/connection.hpp"
#include "net/rpc/heedful_stream.hpp"
#include "net/tls/keys.hpp"

#include <capnp/rpc-twoparty.h>

namespace waybill::rpc {

class served_client {
public:
  served_client(gate& at, std::shared_ptr<outbox> out, kj::Own<kj::AsyncIoStream> socket);
  ~served_client();
  KJ_DISALLOW_COPY(served_client);

  /// Serves until the connection has ended, or has to. Call once; the promise must not outlive
  /// this.
  [[nodiscard]] kj::Promise<void> serve();
  /// Makes that promise ready.
  void cut() { cut_.fulfiller->fulfill(); }
  /// Cuts the connection, or ends its sessions, if a change of users or CAs requires that.
  void review(const user_table& users, const tls::node_keys& keys, wall_time now);

  [[nodiscard]] bool is_stranger() const { return !link_ || !link_->is_known(); }
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  [[nodiscard]] milliseconds since() const noexcept { return since_; }

private:
  struct rpc_parts;
  [[nodiscard]] kj::Promise<void> secure();
  [[nodiscard]] kj::Promise<void> serve_calls();
  [[nodiscard]] kj::Promise<void> linger();

  gate& gate_;
  const std::shared_ptr<outbox> out_;
  tls::stream line_;
  const std::string address_;
  const milliseconds since_;
  kj::PromiseFulfillerPair<void> cut_ = kj::newPromiseAndFulfiller<void>();
  std::shared_ptr<connection> link_; ///< shared with the capabilities that the peer holds
  std::unique_ptr<rpc_parts> rpc_;   ///< null: no call is taken yet
};

} // namespace waybill::rpc
