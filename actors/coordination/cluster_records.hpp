// The facts of a cluster as the coordinator keeps them: nodes, topics, and who leads which
// partition; their keys and their text (JSON, so that a person can read them where they lie).
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/cluster_version.hpp"
#include "actors/rules/replication/partition_record.hpp"
#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/shipping.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

// Only declared, because this header is installed and theirs are not.
struct node_versions;
struct stop_reservation;

/// Key: `topics/NAME`. In the trash, NAME is `trash_topic_name(id)`.
struct topic_record {
  topic_id id;
  std::uint32_t partitions = 0;
  wall_time created{};
  bool deleted = false; ///< its copies are being ended; the name is free when the record is gone
  retention_settings retention{};
  std::uint32_t min_in_sync = 1; ///< members of the in-sync set without which nothing is committed
  durability confirms = durability::replicated;
  /// That each partition should have, also while it has fewer; 0: nobody knows.
  std::uint32_t replicas = 0;
  kafka_topic_options kafka{.partitioner = key_partitioner::fnv1a}; ///< as a record that names none
  std::optional<topic_deletion> deletion{}; ///< it is in the trash, or on its way there
  /// Of two records with one id, that with more renames holds.
  std::uint32_t renames = 0;
  std::string next_name{}; ///< not empty: it is being renamed, and nothing else may change it
  /// Rises with each change: milliseconds since 1970, or more; 0 in records before version 11.
  std::uint64_t revision = 0;
  count_history earlier_counts{}; ///< of its partitions, if it has grown
  milliseconds growth_grace{};    ///< of the last growth
};
[[nodiscard]] count_history counts_of(const topic_record& r);
/// Adds the counts that are higher than the record's: a count never falls.
void raise_counts(topic_record& r, const count_history& counts);
[[nodiscard]] topic_layout layout_of(const topic_record& r);

/// Key: `nodes/NAME`; there as long as the node's process has a session with the coordinator.
struct node_record {
  process_id process;
  std::string actors;         ///< HOST:PORT: where other nodes connect
  std::string clients;        ///< HOST:PORT: where clients connect
  std::string rack;           ///< empty: not said
  std::uint32_t protocol = 0; ///< the cluster's version, as far as the node knows
  wall_time started{};
  std::uint32_t protocol_max = 0; ///< the highest version that its release can run
  std::uint32_t format = 0;       ///< of its data directory; 0: not announced
  std::string release{};          ///< empty: not announced
  bool bootstrapping = false;     ///< see `node_versions`
  friend bool operator==(const node_record&, const node_record&) = default;
};

[[nodiscard]] node_versions versions_of(const node_record& r);

enum class membership : std::uint8_t {
  active,
  draining, ///< it gets no new replicas
  removed   ///< it counts for nothing, and is not missed
};
[[nodiscard]] std::string_view to_string(membership state);
/// None: it is not one of those words.
[[nodiscard]] std::optional<membership> parse_membership(std::string_view word);

/// Key: `members/NAME`. A node without this record is active.
struct membership_record {
  membership state = membership::active;
  std::uint64_t revision = 0;
};

/// Key: `cluster/version`.
struct version_record {
  std::uint32_t version = unrecorded_cluster_version;
  std::uint32_t target = 0; ///< the nodes are to raise their directories' format for this version
  /// Only in a node's own store: when it first ran a release with a higher version; 0: it has not.
  wall_time upgraded{};
  /// Nodes with empty directories have taken the cluster for a new one, and it has no topic yet.
  bool is_assumed = false;
  friend bool operator==(const version_record&, const version_record&) = default;
};

inline constexpr std::string_view cluster_prefix = "cluster/";
inline constexpr std::string_view version_key = "cluster/version";
inline constexpr std::string_view stop_reservation_key = "restarts/reservation";
/// Before the name of a `backup_status`.
inline constexpr std::string_view backup_prefix = "backups/";
inline constexpr std::string_view topic_prefix = "topics/";
inline constexpr std::string_view node_prefix = "nodes/";
[[nodiscard]] std::string topic_key(std::string_view name);
[[nodiscard]] std::string node_key(std::string_view name);
/// Before the keys of all partitions of a topic.
[[nodiscard]] std::string partition_prefix(topic_id topic);
[[nodiscard]] std::string partition_key(partition_id id);
[[nodiscard]] std::string to_text(const topic_record& r);
[[nodiscard]] std::string to_text(const partition_record& r);
[[nodiscard]] std::string to_text(const node_record& r);
[[nodiscard]] std::string to_text(const version_record& r);
[[nodiscard]] std::string to_text(const membership_record& r);
[[nodiscard]] std::string to_text(const stop_reservation& r);
[[nodiscard]] std::string to_text(const backup_status& r);
/// All @errors `damaged`: not such a record.
[[nodiscard]] result<topic_record> parse_topic_record(std::string_view text);
[[nodiscard]] result<partition_record> parse_partition_record(std::string_view text);
[[nodiscard]] result<node_record> parse_node_record(std::string_view text);
[[nodiscard]] result<membership_record> parse_membership_record(std::string_view text);
[[nodiscard]] result<stop_reservation> parse_stop_reservation(std::string_view text);
[[nodiscard]] result<backup_status> parse_backup_record(std::string_view text);
/// @param text empty: there is no record
[[nodiscard]] result<version_record> parse_version_record(std::string_view text);

} // namespace waybill
