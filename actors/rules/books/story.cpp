// Reads the entries of a log, and turns those about one message into the steps of its story.
#include "actors/rules/books/story.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"
#include "actors/rules/delivery/sequence_table.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/request_names.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace waybill {

namespace {

/// A leader writes its history every few seconds, so events still unwritten after this time are
/// lost.
constexpr std::chrono::seconds written_within{30};

bool contains(const offset_range& range, message_offset offset) {
  return range.first <= offset && offset < range.end;
}

/// The place of an offset in a list; none: the list lacks it.
std::optional<std::uint64_t> place_in(const std::vector<message_offset>& list,
                                      message_offset offset) {
  const auto found = std::ranges::find(list, offset);
  if (found == list.end())
    return std::nullopt;
  return static_cast<std::uint64_t>(found - list.begin());
}

bool contains(const std::vector<offset_range>& ranges, message_offset offset) {
  return std::ranges::any_of(ranges, [offset](const auto& each) { return contains(each, offset); });
}

/// Steps of the same rank stay in recorded order.
story_step::kind rank_of(story_step::kind what) {
  using enum story_step::kind;
  switch (what) {
  case prepared:
  case joined:
    return received;
  case released:
  case rolled_back:
    return group_created;
  case given_back:
  case held:
    return delivered;
  case filtered:
    return acked;
  default:
    return what;
  }
}

/// Sorts by time, then by attempt, then by `kind`.
auto order_of(const story_step& s) {
  using kind = story_step::kind;
  const auto what = rank_of(s.what);
  const auto attempt = s.attempt > 0        ? s.attempt
                       : what < kind::begun ? 0
                                            : std::numeric_limits<std::uint32_t>::max();
  return std::tuple{s.at, attempt, what};
}

} // namespace

storyteller::storyteller(story_question asked) : asked_{std::move(asked)} {
  story_.offset = asked_.offset;
  for (const auto& each : asked_.groups)
    parts_[each.group] = {.exists = true, .goes_back = each.goes_back};
}

bool storyteller::is_own(const struct entry& e) const {
  return contains(offsets_of(e), asked_.offset);
}

bool storyteller::is_for(const std::string& group) const { return only_.empty() || only_ == group; }

story_step& storyteller::tell(const struct entry& e, kind what, const std::string& group) {
  is_written_ = false;
  told_ = e.stamped;
  story_.steps.push_back(
      {.at = e.stamped, .what = what, .group = group, .entry = e.index, .written = e.written});
  return story_.steps.back();
}

result<void> storyteller::entry(const struct entry& e) {
  if (story_.told_from == wall_time{})
    story_.told_from = e.stamped;
  if (e.stamped - told_ > written_within)
    is_written_ = true;
  const auto take = [&](const auto& record) -> result<void> {
    if (!record)
      return record.error();
    read(*record, e);
    return {};
  };
  const auto body = e.body.view();
  switch (e.kind) {
  case entry_kind::messages:
  case entry_kind::prepared:
    return is_own(e) ? read_published(e) : result<void>{};
  case entry_kind::delivery:
    return take(decode_delivery_record(body));
  case entry_kind::group:
    return take(decode_group_record(body));
  case entry_kind::redrive: {
    const auto record = decode_redrive_record(body);
    if (record && is_own(e)) {
      only_ = record->group;
      if (auto fine = read_batch_of(e, shared_bytes{record->batch}); !fine)
        return fine;
    }
    return take(record);
  }
  case entry_kind::retention:
    return take(decode_retention_record(body));
  case entry_kind::transfer:
    return take(decode_transfer_record(body));
  case entry_kind::history:
    return take(decode_history_record(body));
  case entry_kind::decision:
    return take(decode_decision_record(body));
  case entry_kind::epoch_start:
    tell(e, kind::leader_changed);
    is_written_ = true;
    break;
  case entry_kind::producer:
  case entry_kind::growth:
  case entry_kind::piece:
    break;
  }
  return {};
}

// ---- The message itself -------------------------------------------------------------------------

