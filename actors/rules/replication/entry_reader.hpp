// How rules look up entries that lie only on disk: the caller reads for them.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"

#include <functional>
#include <optional>

namespace waybill {

/// As `store::entry_at`, of one partition.
using entry_reader = std::function<result<std::optional<entry>>(log_index)>;

/// None: there is no such entry, or it cannot be read.
[[nodiscard]] inline std::optional<log_position> position_by(const entry_reader& read,
                                                             log_index index) {
  const auto found = read(index);
  return found && *found ? std::optional{position_of(**found)} : std::nullopt;
}

} // namespace waybill
