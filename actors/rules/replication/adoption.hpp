// Plans the adoption of copies that the coordinator no longer knows. The plan says which copy
// leads, which follow, and what may be missing. Pure. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// A copy that no node serves. The coordinator lacks the record of its topic or partition, or that
/// record is older than the copy.
struct stray_copy {
  partition_id partition;
  copy_id copy;
  log_position last;          ///< where its log ends
  message_offset next_offset; ///< behind its last message
  epoch promised;             ///< the highest epoch that it has promised
  std::string damage;         ///< empty: it is sound
};

/// The facts about a topic that a node keeps beside its copies.
struct stray_topic {
  std::string name;             ///< empty: nobody knows it
  std::uint32_t partitions = 0; ///< 0: not known
  std::uint32_t replicas = 0;   ///< of a partition; 0: not known
  std::uint32_t min_in_sync = 1;
  bool is_local = false;    ///< confirmed by its leader's disk alone
  bool is_known = false;    ///< the coordinator has the topic's record, but lacks some partitions'
  bool was_deleted = false; ///< a node remembers the deletion: nothing is adopted
};

struct adopt_wish {
  bool only_tells = false;                    ///< only show the plan
  std::vector<std::string> topics{};          ///< these alone, by name or id; none: all
  std::map<std::string, std::string> names{}; ///< new names for topics, by name or id
  std::uint32_t replicas = 0;                 ///< of each partition; 0: as many as it had
  std::uint64_t shown = 0; ///< carry out only this plan (`number_of`); 0: any plan
};

struct adopted_partition {
  std::uint32_t number = 0;
  std::string leader{};                ///< a node; empty: there is no sound copy
  std::vector<std::string> replicas{}; ///< nodes, the leader's first
  copy_id copy{};                      ///< the leader's
  epoch promised{};                    ///< the highest one of all copies
  message_offset next_offset{};        ///< behind the last message that is there
  std::uint32_t found = 0;             ///< sound copies
  /// So few of the former copies are left that all may lack the last confirmed messages.
  bool may_lack = false;
};
struct adopted_topic {
  topic_id id;
  std::string was{};       ///< its name; empty: nobody knows it
  std::string name{};      ///< from now on
  std::string hindrance{}; ///< why the topic is not adopted; empty: it is
  std::uint32_t min_in_sync = 1;
  bool was_deleted = false; ///< its remaining copies are removed
  std::vector<adopted_partition> partitions{};
};

struct adoption_question {
  std::map<topic_id, stray_topic> topics{};
  std::map<std::string, std::vector<stray_copy>> copies{}; ///< by node
  std::set<std::string> names_in_use{};
  std::vector<std::string> live{}; ///< nodes that can get replicas
  bool is_clustered = true;
  /// By node. These need no adoption themselves, but may have more than the `copies`.
  std::map<std::string, std::vector<stray_copy>> leaderless{};
  std::set<partition_id> served{}; ///< some node knows their leaders
};

/// The plan, by topic id. A topic that the coordinator does not know gets all its partitions, even
/// those without a copy. The copy with the longest log leads: by its last entry's epoch, then by
/// index. That copy has all confirmed messages, if so many copies are left that one was in the last
/// in-sync set. Among equal copies the partitions take turns. Damaged copies never lead; they
/// follow. A topic is not adopted while that would replace a leader.
/// @returns the topics that the wish names; all if it names none
[[nodiscard]] std::vector<adopted_topic> plan_adoption(const adoption_question& q,
                                                       const adopt_wish& wish);

/// Ties a person's yes to this plan: plans that show different things have different numbers. Never
/// 0.
/// @param silent nodes that did not report their copies
[[nodiscard]] std::uint64_t number_of(const std::vector<adopted_topic>& plan,
                                      const std::vector<std::string>& silent);

} // namespace waybill