result<void> storyteller::read_published(const struct entry& e) {
  const auto body = decode_publish_body(e.body.view());
  if (!body)
    return body.error();
  // The key and the digest of a request over HTTP are its user's alone.
  const bool is_request = is_request_producer(body->producer);
  story_.producer = is_request                                    ? request_producer
                    : body->producer.starts_with(anchor_producer) ? transactions_topic
                                                                  : body->producer;
  story_.number = is_request ? batch_number{1} : body->number;
  tell(e, kind::received).who = story_.producer;
  if (kafka_producer_in(body->producer))
    story_.steps.back().reason = sequence_text(*body, asked_.offset.value - e.first_offset.value);
  const auto batch = e.body.slice(body->batch);
  if (auto fine = read_batch_of(e, batch); !fine || e.kind != entry_kind::prepared)
    return fine;
  return read_prepared(e, *body);
}

result<void> storyteller::read_batch_of(const struct entry& e, const shared_bytes& batch) {
  const auto plain = plain_batch(batch);
  if (!plain)
    return plain.error();
  const auto messages = read_batch(plain->view());
  if (!messages)
    return messages.error();
  const auto place = asked_.offset.value - e.first_offset.value;
  if (place >= messages->size())
    return failure{ec::damaged, "the batch in entry " + std::to_string(e.index.value) +
                                    " has fewer messages than the entry"};
  const auto& message = (*messages)[place];
  story_.is_there = true;
  story_.entry = position_of(e);
  story_.place = static_cast<std::uint32_t>(place);
  story_.messages = e.message_count;
  story_.bytes = static_cast<std::uint32_t>(message.key.size() + message.body.size());
  for (const auto& [name, value] : message.headers)
    story_.bytes += static_cast<std::uint32_t>(name.size() + value.size());
  story_.key = message.key;
  if (is_redriven(e))
    story_.came_from = redriven_from(message);
  return {};
}

// ---- The message's fate -------------------------------------------------------------------------

void storyteller::read(const delivery_record& r, const struct entry& e) {
  for (const auto& changes : r.groups)
    if (is_for(changes.group))
      settle(parts_[changes.group], changes, e);
}

/// A change to a settled message has no effect, as in the group itself.
void storyteller::settle(part& of, const group_changes& changes, const struct entry& e) {
  const auto is_it = [this](const auto& each) { return each.offset == asked_.offset; };
  if (!of.is_settled && contains(changes.acked, asked_.offset)) {
    tell(e, kind::acked, changes.group).attempt = of.failed + 1;
    of.is_settled = true;
  }
  if (!of.is_settled && contains(changes.filtered, asked_.offset)) {
    tell(e, kind::filtered, changes.group);
    of.is_settled = true;
  }
  for (const auto& each : changes.started)
    if (is_it(each) && !of.is_settled)
      tell(e, kind::begun, changes.group).attempt = each.attempt;
  for (const auto& each : changes.failed) {
    if (!is_it(each) || of.is_settled || each.attempt <= of.failed)
      continue;
    of.failed = each.attempt;
    auto& step = tell(e, kind::failed, changes.group);
    step.who = each.consumer;
    step.attempt = each.attempt;
    step.why = each.why;
    step.reason = each.reason;
    step.until = each.not_before;
  }
  for (const auto& each : changes.dead) {
    if (!is_it(each) || of.is_settled)
      continue;
    of.is_settled = of.holds_letter = true;
    auto& step = tell(e, kind::dead, changes.group);
    step.who = each.consumer;
    step.attempt = each.attempts;
    step.why = each.why;
    step.reason = each.reason;
  }
  if (of.is_settled)
    of.failed = 0;
}

