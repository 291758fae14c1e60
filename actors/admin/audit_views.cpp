// Copies the views of audits, traces and browsing into their public structs.
#include "actors/admin/views.hpp"

#include "actors/rules/books/outcomes.hpp"

namespace waybill {

namespace {

std::string_view word_of(story_step::kind what) {
  using enum story_step::kind;
  switch (what) {
  case received:
    return "received";
  case came_back:
    return "came-back";
  case stored:
    return "stored";
  case committed:
    return "committed";
  case leader_changed:
    return "leader-changed";
  case group_created:
    return "group-created";
  case left_out:
    return "left-out";
  case begun:
    return "begun";
  case delivered:
    return "delivered";
  case given_back:
    return "given-back";
  case failed:
    return "failed";
  case acked:
    return "acked";
  case skipped:
    return "skipped";
  case dropped_unread:
    return "dropped-unread";
  case dead:
    return "dead";
  case went_back:
    return "went-back";
  case redriven:
    return "redriven";
  case purged:
    return "purged";
  case transfer_begun:
    return "transfer-begun";
  case transferred:
    return "transferred";
  case transfer_ended:
    return "transfer-ended";
  case transfer_doubted:
    return "transfer-doubted";
  case group_removed:
    return "group-removed";
  case filtered:
    return "filtered";
  case prepared:
    return "prepared";
  case released:
    return "released";
  case rolled_back:
    return "rolled-back";
  case trashed:
    return "trashed";
  case restored:
    return "restored";
  case held:
    return "held";
  case joined:
    return "joined";
  }
  return "unknown";
}

std::string_view word_of(standing::place now) {
  switch (now) {
  case standing::place::ready:
    return "ready";
  case standing::place::out:
    return "out";
  case standing::place::delayed:
    return "delayed";
  case standing::place::dead_letter:
    return "dead-letter";
  case standing::place::settled:
    return "settled";
  case standing::place::undecided:
    return "undecided";
  }
  return "unknown";
}

std::string_view word_of(verify_finding found) {
  switch (found) {
  case verify_finding::in_log:
    return "in-log";
  case verify_finding::dropped:
    return "dropped";
  case verify_finding::different:
    return "different";
  case verify_finding::behind:
    return "behind";
  case verify_finding::lost:
    return "lost";
  case verify_finding::unknown:
    break;
  }
  return "unknown";
}

template <class Terms>
void copy_terms(Terms& to, const audited_group& from, std::uint64_t tally::*part) {
  to.arrived = from.arrived.*part;
  to.acked = from.acked.*part;
  to.ready = from.ready.*part;
  to.leased = from.leased.*part;
  to.delayed = from.delayed.*part;
  to.dead = from.dead.*part;
  to.redriven = from.redriven.*part;
  to.purged = from.purged.*part;
  to.for_others = from.for_others.*part;
  to.skipped = from.skipped.*part;
  to.reopened = from.reopened.*part;
  to.dropped_unread = from.dropped_unread.*part;
  to.filtered = from.filtered.*part;
  to.undecided = from.undecided.*part;
  to.rolled_back = from.rolled_back.*part;
  to.compacted = from.compacted.*part;
}

transaction_totals transaction_terms(const audited_partition& from, std::uint64_t tally::*part) {
  return {from.prepared.*part, from.undecided.*part, from.committed.*part, from.rolled_back.*part,
          from.expired.*part};
}

/// Counts the terms that a client lacks under the nearest ones that it has: messages that are not
/// meant for the group, and messages that are not deliverable yet.
template <class Terms>
void fold_terms(Terms& t) {
  t.for_others += std::exchange(t.filtered, 0) + std::exchange(t.rolled_back, 0);
  t.delayed += std::exchange(t.undecided, 0);
}

std::vector<offset_range> ranges_with(const browsed_messages& from, message_outcome outcome) {
  std::vector<offset_range> ranges;
  for (const auto& each : from.transactions)
    if (each.outcome == outcome)
      ranges.push_back(each.messages);
  return ranges;
}

std::vector<group_standing> standings_of(const std::vector<standing>& from) {
  std::vector<group_standing> all;
  all.reserve(from.size());
  for (const auto& each : from)
    all.push_back({each.group, std::string{word_of(each.now)}});
  return all;
}

} // namespace

partition_books to_model(const audited_partition& from) {
  partition_books books{.partition = from.partition.number,
                        .confirmed = from.confirmed.count,
                        .live = from.live.count,
                        .dropped = from.dropped.count,
                        .entries = from.entries,
                        .balances = from.balances,
                        .faults = from.faults,
                        .groups = {},
                        .at = from.at,
                        .confirmed_sum = from.confirmed.sum,
                        .live_sum = from.live.sum,
                        .dropped_sum = from.dropped.sum,
                        .next_offset = from.next_offset,
                        .epochs = {},
                        .not_compared = from.not_compared,
                        .transactions = transaction_terms(from, &tally::count),
                        .transaction_sums = transaction_terms(from, &tally::sum)};
  const auto& [covered, carried, superseded, tombstones, invisible, released] = from.compaction;
  books.compaction = {covered.count,    carried.count,   superseded.count,
                      tombstones.count, invisible.count, released.count};
  for (const auto& each : from.groups) {
    auto& group = books.groups.emplace_back();
    group.group = each.group;
    group.expired = each.expired;
    group.overflowed = each.overflowed;
    group.held = each.held;
    group.balances = each.balances;
    copy_terms(group, each, &tally::count);
    copy_terms(group.sums, each, &tally::sum);
  }
  for (const auto& each : from.epochs)
    books.epochs.emplace_back(each.written.value, each.first_offset);
  return books;
}

model::audit_state to_model(const audit_answer& from, const model::audit_request& request) {
  if (!from.books)
    return {{}, model::running_audit{from.number, {from.next, from.last}}};
  auto books = to_model(*from.books);
  if (!request.has_compacted_term)
    for (auto& group : books.groups) {
      group.for_others += std::exchange(group.compacted, 0);
      group.sums.for_others += std::exchange(group.sums.compacted, 0);
    }
  if (!request.all_terms)
    for (auto& group : books.groups) {
      fold_terms(group);
      fold_terms(group.sums);
    }
  return {std::move(books), {}};
}

model::edge_report to_model(const node_edges& from) { return model::report_of(from); }

verification to_model(const verify_result& from) {
  verification made;
  made.found = from.found == verify_finding::in_log      ? verdict::in_log
               : from.found == verify_finding::dropped   ? verdict::dropped
               : from.found == verify_finding::different ? verdict::different
               : from.found == verify_finding::lost      ? verdict::lost
                                                         : verdict::unknown;
  if (made.found != verdict::in_log && made.found != verdict::dropped)
    made.detail = from.detail;
  for (const auto& each : from.replicas)
    made.replicas.push_back({each.node,
                             std::string{each.has_answered ? word_of(each.found) : "unreachable"},
                             each.detail});
  made.transaction = state_of(from.transaction);
  made.compaction = from.compaction;
  return made;
}

message_trace to_model(const story_ptr& from) {
  message_trace trace{.offset = from->offset,
                      .is_there = from->is_there,
                      .entry = from->entry,
                      .producer = from->producer,
                      .number = from->number,
                      .place = from->place,
                      .messages = from->messages,
                      .bytes = from->bytes,
                      .key = from->key,
                      .came_from = from->came_from,
                      .steps = {},
                      .groups = standings_of(from->groups),
                      .told_from = from->told_from,
                      .told_until = from->told_until,
                      .transaction = state_of(from->transaction),
                      .transaction_group = from->transaction_group,
                      .transaction_id = from->transaction_id};
  for (const auto& each : from->steps) {
    const bool has_failed =
        each.what == story_step::kind::failed || each.what == story_step::kind::dead;
    trace.steps.push_back({.at = each.at,
                           .what = std::string{word_of(each.what)},
                           .group = each.group,
                           .who = each.who,
                           .attempt = each.attempt,
                           .why = std::string{has_failed ? failure_word(each.why) : ""},
                           .reason = each.reason,
                           .until = each.until,
                           .id = each.id,
                           .entry = each.entry.value,
                           .epoch = each.written.value});
  }
  return trace;
}

key_search to_model(const found_messages& from) {
  return {from.newest, from.others, from.reached, from.told_from};
}

model::browsed_batches to_model(const browsed_ptr& from) {
  model::browsed_batches page{.batches = {},
                              .first = from->first,
                              .next = from->next,
                              .end = from->end,
                              .gone = from->gone,
                              .settled = from->settled,
                              .maybe_unread = from->may_be_unread,
                              .groups = standings_of(from->groups),
                              .undecided = ranges_with(*from, message_outcome::undecided),
                              .rolled_back = ranges_with(*from, message_outcome::rolled_back),
                              .unknown = ranges_with(*from, message_outcome::unknown)};
  for (const auto& [offset, reason] : from->filter_errors)
    page.filter_errors.push_back({offset, reason});
  page.entries = from->entries;
  for (const auto& [group, cause, messages] : from->discarded)
    page.discarded.push_back(
        {group, std::string{cause == discard_cause::none ? "dead-letter" : cause_name(cause)},
         messages});
  page.batches.reserve(from->found.size());
  for (const auto& each : from->found) {
    page.batches.push_back({.partition = each.partition,
                            .batch = std::string{each.batch.view()},
                            .published = each.published,
                            .messages = {},
                            .written = each.origin.written,
                            .is_redriven = each.origin.is_redriven,
                            .topic = each.topic,
                            .epoch_mark = each.origin.mark});
    for (const auto& message : each.messages)
      page.batches.back().messages.push_back({message.offset, message.position});
  }
  return page;
}

} // namespace waybill
