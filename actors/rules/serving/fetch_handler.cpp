// Watermarks, gaps, and offsets that are out of range.
#include "actors/rules/serving/fetch_handler.hpp"

#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/kafka_epochs.hpp"

#include <algorithm>

namespace waybill {

message_offset fetch_handler::decided_end() const {
  const auto& undecided = context_.groups().transactions().undecided_offsets();
  return undecided.empty() ? context_.lead().state().next_offset() : undecided.first();
}

message_offset fetch_handler::high_watermark() {
  auto& lead = context_.lead();
  if (const auto revivals = revivals_of(context_.groups());
      std::exchange(revivals_, revivals) != revivals)
    due_end_ = {};
  const auto delayed =
      first_delayed(context_.groups(), due_end_, context_.leases().arrivals(), context_.time());
  due_end_ = delayed ? delayed->first : lead.state().next_offset();
  if (delayed) {
    constexpr milliseconds wait_max{60'000};
    lead.wake_at(context_.time().steady + std::min(delayed->second, wait_max));
  }
  return std::min(due_end_, decided_end());
}

message_offset fetch_handler::due_end_from(message_offset from) const {
  if (from <= due_end_)
    return due_end_;
  const auto delayed =
      first_delayed(context_.groups(), from, context_.leases().arrivals(), context_.time());
  return delayed ? delayed->first : context_.lead().state().next_offset();
}

message_offset fetch_handler::end_with_parts(message_offset due_end) const {
  const auto& singles = context_.groups().transactions().undecided();
  return singles.empty() ? due_end : std::min(due_end, singles.begin()->first);
}

// ---- Fetching -----------------------------------------------------------------------------------

fetch_result fetch_handler::bounds_for(const fetch_request& request) {
  const auto& state = context_.lead().state();
  const std::pair ends{high_watermark(), decided_end()};
  if (waiting_.empty())
    seen_ends_ = ends;
  if (waiting_.size() == waiting_.capacity())
    std::erase_if(waiting_, [](const auto& each) { return each.expired(); });
  waiting_.push_back(request.wake);
  const auto due_end = request.ignores_times ? state.next_offset() : due_end_from(request.from);
  return {.log_start = log_start_of(state.groups()),
          .high_watermark = std::min(due_end, ends.second),
          .is_out_of_range =
              request.from < state.dropped_below() || request.from > state.next_offset(),
          .next = request.from,
          .now = context_.time().wall,
          .end_with_parts = end_with_parts(due_end)};
}

void fetch_handler::fetch(const fetch_request& request, const entry_source& read,
                          const answer_to<fetch_result>& answer) {
  auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  // The client would reset its position, so only a leader that still leads may say so.
  if (request.from > lead.state().next_offset())
    return context_.confirm_leadership([this, request, answer](const result<void>& leads) {
      answer(leads ? result<fetch_result>{bounds_for(request)} : leads.error());
    });
  auto bounds = bounds_for(request);
  // After an error, a group's member might reset to the end, past what retention has left.
  if (bounds.is_out_of_range && has_reader_at(context_.groups(), request.from)) {
    bounds.is_out_of_range = false;
    bounds.next = lead.state().dropped_below();
    return answer(bounds);
  }
  if (request.from >= bounds.high_watermark)
    history_.note_wait();
  if (bounds.is_out_of_range || request.from >= bounds.high_watermark || request.bytes_max == 0)
    return answer(bounds);
  const auto* const listed = piece_with(context_.groups().compaction().pieces, request.from);
  const auto piece = listed != nullptr ? std::optional{*listed} : std::nullopt;
  read(request.from, request.bytes_max,
       lead.time().on_answer([this, bounds, piece, answer, ignores_times = request.ignores_times](
                                 const result<entry_list>& found) {
         auto outcome = piece   ? with_piece(bounds, *piece, found)
                        : found ? with_entries(bounds, **found)
                                : found.error();
         if (outcome && !ignores_times) {
           hide_delayed(*outcome);
           outcome->revived = revived_in(context_.groups(), {bounds.next, outcome->next});
         }
         if (outcome)
           history_.note_fetch({bounds.next, outcome->next});
         answer(outcome);
         if (!outcome)
           context_.lead().cannot_read(outcome.error());
       }));
}

result<fetch_result> fetch_handler::with_piece(fetch_result found, const piece_summary& piece,
                                               const result<entry_list>& read) const {
  if (!read && read.error().code == ec::not_found) {
    const auto* const now = piece_with(context_.groups().compaction().pieces, found.next);
    if (now == nullptr || *now != piece)
      return found; // it was replaced meanwhile, and the client asks again
    context_.tell(&partition_observer::missing, found.next);
    return failure{ec::damaged, "entry " + std::to_string(piece.entry.value) +
                                    " is missing: audit " + context_.lead().subject() + " at once"};
  }
  if (!read)
    return read.error();
  found.entries = **read;
  const auto end = found.entries.empty() ? piece.offsets.end : offsets_of(found.entries.back()).end;
  const offset_range passed{found.next, std::min(end, found.high_watermark)};
  // Only the entries tell the gaps, so that encoding each of them need not search all ranges.
  found.visible = without({passed}, discarded_in(context_.groups(), passed));
  found.next = passed.end;
  return found;
}

result<fetch_result> fetch_handler::with_entries(fetch_result found, const entries& read) const {
  const auto& groups = context_.groups();
  const auto from = found.next;
  offset_ranges gone;
  // The originals of a piece may be gone, also those of one that has come during the read.
  const auto pieces = pieces_from(groups.compaction().pieces, from);
  const auto end = pieces.empty()
                       ? found.high_watermark
                       : std::clamp(pieces.front().offsets.first, from, found.high_watermark);
  if (end == from)
    return found;
  for (const auto& e : read) {
    offset_range range{std::clamp(e.first_offset, found.next, end),
                       std::clamp(offsets_of(e).end, found.next, end)};
    add_behind(gone, {found.next, range.first});
    found.next = range.end;
    if (e.kind == entry_kind::prepared) // earlier ones may have been rolled back
      range.first = std::max(range.first, groups.transactions().known_from());
    if (!is_publish(e.kind) || range.first >= range.end)
      continue;
    found.entries.push_back(e);
    for (const auto& each : groups.transactions().rolled_back().outside(range))
      add_behind(found.visible, each);
  }
  if (!found.visible.empty() && !groups.transactions().pages().empty()) {
    const auto unloaded =
        context_.lead().rollbacks().unloaded_in({found.visible.front().first, found.next});
    if (!unloaded)
      return unloaded.error();
    found.visible = without(found.visible, *unloaded);
  }
  if (read.empty()) {
    gone.push_back({from, end});
    found.next = end;
  }
  if (const auto discarded = discarded_in(groups, {from, found.next}); !discarded.empty())
    found.visible = without(found.visible, discarded);
  if (gone.empty())
    return found;
  if (const auto missing = common(gone, groups.needed()); !missing.empty()) {
    context_.tell(&partition_observer::missing, missing.front().first);
    return failure{ec::damaged, "message " + std::to_string(missing.front().first.value) +
                                    " is missing: audit " + context_.lead().subject() + " at once"};
  }
  // A group's members pass over what it has settled without them, such as its dead letters. After
  // an error they might reset to the end, past unread messages.
  if (gone.front().first == from && from < found.log_start && !has_reader_at(groups, from))
    return fetch_result{found.log_start, found.high_watermark, true, {}, {}, from,
                        found.now,       found.end_with_parts};
  return found;
}

/// A delayed message that no group waits for holds nobody up, but it is not due either. One that
/// was due stays so if the clock is set back, or its readers would pass over it.
void fetch_handler::hide_delayed(fetch_result& found) const {
  const auto& timed = context_.groups().timed();
  if (found.visible.empty() || timed.empty())
    return;
  offset_ranges delayed;
  for (auto at = timed.lower_bound(found.visible.front().first);
       at != timed.end() && at->first < found.next; ++at)
    if (context_.leases().arrivals().until_due(at->first, at->second, context_.time()).count() >
            0 &&
        (at->first >= due_end_ || is_dormant(context_.groups(), at->first)))
      add_behind(delayed, just(at->first));
  found.visible = without(found.visible, delayed);
}

void fetch_handler::report(const fetch_report& sent) const {
  if (!context_.lead().is_leading())
    return;
  context_.tell(&partition_observer::fetched, sent);
  context_.turn();
}

void fetch_handler::turned() {
  if (!waiting_.empty() && seen_ends_ != std::pair{high_watermark(), decided_end()})
    wake_all();
}

void fetch_handler::wake_all() {
  for (const auto& each : std::exchange(waiting_, {}))
    if (const auto wake = each.lock())
      (*wake)();
}

// ---- Offsets ------------------------------------------------------------------------------------

found_offset fetch_handler::usage() const {
  constexpr std::uint64_t sequence_modulus = 1U << 31U;
  auto& state = context_.lead().state();
  found_offset found{.offset = state.next_offset(),
                     .bytes = stored_bytes_from(state.groups().compaction(), state.keeper(),
                                                log_start_of(state.groups()))};
  for (const auto& [id, each] : state.sequences().all()) {
    const auto& last = each.batches.back();
    const auto sequence = (last.number.value + last.message_count - 1) % sequence_modulus;
    found.producers.push_back(
        {id, each.opened, static_cast<std::uint32_t>(sequence), each.last_used});
  }
  return found;
}

void fetch_handler::find(const offset_query& query, const time_searcher& search,
                         const answer_to<found_offset>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (query.what == offset_query::kind::usage)
    return answer(usage());
  if (query.what == offset_query::kind::epoch_end) {
    const auto& state = context_.lead().state();
    const auto end = kafka::end_of_epoch(state.epochs(), state.next_offset(), query.leader_epoch);
    return answer(found_offset{.offset = end.offset, .leader_epoch = end.leader_epoch});
  }
  if (query.what == offset_query::kind::latest)
    history_.note_start_at_end();
  else
    history_.note_earlier_start();
  const auto first = log_start_of(context_.groups());
  auto end = query.ignores_times ? decided_end() : high_watermark();
  if (query.what == offset_query::kind::latest && query.includes_parts)
    end = end_with_parts(query.ignores_times ? context_.lead().state().next_offset() : due_end_);
  if (query.what == offset_query::kind::earliest || query.what == offset_query::kind::latest)
    return answer(found_offset{query.what == offset_query::kind::earliest ? first : end});
  const auto& keeper = context_.lead().state().keeper();
  time_search request{query};
  retention_mark from;
  const auto add_up_to = [&](const retention_mark& to) {
    if (const offset_range range{std::max(from.offset, first), std::min(to.offset, end)};
        range.first < range.end)
      request.stretches.push_back({range, highest_time_between(from, to), from.ahead_max});
    from = to;
  };
  std::ranges::for_each(keeper.marks(), add_up_to);
  add_up_to(keeper.end_mark());
  search(std::move(request), answer);
}

void fetch_handler::discard(message_offset before, const discard_options& options,
                            const answer_to<found_offset>& answer) {
  const auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  if (lead.log().uncommitted() >= context_.bounds().partitions.waiting_max)
    return answer(context_.too_many_waiting());
  const auto record =
      context_.dropping(before == up_to_high_watermark ? high_watermark() : before,
                        context_.discarding(discard_cause::delete_records, options));
  if (record.dropped_below > decided_end())
    return answer(failure{ec::bad_argument, "the records of " + lead.subject() +
                                                " can be deleted only up to offset " +
                                                std::to_string(decided_end().value)});
  if (record.dropped_below > context_.groups().transactions().retention_end())
    return answer(failure{ec::overloaded, "a transaction holds some of these records of " +
                                              lead.subject() + ": try again when it has ended"});
  if (const auto loaded = context_.lead().rollbacks().load_before(record.dropped_below); !loaded)
    return answer(loaded.error());
  context_.append(entry_kind::retention, record, [this, answer](const result<applied_entry>& done) {
    answer(done ? result<found_offset>{found_offset{log_start_of(context_.groups())}}
                : done.error());
  });
}

} // namespace waybill
