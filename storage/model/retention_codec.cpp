// Retention and history to Cap'n Proto and back, and what else needs format 5.
#include "storage/model/retention_codec.hpp"

#include "storage/model/records_codec.hpp"
#include "storage/model/records_leaves.hpp"
#include "storage/model/trash_codec.hpp"

#include <algorithm>

namespace waybill {
namespace {

bool is_of_format_5(const discard_terms& terms) {
  return terms.is_automatic || terms.cause == discard_cause::rejected;
}

} // namespace

namespace detail {

void put(format::RetentionRecord::Builder out, const retention_record& from) {
  out.setDroppedBelow(from.dropped_below.value);
  put_kept(out, from.kept_from);
  put_discard(out, from.discard);
  out.setKeepsUnread(from.keeps_unread);
  out.setKeepsHistory(from.keeps_history);
  out.setHistory(static_cast<std::uint8_t>(from.history));
  out.setHistoryFrom(from.history_from.value);
  out.setCutBefore(stamp_of(from.cut_before));
}

retention_record take(format::RetentionRecord::Reader in) {
  if (in.getHistory() > static_cast<std::uint8_t>(history_action::cut))
    throw bad_content{"history action " + std::to_string(in.getHistory()) + " is not known here"};
  return {message_offset{in.getDroppedBelow()},
          take_kept(in),
          take(in.getDiscard()),
          in.getKeepsUnread(),
          in.getKeepsHistory(),
          static_cast<history_action>(in.getHistory()),
          message_offset{in.getHistoryFrom()},
          time_of(in.getCutBefore())};
}

void put_history(format::PartitionState::Builder state, const partition_snapshot& from) {
  if (const auto& history = from.history; history != history_snapshot{}) {
    auto out = state.initHistory();
    out.setKeeps(history.from.has_value());
    out.setFrom(history.from.value_or(message_offset{}).value);
    put_ranges(out.initGaps(size_of(history.gaps)), history.gaps);
    put_ranges(out.initPurged(size_of(history.purged)), history.purged);
    out.setCutBefore(stamp_of(history.cut_before));
    auto marks = out.initSettled(size_of(history.settled));
    for (unsigned i = 0; i < marks.size(); ++i) {
      marks[i].setEnd(history.settled[i].end.value);
      marks[i].setAt(stamp_of(history.settled[i].at));
    }
  }
  if (const auto& space = from.space; space != space_snapshot{}) {
    auto out = state.initSpace();
    put_ranges(out.initHistory(size_of(space.history)), space.history);
    put_ranges(out.initTrash(size_of(space.trash)), space.trash);
    put_ranges(out.initErased(size_of(space.erased)), space.erased);
  }
}

history_snapshot take_history(format::History::Reader in) {
  history_snapshot history{.gaps = take_ranges(in.getGaps()),
                           .purged = take_ranges(in.getPurged()),
                           .cut_before = time_of(in.getCutBefore())};
  if (in.getKeeps())
    history.from = message_offset{in.getFrom()};
  for (const auto each : in.getSettled())
    history.settled.push_back({message_offset{each.getEnd()}, time_of(each.getAt())});
  return history;
}

space_snapshot take_space(format::Space::Reader in) {
  return {take_ranges(in.getHistory()), take_ranges(in.getTrash()), take_ranges(in.getErased())};
}

purge_scope purge_scope_of(std::uint8_t number) {
  if (number > static_cast<std::uint8_t>(purge_scope::topic))
    throw bad_content{"scope " + std::to_string(number) + " is not known here"};
  return static_cast<purge_scope>(number);
}

} // namespace detail

bool needs_format_5(const partition_snapshot& state) {
  const auto of_group = [](const group_snapshot& each) {
    return each.policy.claims_nothing || !each.purged.empty();
  };
  const auto of_item = [](const trash_item& each) {
    return is_of_format_5(each.label.terms) ||
           (each.messages.empty() && each.dead_letters.empty()) || !each.label.purged.empty() ||
           !each.label.passed_over.empty();
  };
  return state.history != history_snapshot{} || std::ranges::any_of(state.groups, of_group) ||
         std::ranges::any_of(state.trash.items, of_item);
}

bool needs_format_5(const entry& e) {
  const auto discards = [](const auto& record) {
    return record && is_of_format_5(record->discard);
  };
  switch (e.kind) {
  case entry_kind::delivery:
    return discards(decode_delivery_record(e.body.view()));
  case entry_kind::redrive:
    return discards(decode_redrive_record(e.body.view()));
  case entry_kind::retention: {
    const auto record = decode_retention_record(e.body.view());
    return discards(record) || (record && record->history != history_action::none);
  }
  case entry_kind::group: {
    const auto record = decode_group_record(e.body.view());
    return discards(record) ||
           (record && (record->scope != purge_scope::unrecorded || record->policy.claims_nothing));
  }
  default:
    return false;
  }
}

} // namespace waybill
