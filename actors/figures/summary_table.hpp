// The table in which the metrics of all nodes are gathered. The list of topics says what exists and
// who leads it; a report only adds metrics. Pure: the caller passes the time.
#pragma once

#include "actors/figures/cluster_picture.hpp"
#include "actors/messages.hpp"

namespace waybill {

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
