// A running cluster as the source of log shipping, for `backup run` and for a standby.
#pragma once

#include "actors/rules/backup/catalog.hpp"
#include "actors/rules/backup/cut.hpp"

#include <future>
#include <vector>

namespace waybill {
class client;
}

namespace waybill::cli {

struct source_partition {
  log_position commit;
  std::string unavailable{}; ///< why it has no leader; empty: it has one
  std::string uncommitted{}; ///< why confirmed messages may stay after `commit`; empty: none do
};
struct source_topic {
  std::string name;
  topic_id id;
  wall_time created{};
  std::vector<source_partition> partitions; ///< by number
  std::string former_name{};                ///< not empty: it is deleted, and in the trash
};

struct source_listing {
  std::vector<source_topic> topics;
  std::string no_cut{}; ///< why their commit positions are no cut; empty: they are one
};

/// The epochs that the coordinator has recorded for the partitions. Empty for a single node.
class recorded_epochs {
public:
  /// Moves them out of a node's answer.
  void take_from(catalog_records& catalog);
  /// Whether a later leader was elected than the one that has described this commit position. If
  /// not, the position covers everything that was committed before both were read.
  [[nodiscard]] bool is_outdated(partition_id partition, const log_position& commit) const;

private:
  std::map<std::string, epoch> by_key_;
};

/// Calls block for at most the client's call timeout, and never throw. Only `read_log` needs one
/// thread at a time. All @errors `not_allowed`: the grant `backup` is missing;
/// `version_unsupported`: the cluster is too old or too new; and those of any administrative call.
class cluster_source final : public shipping_source {
public:
  /// @param cluster outlives this
  explicit cluster_source(client& cluster) : cluster_{cluster} {}

  /// With those in the trash. Every message that was committed before this call is at or before
  /// these positions, unless a leader has just been replaced, or the node has not heard of a new
  /// topic. The catalog tells. It calls `read_log`.
  [[nodiscard]] result<source_listing> topics();
  /// Needs the coordinator. Read it after `topics`, so that it has their records.
  /// @param epochs replaced on success; may be null
  [[nodiscard]] result<catalog_records> read_catalog(recorded_epochs* epochs = nullptr);
  /// Needs the coordinator. Call it about every `note_interval`.
  [[nodiscard]] result<void> note(const backup_note& note);
  static constexpr milliseconds note_interval{10'000};

  /// While the log has more, the next slice is read in the background.
  result<log_slice> read_log(const partition_ref& partition, const log_position& after) override;
  result<state_slice> read_state(const partition_ref& partition,
                                 const state_request& request) override;

private:
  [[nodiscard]] result<std::vector<source_topic>> list();

  client& cluster_;
  commit_listing last_cut_;
  std::future<result<log_slice>> ahead_;
  std::pair<partition_id, log_position> ahead_of_{};
};

[[nodiscard]] std::string this_host();
/// A default for `backup_note::name`: a host's name and the directory's, as a valid name.
[[nodiscard]] std::string default_backup_name(const std::string& directory,
                                              const std::string& host);
/// `host:/absolute/path`, for `backup_note::location`.
[[nodiscard]] std::string location_of(const std::string& path);

} // namespace waybill::cli
