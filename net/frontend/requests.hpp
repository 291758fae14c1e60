// What a client without a session can ask for: each request has its own login, and nothing stays
// open after its response. Plain values. Source: docs/http.md.
#pragma once

#include "actors/rules/serving/requests.hpp"
#include "net/frontend/transaction_plan.hpp"

#include <functional>
#include <map>

namespace waybill::frontend {

/// How long a request waits for a leader, and for each commit.
inline constexpr milliseconds request_timeout{10'000};

// ---- Publishing ---------------------------------------------------------------------------------

/// A request's messages for one partition.
struct request_batch {
  std::uint32_t partition = 0;
  std::vector<std::size_t> positions{}; ///< of its messages in the request
  shared_bytes bytes{};
  std::optional<publish_outcome> confirmed{};
  bool may_be_stored = false; ///< it was sent, and not surely refused
  bool is_outdated = false;   ///< refused for good, because the topic has grown
};

/// Where a request's messages can go.
struct request_placement {
  std::uint32_t partitions = 0;
  std::uint32_t home = 0; ///< for messages without a key or a partition
  key_partitioner partitioner = key_partitioner::fnv1a;
  std::uint32_t later_count = 0; ///< messages that name a partition added since are left out
  const std::set<std::size_t>* stored = nullptr; ///< so are those at these positions
};

enum class deduplication : std::uint8_t {
  none,     ///< so a batch that may be stored is not sent again
  by_key,   ///< the producer is `request_producer_of` a key, and the number is the messages' digest
  by_number ///< the client has chosen the producer and the number
};

struct request_to_publish {
  std::string topic;
  deduplication repeats = deduplication::none;
  std::string producer;
  batch_number number{1};
  /// Forms the batches, on the loop, perhaps twice. That for `home` comes first, even if it is
  /// empty.
  std::function<result<std::vector<request_batch>>(request_placement)> split{};
  /// Each batch names a transaction for each message. With `by_key`, the digest covers the names.
  bool is_prepared = false;
};

struct publish_report {
  std::optional<failure> error;         ///< none: every batch is confirmed
  std::vector<request_batch> batches{}; ///< empty: the request was refused before any was formed
};

// ---- Consuming ----------------------------------------------------------------------------------

/// A lease that `settle_kind::lend` has detached from its subscription.
struct detached_lease {
  std::uint32_t partition = 0;
  message_offset offset;
  consumer_id borrower;
};

struct request_to_take {
  std::string topic, group, consumer;
  std::uint64_t messages_max = 1;
  milliseconds wait{};                 ///< for the first message
  std::optional<milliseconds> lease{}; ///< none: the group's
  /// Is asked on the loop. If the client has gone, no message is leased.
  std::function<bool()> has_gone;
  // As in `group_settings`. The `group` of a broadcast is already GROUP.INSTANCE.
  std::string filter{};
  bool is_broadcast = false;
  milliseconds expires{};
};

struct leased_message {
  detached_lease lease;
  shared_bytes batch;         ///< not compressed
  std::uint32_t position = 0; ///< in the batch
  std::uint32_t attempt = 1, bytes = 0;
  wall_time published{};
};

struct take_report {
  std::vector<leased_message> messages; ///< by partition and offset
  wall_time expires{};                  ///< no lease ends earlier
  std::vector<std::uint32_t> created{}; ///< as in `subscription_info`
};

struct request_to_settle {
  std::string topic, group;
  std::vector<detached_lease> leases;
  settle_request how; ///< its kind, span and reason
};

// ---- Transactions -------------------------------------------------------------------------------

struct request_to_transact {
  /// By topic; each as `request_to_publish::split`.
  std::map<std::string, decltype(request_to_publish::split)> messages{};
  /// By topic and group.
  std::map<std::pair<std::string, std::string>, std::vector<detached_lease>> acks{};
  std::string key{}; ///< as in `transaction_plan`
  std::uint64_t digest = 0;
};

struct transact_report {
  transaction_report outcome{};
  /// With their topics, in the order of the outcome's receipts, and without their bytes.
  std::vector<std::pair<std::string, request_batch>> batches{};
};

} // namespace waybill::frontend
