// A transaction that a protocol has gathered, and what became of it. Plain values.
// Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/serving/requests.hpp"
#include "storage/model/edge_counts.hpp"

#include <functional>

namespace waybill::frontend {

/// Of one request. A key keeps a receipt for each.
inline constexpr std::size_t transaction_batches_max = 2'000;

/// Messages to publish. The batches of one partition keep their order.
struct transaction_output {
  std::string topic;
  topic_id id{}; ///< the topic must have it; 0: whichever has the name
  std::uint32_t partition = 0;
  shared_bytes batch{};
  std::uint32_t routed_by = 0; ///< as in `publish_request`
};

/// Leased messages of one partition, to acknowledge.
struct transaction_input {
  std::string topic, group;
  partition_id partition{};
  /// Settles them with `settle_kind::hold`. It is called on the loop, also after the client has
  /// gone, and perhaps more than once.
  std::function<void(const transaction_id&, std::function<void(result<settle_outcome>)>)> hold{};
};

enum class transaction_pace : std::uint8_t {
  /// Inputs are held once the outputs are stored, so that a failover of an output costs no lease.
  /// The answer waits a moment for the messages to become visible.
  stepwise,
  /// Both at once, and the answer follows the decision: three commits instead of five.
  parallel
};

struct transaction_plan {
  std::vector<transaction_output> outputs{};
  std::vector<transaction_input> inputs{};
  edge_protocol protocol = edge_protocol::native;
  transaction_pace pace = transaction_pace::stepwise;
  milliseconds timeout{10'000}; ///< until the commit is asked for, and again for its answer
  /// A repeat with the same key and `request.number` commits at most once. Empty: none.
  std::string key{};
  /// Attempts count from 1. 0: the client does not say, and may have sent earlier ones.
  request_number request{};
  std::string producer = "waybill-transaction"; ///< as interceptors see it
  std::string user{}, sender{};                 ///< as in `open_producer_call`
};

struct transaction_report {
  /// `committed`, `rolled_back` or `unknown`.
  transaction_state state = transaction_state::rolled_back;
  /// Unless it is committed. The effect is `not_applied` exactly if it is rolled back.
  failure why{ec::none, {}};
  std::optional<transaction_id> id{};    ///< none: it was refused before it began
  std::vector<batch_receipt> receipts{}; ///< of a commit: one for each output
  bool is_repeated = false;              ///< an earlier attempt has committed it
  /// The inputs were handed to the transaction. Otherwise their leases go on.
  bool has_used_leases = false;
  std::uint64_t stored = 0;    ///< messages, as the partitions have counted them
  std::string missing_topic{}; ///< with `unknown_topic`, if it is an output's
};

/// For a plan that is not run. That says nothing about the request's earlier attempts, so the state
/// may be `unknown`.
[[nodiscard]] transaction_report refusal_of(const transaction_plan& plan, const failure& why);

} // namespace waybill::frontend
