// What happens to an archive's files after they are written: the user's command gets each of them,
// and old bases expire. The caller holds the archive's lock.
#pragma once

#include "actors/rules/backup/shipping.hpp"
#include "apps/waybill/work/shell_command.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <vector>

namespace waybill::cli {

/// Runs the command for each file that it has not yet succeeded for, the oldest first. A crash
/// repeats at most one file. The names are in the command's environment.
/// @errors `internal`: the command failed; `stopping`; those of writing a marker
[[nodiscard]] result<void> run_after_each(const std::filesystem::path& archive,
                                          const shell_command& command);

/// The bases that are older than the newest `keep` complete and readable ones, except those that
/// are marked as diverged. @pre `keep` > 0
[[nodiscard]] result<std::vector<std::filesystem::path>>
expired_bases(const std::filesystem::path& archive, std::size_t keep);

/// Asks the cluster whether its logs still pass through the end of each of the base's partitions.
/// If one does not, the base is marked as diverged.
/// @returns how the base has diverged; empty: it has not, or it cannot be read
/// @errors the cluster cannot tell now; those of writing the marker
[[nodiscard]] result<std::string> check_divergence(const std::filesystem::path& base,
                                                   shipping_source& cluster);

} // namespace waybill::cli
