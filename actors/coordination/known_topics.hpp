// The facts about a topic that a node of a cluster keeps beside its copies. A copy alone does not
// know its topic, and the coordinator's records can be lost. Bytes: docs/internals/format.md.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "storage/store.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace waybill {

struct known_topic {
  std::string name;
  topic_record record;           ///< `deleted`: the topic was deleted on request
  std::uint32_t replicas = 0;    ///< of each of its partitions; 0: not known
  std::set<std::string> nodes{}; ///< nodes with replicas of the partitions that this node has
};

/// Before a topic's id, in the store.
inline constexpr std::string_view known_topic_prefix = "known-topics/";

/// The name under which a standby keeps a topic that its source has deleted.
[[nodiscard]] std::string name_when_deleted(const known_topic& t);
/// The key of the topic's record in the store.
[[nodiscard]] std::string known_topic_key(topic_id id);
/// The record's text in the store.
[[nodiscard]] std::string to_text(const known_topic& t);
/// @errors `damaged`: not such a record
[[nodiscard]] result<known_topic> parse_known_topic(std::string_view text);

/// None: the store has no record of the topic, or the record is unreadable.
[[nodiscard]] std::optional<known_topic> find_known_topic(const store& data, topic_id id);
/// All topics that the store knows, including those that a single node kept as its own coordinator.
[[nodiscard]] std::map<topic_id, known_topic> known_topics(const store& data);
/// Whether the directory has ever had a replica of a cluster's topic. True if nobody can tell.
[[nodiscard]] bool has_served_in_cluster(const store& data);

/// The key of the coordinator's record that a topic was deleted. By it, nodes that were away end
/// their copies of the topic.
[[nodiscard]] std::string deleted_key(topic_id id);

} // namespace waybill
