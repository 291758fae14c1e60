// The metrics of all nodes at one moment, as plain values. Source: docs/console.md.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/figures/summary.hpp"
#include "actors/rules/replication/can_stop.hpp"

namespace waybill {

/// How old some figures are.
struct lateness {
  bool is_stale = false; ///< they are old or lacking
  wall_time as_of{};     ///< of the oldest; the clock's epoch: they are current, or none are known
  lateness& operator+=(const lateness& other) {
    is_stale = is_stale || other.is_stale;
    as_of = earlier_of({as_of, other.as_of});
    return *this;
  }
};

struct pictured_partition {
  report_ptr report; ///< never null; its state and leader are those of now, also if it is stale
  lateness late{};
};

/// A group over some partitions.
struct pictured_group {
  std::string name;
  std::uint64_t ready = 0, leased = 0, delayed = 0, dead = 0;
  std::uint32_t consumers = 0;
  bool is_held_back = false;
  wall_time oldest{};
  group_rates rates{};
  std::uint64_t filtered = 0, rolled_back = 0, undecided = 0, unexamined = 0;
  std::string filter{};   ///< of the first partition that has one
  milliseconds expires{}; ///< likewise

  void add(const partition_report& report, const group_view& part);
};

/// A `topic_view` without its partitions and their actors.
struct topic_label {
  std::string name;
  topic_id id;
  wall_time created{};
  retention_settings retention;
  durability confirms = durability::replicated;
  std::uint32_t replicas = 0; ///< that were asked for; 0: nobody knows
  kafka_topic_options kafka{};
};

struct pictured_topic {
  std::shared_ptr<const topic_label> topic; ///< never null
  std::vector<pictured_partition> partitions{};
  std::vector<pictured_group> groups{}; ///< by name
  double in = 0;                        ///< messages a second
  lateness late{};
};

/// What a node has told beside its reports.
struct node_news {
  node_facts facts;
  std::vector<alarm_copy> raised;
  std::uint64_t unlisted = 0;
  /// Ascending; `alarm_news_max` at the most.
  std::shared_ptr<const std::vector<alarm_copy>> changes =
      std::make_shared<const std::vector<alarm_copy>>();
};

/// A `node_view` without its actor.
struct node_status {
  std::string name;
  node_record record;
  bool reachable = false;
  membership state = membership::active;
};

struct pictured_node {
  node_status node;
  std::uint64_t leaders = 0, replicas = 0;
  /// Empty if it has never answered.
  std::shared_ptr<const node_news> news = std::make_shared<const node_news>();
  lateness late{};
  wall_time silent_since{}; ///< if it is stale
};

struct cluster_picture {
  std::vector<pictured_topic> topics; ///< by name
  /// By name. A node that has left the cluster is in it as long as it should have replicas.
  std::vector<pictured_node> nodes;
  result<running_nodes> running = running_nodes{}; ///< as in `stop_facts`

  /// Takes a walk over all partitions.
  [[nodiscard]] stop_facts facts_for_stops() const;
  /// Null: there is none.
  [[nodiscard]] const pictured_topic* find(std::string_view topic) const;
};
using picture_ptr = std::shared_ptr<const cluster_picture>;

/// By node; null: it has not answered in time.
using group_parts = std::map<std::string, std::shared_ptr<const group_part>>;

} // namespace waybill
