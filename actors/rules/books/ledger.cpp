// The audit of one partition: first the walk along its log (chain_walk.hpp), then the groups'
// books, in which every message has exactly one place.
#include "actors/rules/books/ledger.hpp"

#include "actors/rules/books/chain_walk.hpp"
#include "actors/rules/books/damage.hpp"
#include "actors/rules/delivery/groups_compaction.hpp"
#include "storage/model/pieces.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace waybill {

namespace {

offset_ranges dead_of(const group_snapshot& group) {
  offset_ranges dead;
  for (const auto& each : group.dead_letters)
    add_behind(dead, just(each.first));
  return dead;
}
/// The group's unsettled messages before `end`.
offset_ranges needed_by(const group_snapshot& group, message_offset end) {
  return without(to_set({{std::max(group.start, group.floor), end}}), to_set(group.settled));
}

offset_ranges undecided_of(const transactions_snapshot& transactions) {
  offset_ranges undecided;
  for (const auto& each : transactions.undecided)
    add_behind(undecided, just(each.first));
  for (const auto& part : transactions.parts.parts)
    for (const auto& each : part.ranges)
      undecided.push_back(each.messages);
  return to_set(std::move(undecided));
}

audited_compaction compaction_books(const compaction_state& state, const tally& carried) {
  return {
      state.covered,           carried,       state.removed.superseded, state.removed.tombstones,
      state.removed.invisible, state.released};
}

/// A message appears once for each transaction that holds its ack.
std::vector<offset_range> held_acks_of(const transactions_snapshot& transactions,
                                       const std::string& group) {
  std::vector<offset_range> held;
  for (const auto& part : transactions.parts.parts)
    for (const auto& each : part.acks)
      if (each.group == group)
        held.insert(held.end(), each.messages.begin(), each.messages.end());
  return held;
}

} // namespace

struct auditor::impl {
  /// A group's state after all dead letters were read.
  struct later_group {
    offset_ranges dead;
    offset_ranges needed;
  };
  std::optional<std::map<std::string, later_group>> later;
  audit_basis basis;
  fault_list faults;
  chain_walk walk;
  std::map<std::string, std::vector<message_offset>> dead_letters;
  const offset_ranges undecided = undecided_of(basis.state.transactions);
  const offset_ranges rolled_back = to_set(basis.state.transactions.rolled_back);
  std::set<log_index> read_pieces; ///< of the state, and as it lists them

  impl(audit_basis b, dropped_books dropped)
      : basis{std::move(b)}, faults{partition_text(basis.topic, basis.partition.number)},
        walk{basis.partition, basis.state.at, basis.state.next_offset, std::move(dropped), faults} {
  }

  /// Leaves out the sum if the partition dates from before sums were kept.
  [[nodiscard]] tally counted(tally what) const {
    return basis.state.has_sums ? what : tally{what.count, 0};
  }
  audited_group draw_up(const group_snapshot& group);
  void check_transactions(audited_partition& books);
  void check_trash();
  void read_piece(const waybill::entry& e);
  void check_compaction(audited_partition& books);
  void check_dead_letters(const group_snapshot& group, const offset_ranges& needed,
                          audited_group& books);
  void check_held(const std::string& group, const offset_ranges& needed, audited_group& books);
  void fault(const std::string& group, const offset_ranges& ranges, const std::string& what);
};

void auditor::impl::fault(const std::string& group, const offset_ranges& ranges,
                          const std::string& what) {
  for (const auto& each : ranges)
    faults.add("group '" + group + "': " + to_text(each) + ": " + what,
               fault_names::group_and_messages);
}

