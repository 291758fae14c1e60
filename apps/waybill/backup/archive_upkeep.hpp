// What happens to an archive's files after they are written: the user's command gets each of them,
// and old bases are removed. The caller holds the archive's lock.
#pragma once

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

/// Removes the bases that are older than the newest `keep` complete and readable ones, except those
/// that diverged. @pre `keep` > 0 @returns the removed bases
[[nodiscard]] result<std::vector<std::filesystem::path>>
remove_old_bases(const std::filesystem::path& archive, std::size_t keep);

} // namespace waybill::cli
