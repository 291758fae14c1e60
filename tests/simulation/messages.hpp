// What the replicas of a partition say to each other, as in actors/messages.hpp.
#pragma once

#include "actors/rules/replication/replication.hpp"
#include "storage/store.hpp"

#include <variant>
#include <vector>

namespace waybill::simulation {

struct replication {
  epoch leading;
  std::uint64_t stream = 0;
  log_position previous;
  log_index committed;
  std::vector<entry> entries;
};

/// Where a replica stands that was asked to follow.
struct following {
  replica_name who;
  log_position last, committed;
  epoch promised;          ///< higher than asked for: it refuses
  bool is_damaged = false; ///< the leader is to let it begin anew
};

/// A leader's checkpoint, for a replica that lacks what the leader has dropped.
struct whole_copy {
  checkpoint up_to;
  dropped_books dropped;
  std::vector<entry> entries;
  std::vector<letter_change> letters;
};

} // namespace waybill::simulation