/// Compares a group's dead letters in the store with those in the state.
void auditor::impl::check_dead_letters(const group_snapshot& group, const offset_ranges& needed,
                                       audited_group& books) {
  std::vector<offset_range> stored;
  if (const auto found = dead_letters.find(group.group); found != dead_letters.end())
    for (const auto each : found->second)
      stored.push_back(just(each));
  const auto stored_set = to_set(stored), expected = dead_of(group);
  auto missing = without(expected, stored_set), extra = without(stored_set, expected);
  if (later) {
    const auto now = later->find(group.group);
    const auto held = now == later->end() ? offset_ranges{} : now->second.dead;
    const auto still_needed = now == later->end() ? offset_ranges{} : now->second.needed;
    auto unsettled = needed; // at the basis; later messages count as unsettled too
    add_behind(unsettled, {basis.state.next_offset,
                           message_offset{std::numeric_limits<std::uint64_t>::max()}});
    const auto died = without(common(extra, unsettled), still_needed);
    const auto left = without(missing, held);
    extra = without(without(extra, died), held);
    missing = without(missing, left);
    books.dead += counted(tally_of(left)); // they were there at the basis
  }
  fault(group.group, missing, "the dead letter is missing from the store");
  fault(group.group, extra, "the store has a dead letter that the group does not know");
  if (tally_of(stored_set) != tally_of(stored))
    faults.add("group '" + group.group + "': the store returned a dead letter twice");
  books.dead += counted(tally_of(common(stored_set, expected)) + tally_of(extra));
  const auto became = counted(group.counts.dead);
  const auto became_of = books.dead + books.redriven + books.purged;
  if (became.count != became_of.count)
    faults.add("group '" + group.group + "': " + std::to_string(became.count) +
               " messages became dead letters, but " + std::to_string(books.dead.count) +
               " are held, " + std::to_string(books.redriven.count) + " were redriven and " +
               std::to_string(books.purged.count) + " purged");
  else if (became != became_of)
    faults.add("group '" + group.group +
               "': as many messages became dead letters as are held, were redriven or purged, but "
               "not the same ones");
}

/// Counts the leased, delayed and undecided messages. The remaining needed messages are ready.
void auditor::impl::check_held(const std::string& group, const offset_ranges& needed,
                               audited_group& books) {
  offset_ranges out;
  for (const auto& held : basis.out) {
    if (held.group != group)
      continue;
    for (const auto* each : {&held.leased, &held.delayed}) {
      const auto ranges = to_set(*each);
      if (tally_of(ranges) != tally_of(*each))
        faults.add("group '" + group + "': a message is held twice");
      fault(group, common(out, ranges), "both unacked and waiting for delivery");
      fault(group, without(ranges, needed), "held although it is settled");
      fault(group, common(ranges, undecided), "held although its transaction is undecided");
      (each == &held.leased ? books.leased : books.delayed) += counted(tally_of(ranges));
      auto all = out;
      all.insert(all.end(), ranges.begin(), ranges.end());
      out = to_set(std::move(all));
    }
  }
  const auto acks = held_acks_of(basis.state.transactions, group);
  if (tally_of(acks) != tally_of(to_set(acks)))
    faults.add("group '" + group + "': two transactions hold the ack of one message");
  books.held = tally_of(common(to_set(acks), needed)).count;
  const auto waiting = without(common(needed, walk.present), out);
  books.undecided = counted(tally_of(common(waiting, undecided)));
  books.ready = counted(tally_of(without(waiting, undecided)));
}

/// Compares the state's transactions with the prepared entries that were read.
void auditor::impl::check_transactions(audited_partition& books) {
  const auto& counts = basis.state.transactions.counts;
  books.prepared = counts.prepared;
  books.undecided = tally_of(common(undecided, walk.prepared));
  books.committed = counts.committed;
  books.rolled_back = counts.rolled_back;
  books.expired = counts.expired;
  const auto name = [this](const offset_ranges& ranges, const char* what) {
    for (const auto& each : ranges)
      faults.add(to_text(each) + ": " + what, fault_names::messages);
  };
  name(without(undecided, walk.prepared), "undecided, and not in the log as prepared");
  name(common(undecided, rolled_back), "both undecided and rolled back");
  name(without(common(rolled_back, walk.present), walk.prepared),
       "rolled back, but never prepared");
  for (const auto& each : basis.state.transactions.home.transactions) {
    const offset_ranges anchor{just(each.id.anchor)};
    if (common(anchor, undecided).empty() == (each.outcome == transaction_state::undecided) ||
        common(anchor, rolled_back).empty() == (each.outcome == transaction_state::rolled_back))
      name(anchor, "the transaction's parts are told another outcome than its anchor has");
  }
  const auto ended = books.undecided + books.committed + books.rolled_back + books.expired;
  if (books.prepared.count != ended.count)
    faults.add(std::to_string(books.prepared.count) + " messages were prepared, but " +
               std::to_string(ended.count) + " are undecided, committed, rolled back or expired");
  else if (books.prepared != ended)
    faults.add("as many messages have a transaction state as were prepared, but not the same ones");
  const auto stored = tally_of(walk.prepared);
  if (stored.count > books.prepared.count)
    faults.add("the log has " + std::to_string(stored.count) + " prepared messages, but only " +
               std::to_string(books.prepared.count) + " were counted");
}

