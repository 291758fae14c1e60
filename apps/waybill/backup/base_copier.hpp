// Copies a cluster into one base, round by round: its topics, its catalog, and each partition that
// has moved. Source: docs/internals/archive.md.
#pragma once

#include "apps/waybill/backup/archive_writer.hpp"
#include "apps/waybill/backup/cluster_source.hpp"

#include <atomic>
#include <set>

namespace waybill::cli {

struct round_outcome {
  std::vector<std::string> problems{};
  std::vector<std::string> events{}; ///< gaps and deleted topics, for people
  std::string diverged{};            ///< not empty: this base cannot be continued
  std::string missing{}; ///< not empty: the cluster lacks topics that nobody has deleted
  bool is_cut = false;   ///< the base ends at a cut
  /// The base has all that was committed before this time; the clock's epoch: this round cannot
  /// tell. Only the catalog confirms that the node has listed all topics and their current leaders.
  wall_time reached{};
};

/// Entries of the current round, for a progress line. Any thread.
struct round_progress {
  std::atomic<std::uint64_t> done = 0, total = 0;
};

class base_copier {
public:
  /// How often a partition that has moved gets a new state.
  static constexpr std::chrono::hours state_interval{1};

  /// @param index as `base_writer` takes it
  base_copier(cluster_source& source, std::filesystem::path folder, const base_index& index);

  /// @param now when the round begins
  /// @errors those of the writer; `not_allowed`, `version_unsupported`: no later round can succeed
  [[nodiscard]] result<round_outcome> copy_round(wall_time now, round_progress& progress);
  /// The next round reads the catalog even if the topics are the same.
  void expire_catalog() { is_catalog_fresh_ = false; }
  /// A single node of release 0.2.0 has kept no evidence of its deletions.
  void set_began_before_evidence() { began_before_evidence_ = true; }
  [[nodiscard]] base_writer& writer() { return writer_; }

private:
  struct copied_partition {
    shipped_log log;
    wall_time state_asked{};
  };
  /// What a round that has read the catalog could not finish.
  struct round_record {
    wall_time began{}; ///< the clock's epoch: it has not read the catalog
    std::set<topic_id> unfinished{};
  };
  using topic_list = std::vector<source_topic>;

  [[nodiscard]] result<void> unless_fatal(const char* doing, const failure& why);
  void add_problem(topic_id topic, std::string text);
  void add_unread(partition_id which, std::string text);
  void conclude();
  [[nodiscard]] result<void> update_catalog(source_listing& listed, wall_time now);
  void reconcile(source_listing& listed);
  /// Sorts the topics that the cluster no longer has into deleted and missing ones.
  /// @errors those of the source: it cannot tell now
  [[nodiscard]] result<void> check_vanished(const topic_list& listed);
  [[nodiscard]] bool has_messages(topic_id id) const;
  /// Whether a topic of the base is neither listed nor known to be deleted.
  [[nodiscard]] bool lacks_topic(const topic_list& listed) const;
  void keep_known_topics(topic_list& listed);
  [[nodiscard]] result<void> update_topics(const topic_list& listed, wall_time now);
  [[nodiscard]] result<void> put_deletion(topic_id id, wall_time now);
  [[nodiscard]] result<void> copy_partition(const source_topic& topic, std::uint32_t number,
                                            wall_time now);

  cluster_source& source_;
  base_writer writer_;
  std::map<topic_id, archived_topic> topics_;
  std::map<partition_id, copied_partition> partitions_;
  std::optional<hash128> catalog_hash_;            ///< of the base's newest catalog
  std::map<topic_id, std::string> catalog_topics_; ///< those that are not being deleted
  recorded_epochs epochs_;
  bool is_cut_ = false; ///< after the last round
  bool is_catalog_fresh_ = false, began_before_evidence_ = false;
  std::set<topic_id> deleted_;    ///< proven, and not in the base yet
  std::set<topic_id> new_topics_; ///< created since the round before
  bool has_listed_ = false;
  round_outcome round_;
  round_record current_, previous_;
};

} // namespace waybill::cli