void storyteller::read(const group_record& r, const struct entry& e) {
  if (r.group.empty() || !is_for(r.group))
    return;
  if (story_.transaction == message_outcome::rolled_back)
    return; // no seek or new group gets it
  auto& of = parts_[r.group];
  const bool has_gone_back = of.is_settled && !of.holds_letter && r.start <= asked_.offset;
  switch (r.action) {
  case group_action::create:
    // The group did not exist before, so retention took nothing from it.
    std::erase_if(story_.steps, [&](const story_step& s) {
      return s.group == r.group && s.what == kind::dropped_unread;
    });
    of = {.exists = of.exists, .goes_back = of.goes_back};
    tell(e, kind::group_created, r.group);
    return;
  case group_action::restore:
    return read_restore(r, e);
  case group_action::purge:
    if (!of.is_settled && contains(r.purged, asked_.offset)) {
      tell(e, kind::skipped, r.group).reason = "purged";
      of.is_settled = true;
    }
    return;
  case group_action::remove:
    tell(e, kind::group_removed, r.group);
    of = {.exists = of.exists, .goes_back = of.goes_back, .is_settled = true};
    return;
  case group_action::commit:
  case group_action::seek:
    if (!of.is_settled && contains(r.purged, asked_.offset)) {
      const bool is_skipped = r.discard.cause != discard_cause::unverified_commit &&
                              contains(r.unfetched, asked_.offset);
      tell(e, is_skipped ? kind::skipped : kind::acked, r.group).reason =
          "committed offset " + std::to_string(r.start.value);
      of.is_settled = true;
    } else if (r.action == group_action::seek && r.start > asked_.offset && !of.is_settled) {
      tell(e, kind::skipped, r.group);
      of.is_settled = true;
    } else if (has_gone_back) {
      tell(e, kind::went_back, r.group);
      of.is_settled = false;
    }
    return;
  default:
    return;
  }
}

/// A redrive either brought the message, or decided its fate as a dead letter.
void storyteller::read(const redrive_record& r, const struct entry& e) {
  const auto id_of = [&](message_offset offset) {
    return message_id(asked_.topic, asked_.partition.number, offset);
  };
  if (is_own(e)) {
    const auto place = asked_.offset.value - e.first_offset.value;
    auto& step = tell(e, kind::came_back, r.group);
    if (place < r.dead_letters.size())
      step.id = id_of(r.dead_letters[place]);
    return;
  }
  const auto place = place_in(r.dead_letters, asked_.offset);
  auto& of = parts_[r.group];
  if (!place || (story_.is_there && (!of.holds_letter || !of.transfers.empty())))
    return;
  of.holds_letter = false;
  auto& step = tell(e, r.batch.empty() ? kind::purged : kind::redriven, r.group);
  if (!r.batch.empty())
    step.id = id_of(message_offset{e.first_offset.value + *place});
}

void storyteller::read(const retention_record& r, const struct entry& e) {
  if (r.dropped_below <= asked_.offset)
    return;
  if (story_.transaction == message_outcome::unknown && !is_decided_ &&
      asked_.outcome != message_outcome::committed)
    roll_back(e, "retention");
  for (auto& [group, of] : parts_)
    if (is_for(group) && !std::exchange(of.is_settled, true))
      tell(e, kind::dropped_unread, group);
}

void storyteller::read(const transfer_record& r, const struct entry& e) {
  auto& of = parts_[r.group];
  if (r.action == transfer_action::begin) {
    const auto place = place_in(r.what.dead_letters, asked_.offset);
    if (!place || (story_.is_there && (!of.holds_letter || !of.transfers.empty())))
      return;
    of.transfers[e.index] = {r.what.topic, r.what.target.number, *place};
    tell(e, kind::transfer_begun, r.group).id =
        r.what.topic + "/" + std::to_string(r.what.target.number);
    return;
  }
  const auto found = of.transfers.find(r.begun);
  if (found == of.transfers.end())
    return;
  const auto& [topic, partition, place] = found->second;
  if (r.action == transfer_action::done) {
    tell(e, kind::transferred, r.group).id =
        message_id(topic, partition, message_offset{r.first.value + place});
    of.holds_letter = false;
  } else {
    tell(e, r.action == transfer_action::doubt ? kind::transfer_doubted : kind::transfer_ended,
         r.group)
        .reason = r.reason;
  }
  if (r.action != transfer_action::doubt)
    of.transfers.erase(found);
}

// ---- The leaders' history -----------------------------------------------------------------------

/// The attempt of the last known delivery to the group; 0: there is none.
std::uint32_t storyteller::attempt_held(const std::string& group) const {
  const auto last =
      std::find_if(story_.steps.rbegin(), story_.steps.rend(), [&](const story_step& s) {
        return s.what == kind::delivered && s.group == group;
      });
  return last == story_.steps.rend() ? 0 : last->attempt;
}

