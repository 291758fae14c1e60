// The ports of a simulated relay: its statements, and what the client library does for it.
#include "tests/simulation/relay_world.hpp"

#include <algorithm>

namespace waybill::relay_simulation {

relay_process::relay_process(world& in, const relay_settings& settings)
    : world_{in}, rules_{settings, *this, *this} {}

void relay_process::run() {
  is_busy = true;
  const auto before = rules_.counts().batches_again;
  try {
    for (const auto& answer : std::exchange(answers_, {}))
      answer();
    for (int steps = 0; steps < 4 && rules_.step(world_.now) <= world_.now;)
      ++steps;
  } catch (const crash&) {
    ++world_.met.crashes;
    is_dead = world_.below(2) == 0; // else only its connection to the database is lost
    unwritten_.clear();
    rules_.end_term();
  }
  world_.met.sent_again += rules_.counts().batches_again - before;
  is_busy = false;
}

// ---- the database -----------------------------------------------------------------------------

relay_row relay_process::read_relay() {
  world_.meanwhile();
  auto row = world_.db.relay;
  row.clock = world_.clock();
  return row;
}

std::optional<claim> relay_process::write(const changes& what) {
  world_.meanwhile();
  auto& db = world_.db;
  if (db.relay.lease != what.expected && world_.planted != mistake::no_term)
    return std::nullopt;
  const auto until = world_.clock() + what.lease;
  const claim renewed{what.term, until + milliseconds{until == what.expected.leased_until}};
  db.relay.lease = written_ = renewed;
  db.relay.holder = what.holder;
  for (const auto& each : std::exchange(unwritten_, {}))
    db.notes[{each.log, each.number}] = each;
  for (const auto id : what.confirmed)
    db.rows.erase(id);
  for (const auto& each : what.held)
    if (db.rows.contains(each.id))
      db.rows.at(each.id).held = each.reason;
  for (const auto& each : what.closed)
    db.notes.erase(db.notes.lower_bound({each.log, {}}),
                   db.notes.upper_bound({each.log, each.up_to}));
  for (const auto& each : what.noted)
    if (world_.planted == mistake::note_after_sending && !each.ids.empty())
      unwritten_.push_back(each);
    else
      db.notes[{each.log, each.number}] = each;
  db.relay.restored += what.restored;
  db.relay.unproved += what.unproved;
  world_.meanwhile();
  return renewed;
}

std::vector<note> relay_process::read_notes() {
  world_.meanwhile();
  std::vector<note> notes;
  for (const auto& [key, each] : world_.db.notes) {
    notes.push_back(each);
    for (const auto id : each.ids)
      if (world_.db.rows.contains(id))
        notes.back().topic = world_.messages[world_.db.rows.at(id).message].topic;
  }
  return notes;
}

row_id relay_process::highest_id(row_id known) {
  world_.meanwhile();
  return world_.db.rows.empty() ? known : std::max(known, world_.db.rows.rbegin()->first);
}

head_page relay_process::read_heads(id_range range, std::size_t most) {
  world_.meanwhile();
  const auto& rows = world_.db.rows;
  head_page page{.reached = range.last};
  for (auto row = rows.lower_bound(range.first); row != rows.end() && row->first <= page.reached;
       ++row) {
    const auto& m = world_.messages[row->second.message];
    page.rows.push_back({row->first, m.topic, std::nullopt, m.key, 100, !row->second.held.empty()});
    if (page.rows.size() == most)
      page.reached = row->first;
  }
  return page;
}

std::vector<std::string> relay_process::open_writers() {
  world_.meanwhile();
  std::vector<std::string> names;
  for (const auto& [id, message] : world_.open_transactions)
    names.push_back(std::to_string(message));
  return names;
}

/// No row is ever old, so no second reading of all rows hides one that the rules have missed.
tally_page relay_process::count(row_id) { return {{.waiting = world_.db.rows.size()}}; }

// ---- the library ------------------------------------------------------------------------------

void relay_process::open(ticket opening, const std::string& topic, const std::string& name) {
  world_.meanwhile();
  producers_.emplace(opening, library_producer{topic, name, ++world_.events});
  ask_to_open(opening, producers_.at(opening));
}

void relay_process::close(ticket opening) { producers_.erase(opening); }

void relay_process::send(const sent_batch& batch, const std::vector<row_id>& ids) {
  world_.meanwhile();
  const auto found = producers_.find(batch.opening);
  if (found == producers_.end())
    return; // it has ended, and the rules will hear so
  const bool has_claim = world_.db.relay.lease == written_;
  auto& lane = found->second.lanes.at(batch.partition);
  const batch_number number{batch.number.value + lane.shift};
  batch_under_way what{batch, number, std::exchange(lane.last, number), {}};
  for (const auto id : ids)
    if (world_.db.rows.contains(id) && (has_claim || world_.planted == mistake::no_term))
      what.messages.push_back(world_.db.rows.at(id).message);
  found->second.unconfirmed.push_back(what);
  if (what.messages.size() != ids.size())
    return hear(batch, failure{ec::bad_argument, "a row is gone"});
  publish(found->second, what);
}

void relay_process::transmit() {
  for (const auto& [opening, each] : producers_) {
    if (world_.goes_wrong(30))
      return end_producer(opening, {ec::timed_out, "no answer"});
    if (each.id == topic_id{} && world_.below(4) == 0)
      ask_to_open(opening, each);
    if (!each.unconfirmed.empty())
      publish(each, each.unconfirmed[world_.below(each.unconfirmed.size())]);
  }
}

void relay_process::ask_to_open(ticket opening, const library_producer& asking) {
  world_.network.push_back([this, opening, asking] {
    auto& topic = world_.topics.at(asking.topic);
    opened_topic told{topic.id};
    std::vector<opened_lane> lanes;
    for (auto& partition : topic.partitions) {
      const auto log = std::to_string(topic.id.value) + '/' + std::to_string(lanes.size());
      auto& lane = lanes.emplace_back();
      auto& word = told.partitions.emplace_back();
      if (!partition.has_leader)
        continue;
      const bool was_known = partition.known.known_since(asking.name) != 0;
      lane.opened = world_.open_in(partition, asking.name, asking.instance);
      lane.last = partition.known.last_number(asking.name);
      word = as_told(log, {true, lane.last, partition.known.known_since(asking.name)}, was_known);
      lane.shift = lane.last.value - word.last.value;
    }
    world_.network.push_back([this, opening, told, lanes] {
      const auto found = producers_.find(opening);
      if (found == producers_.end() || found->second.id != topic_id{})
        return;
      if (told.id == topic_id{})
        return end_producer(opening, {ec::unknown_topic, "no such topic"});
      found->second.id = told.id;
      found->second.lanes = lanes;
      answers_.push_back([this, opening, told] { rules_.opened(opening, told, world_.now); });
    });
  });
}

opened_partition relay_process::as_told(const std::string& log, opened_partition truth,
                                        bool was_known) {
  note newest{.since = truth.since};
  for (const auto& [key, each] : world_.db.notes)
    if (each.log == log)
      newest = each;
  if (world_.planted == mistake::no_doubt)
    truth.since = 1;
  if (world_.planted == mistake::only_a_flag && was_known && !newest.ids.empty())
    truth.since = newest.since;
  if (world_.planted == mistake::no_restore_check)
    truth.last = std::min(truth.last, newest.number);
  return truth;
}

void relay_process::publish(const library_producer& from, const batch_under_way& what) {
  world_.network.push_back([this, topic = from.topic, name = from.name, id = from.id, what,
                            opened = from.lanes[what.batch.partition].opened] {
    auto& to = world_.topics.at(topic);
    result<void> outcome = failure{ec::unknown_topic, "no such topic"};
    if (to.id == id)
      outcome = world_.publish_in(to.partitions[what.batch.partition],
                                  {name, opened, what.number, what.previous, {}}, what.messages);
    const auto code = outcome ? ec::none : outcome.error().code;
    if (code != ec::out_of_order && code != ec::not_leader) // the library tries these again
      world_.network.push_back([this, batch = what.batch, outcome] { hear(batch, outcome); });
  });
}

void relay_process::hear(const sent_batch& batch, const result<void>& outcome) {
  const auto found = producers_.find(batch.opening);
  const auto is_it = [&](const batch_under_way& each) {
    return each.batch.partition == batch.partition && each.batch.number == batch.number;
  };
  if (found == producers_.end() || std::erase_if(found->second.unconfirmed, is_it) == 0)
    return;
  answers_.push_back([this, batch, outcome] { rules_.answered(batch, outcome, world_.now); });
  if (!outcome)
    end_producer(batch.opening, {ec::stopping, "another batch has failed"});
}

void relay_process::end_producer(ticket opening, const failure& why) {
  const auto& ending = producers_.at(opening);
  if (ending.id == topic_id{})
    answers_.push_back([this, opening, why] { rules_.opened(opening, why, world_.now); });
  else if (why.code == ec::timed_out && ending.unconfirmed.empty())
    return; // nothing waits for an answer
  for (const auto& each : ending.unconfirmed)
    answers_.push_back(
        [this, batch = each.batch, why] { rules_.answered(batch, why, world_.now); });
  producers_.erase(opening);
}

} // namespace waybill::relay_simulation
