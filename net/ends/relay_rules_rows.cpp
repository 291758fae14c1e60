// A term's dealings with rows: which are taken, held or passed over, and how they become notes.
#include "net/ends/relay_rules_term.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/batch_waits.hpp"

#include <algorithm>
#include <functional>

namespace waybill::relaying {

namespace {

/// What a message takes in a batch beyond its own bytes, with the header `waybill-uid`.
constexpr std::uint64_t row_bytes_extra = 128;

/// Two keys of one hash only wait for each other.
std::size_t hash_of_key(const row_head& row) {
  return std::hash<std::string>{}(row.topic + '/' + row.key);
}

} // namespace

// ---- taking -----------------------------------------------------------------------------------

void term_work::take(const std::vector<row_head>& rows, instant now) {
  WAYBILL_ASSERT(!is_urgent());
  for (const auto& row : rows)
    if (!taken_.contains(row.id))
      take(row, now);
}

void term_work::take(const row_head& row, instant now) {
  if (!is_valid_name(row.topic)) {
    if (!row.is_held)
      hold_row(row.id, "refused (bad_name): a topic's name is 1 to 128 of a-z A-Z 0-9 . _ -");
    return;
  }
  auto* const t = topic_named(row.topic);
  if (!t)
    return further_topics_.add(row.id);
  if (row.is_held)
    return hold_key(*t, row);
  if (is_key_held(*t, row))
    return; // whoever frees the key ends the term
  if (row.bytes > limits_.row_bytes_max) {
    hold_key(*t, row);
    return hold_row(row.id, "refused (message_too_large): it has " + std::to_string(row.bytes) +
                                " bytes, which no node takes");
  }
  t->used = now;
  if (t->at != stage::open || t->behind.from)
    return t->behind.add(row.id);
  const auto partitions = static_cast<std::uint32_t>(t->lanes.size());
  if (row.part && (*row.part < 0 || *row.part >= partitions)) {
    if (*row.part > 0 && checks_growth(*t, now))
      return t->behind.add(row.id);
    hold_key(*t, row);
    return hold_row(row.id, "refused (unknown_partition): the topic has " +
                                std::to_string(partitions) + " partitions, and no number " +
                                std::to_string(*row.part));
  }
  auto* const l = row.part ? &t->lanes[static_cast<std::size_t>(*row.part)]
                  : row.key.empty()
                      ? keyless_lane(*t, now)
                      : &t->lanes[partition_of_key(row.key, partitions, t->partitioner)];
  if (!l)
    return t->behind.add(row.id);
  if (l->behind.from || !is_moving(*l, now))
    return l->behind.add(row.id);
  l->queue.push_back({row.id, row.bytes + row_bytes_extra, row.wait});
  taken_.insert(row.id);
  ++queued_;
}

/// Only a new opening tells whether the topic has grown. @returns whether one will follow
bool term_work::checks_growth(topic_work& t, instant now) {
  if (std::exchange(t.count_in_check, 0) == t.lanes.size())
    t.count_holds_until = now + limits_.pause_min;
  if (now < t.count_holds_until)
    return false;
  t.count_in_check = t.lanes.size();
  close(t);
  return true;
}

/// Whole batches go round, as a producer's do.
term_work::lane* term_work::keyless_lane(topic_work& t, instant now) {
  for (std::size_t tried = 0; tried < t.lanes.size(); ++tried, ++t.keyless) {
    auto& l = t.lanes[t.keyless % t.lanes.size()];
    if (!is_moving(l, now))
      continue;
    t.keyless += (l.queue.size() + 1) % limits_.batch_rows_max == 0;
    return &l;
  }
  return nullptr;
}

void term_work::hold_key(topic_work& t, const row_head& row) {
  if (row.key.empty())
    return;
  const auto hash = hash_of_key(row);
  if (held_keys_.size() < limits_.held_keys_max || held_keys_.contains(hash)) {
    auto& first = held_keys_.try_emplace(hash, row.id).first->second;
    first = std::min(first, row.id);
  } else {
    t.keys_held_from = std::min(row.id, t.keys_held_from.value_or(row.id));
  }
}

bool term_work::is_key_held(const topic_work& t, const row_head& row) const {
  if (row.key.empty() || held_keys_.empty())
    return false;
  const auto found = held_keys_.find(hash_of_key(row));
  return (found != held_keys_.end() && found->second < row.id) ||
         t.keys_held_from.value_or(row.id) < row.id;
}

void term_work::hold_row(row_id id, std::string reason) {
  held_.push_back({id, std::move(reason)});
  suspects_.erase(id);
}

void term_work::give_back(lane& l) {
  for (const auto& row : l.queue) {
    taken_.erase(row.id);
    l.behind.add(row.id);
  }
  queued_ -= l.queue.size();
  l.queue.clear();
}

bool term_work::go_back(passed_over& rows) {
  const auto from = std::exchange(rows.from, std::nullopt);
  if (from)
    unread_.rewind(*from);
  return from.has_value();
}

void term_work::read_all_again() {
  held_keys_.clear();
  for (auto& [name, t] : topics_)
    t.keys_held_from.reset();
  unread_.rewind(1);
}

// ---- noting and sending -----------------------------------------------------------------------

bool term_work::is_urgent() const {
  return !held_.empty() || !restored_.empty() || !unproved_.empty();
}

std::uint64_t term_work::bytes_under_way() const {
  std::uint64_t sum = 0;
  for (const auto& [name, t] : topics_)
    for (const auto& l : t.lanes)
      for (const auto& each : l.notes->open)
        sum += l.is_open ? each.bytes : 0;
  return sum;
}

bool term_work::may_note(const lane& l, std::uint64_t under_way, instant now) const {
  if (l.queue.empty() || !is_moving(l, now))
    return false;
  const auto& open = l.notes->open;
  return open.empty() ||
         (open.size() < limits_.notes_max && under_way < limits_.under_way_bytes_max);
}

bool term_work::has_changes(instant now) const {
  return is_urgent() || !changed_logs_.empty() || can_send(now);
}

bool term_work::can_send(instant now) const {
  const auto under_way = bytes_under_way();
  for (const auto& [name, t] : topics_)
    for (const auto& l : t.lanes) {
      const auto& open = l.notes->open;
      const bool is_unsent = !open.empty() && open.back().sent_by != t.opening;
      if (may_note(l, under_way, now) || (l.is_open && l.not_before <= now && is_unsent))
        return true;
    }
  return false;
}

term_work::open_note term_work::next_note(const topic_work& t, lane& l) {
  const auto count = l.notes->highest().value / number_step + 1;
  open_note made{.number = {count * number_step + own_digits_}, .since = l.since, .is_new = true};
  auto rows_max = limits_.batch_rows_max;
  batch_waits waits;
  for (; !l.queue.empty(); l.queue.pop_front(), --queued_) {
    const auto& row = l.queue.front();
    if (const auto suspect = suspects_.find(row.id); suspect != suspects_.end())
      rows_max = std::min(rows_max, suspect->second);
    if (!made.ids.empty() &&
        (made.ids.size() >= rows_max || made.bytes + row.bytes > t.batch_bytes_max ||
         !waits.admits(row.wait)))
      break;
    waits.add(row.wait);
    made.ids.push_back(row.id);
    made.bytes += row.bytes;
  }
  return made;
}

void term_work::make_notes(changes& into, instant now) {
  auto under_way = bytes_under_way();
  for (auto& [name, t] : topics_) {
    ++t.keyless;
    for (auto& l : t.lanes)
      while (may_note(l, under_way, now)) {
        if (l.notes->open.empty())
          l.notes->waits_since = now;
        const auto& made = l.notes->open.emplace_back(next_note(t, l));
        into.noted.push_back({l.log, made.number, made.since, made.ids});
        under_way += made.bytes;
      }
  }
}

void term_work::settle(changes& into) {
  for (const auto& log : std::exchange(changed_logs_, {})) {
    const auto& notes = logs_.at(log);
    into.closed.push_back({log, notes.closed});
    if (notes.confirmed != batch_number{})
      into.noted.push_back({log, notes.confirmed, notes.confirmed_since});
    if (notes.closed > notes.confirmed)
      into.noted.push_back({log, notes.closed});
  }
  into.confirmed = std::exchange(confirmed_, {});
  into.held = std::exchange(held_, {});
  into.restored = std::exchange(restored_, {});
  into.unproved = std::exchange(unproved_, {});
  for (const auto id : into.confirmed)
    taken_.erase(id);
  for (const auto& each : into.held) {
    taken_.erase(each.id);
    unread_.rewind(each.id); // reading a held row holds its key
  }
}

std::uint64_t term_work::send(instant now) {
  std::uint64_t again = 0;
  for (auto& [name, t] : topics_)
    for (std::uint32_t p = 0; p < t.lanes.size(); ++p) {
      auto& l = t.lanes[p];
      if (!l.is_open || l.not_before > now)
        continue;
      for (auto& each : l.notes->open) {
        if (std::exchange(each.sent_by, t.opening) == t.opening)
          continue;
        again += !std::exchange(each.is_new, false);
        broker_.send({t.opening, p, each.number}, each.ids);
      }
    }
  return again;
}

} // namespace waybill::relaying
