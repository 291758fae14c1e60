// What a restore or a standby says at its end: where each log ends, and what may be missing.
#pragma once

#include "apps/waybill/restore/definitions.hpp"
#include "apps/waybill/restore/target.hpp"
#include "net/admin/json.hpp"

#include <deque>

namespace waybill::cli::restoring {

/// Dead letters that were moved to another partition leave their own when the other confirms them.
/// If the other's log is restored to an earlier point, they are in neither.
class transfer_watch {
public:
  struct transfer {
    partition_id source, target;
    std::string group, topic; ///< the target's name
    std::size_t dead_letters = 0;
    log_index entry; ///< in the target
  };
  static constexpr std::size_t transfers_max = 100'000; ///< beyond it the oldest is forgotten

  /// For a `replica_builder`. The observer refers to this object.
  [[nodiscard]] replica_builder::apply_observer observer();
  /// Forgets the transfers whose batch has arrived. @returns the others
  const std::deque<transfer>& missing(const replica_builder& builder);

private:
  std::deque<transfer> open_;
};

struct report {
  json object;
  std::string text;
};

/// @param reached every message that was confirmed before this time is there; the clock's epoch: no
///   such time is known
/// @param exceptions sentences about messages that may be missing all the same
[[nodiscard]] report describe(target& restored, const definitions& catalog, wall_time reached,
                              transfer_watch& transfers, std::vector<std::string> exceptions);

} // namespace waybill::cli::restoring
