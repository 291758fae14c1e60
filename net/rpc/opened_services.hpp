// The producers, subscriptions and transactions that a session opens for its client. On the loop.
#pragma once

#include "net/frontend/client_context.hpp"
#include "net/transport/call_stream.hpp"
#include "net/waybill.capnp.h"

namespace waybill::rpc {

/// Each writes the outcome, with the new capability, when the frontend has answered.
/// @param outcome is called once, then
[[nodiscard]] kj::Promise<void>
serve_producer(frontend::client_context& client, open_producer_call request,
               std::shared_ptr<call_stream> calls,
               std::function<wire::OpenProducerOutcome::Builder()> outcome);
[[nodiscard]] kj::Promise<void>
serve_subscription(frontend::client_context& client, subscribe_call request,
                   wire::Receiver::Client receiver, call_stream::remote streamed,
                   std::function<wire::SubscribeOutcome::Builder()> outcome);

/// Has copied what it needs of `request` on return. @param inputs or why they are refused
[[nodiscard]] kj::Promise<void>
serve_transaction(frontend::client_context& client, wire::Transaction::Reader request,
                  result<std::vector<frontend::transaction_input>> inputs,
                  std::function<wire::TransactOutcome::Builder()> outcome);

} // namespace waybill::rpc