void storyteller::read(const history_record& r, const struct entry& e) {
  is_written_ = true;
  const auto seen = [&](wall_time at, kind what, const std::string& who) -> story_step& {
    story_.steps.push_back(
        {.at = at, .what = what, .who = who, .entry = e.index, .written = e.written});
    return story_.steps.back();
  };
  for (const auto& [node, after, steps] : r.reached) {
    const auto own = story_.entry.index;
    const auto step = std::ranges::lower_bound(steps, own, {}, &log_step::last);
    if (story_.is_there && own > after && step != steps.end() && reached_.insert(node).second)
      seen(step->at, node.empty() ? kind::committed : kind::stored, node);
  }
  for (const auto& each : r.handed) {
    if (!contains(each.offsets, asked_.offset))
      continue;
    const auto& [group, name] = r.consumers[each.consumer];
    const bool is_delivery = each.what == handed_range::way::delivered;
    const auto before = attempt_held(group);
    auto& step = seen(each.at, is_delivery ? kind::delivered : kind::given_back, name);
    step.group = group;
    step.attempt = is_delivery ? each.attempt : before;
  }
  if (r.left_out > 0) {
    auto& step = seen(r.left_out_since, kind::left_out, {});
    step.until = e.stamped;
  }
}

// ---- The end ------------------------------------------------------------------------------------

bool storyteller::is_over() const {
  const auto is_done = [this](const auto& each) {
    const auto& [group, of] = each;
    return !of.exists || !is_for(group) || (of.is_settled && !of.holds_letter && !of.goes_back);
  };
  const bool awaits_decision = story_.transaction != message_outcome::plain && !is_decided_;
  return story_.is_there && !awaits_decision && is_written_ && !asked_.groups.empty() &&
         std::ranges::all_of(parts_, is_done);
}

/// An ack does not name its consumer, so it is credited to the consumer that held the message.
void storyteller::name_takers() {
  std::map<std::string, std::string> holders;
  for (auto& step : story_.steps) {
    if (step.what == kind::delivered)
      holders[step.group] = step.who;
    else if (step.what == kind::acked)
      step.who = std::exchange(holders[step.group], {});
    else if (step.what == kind::leader_changed)
      holders.clear();
    else if (step.what != kind::begun && !step.group.empty())
      holders.erase(step.group);
  }
}

/// Drops steps that another step tells better, or that came after the story was over.
void storyteller::forget_asides() {
  auto& steps = story_.steps;
  const auto is_aside = [](const story_step& s) {
    return s.what == kind::leader_changed || s.what == kind::left_out;
  };
  const auto is_delivered = [&](const story_step& begun) {
    return std::ranges::any_of(steps, [&](const story_step& s) {
      return s.what == kind::delivered && s.group == begun.group && s.attempt == begun.attempt;
    });
  };
  const auto known = [&](const story_step& s) { return s.what == kind::begun && is_delivered(s); };
  std::vector<story_step> kept;
  std::ranges::remove_copy_if(steps, std::back_inserter(kept), known);
  steps = std::move(kept);
  const bool goes_on = std::ranges::any_of(story_.groups, [](const standing& s) {
    return s.now != standing::place::dead_letter && s.now != standing::place::settled;
  });
  const bool is_committed =
      reached_.contains(std::string{}) ||
      std::ranges::any_of(steps, [](const story_step& s) { return !s.group.empty(); });
  if (!goes_on && is_committed)
    while (!steps.empty() && is_aside(steps.back()))
      steps.pop_back();
  // Of several leader changes with no step in between, only the last is kept.
  const auto same = [](const story_step& a, const story_step& b) {
    return a.what == kind::leader_changed && b.what == kind::leader_changed;
  };
  const auto first = std::unique(steps.rbegin(), steps.rend(), same).base();
  steps.erase(steps.begin(), first);
}

message_story storyteller::close() {
  for (const auto& each : asked_.unwritten)
    read(each, {});
  std::ranges::copy_if(asked_.groups, std::back_inserter(story_.groups),
                       [this](const standing& each) { return is_for(each.group); });
  if (story_.is_there)
    story_.told_from = {};
  const bool is_open_or_gone = asked_.outcome == message_outcome::undecided ||
                               asked_.outcome == message_outcome::rolled_back;
  if (is_open_or_gone || (story_.transaction != message_outcome::plain && !is_decided_))
    story_.transaction = asked_.outcome;
  std::ranges::stable_sort(story_.steps, {}, order_of);
  name_takers();
  forget_asides();
  tell_trash();
  return std::move(story_);
}

} // namespace waybill
