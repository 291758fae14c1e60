// What several of Kafka's requests ask of a transaction's home. On the client's loop. The arguments
// outlive the tasks. Source: docs/internals/transactions.md.
#pragma once

#include "actors/admin/topic_requests.hpp"
#include "net/kafka/request.hpp"
#include "net/kafka/rules/group_messages.hpp"
#include "net/kafka/rules/transaction_messages.hpp"

namespace waybill::kafka {

/// Whether the client may use the transactional ids of other users.
[[nodiscard]] bool manages_transactions(const frontend::client_context& client);

/// Asks the home of the request's name, for this client. Logs a refusal that no retry helps with,
/// since the responses have only a code.
[[nodiscard]] frontend::task<result<transaction_response>>
ask_home(frontend::client_context& client, transaction_request request);

/// The leader of the name's home.
[[nodiscard]] frontend::task<found_coordinator>
find_home(frontend::client_context& client, const broker_list& brokers, std::string name);

/// @errors `unknown_topic`, and those that pass
[[nodiscard]] frontend::task<result<resolved_ptr>> resolve_topic(frontend::client_context& client,
                                                                 std::string name);
/// The distinct partitions that have not failed. Fails those that do not exist, or that the user
/// may not publish to.
[[nodiscard]] frontend::task<std::vector<listed_part>>
list_outputs(frontend::client_context& client, log_topics& topics);

/// Adds the partitions of one connection's Produce requests to their transactions (KIP-890).
class produce_joiner {
public:
  [[nodiscard]] bool must_join(const produce_message& message) const;
  /// Fails the batches whose partitions have not joined.
  [[nodiscard]] frontend::task<> join(frontend::client_context& client, produce_message& message);

private:
  transaction_producer producer_; ///< an epoch has one transaction
  std::set<std::pair<std::string, std::int32_t>> joined_;
};

} // namespace waybill::kafka
