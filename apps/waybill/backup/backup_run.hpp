// `waybill backup run`: chooses the base, repeats rounds, ends files, and reports to the cluster.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

/// Absent values have the defaults that the command's help names.
struct backup_options {
  std::string directory, name, after_each;
  bool follow = false, new_base = false;
  std::optional<milliseconds> every, base_every, late_after, after_each_timeout;
  std::uint32_t keep = 0; ///< 0: all
};

/// @throws client_error
[[nodiscard]] status run_backup(context& c, const backup_options& options);

} // namespace waybill::cli
