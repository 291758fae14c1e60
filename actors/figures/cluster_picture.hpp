// The figures of all nodes at one moment, and the table that they are gathered in. The list of
// topics says what exists and who leads it; a report only adds figures. Pure: the caller passes the
// time. Source: docs/console.md.
#pragma once

#include "actors/figures/summary.hpp"
#include "actors/messages.hpp"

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

  void add(const partition_report& report, const group_view& part);
};

struct pictured_topic {
  topic_ptr topic;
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

struct pictured_node {
  node_view node;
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

  /// Null: there is none.
  [[nodiscard]] const pictured_topic* find(std::string_view topic) const;
};

class summary_table {
public:
  /// What `node` is to be asked.
  [[nodiscard]] summary_cursor cursor_of(const std::string& node) const;
  /// The answer to `cursor_of`. A report replaces that of an earlier epoch, whoever gave it.
  void take(const std::string& node, const node_summary& told, const moment& now);
  /// The coordinator's record of a partition without a leader.
  void take(partition_id partition, const partition_record& record, const moment& now);
  /// The node has been silent since then, unless that is known of an earlier time.
  void miss(const std::string& node, wall_time since);

  /// Also forgets the reports of topics that are gone.
  /// @param asked a node that has not told everything since then is stale
  [[nodiscard]] cluster_picture draw(const topic_list& topics, const node_list& nodes,
                                     const moment& asked);

private:
  struct source {
    summary_cursor cursor;
    std::shared_ptr<const node_news> news;
    std::optional<moment> heard; ///< when it had last told everything
    wall_time silent_since{};
    milliseconds anew_from{}; ///< it is not asked for everything again before
    [[nodiscard]] bool is_current(const moment& asked) const {
      return heard && heard->steady >= asked.steady;
    }
  };
  struct entry {
    std::string node;
    report_ptr report;
    wall_time as_of{};
    std::optional<partition_record> record{};
    milliseconds listed{}; ///< when it came, or was last in a list of topics
  };
  [[nodiscard]] pictured_topic draw(const topic_ptr& topic, const moment& asked);
  [[nodiscard]] pictured_partition draw(const topic_view& topic, std::uint32_t number,
                                        const moment& asked);
  void add_nodes(cluster_picture& to, const node_list& nodes, const moment& asked);

  std::map<std::string, source> sources_;
  std::map<partition_id, entry> entries_;
};

} // namespace waybill
