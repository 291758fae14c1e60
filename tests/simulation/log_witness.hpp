// The committed log, and what replication promises about it. An entry is committed once a leader
// has applied it, and from then on no replica may differ.
#pragma once

#include "actors/rules/replication/replicated_state.hpp"
#include "actors/rules/replication/replication.hpp"
#include "storage/model/entry.hpp"
#include "world.hpp"

#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace waybill::simulation {

struct scene;
class host;

class log_witness {
public:
  struct committed_entry {
    entry what;
    epoch leading;                                      ///< of the leader that applied it first
    std::optional<std::vector<books_mark::part>> books; ///< after it
  };

  explicit log_witness(scene& s) : scene_{s} {}

  /// Every member of the recorded set has all that is committed on its disk, unless a fault has
  /// replaced or damaged its replica.
  void check_members() const;
  void leader_begins(const host& at, epoch leading) const;
  /// @returns whether that commits the entry
  [[nodiscard]] bool leader_applies(const host& at, epoch leading, const entry& e);
  /// A leader that is still replaying its log tells a follower the commit index.
  void commit_told(const host& at, epoch leading, log_index committed);
  /// @returns whether that commits the entry
  [[nodiscard]] bool follower_applies(const entry& e);
  /// A replica has applied the entry, and must have the books of all that did so earlier.
  void keeps_books(log_index after, std::vector<books_mark::part> books);
  /// A leader wants to add this replica to the set.
  void joins(const replica_name& added) const;
  /// The node's replica ends, or another one takes its place.
  void gives_up(const host& at) const;
  /// The node's replica drops its log behind this index.
  /// @param has_listed it has listed the messages there as lost
  void drops(const host& at, log_index after, bool has_listed) const;
  /// The part of `drops` that holds for a damaged replica too.
  void lists_lost(const host& at, log_index after, bool has_listed) const;
  /// A person has made this node the leader. Entries that its log lacks are given up.
  void forced(const host& at);
  /// Writes that were on their way to a forced leader's disk at its claim are part of its log.
  /// @returns whether there were any before `end`
  [[nodiscard]] bool take_back(const host& at, log_index end);

  /// Whether the entry was committed, and then missing on the last forced leader's disk.
  [[nodiscard]] bool has_given_up(log_index index) const {
    return !given_up_.empty() && given_up_.front().what.index <= index &&
           index <= given_up_.back().what.index;
  }
  [[nodiscard]] log_index committed() const { return log_index{log_.size()}; }
  [[nodiscard]] const entry& at(log_index index) const { return log_.at(index.value - 1).what; }
  [[nodiscard]] const entry& last() const { return at(committed()); }
  /// Index 1 first.
  [[nodiscard]] const std::deque<committed_entry>& entries() const { return log_; }

private:
  struct told_commit {
    std::optional<log_position> at; ///< none: the leader's disk cannot show the entry
    epoch leading;
    process_id by;
  };

  void commit(const entry& e, epoch leading, process_id by);
  [[nodiscard]] bool holds(const host& at, const entry& e) const;
  [[nodiscard]] bool is_member(const host& at) const;
  [[nodiscard]] bool is_safe_at(const host& at, const entry& e) const;

  scene& scene_;
  std::deque<committed_entry> log_;
  std::deque<committed_entry> given_up_;  ///< by a forced leader
  std::map<log_index, told_commit> told_; ///< committed, and not yet applied by their leader
  std::map<epoch, std::uint64_t> led_by_; ///< the process that committed in it
};

} // namespace waybill::simulation
