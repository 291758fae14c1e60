// How pieces enter and leave a partition's state.
#include "actors/rules/delivery/groups_compaction.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/pieces.hpp"

namespace waybill {
namespace {

/// Every short-lived Kafka group leaves such an item, which spans the whole log.
bool is_left_by_passing_group(discard_cause cause) {
  using enum discard_cause;
  return cause == start_at_end || cause == unverified_commit || cause == group_expired;
}

std::optional<message_offset> first_to_restore(const groups_state::content& all,
                                               const trash_list::item& item) {
  if (!is_left_by_passing_group(item.label.terms.cause))
    return item.messages.first_inside(all.dropped_below);
  for (const auto& each : all.addressed) // no piece carries these
    if (const auto held = item.messages.inside(each.offsets); !held.empty())
      return held.front().first;
  return std::nullopt;
}

/// A later group would wait for these messages, or make dead letters of them.
void forget_removed_times(groups_state::content& all, const entry& piece, offset_range offsets) {
  if (all.timed.lower_bound(offsets.first) == all.timed.lower_bound(offsets.end))
    return;
  const auto runs = decode_piece_runs(piece.body.view());
  WAYBILL_ASSERT(runs); // checked before it was appended, and by its hash since
  offset_ranges carried;
  for (const auto& each : *runs)
    add_behind(carried, each.offsets);
  for (const auto& range : without({offsets}, carried)) {
    all.timed.erase(all.timed.lower_bound(range.first), all.timed.lower_bound(range.end));
    all.dormant.remove(range);
  }
}

} // namespace

compaction_limit compactable_end(const groups_state& state) {
  const auto& all = state.read();
  compaction_limit limit{all.next};
  const auto lowers = [&limit](std::optional<message_offset> to) {
    const bool is_lower = to && *to < limit.end;
    limit.end = is_lower ? *to : limit.end;
    return is_lower;
  };
  if (lowers(all.transactions.undecided_offsets().first_inside({})))
    limit.holder = "an undecided transaction";
  if (const auto run = all.expiries.from({}); run && lowers(run->offsets.first))
    limit.holder = "a queue's time to live";
  for (const auto& [id, item] : all.trash.items())
    if (lowers(first_to_restore(all, item)))
      limit.holder = "the trash";
  for (const auto& [name, each] : all.groups)
    if (lowers(each.first_needed()))
      limit.holder = "group " + name;
  return limit;
}

std::optional<message_offset> first_of_removed_groups(const groups_state& state) {
  std::optional<message_offset> first;
  for (const auto& [id, item] : state.trash().items()) {
    const auto& label = item.label;
    if (!label.policy || (label.terms.cause == discard_cause::group_expired &&
                          label.policy->kind != group_kind::leases))
      continue;
    const auto own = item.messages.first_inside(state.read().dropped_below).value_or(label.log_end);
    first = std::min(first.value_or(own), own);
  }
  return first;
}

offset_ranges offsets_in_pieces(const compaction_state& state) {
  offset_ranges all;
  for (const auto& each : state.pieces)
    add_behind(all, each.offsets);
  return all;
}

tally carried_by(std::span<const piece_summary> pieces) {
  tally all;
  for (const auto& each : pieces)
    all += each.carried;
  return all;
}

std::uint64_t stored_bytes_from(const compaction_state& state, const retention& marks,
                                message_offset from) {
  auto bytes = marks.bytes_from(std::max(from, state.horizon));
  for (const auto& each : pieces_from(state.pieces, from))
    bytes += each.stored_bytes;
  return bytes;
}

std::uint64_t published_limit(const compaction_state& state, const retention& marks,
                              std::uint64_t stored_max) {
  auto stored = marks.bytes_from(state.horizon);
  if (state.pieces.empty() || stored >= stored_max)
    return stored_max;
  for (auto each = state.pieces.rbegin(); each != state.pieces.rend(); ++each)
    if (stored += each->stored_bytes; stored >= stored_max)
      return marks.bytes_from(after(each->offsets.first)) + 1;
  return 0;
}

const compaction_state& groups_state::compaction() const { return content_->compaction; }

bool groups_state::apply_piece(const piece_header& header, const entry& e) {
  auto& state = content_->compaction;
  auto piece = header.summary;
  const auto offsets = piece.offsets;
  const auto first = state.pieces.end() - std::ssize(pieces_from(state.pieces, offsets.first));
  auto last = first;
  auto reached = offsets.first;
  for (; last != state.pieces.end() && last->offsets.first == reached && reached < offsets.end;
       ++last)
    reached = last->offsets.end;
  const bool advances = offsets.first >= state.horizon;
  const auto replaced = advances ? tally_of(offsets) : carried_by({first, last});
  if (offsets.first == offsets.end || (!advances && reached != offsets.end) ||
      replaced != piece.carried + header.removed.all() || compactable_end(*this).end < offsets.end)
    return false;
  piece.entry = e.index;
  piece.stored_bytes = entry_header_bytes + e.body.size();
  state.pieces.insert(state.pieces.erase(first, last), piece);
  state.horizon = std::max(state.horizon, offsets.end);
  state.covered += advances ? replaced : tally{};
  state.removed.superseded += header.removed.superseded;
  state.removed.tombstones += header.removed.tombstones;
  state.removed.invisible += header.removed.invisible;
  forget_removed_times(*content_, e, offsets);
  return true;
}

void groups_state::release_pieces() {
  auto& state = content_->compaction;
  if (state.pieces.empty() ||
      kept_from().value_or(content_->next) < state.pieces.front().offsets.end)
    return;
  auto needed_from = log_start_of(*this);
  for (const auto& [id, item] : trash().items())
    needed_from = std::min(needed_from, item.messages.first_inside({}).value_or(needed_from));
  const auto kept = state.pieces.end() - std::ssize(pieces_from(state.pieces, needed_from));
  state.released += carried_by({state.pieces.begin(), kept});
  state.pieces.erase(state.pieces.begin(), kept);
}

} // namespace waybill