void auditor::impl::read_piece(const waybill::entry& e) {
  const auto header = decode_piece_header(e.body.view());
  const auto* const listed =
      header ? piece_with(basis.state.compaction.pieces, header->summary.offsets.first) : nullptr;
  if (listed != nullptr && listed->entry == e.index && listed->offsets == header->summary.offsets &&
      listed->carried == header->summary.carried && decode_piece_runs(e.body.view()))
    read_pieces.insert(e.index);
}

/// From here on the offsets of a piece count as present if the piece is.
void auditor::impl::check_compaction(audited_partition& books) {
  const auto& state = basis.state.compaction;
  auto present = without(walk.present, offsets_in_pieces(state));
  tally carried;
  for (const auto& each : state.pieces) {
    if (!read_pieces.contains(each.entry)) {
      faults.add(to_text(each.offsets) + ": compacted into entry " +
                     std::to_string(each.entry.value) + ", which is missing or has other messages",
                 fault_names::messages);
      continue;
    }
    present.push_back(each.offsets);
    carried += each.carried;
  }
  walk.present = to_set(std::move(present));
  books.compaction = compaction_books(state, carried);
  if (state.covered != carried + state.removed.all() + state.released)
    faults.add("the messages that compaction has carried or removed are not the " +
               std::to_string(state.covered.count) + " that it has covered");
}

/// What can be restored, or waits for a later group, must be in the log.
void auditor::impl::check_trash() {
  for (const auto& item : basis.state.trash.items)
    for (const auto& each : without(to_set(item.messages), walk.present))
      faults.add(to_text(each) + ": in item " + std::to_string(item.label.id) +
                     " of the trash, and no longer in the log",
                 fault_names::messages);
  for (const auto& each : without(to_set(basis.state.unclaimed), walk.present))
    faults.add(to_text(each) + ": kept for a later group, and no longer in the log",
               fault_names::messages);
}

audited_group auditor::impl::draw_up(const group_snapshot& group) {
  const auto faults_before = faults.count();
  audited_group books;
  books.group = group.group;
  books.arrived = counted(group.counts.arrived);
  books.acked = counted(group.counts.acked);
  books.redriven = counted(group.counts.redriven);
  books.purged = counted(group.counts.purged);
  books.for_others = counted(group.counts.for_others);
  books.expired = group.counts.expired;
  books.overflowed = group.counts.overflowed;
  books.skipped = counted(group.counts.skipped);
  books.reopened = counted(group.counts.reopened);
  books.dropped_unread = counted(group.counts.dropped_unread);
  books.filtered = counted(group.counts.filtered);
  books.rolled_back = counted(group.counts.rolled_back);
  books.compacted = counted(group.counts.compacted);
  const auto needed = needed_by(group, basis.state.next_offset);
  fault(group.group, common(needed, rolled_back), "rolled back, and not settled");
  fault(group.group, without(needed, walk.present), "not settled, and no longer in the log");
  for (const auto& [until, skipped] : group.skipped)
    fault(group.group, without(to_set(skipped), walk.present),
          "skipped by a reversible seek, and no longer in the log");
  check_held(group.group, needed, books);
  check_dead_letters(group, needed, books);
  const auto came = books.arrived + books.reopened;
  const auto have_their_place = books.acked + books.ready + books.leased + books.delayed +
                                books.dead + books.redriven + books.purged + books.for_others +
                                books.skipped + books.dropped_unread + books.filtered +
                                books.undecided + books.rolled_back + books.compacted;
  if (came.count == have_their_place.count && came != have_their_place)
    faults.add("group '" + group.group +
               "': as many messages are settled or held as arrived, but not the same ones");
  books.balances = faults.count() == faults_before && came == have_their_place;
  return books;
}

auditor::auditor(audit_basis basis, dropped_books dropped)
    : impl_{std::make_unique<impl>(std::move(basis), std::move(dropped))} {}
auditor::~auditor() = default;
auditor::auditor(auditor&&) noexcept = default;

void auditor::entry(const struct entry& e) {
  impl_->walk.entry(e);
  if (e.kind == entry_kind::piece)
    impl_->read_piece(e);
}

