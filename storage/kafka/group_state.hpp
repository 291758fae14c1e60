// What the cluster records about one of Kafka's groups, and the group's names.
// Source: docs/internals/kafka-groups.md.
#pragma once

#include "storage/model/types.hpp"

#include <set>
#include <vector>

namespace waybill::kafka {

inline constexpr std::string_view group_prefix = "kafka/groups/";
inline constexpr std::string_view consumer_protocol = "consumer";
inline constexpr std::size_t group_id_bytes_max = 1'024;
/// Of a group in memory, with every member's subscriptions and assignment.
inline constexpr std::size_t group_bytes_max = 96u << 20;
/// Of its topics' names. ZooKeeper takes less than 1 MiB.
inline constexpr std::size_t group_topic_bytes_max = 512u << 10;

using std::chrono::milliseconds;
using topic_names = std::set<std::string>;

/// The numbers are recorded.
enum class group_phase : std::uint8_t { empty = 0, preparing = 1, completing = 2, stable = 3 };
/// As Kafka calls it.
[[nodiscard]] constexpr std::string_view phase_name(group_phase phase) {
  constexpr std::string_view names[]{"Empty", "PreparingRebalance", "CompletingRebalance",
                                     "Stable"};
  return names[static_cast<std::size_t>(phase)];
}

/// A protocol with its metadata, or a member's id with its assignment.
struct named_bytes {
  std::string name{}, bytes{};
  friend bool operator==(const named_bytes&, const named_bytes&) = default;
};

struct group_member {
  std::string instance{}; ///< empty: the member is not static
  std::string client_id{}, address{}, user{};
  milliseconds session_timeout{}, rebalance_timeout{};
  std::vector<named_bytes> protocols{}; ///< the preferred one first
  std::string assignment{};

  /// Null: the member does not offer the protocol.
  [[nodiscard]] const std::string* metadata(std::string_view protocol) const;
  /// What it subscribes to or is assigned, if it is a consumer.
  [[nodiscard]] topic_names topics() const;
  /// No less than it takes in a record, with its id.
  [[nodiscard]] std::size_t bytes() const;
};

struct group_state {
  std::string id{}, protocol_type{};
  topic_names topics{}; ///< in which the group may exist
  std::string owner{};  ///< the coordinating node
  std::uint64_t fence = 0;
  group_phase phase = group_phase::empty;
  std::int32_t generation = 0;
  std::string protocol{}, leader{};
  std::map<std::string, group_member> members{}; ///< by id
  /// By topic, as `count_members` found them for the record.
  std::map<std::string, std::uint32_t> member_counts{};
  /// By topic: what `broker_list::logs` was when the members got their positions, unless 0.
  std::map<std::string, std::uint64_t> logs{};

  /// The one of `topics` that its members know by this name.
  [[nodiscard]] std::optional<std::string> topic_called(const std::string& name) const;
  /// No less than its record takes.
  [[nodiscard]] std::size_t bytes() const;
};

/// The Waybill group for a group id. A valid name stands for itself.
[[nodiscard]] std::string group_name_of(std::string_view id);
/// The key of its record. A group's id and its name have the same one.
[[nodiscard]] std::string group_key_of(std::string_view id);

enum class consumer_bytes : std::uint8_t { subscription, assignment };
/// The valid names in a consumer's subscription or assignment; none if it is malformed.
[[nodiscard]] topic_names topics_named_in(std::string_view bytes,
                                          consumer_bytes kind = consumer_bytes::subscription);

using partition_names = std::set<std::pair<std::string, std::int32_t>>;
/// The partitions of a consumer's assignment; none if it is malformed.
[[nodiscard]] partition_names assigned_partitions(std::string_view assignment);
/// Removes these partitions from a consumer's assignment. @returns those that it had
partition_names remove_assigned(std::string& assignment, const partition_names& partitions);
/// The consumers that read each of the group's topics.
[[nodiscard]] std::map<std::string, std::uint32_t> count_members(const group_state& state);

/// ZooKeeper holds its last 500 writes in memory, so many members are compressed, and left out if
/// they are still too large. The next coordinator then has them join again.
[[nodiscard]] std::string encode_group(const group_state& state);
/// None: it is not such a record.
[[nodiscard]] std::optional<group_state> decode_group(std::string_view record);
/// Likewise, but without members that are compressed.
[[nodiscard]] std::optional<group_state> decode_group_head(std::string_view record);
/// The record without members and owner, which mean nothing after a restore.
[[nodiscard]] std::string group_for_backup(std::string_view record);

} // namespace waybill::kafka
