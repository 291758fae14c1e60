// Commits a channel's transaction in all of its queues, or in none. On the loop.
// Source: docs/internals/transactions.md.
#pragma once

#include "net/amqp/consuming.hpp"
#include "net/amqp/publishing.hpp"
#include "net/frontend/transaction_plan.hpp"

namespace waybill::amqp {

class atomic_commit {
public:
  atomic_commit(channel_scope& scope, std::vector<routed_message> messages, consuming& inputs);

  /// False for one batch or one ack alone, and if the cluster has no transactions yet.
  /// @param settlements the number of messages that the transaction settles
  [[nodiscard]] bool is_needed(std::size_t settlements) const;
  /// False also if the acks have to follow a message for a queue in memory, which can still fail.
  [[nodiscard]] bool has_acks() const { return !acks_.empty(); }
  /// Every message's waiter hears the outcome, except for those that `send_rest` has to send.
  /// @returns why the channel or the connection closes; none: it is committed
  [[nodiscard]] task<verdict> run();
  /// Publishes the messages that `run` has not taken: after it, those for queues in memory.
  void send_rest();

private:
  /// The messages of one batch.
  using batch_members = std::vector<const routed_message*>;

  [[nodiscard]] std::vector<batch_members> batches() const;
  [[nodiscard]] task<frontend::transaction_report> attempt();
  /// Treats the messages as a publish would whose queue has gone. @returns false: it has not gone
  [[nodiscard]] task<bool> leave_out(std::string topic);

  channel_scope& scope_;
  consuming& inputs_;
  std::vector<routed_message> messages_;
  std::vector<frontend::transaction_input> acks_;
};

/// It closes the connection: a channel's error would read as a rollback.
[[nodiscard]] refusal unknown_outcome(const failure& why);

} // namespace waybill::amqp
