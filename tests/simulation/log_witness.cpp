#include "log_witness.hpp"

#include "actors/rules/replication/entry_reader.hpp"
#include "scene.hpp"

#include <algorithm>
#include <ranges>

namespace waybill::simulation {

bool log_witness::holds(const host& at, const entry& e) const {
  const auto replica = at.disk->copy_of(scene_.partition);
  return replica && at.disk->holds(scene_.partition, *replica, position_of(e));
}

bool log_witness::is_member(const host& at) const {
  const auto replica = at.disk->copy_of(scene_.partition);
  return replica && contains(scene_.record.in_sync, {at.number, *replica});
}

/// It is on that disk; or a member had it there, and a fault has taken it since.
bool log_witness::is_safe_at(const host& at, const entry& e) const {
  return holds(at, e) ||
         std::ranges::any_of(scene_.record.in_sync, [&](const replica_name& member) {
           return member.node == at.number && !at.disk->has_whole(scene_.partition, member.copy) &&
                  at.disk->had(scene_.partition, member.copy) >= e.index;
         });
}

void log_witness::check_members() const {
  if (log_.empty())
    return;
  for (const auto& member : scene_.record.in_sync) {
    const auto& disk = *scene_.node(member.node).disk;
    if (!disk.has_whole(scene_.partition, member.copy))
      continue;
    const bool has_all = disk.holds(scene_.partition, member.copy, position_of(last()));
    if (has_all)
      scene_.members_again.erase(member.copy);
    demand(has_all || scene_.members_again.contains(member.copy),
           "a member of the recorded set lacks what is committed");
  }
}

void log_witness::leader_begins(const host& at, epoch leading) const {
  for (const auto& each : std::views::reverse(log_))
    if (each.leading < leading)
      return demand(at.disk->copy_of(scene_.partition) &&
                        (at.disk->is_damaged(scene_.partition) || holds(at, each.what)),
                    "a new leader lacks what is committed");
}

bool log_witness::leader_applies(const host& at, epoch leading, const entry& e) {
  if (e.index <= committed()) {
    demand(position_of(this->at(e.index)) == position_of(e), "a leader changes what is committed");
    return false;
  }
  demand(e.index.value == log_.size() + 1, "a leader commits behind a hole");
  commit(e, leading, at.id);
  return true;
}

void log_witness::commit(const entry& e, epoch leading, process_id by) {
  demand(led_by_.try_emplace(leading, by.value).first->second == by.value,
         "two processes commit in one epoch");
  log_.push_back({e, leading, {}});
  check_members();
  const auto safe =
      std::ranges::count_if(scene_.hosts, [&](const host& each) { return is_safe_at(each, e); });
  demand(std::cmp_greater_equal(safe, scene_.how.min_in_sync),
         "a message is confirmed on too few disks");
  scene_.seen.saw("entry committed");
}

void log_witness::commit_told(const host& at, epoch leading, log_index committed) {
  const entry_reader read = [&](log_index each) {
    return at.disk->entry_at(scene_.partition, each);
  };
  for (log_index next{log_.size() + 1}; next <= committed; ++next.value)
    told_.try_emplace(next, told_commit{position_by(read, next), leading, at.id});
}

bool log_witness::follower_applies(const entry& e) {
  const auto told = told_.find(e.index);
  const bool commits = told != told_.end() && e.index > committed();
  if (commits) {
    demand(told->second.at.value_or(position_of(e)) == position_of(e),
           "a follower applies another log");
    commit(e, told->second.leading, told->second.by);
  }
  demand(e.index <= committed(), "a follower applies what is not committed");
  demand(position_of(at(e.index)) == position_of(e), "a follower applies another log");
  return commits;
}

void log_witness::keeps_books(log_index after, std::vector<books_mark::part> books) {
  auto& known = log_.at(after.value - 1).books;
  demand(!known || *known == books, "two replicas keep different books of the same log");
  known = std::move(books);
}

void log_witness::joins(const replica_name& added) const {
  const auto& disk = *scene_.node(added.node).disk;
  if (!log_.empty() && disk.has_whole(scene_.partition, added.copy))
    demand(disk.holds(scene_.partition, added.copy, position_of(last())),
           "a replica is to join that lacks what is committed");
}

void log_witness::gives_up(const host& at) const {
  demand(log_.empty() || !is_member(at) || !holds(at, last()) ||
             at.disk->is_damaged(scene_.partition),
         "a member gives up a copy that is whole");
}

/// A replica that is no member may drop what others have committed: it does not count.
void log_witness::drops(const host& at, log_index after, bool has_listed) const {
  demand(!is_member(at) || after >= committed() || !holds(at, log_[after.value].what),
         "a member drops what is committed");
  lists_lost(at, after, has_listed);
}

void log_witness::lists_lost(const host& at, log_index after, bool has_listed) const {
  if (has_listed || given_up_.empty() || given_up_.front().what.index <= after)
    return;
  const auto& first = given_up_.front().what;
  const auto stored = at.disk->entry_at(scene_.partition, first.index);
  demand(!stored || !*stored || !holds(at, first),
         "what a leader by force has given up is dropped, and not listed as lost");
}

void log_witness::forced(const host& at) {
  given_up_.clear();
  for (; !log_.empty() && !holds(at, last()); log_.pop_back())
    given_up_.push_front(std::move(log_.back()));
  scene_.seen.saw("leader by force");
  scene_.seen.saw("leader by force that lacks what was committed", given_up_.empty() ? 0 : 1);
  told_.clear();
}

bool log_witness::take_back(const host& at, log_index end) {
  const auto known = log_.size();
  for (; !given_up_.empty(); given_up_.pop_front()) {
    const auto& next = given_up_.front().what;
    if (next.index.value != log_.size() + 1 || next.index >= end || !holds(at, next))
      break;
    log_.push_back(std::move(given_up_.front()));
  }
  return log_.size() > known;
}

} // namespace waybill::simulation
