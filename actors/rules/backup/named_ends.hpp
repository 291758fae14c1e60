// How far a restore to a time must go beyond that time, so that it tears no transaction, whatever
// the leaders' clocks said. Pure, but for the source. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/cut.hpp"
#include "actors/rules/backup/restoration.hpp"

namespace waybill {

struct named_ends {
  last_entries ends{};     ///< of each partition; 0: its stamps decide
  bool is_complete = true; ///< the base has all entries that had to be read, and all that they name
};

/// Reads the entries after the last cut that lies wholly before that time. @errors the source's
[[nodiscard]] result<named_ends>
find_named_ends(base_source& from, std::span<const partition_id> partitions, wall_time until);

} // namespace waybill
