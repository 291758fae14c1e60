// Copies that no record of the coordinator knows any more, taken in again: which of them leads, who
// follows it, and what may be missing. Pure. Source: docs/design.md, section 4 ("When the
// coordinator has lost its records").
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// A copy that nobody serves: the coordinator has no record of its topic or its partition, or one
/// that is older than the copy.
struct stray_copy {
  partition_id partition;
  copy_id copy;
  log_position last;          ///< where its log ends
  message_offset next_offset; ///< behind its last message
  epoch promised;             ///< the highest one
  std::string damage;         ///< empty: it is sound
};

/// What is known of a copy's topic beside the copy.
struct stray_topic {
  std::string name;             ///< empty: nobody knows it
  std::uint32_t partitions = 0; ///< 0: not known
  std::uint32_t replicas = 0;   ///< of a partition; 0: not known
  std::uint32_t min_in_sync = 1;
  bool is_local = false;    ///< confirmed by its leader's disk alone
  bool is_known = false;    ///< the coordinator has its record: partitions of it lack theirs
  bool was_deleted = false; ///< as somebody remembers: nothing of it is taken in
};

struct adopt_wish {
  bool only_tells = false;                    ///< what would be done
  std::vector<std::string> topics{};          ///< these alone, by name or id; none: all
  std::map<std::string, std::string> names{}; ///< other names for them, by name or id
  std::uint32_t replicas = 0;                 ///< of each partition; 0: as many as it had
  std::uint64_t shown = 0; ///< do this plan alone (`number_of`); 0: whatever there is to do
};

struct adopted_partition {
  std::uint32_t number = 0;
  std::string leader{};                ///< a node; empty: there is no sound copy
  std::vector<std::string> replicas{}; ///< nodes, the leader's first
  copy_id copy{};                      ///< the leader's
  epoch promised{};                    ///< the highest one of all copies
  message_offset next_offset{};        ///< behind the last message that is there
  std::uint32_t found = 0;             ///< sound copies
  /// So few are left of those that there were that what was confirmed last may be in none of them.
  bool may_lack = false;
};
struct adopted_topic {
  topic_id id;
  std::string was{};       ///< its name; empty: nobody knows it
  std::string name{};      ///< from now on
  std::string hindrance{}; ///< why it is not taken in; empty: it is
  std::uint32_t min_in_sync = 1;
  bool was_deleted = false; ///< what is left of it ends
  std::vector<adopted_partition> partitions{};
};

struct adoption_question {
  std::map<topic_id, stray_topic> topics{};
  std::map<std::string, std::vector<stray_copy>> copies{}; ///< by node
  std::set<std::string> names_in_use{};
  std::vector<std::string> live{}; ///< nodes that can get replicas
  bool is_clustered = true;
};

/// By topic id; a topic that the coordinator does not know with all of its partitions, also those
/// of which there is no copy. The copy that leads is the one with the most, by its last entry's
/// epoch, then by index: as long as so many copies are there that one of them was in the last
/// in-sync set, it has all that was confirmed. Of equal ones the partitions take turns. Damaged
/// copies do not count; they follow.
/// @returns what the wish names; all if it names none
[[nodiscard]] std::vector<adopted_topic> plan_adoption(const adoption_question& q,
                                                       const adopt_wish& wish);

/// By this a person's yes is known to be to this plan: two that show something else have two
/// numbers. Never 0.
/// @param silent nodes that did not say what they have
[[nodiscard]] std::uint64_t number_of(const std::vector<adopted_topic>& plan,
                                      const std::vector<std::string>& silent);

} // namespace waybill
