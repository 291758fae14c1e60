// What a node has counted at its edges since it started: what each protocol confirmed against what
// the partitions stored, and the messages that were dropped by rule or on request. Plain values.
// Source: docs/internals/audit.md.
#pragma once

#include "storage/model/types.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

enum class edge_protocol : std::uint8_t { native, amqp, http, kafka };
inline constexpr std::array<std::string_view, 4> edge_protocol_names{"native", "amqp", "http",
                                                                     "kafka"};

/// One gateway's messages. No term is derived from the others, and they must add up:
///   confirmed + fanout + unconfirmed = stored + unroutable + returned + queue_deleted
/// A retry that is answered again counts again, on both sides.
struct gateway_counts {
  std::uint64_t confirmed = 0;     ///< to clients; without AMQP confirms: accepted with no error
  std::uint64_t fanout = 0;        ///< for each queue beyond the first that such a message went to
  std::uint64_t unconfirmed = 0;   ///< taken for stored, with no confirm (yet) to a client
  std::uint64_t stored = 0;        ///< in the batches that partitions reported as committed
  std::uint64_t unroutable = 0;    ///< confirmed and dropped: no queue was bound
  std::uint64_t returned = 0;      ///< likewise, but sent back to their publisher (`mandatory`)
  std::uint64_t queue_deleted = 0; ///< their queue was deleted while they were on their way

  /// Messages that the gateway took for safe, and that were neither stored nor dropped by rule.
  [[nodiscard]] constexpr std::uint64_t missing() const {
    const auto owed = confirmed + fanout + unconfirmed;
    const auto found = stored + unroutable + returned + queue_deleted;
    return owed > found ? owed - found : 0;
  }
  friend bool operator==(const gateway_counts&, const gateway_counts&) = default;
};

/// Why a confirmed message will not reach a consumer. A message counts once for each group.
enum class drop_reason : std::uint8_t {
  unroutable,
  returned,
  expired,             ///< its time to live ran out, and it became a dead letter
  retention,           ///< the topic's retention took it unread
  skipped,             ///< a seek passed over it
  purged,              ///< its topic or queue was purged
  dead_letters_purged, ///< on request
  group_deleted,       ///< unsettled or a dead letter, when its group was deleted
  queue_deleted,       ///< likewise, an AMQP queue
  topic_deleted,       ///< likewise, any other topic
  group_expired,       ///< likewise, a group that had no consumer for its policy's `expires`
  overflow,            ///< it exceeded a length limit, and became a dead letter
  rejected             ///< by its consumer, in a queue without a dead-letter exchange
};
inline constexpr std::array<std::string_view, 13> drop_reason_names{"unroutable",
                                                                    "returned",
                                                                    "expired",
                                                                    "retention",
                                                                    "skipped",
                                                                    "purged",
                                                                    "dead-letters-purged",
                                                                    "group-deleted",
                                                                    "queue-deleted",
                                                                    "topic-deleted",
                                                                    "group-expired",
                                                                    "overflow",
                                                                    "rejected"};

struct edge_counts {
  wall_time since{};                                                 ///< the node's start
  std::array<gateway_counts, edge_protocol_names.size()> gateways{}; ///< by `edge_protocol`
  std::array<std::uint64_t, drop_reason_names.size()> dropped{};     ///< by `drop_reason`
  /// Likewise: restored from the trash through this node, whichever node had dropped them.
  std::array<std::uint64_t, drop_reason_names.size()> restored{};

  [[nodiscard]] constexpr std::uint64_t missing() const {
    std::uint64_t all = 0;
    for (const auto& each : gateways)
      all += each.missing();
    return all;
  }
  friend bool operator==(const edge_counts&, const edge_counts&) = default;
};

struct node_edges {
  std::string node;
  std::optional<edge_counts> counts{};
  std::string why_unknown{}; ///< why there are no counts
};

} // namespace waybill
