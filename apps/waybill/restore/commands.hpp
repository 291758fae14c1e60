// The two forms of `waybill restore`.
#pragma once

#include "apps/waybill/command.hpp"
#include "config/limits.hpp"

namespace waybill::cli::restoring {

struct restore_options {
  std::string into;
  limits bounds;

  std::string archive;
  std::optional<wall_time> until;
  std::vector<std::string> topics; ///< none: all
  bool is_partial = false;

  std::string cluster;
  bool follows = false;
  std::string name;
  std::optional<milliseconds> late_after;
};

[[nodiscard]] status restore_archive(context& c, const restore_options& options);
[[nodiscard]] status run_standby(context& c, const restore_options& options);

} // namespace waybill::cli::restoring
