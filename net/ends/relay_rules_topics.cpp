// A term's dealings with the broker: openings, what they say of the notes, and answers.
#include "net/ends/relay_rules_alarms.hpp"
#include "net/ends/relay_rules_term.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>

namespace waybill::relaying {

namespace {

constexpr std::uint64_t batch_bytes_min = 1'024;
constexpr std::size_t suspects_max = 100'000;

std::string log_name(topic_id id, std::size_t partition) {
  return std::to_string(id.value) + '/' + std::to_string(partition);
}

/// Some message of the batch is at fault, so sending it again is of no use.
bool is_about_content(ec code) {
  return code == ec::message_too_large || code == ec::batch_too_large ||
         code == ec::malformed_batch || code == ec::bad_argument || code == ec::rejected ||
         code == ec::unknown_partition;
}

} // namespace

term_work::term_work(const relay_limits& limits, const relay_names& names,
                     const std::vector<note>& notes, broker_port& broker, ticket& tickets)
    : limits_{limits}, name_{names.outbox}, own_digits_{std::hash<std::string>{}(names.holder) %
                                                        number_step},
      broker_{broker}, tickets_{tickets}, unread_{limits.gaps_max} {
  for (const auto& each : notes) {
    auto& log = logs_[each.log];
    if (each.ids.empty()) {
      log.closed = each.number;
      if (each.since != 0) {
        log.confirmed = each.number;
        log.confirmed_since = each.since;
      }
      continue;
    }
    log.open.push_back({each.number, each.since, each.ids, limits_.batch_bytes_max});
    taken_.insert(each.ids.begin(), each.ids.end());
    if (each.topic.empty())
      continue;
    log.topic = each.topic;
    auto& t = topics_[each.topic];
    t.batch_bytes_max = limits_.batch_bytes_max;
    t.behind.add(each.ids.front()); // so the topic is opened
  }
}

term_work::topic_work* term_work::topic_named(const std::string& name) {
  if (const auto found = topics_.find(name); found != topics_.end())
    return &found->second;
  if (topics_.size() >= limits_.topics_max || further_topics_.from)
    return nullptr;
  auto& made = topics_[name];
  made.batch_bytes_max = limits_.batch_bytes_max;
  return &made;
}

milliseconds term_work::longer(milliseconds pause) const {
  return backoff{limits_.pause_min, limits_.pause_max}.after(pause);
}

bool term_work::is_moving(const lane& l, instant now) const {
  return l.is_open && l.not_before <= now &&
         (l.notes->open.empty() || now - l.notes->waits_since < limits_.stalled_after);
}

bool term_work::has_rows(const topic_work& t) {
  return t.behind.from || std::ranges::any_of(t.lanes, [](const lane& l) {
           return l.behind.from || !l.queue.empty() || !l.notes->open.empty();
         });
}

// ---- openings ---------------------------------------------------------------------------------

bool term_work::tend(instant now) {
  if (is_stopped_)
    return false;
  bool is_news = false;
  for (auto each = topics_.begin(); each != topics_.end();) {
    auto& t = each->second;
    if (t.at == stage::open)
      is_news = tend_open(t, now) || is_news;
    // Rows that are to be read again stand in no topic's queue.
    const bool is_done = !unread_.next() && !has_rows(t) && !t.keys_held_from;
    if (is_done && (further_topics_.from || now - t.used >= limits_.close_idle_after)) {
      close(t);
      each = topics_.erase(each);
    } else {
      ++each;
    }
  }
  if (topics_.size() < limits_.topics_max)
    is_news = go_back(further_topics_) || is_news;
  open_due(now);
  return is_news;
}

bool term_work::tend_open(topic_work& t, instant now) {
  bool is_news = false, has_moving = false, has_closed = false, waits_for_closed = false;
  for (auto& l : t.lanes) {
    if (is_moving(l, now)) {
      has_moving = true;
      is_news = go_back(l.behind) || is_news;
    } else {
      give_back(l);
    }
    has_closed = has_closed || !l.is_open;
    waits_for_closed =
        waits_for_closed || (!l.is_open && (l.behind.from || !l.notes->open.empty()));
  }
  if (has_moving)
    is_news = go_back(t.behind) || is_news;
  // Only a new opening tells of a partition that had no leader.
  if ((waits_for_closed || (has_closed && t.behind.from)) && now >= t.open_at)
    close(t);
  return is_news;
}

void term_work::open_due(instant now) {
  std::size_t under_way = 0;
  std::vector<std::pair<instant, const std::string*>> due;
  for (const auto& [name, t] : topics_) {
    under_way += t.at == stage::opening;
    if (t.at == stage::closed && t.open_at <= now && has_rows(t))
      due.emplace_back(t.open_at, &name);
  }
  std::ranges::stable_sort(due, {}, [](const auto& each) { return each.first; });
  for (const auto& [since, name] : due) {
    if (under_way++ >= limits_.openings_max)
      return;
    auto& t = topics_.at(*name);
    t.at = stage::opening;
    t.opening = ticket{++tickets_.value};
    t.asked = now;
    broker_.open(t.opening, *name, name_);
  }
}

void term_work::close(topic_work& t) {
  if (std::exchange(t.at, stage::closed) != stage::closed)
    broker_.close(t.opening);
  for (auto& l : t.lanes) {
    l.is_open = false;
    give_back(l);
  }
}

void term_work::close_all() {
  for (auto& [name, t] : topics_)
    close(t);
}

void term_work::opened(ticket opening, const result<opened_topic>& outcome, instant now) {
  const auto found = std::ranges::find_if(topics_, [&](const auto& each) {
    return each.second.opening == opening && each.second.at == stage::opening;
  });
  if (found == topics_.end())
    return;
  auto& [name, t] = *found;
  if (outcome && finds_restore(name, *outcome))
    return close_all();
  const auto prefix = outcome ? std::to_string(outcome->id.value) + '/' : std::string{"none"};
  if (outcome || outcome.error().code == ec::unknown_topic)
    for (auto& [log, notes] : logs_)
      if (notes.topic == name && !log.starts_with(prefix))
        hold_in_doubt(log, notes, "its topic was deleted while it was under way");
  const auto is_closed = [](const opened_partition& p) { return !p.is_open; };
  const bool is_whole = outcome && std::ranges::none_of(outcome->partitions, is_closed);
  t.pause = is_whole ? milliseconds{0} : longer(t.pause);
  t.open_at = now + t.pause;
  if (!outcome) {
    t.trouble = outcome.error().detail;
    return close(t);
  }
  t.at = stage::open;
  t.used = now;
  t.trouble.clear();
  if (!is_whole) // the other partitions stand still during each opening
    t.open_at += 4 * std::min<instant>(now - t.asked, limits_.pause_max);
  make_lanes(name, t, *outcome);
  for (std::uint32_t p = 0; p < t.lanes.size(); ++p)
    if (t.lanes[p].is_open)
      reconcile(name, t, p, outcome->partitions[p].last);
  if (outcome->first_count > 0 && outcome->first_count < t.lanes.size())
    route_anew(t, outcome->first_count);
}

/// An open note may be older than the topic's last growth, so its rows are noted anew. Until that
/// can be done, the partitions wait that may have inherited its keys.
void term_work::route_anew(topic_work& t, std::uint32_t first_count) {
  std::set<std::size_t> waiting;
  for (std::size_t p = 0; p < t.lanes.size(); ++p) {
    auto& l = t.lanes[p];
    if (l.is_open && !l.notes->open.empty())
      narrow(t, l);
    if (l.behind.from)
      t.behind.add(*l.behind.from);
    if (!l.notes->open.empty())
      waiting.insert(p % first_count);
    l.is_open = l.is_open && !waiting.contains(p % first_count);
  }
}

bool term_work::finds_restore(const std::string& name, const opened_topic& told) {
  for (std::uint32_t p = 0; p < told.partitions.size(); ++p) {
    const auto& notes = logs_[log_name(told.id, p)];
    const auto& partition = told.partitions[p];
    if (!partition.is_open || partition.last <= notes.closed ||
        std::ranges::count(notes.open, partition.last, &open_note::number) > 0)
      continue;
    restored_ = partition_text(name, p) + " has batch " + std::to_string(partition.last.value) +
                " of this outbox, which is not among its notes";
    is_stopped_ = true;
    return true;
  }
  return false;
}

void term_work::make_lanes(const std::string& name, topic_work& t, const opened_topic& told) {
  if (t.id != told.id || t.lanes.size() != told.partitions.size()) {
    for (const auto& l : t.lanes)
      if (l.behind.from)
        t.behind.add(*l.behind.from);
    t.lanes.assign(told.partitions.size(), lane{});
    t.id = told.id;
    t.partitioner = told.partitioner;
  }
  for (std::size_t p = 0; p < t.lanes.size(); ++p) {
    auto& l = t.lanes[p];
    l.log = log_name(told.id, p);
    l.notes = &logs_[l.log];
    l.notes->topic = name;
    l.is_open = told.partitions[p].is_open;
    l.since = told.partitions[p].since;
  }
}

// ---- what an opening says of the notes --------------------------------------------------------

void term_work::reconcile(const std::string& name, topic_work& t, std::uint32_t partition,
                          batch_number last) {
  auto& l = t.lanes[partition];
  auto& notes = *l.notes;
  if (notes.confirmed_since == l.since && last < notes.confirmed) {
    unproved_ += (unproved_.empty() ? "" : "; ") + partition_text(name, partition) +
                 " has lost batches after " + std::to_string(last.value) + ", up to " +
                 std::to_string(notes.confirmed.value);
    notes.confirmed = {}; // said once
    changed_logs_.insert(l.log);
  }
  if (!notes.open.empty() && notes.open.front().since != l.since)
    return hold_in_doubt(l.log, notes, "the broker forgot this outbox while it was under way");
  while (!notes.open.empty() && notes.open.front().number <= last)
    confirm_first(l.log, notes);
  if (std::ranges::any_of(notes.open, [](const open_note& n) { return n.refusal.has_value(); }))
    narrow(t, l);
  for (auto& each : notes.open)
    each.is_confirmed = false;
}

void term_work::confirm_first(const std::string& log, log_notes& notes) {
  const auto& first = notes.open.front();
  confirmed_.insert(confirmed_.end(), first.ids.begin(), first.ids.end());
  for (const auto id : first.ids)
    suspects_.erase(id);
  notes.closed = notes.confirmed = first.number;
  notes.confirmed_since = first.since;
  notes.open.pop_front();
  changed_logs_.insert(log);
}

void term_work::hold_in_doubt(const std::string& log, log_notes& notes, const std::string& why) {
  if (notes.open.empty())
    return;
  notes.closed = notes.highest();
  for (const auto& each : std::exchange(notes.open, {}))
    for (const auto id : each.ids)
      hold_row(id, "in doubt: " + why + ", so it may or may not have arrived");
  changed_logs_.insert(log);
}

/// None of the lane's open notes was taken. Their rows are noted anew, those of a refused batch in
/// halves.
void term_work::narrow(topic_work& t, lane& l) {
  if (suspects_.size() > suspects_max)
    suspects_.clear();
  l.notes->closed = l.notes->highest();
  changed_logs_.insert(l.log);
  for (const auto& each : std::exchange(l.notes->open, {})) {
    if (each.refusal && each.ids.size() == 1) {
      hold_row(each.ids.front(), "refused (" + std::string{to_string(each.refusal->code)} +
                                     "): " + printable(each.refusal->detail, reason_bytes_max));
      continue;
    }
    if (each.refusal && each.refusal->code == ec::batch_too_large)
      t.batch_bytes_max = std::clamp(each.bytes / 2, std::min(batch_bytes_min, t.batch_bytes_max),
                                     t.batch_bytes_max);
    for (const auto id : each.ids) {
      taken_.erase(id);
      l.behind.add(id);
      if (each.refusal)
        suspects_[id] = (each.ids.size() + 1) / 2;
    }
  }
}

// ---- answers ----------------------------------------------------------------------------------

void term_work::answered(const sent_batch& batch, const result<void>& outcome, instant now) {
  const auto found = std::ranges::find_if(
      topics_, [&](const auto& each) { return each.second.opening == batch.opening; });
  if (found == topics_.end() || batch.partition >= found->second.lanes.size())
    return;
  auto& t = found->second;
  auto& l = t.lanes[batch.partition];
  const auto sent = std::ranges::find(l.notes->open, batch.number, &open_note::number);
  if (sent == l.notes->open.end())
    return;
  if (outcome) {
    sent->is_confirmed = true;
    while (!l.notes->open.empty() && l.notes->open.front().is_confirmed)
      confirm_first(l.log, *l.notes);
    t.used = l.notes->waits_since = now;
    l.pause = milliseconds{0};
    return;
  }
  if (is_about_content(outcome.error().code)) {
    sent->refusal = outcome.error();
  } else if (t.at == stage::open) { // the first failure is the cause of the others
    l.pause = longer(l.pause);
    l.not_before = now + l.pause;
    l.trouble = outcome.error().detail;
  }
  t.open_at = now;
  close(t);
}

std::string term_work::trouble() const {
  for (const auto& [name, t] : topics_) {
    if (!has_rows(t))
      continue;
    if (t.at != stage::open)
      return "topic '" + name + "': " + (t.trouble.empty() ? "no broker answers" : t.trouble);
    for (std::uint32_t p = 0; p < t.lanes.size(); ++p) {
      const auto& l = t.lanes[p];
      if (!l.is_open)
        return partition_text(name, p) + " has no leader, or is out of service";
      if (l.pause.count() > 0 && !l.notes->open.empty())
        return partition_text(name, p) + ": " + l.trouble;
    }
  }
  return {};
}

} // namespace waybill::relaying
