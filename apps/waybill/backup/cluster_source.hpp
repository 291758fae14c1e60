// A running cluster as the source of log shipping, for `backup run` and for a standby.
#pragma once

#include "actors/rules/backup/catalog.hpp"
#include "actors/rules/backup/shipping.hpp"

#include <future>
#include <vector>

namespace waybill {
class client;
}

namespace waybill::cli {

struct source_partition {
  log_position commit;
  std::string unavailable{}; ///< why it has no leader; empty: it has one
};
struct source_topic {
  std::string name;
  topic_id id;
  wall_time created{};
  std::vector<source_partition> partitions; ///< by number
};

/// Calls block for at most the client's call timeout, and never throw. One thread at a time.
/// All @errors `not_allowed`: the grant `backup` is missing; `version_unsupported`: the cluster is
/// not finalized; and those of any administrative call.
class cluster_source final : public shipping_source {
public:
  /// @param cluster outlives this
  explicit cluster_source(client& cluster) : cluster_{cluster} {}

  /// Every message that was committed before this call is at or before these positions.
  [[nodiscard]] result<std::vector<source_topic>> topics();
  /// Needs the coordinator. Read it after `topics`, so that it has their records.
  [[nodiscard]] result<catalog_records> read_catalog();
  /// Needs the coordinator. Call it about every `note_interval`.
  [[nodiscard]] result<void> note(const backup_note& note);
  static constexpr milliseconds note_interval{10'000};

  /// While the log has more, the next slice is read in the background.
  result<log_slice> read_log(const partition_ref& partition, const log_position& after) override;
  result<state_slice> read_state(const partition_ref& partition,
                                 const state_request& request) override;

private:
  client& cluster_;
  std::future<result<log_slice>> ahead_;
  std::pair<partition_id, log_position> ahead_of_{};
};

/// A default for `backup_note::name`: the host's name and the directory's, as a valid name.
[[nodiscard]] std::string default_backup_name(const std::string& directory);
/// `host:/absolute/path`, for `backup_note::location`.
[[nodiscard]] std::string location_of(const std::string& path);

} // namespace waybill::cli
