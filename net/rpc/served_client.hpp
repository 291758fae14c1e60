// One client of the contract: the RPC system over its line. On the loop.
#pragma once

#include "net/rpc/connection.hpp"
#include "net/rpc/heedful_stream.hpp"
#include "net/rpc/served_line.hpp"

#include <capnp/rpc-twoparty.h>

namespace waybill::rpc {

class served_client final : public served_line {
public:
  served_client(gate& at, std::shared_ptr<outbox> out, kj::Own<kj::AsyncIoStream> socket);
  ~served_client() override;

  [[nodiscard]] bool is_stranger() const override { return !link_ || !link_->is_known(); }

private:
  struct rpc_parts;
  [[nodiscard]] kj::Promise<void> serve_calls() override;
  [[nodiscard]] visitor* guest() override { return link_ ? &link_->guest() : nullptr; }

  const std::shared_ptr<outbox> out_;
  std::shared_ptr<connection> link_; ///< shared with the capabilities that the peer holds
  std::unique_ptr<rpc_parts> rpc_;   ///< null: no call is taken yet
};

} // namespace waybill::rpc
