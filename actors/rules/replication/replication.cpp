// The rules of replication. An entry is committed once all counted members have it on disk. A
// follower's log becomes the leader's without ever losing a committed entry.
#include "actors/rules/replication/replication.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

bool contains(std::span<const replica_name> set, const replica_name& who) {
  return std::ranges::find(set, who) != set.end();
}

// ---- commit_rule --------------------------------------------------------------------------------

commit_rule::commit_rule(options o)
    : options_{std::move(o)}, counted_{options_.in_sync.begin(), options_.in_sync.end()},
      committed_{options_.committed} {
  WAYBILL_ASSERT(options_.min_in_sync >= 1);
  WAYBILL_ASSERT(options_.start > options_.committed); // the epoch start is behind all of the log
  WAYBILL_ASSERT(counted_.size() == options_.in_sync.size()); // nobody counts twice
  WAYBILL_ASSERT(counted_.contains(options_.self));
}

log_index commit_rule::last() const { return log_index{options_.start.value + appended_ - 1}; }

bool commit_rule::counts(const replica_name& who) const { return counted_.contains(who); }

log_index commit_rule::on_disk(const replica_name& who) const {
  const auto found = on_disk_.find(who);
  return found == on_disk_.end() ? log_index{} : found->second;
}

void commit_rule::appended(const log_position& at) {
  WAYBILL_ASSERT(at.index.value == last().value + 1);
  WAYBILL_ASSERT(at.written == options_.leading);
  ++appended_;
  uncommitted_.emplace_hint(uncommitted_.end(), at.index, at.hash);
}

bool commit_rule::stored(log_index up_to) {
  WAYBILL_ASSERT(up_to <= last()); // a sync cannot cover what is not in the log
  auto& own = on_disk_[options_.self];
  if (up_to <= own)
    return false;
  own = up_to;
  return advance();
}

bool commit_rule::stored(const replica_name& who, epoch in, const log_position& at) {
  if (who == options_.self)
    return false; // only the leader's own syncs count for its disk
  if (in != options_.leading || at.index <= on_disk(who))
    return false;
  if (at.index > committed_) {
    // Between the commit index and `start` lie entries of earlier epochs, whose hashes are not
    // here. An answer that ends there cannot commit anything yet either.
    const auto own = uncommitted_.find(at.index);
    if (own == uncommitted_.end() || own->second != at.hash || at.written != options_.leading)
      return false;
  }
  on_disk_[who] = at.index;
  return counts(who) && advance();
}

void commit_rule::lost(const replica_name& who, log_index behind) {
  if (const auto found = on_disk_.find(who); found != on_disk_.end() && who != options_.self)
    found->second = std::min(found->second, behind);
}

void commit_rule::count(const replica_name& who) { counted_.insert(who); }

bool commit_rule::uncount(const replica_name& who) {
  if (contains(options_.in_sync, who))
    return false;
  return counted_.erase(who) != 0 && advance();
}

bool commit_rule::settled(std::vector<replica_name> in_sync) {
  std::set<replica_name> counted{in_sync.begin(), in_sync.end()};
  WAYBILL_ASSERT(counted.size() == in_sync.size());
  WAYBILL_ASSERT(counted.contains(options_.self));
  // A joining replica was counted before its proposal; otherwise it might lack committed entries.
  WAYBILL_ASSERT(std::ranges::includes(counted_, counted));
  counted_ = std::move(counted);
  options_.in_sync = std::move(in_sync);
  return advance();
}

bool commit_rule::advance() {
  if (options_.in_sync.size() < options_.min_in_sync)
    return false;
  auto everywhere = last();
  for (const auto& each : counted_)
    everywhere = std::min(everywhere, on_disk(each));
  // An entry of an earlier epoch may still be replaced although every replica has it; an entry of
  // this epoch may not. So the epoch's first entry commits all earlier ones. A replica that counts
  // before it is added may lack committed entries: then the commit index waits.
  if (everywhere < options_.start || everywhere <= committed_)
    return false;
  committed_ = everywhere;
  uncommitted_.erase(uncommitted_.begin(), uncommitted_.upper_bound(committed_));
  return true;
}

// ---- match_entries ------------------------------------------------------------------------------

namespace {

/// The message is one piece of one log. Its sender and its decoder have both checked that.
bool is_one_piece(epoch sender, const log_position& previous,
                  std::span<const log_position> entries) {
  const log_position* before = &previous;
  for (const auto& each : entries) {
    if (each.index.value != before->index.value + 1 || each.written < before->written)
      return false;
    before = &each;
  }
  return before->written <= sender;
}

} // namespace

follower_verdict match_entries(epoch promised, epoch sender, const log_position& previous,
                               std::span<const log_position> entries, const log_position& own_end,
                               log_index own_committed,
                               const std::function<std::optional<log_position>(log_index)>& at) {
  if (sender < promised)
    return refuse_epoch{promised};
  WAYBILL_ASSERT(own_committed <= own_end.index);
  WAYBILL_ASSERT(is_one_piece(sender, previous, entries));
  const auto mine = [&](log_index index) -> std::optional<log_position> {
    if (index > own_end.index)
      return std::nullopt;
    return index == log_index{} ? log_position{} : at(index);
  };
  if (mine(previous.index) != previous)
    return ask_earlier{own_end};

  accept_entries accepted{
      .drop_after = std::nullopt, .skip = 0, .last = entries.empty() ? previous : entries.back()};
  // Every leader's log has the committed entries, so one that cannot be looked up counts as equal.
  const auto is_there = [&](const log_position& each) {
    const auto own = mine(each.index);
    return own ? *own == each : each.index <= own_committed;
  };
  while (accepted.skip < entries.size() && is_there(entries[accepted.skip]))
    ++accepted.skip;
  if (accepted.skip == entries.size())
    return accepted; // the whole message is there; later entries may be right too
  const auto first_new = entries[accepted.skip].index;
  if (first_new <= own_end.index) {
    WAYBILL_ASSERT(first_new > own_committed); // a committed entry is never dropped
    accepted.drop_after = log_index{first_new.value - 1};
  }
  return accepted;
}

} // namespace waybill