void auditor::unreadable(const std::string& what) {
  impl_->faults.add(std::string{unread_fault} + what);
}

const std::string& auditor::most_telling_fault() const { return impl_->faults.most_telling(); }

void auditor::dead_letter(const std::string& group, message_offset offset) {
  impl_->dead_letters[group].push_back(offset);
}

void auditor::meanwhile(const partition_snapshot& later) {
  auto& groups = impl_->later.emplace();
  for (const auto& each : later.groups)
    groups[each.group] = {dead_of(each), needed_by(each, later.next_offset)};
}

audited_partition auditor::close() {
  auto& state = impl_->basis.state;
  auto& walk = impl_->walk;
  walk.finish();
  audited_partition books;
  books.partition = impl_->basis.partition;
  books.confirmed = impl_->counted(state.confirmed);
  books.live = impl_->counted(walk.live);
  books.dropped = impl_->counted(walk.dropped);
  books.entries = walk.entries;
  books.at = state.at;
  books.next_offset = state.next_offset;
  books.epochs = state.epochs;
  impl_->check_transactions(books);
  impl_->check_compaction(books);
  impl_->check_trash();
  bool groups_balance = true;
  for (const auto& group : state.groups) {
    impl_->dead_letters.try_emplace(group.group);
    books.groups.push_back(impl_->draw_up(group));
    groups_balance = groups_balance && books.groups.back().balances;
    impl_->dead_letters.erase(group.group);
  }
  for (const auto& [group, offsets] : impl_->dead_letters)
    impl_->faults.add("the store has " + std::to_string(offsets.size()) +
                      " dead letters of group '" + group + "', which does not exist");
  for (const auto& held : impl_->basis.out)
    if (std::ranges::find(state.groups, held.group, &group_snapshot::group) == state.groups.end())
      impl_->faults.add("messages are held by group '" + held.group + "', which does not exist");
  books.balances =
      impl_->faults.count() == 0 && groups_balance && books.confirmed == books.live + books.dropped;
  books.faults = impl_->faults.take();
  return books;
}

std::vector<std::string> differences(const partition_snapshot& leader,
                                     const audited_partition& replica) {
  std::vector<std::string> found;
  if (replica.at != leader.at)
    return found;
  if (replica.confirmed.count != leader.confirmed.count)
    found.push_back("its leader has " + std::to_string(leader.confirmed.count) +
                    " messages confirmed, this replica " + std::to_string(replica.confirmed.count));
  const transaction_counts transactions{replica.prepared, replica.committed, replica.rolled_back,
                                        replica.expired};
  if (transactions != leader.transactions.counts)
    found.emplace_back("its transactions differ from its leader's");
  if (replica.compaction !=
      compaction_books(leader.compaction, carried_by(leader.compaction.pieces)))
    found.emplace_back("its compacted messages differ from its leader's");
  const auto same = [&](const tally& a, const tally& b) {
    return leader.has_sums ? a == b : a.count == b.count;
  };
  for (const auto& ours : leader.groups) {
    const auto theirs = std::ranges::find(replica.groups, ours.group, &audited_group::group);
    const auto& c = ours.counts;
    if (theirs == replica.groups.end())
      found.push_back("group '" + ours.group + "' is missing");
    else if (!same(c.arrived, theirs->arrived) || !same(c.acked, theirs->acked) ||
             !same(c.redriven, theirs->redriven) || !same(c.purged, theirs->purged) ||
             !same(c.for_others, theirs->for_others) || !same(c.skipped, theirs->skipped) ||
             !same(c.reopened, theirs->reopened) || !same(c.filtered, theirs->filtered) ||
             !same(c.compacted, theirs->compacted) || !same(c.rolled_back, theirs->rolled_back) ||
             !same(c.dropped_unread, theirs->dropped_unread) || c.expired != theirs->expired ||
             c.overflowed != theirs->overflowed ||
             theirs->held != tally_of(common(to_set(held_acks_of(leader.transactions, ours.group)),
                                             needed_by(ours, leader.next_offset)))
                                 .count)
      found.push_back("group '" + ours.group + "': its books differ from its leader's");
  }
  for (const auto& theirs : replica.groups)
    if (std::ranges::find(leader.groups, theirs.group, &group_snapshot::group) ==
        leader.groups.end())
      found.push_back("group '" + theirs.group + "' is unknown to its leader");
  return found;
}

} // namespace waybill
