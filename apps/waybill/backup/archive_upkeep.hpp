// What happens to an archive's files after they are written: the user's command gets each of them,
// and old bases expire. The caller holds the archive's lock.
#pragma once

#include "actors/rules/backup/shipping.hpp"
#include "apps/waybill/work/shell_command.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <set>
#include <vector>

namespace waybill::cli {

/// Runs the command for each file that it has not yet succeeded for, the oldest first. A crash
/// repeats at most one file. The names are in the command's environment.
/// @errors `internal`: the command failed; `stopping`; those of writing a marker
[[nodiscard]] result<void> run_after_each(const std::filesystem::path& archive,
                                          const shell_command& command);

struct base_expiry {
  /// Older than the newest `keep` bases that are complete, readable and not known to be damaged;
  /// none that is marked as diverged.
  std::vector<std::filesystem::path> expired{};
  std::filesystem::path newest{}; ///< of those that are kept
  std::set<topic_id> deleted{};   ///< topics whose deletion any base records
};
/// @pre `keep` > 0
[[nodiscard]] result<base_expiry> expired_bases(const std::filesystem::path& archive,
                                                std::size_t keep);

/// Reads every byte of the base, and marks it if it is damaged.
/// @returns its first fault; empty: it has none @errors `stopping`
[[nodiscard]] result<std::string> first_fault(const std::filesystem::path& base);
/// Whether the base is marked as damaged, or has fewer files than that.
[[nodiscard]] bool is_known_damaged(const std::filesystem::path& base, std::uint64_t files);

/// Asks the cluster whether its logs still pass through the end of each of the base's partitions.
/// If one does not, the base is marked as diverged.
/// @returns how the base has diverged; empty: it has not, or it cannot be read
/// @errors the cluster cannot tell now; those of writing the marker
[[nodiscard]] result<std::string> check_divergence(const std::filesystem::path& base,
                                                   const std::set<topic_id>& deleted,
                                                   shipping_source& cluster);

} // namespace waybill::cli
