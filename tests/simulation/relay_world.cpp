// What happens around the simulated relays, and the witness.
#include "tests/simulation/relay_world.hpp"

#include "storage/model/entry.hpp"

#include <algorithm>

namespace waybill::relay_simulation {

namespace {

constexpr int troubled_events = 2'500, calm_events_max = 200'000;
constexpr std::size_t relays_max = 3;
const std::vector<std::string> topic_names{"orders", "parcels", "late"};

} // namespace

std::string run_history(std::uint64_t seed, mistake planted, coverage& met) {
  return world{seed, planted, met}.run();
}

// A restore whose name the broker has forgotten cannot be noticed, so no history has both.
world::world(std::uint64_t seed, mistake planted_here, coverage& met_here)
    : planted{planted_here}, met{met_here}, random_{seed}, forgets_{seed % 3 == 1},
      restores_{seed % 3 == 2}, is_cramped_{seed % 7 == 0} {
  settings_ = {.lease = milliseconds{300},
               .look_every = milliseconds{5},
               .alarms = {"the model", 1u << 30, milliseconds{30'000}},
               .limits = {.notes_max = 3,
                          .batch_rows_max = 4,
                          .under_way_bytes_max = 3'000,
                          .page_rows_max = 3,
                          .queued_rows_max = 12,
                          .gaps_max = 2,
                          .held_keys_max = is_cramped_ ? 1u : 1'000u,
                          .topics_max = is_cramped_ ? 2u : 1'000u,
                          .openings_max = 2,
                          .stalled_after = milliseconds{100},
                          .pause_min = milliseconds{5},
                          .pause_max = milliseconds{100},
                          .close_idle_after = milliseconds{400}}};
  make_topic("orders");
  make_topic("parcels");
  topics["late"];
}

std::string world::run() {
  for (int i = 0; i < troubled_events && broken_.empty(); ++i)
    happen();
  is_calm_ = true;
  while (!open_transactions.empty())
    end_transaction();
  if (topics["late"].id == topic_id{})
    make_topic("late");
  for (auto& [name, topic] : topics)
    for (auto& partition : topic.partitions)
      partition.has_leader = true;
  do {
    if (!comes_to_rest())
      broken("stuck: the outbox does not come to rest with" + rows_text());
  } while (broken_.empty() && person_decides());
  judge();
  return broken_;
}

wall_time world::clock() const { return wall_time{std::chrono::floor<milliseconds>(now)}; }

void world::broken(const std::string& what) {
  if (broken_.empty())
    broken_ = what;
}

// ---- events -----------------------------------------------------------------------------------

void world::happen() {
  now += instant{below(2'000)};
  const auto drawn = below(100);
  if (drawn < 6 && !is_calm_)
    begin_transaction();
  else if (drawn < 13)
    end_transaction();
  else if (drawn < 65)
    deliver();
  else if (drawn < 99)
    run_a_relay();
  else if (!is_calm_)
    trouble();
}

void world::meanwhile() {
  if (goes_wrong(250))
    throw relay_process::crash{};
  const bool hangs = goes_wrong(400);
  if (hangs)
    now += settings_.lease;
  for (auto left = hangs ? below(200) : goes_wrong(10) ? below(6) : 0; left > 0; --left)
    happen();
}

void world::begin_transaction() {
  const auto key = below(6);
  open_transactions[db.next_id++] = messages.size();
  messages.push_back({.topic = topic_names[below(5) % 3],
                      .key = key == 0 ? "" : "key-" + std::to_string(key),
                      .is_poison = below(80) == 0,
                      .began = ++events});
}

void world::end_transaction() {
  if (open_transactions.empty())
    return;
  const auto which = static_cast<std::ptrdiff_t>(below(open_transactions.size()));
  const auto ended = open_transactions.extract(std::next(open_transactions.begin(), which));
  if (goes_wrong(10))
    return; // rolled back
  met.late_commits += !db.rows.empty() && db.rows.rbegin()->first > ended.key();
  db.rows[ended.key()] = {ended.mapped()};
  messages[ended.mapped()].committed = ++events;
}

void world::deliver() {
  if (network.empty())
    return;
  const auto which =
      network.begin() + static_cast<std::ptrdiff_t>(goes_wrong(5) ? below(network.size()) : 0);
  auto request = std::move(*which);
  network.erase(which);
  if (goes_wrong(10))
    network.push_back(std::move(request)); // late
  else if (!goes_wrong(15))
    request();
}

void world::run_a_relay() {
  std::vector<relay_process*> alive;
  for (auto& each : relays_)
    if (!each.is_dead)
      alive.push_back(&each);
  if (alive.empty() || (alive.size() < relays_max && goes_wrong(100))) {
    settings_.holder = "relay-" + std::to_string(relays_.size());
    alive.push_back(&relays_.emplace_back(*this, settings_));
  }
  auto& chosen = *alive[below(alive.size())];
  if (below(12) == 0)
    chosen.transmit(); // the library has a thread of its own
  else if (!chosen.is_busy)
    chosen.run();
}

void world::trouble() {
  const auto& name = topic_names[below(topic_names.size())];
  auto& topic = topics[name];
  if (topic.id == topic_id{}) {
    if (below(4) == 0)
      make_topic(name);
    return;
  }
  auto& partition = topic.partitions[below(topic.partitions.size())];
  const auto drawn = below(12);
  if (drawn < 3 && !restores_) { // a partition without a leader cannot show a restore
    partition.has_leader = !partition.has_leader;
  } else if (drawn == 3) {
    ++db.relay.lease.term; // as every command of a person does
  } else if (drawn == 4) {
    db.relay.lease.leased_until -= settings_.lease; // as if the database's clock had jumped
  } else if (drawn == 5 && forgets_) {
    make_topic(name);
    has_forgotten_ = true;
  } else if (drawn > 5 && forgets_) {
    for (const auto* other : {"one", "another"}) {
      now += milliseconds{1};
      open_in(partition, other + std::to_string(++events), 1);
    }
    has_forgotten_ = true;
  } else if (drawn > 8 && restores_) {
    put_back();
  }
}

void world::make_topic(const std::string& name) {
  topics[name] = {topic_id{++events}, std::vector<model_partition>(name == "orders" ? 2 : 1)};
}

/// The first call makes the backup. Relays that run are not told.
void world::put_back() {
  if (!backup_) {
    backup_ = db;
    return;
  }
  // With the same claim only its lost connection would tell a relay, and none is lost here.
  if (db.relay.lease == backup_->relay.lease || std::exchange(was_put_back_, true))
    return;
  for (auto& each : messages)
    each.is_excused = true;
  db = *backup_;
  for (const auto& [id, row] : db.rows)
    messages[row.message].is_excused = false;
  open_transactions.clear();
}

// ---- a partition ------------------------------------------------------------------------------

producer_epoch world::open_in(model_partition& partition, const std::string& name,
                              std::uint64_t instance) {
  // Other names push a drawn one out, as a release would.
  const auto verdict = partition.known.judge_opening(name, instance, true, naming::drawn);
  if (const auto* same = std::get_if<still_holder>(&verdict))
    return same->opened;
  const auto& record = std::get<append_opening>(verdict).record;
  ++partition.entries;
  partition.known.appended(record);
  partition.known.apply(record, clock());
  return record.opened;
}

result<void> world::publish_in(model_partition& partition, batch_claim claim,
                               const std::vector<message_number>& batch) {
  if (!partition.has_leader)
    return failure{ec::not_leader, "no leader"};
  std::string bytes;
  for (const auto each : batch) {
    if (messages[each].is_poison)
      return failure{ec::rejected, "poison"};
    bytes += std::to_string(each) + ',';
  }
  claim.hash = hash_of(bytes);
  const auto verdict = partition.known.judge(claim);
  if (const auto* why = std::get_if<failure>(&verdict)) {
    met.fenced += why->code == ec::fenced;
    return *why;
  }
  if (!std::holds_alternative<take_it>(verdict))
    return {};
  const log_position entry{{++partition.entries}, {1}, claim.hash};
  partition.known.appended(claim, entry.index);
  partition.known.apply(claim, entry, {}, static_cast<std::uint32_t>(batch.size()), clock());
  for (const auto each : batch)
    if (std::exchange(messages[each].arrived, ++events) != 0)
      broken("twice: message " + std::to_string(each));
  met.arrived += batch.size();
  return {};
}

// ---- the end ----------------------------------------------------------------------------------

bool world::waits_for_nothing(row_id id) const {
  const auto& mine = messages[db.rows.at(id).message];
  return db.rows.at(id).held.empty() && std::ranges::none_of(db.rows, [&](const auto& other) {
           const auto& m = messages[other.second.message];
           const bool is_same_key = m.topic == mine.topic && m.key == mine.key && !m.key.empty();
           return !other.second.held.empty() && (is_cramped_ || (is_same_key && other.first < id));
         });
}

std::string world::rows_text() const {
  std::string text;
  for (const auto& [id, row] : db.rows)
    text += "\nrow " + std::to_string(id) + ' ' + messages[row.message].topic + ' ' +
            messages[row.message].key + ' ' + row.held;
  for (const auto& [key, each] : db.notes)
    text += "\nnote " + each.log + ' ' + std::to_string(each.number.value) + " of " +
            std::to_string(each.ids.size());
  return text;
}

bool world::comes_to_rest() {
  const auto is_at_rest = [this] {
    const auto is_open = [](const auto& each) { return !each.second.ids.empty(); };
    const auto waits = [this](const auto& row) { return waits_for_nothing(row.first); };
    return !db.relay.restored.empty() ||
           (std::ranges::none_of(db.notes, is_open) && std::ranges::none_of(db.rows, waits));
  };
  for (int done = 0; done < calm_events_max && broken_.empty(); done += 100) {
    for (int i = 0; i < 100; ++i)
      happen();
    if (is_at_rest() && network.empty())
      return true;
  }
  return false;
}

/// The person knows what has arrived. @returns whether there was anything to decide
bool world::person_decides() {
  const bool is_restored = !std::exchange(db.relay.restored, {}).empty();
  if (is_restored && !std::exchange(was_put_back_, false))
    broken("alarm: restored, though the database was not put back");
  if (is_restored) {
    ++met.restores_noticed;
    db.relay.name = "outbox." + std::to_string(++events);
    db.notes.clear();
  }
  bool has_decided = is_restored;
  for (auto row = db.rows.begin(); row != db.rows.end();) {
    auto& m = messages[row->second.message];
    const auto reason = std::exchange(row->second.held, {});
    const bool is_refused = reason.starts_with("refused"),
               is_in_doubt = reason.starts_with("in doubt");
    if ((is_refused && !m.is_poison) || (is_in_doubt && !has_forgotten_))
      broken("held for nothing: " + reason);
    met.refused += is_refused;
    met.in_doubt += is_in_doubt;
    has_decided = has_decided || !reason.empty();
    m.is_excused = is_refused;
    const bool is_dropped = is_refused || ((is_in_doubt || is_restored) && m.arrived != 0);
    row = is_dropped ? db.rows.erase(row) : std::next(row);
  }
  ++db.relay.lease.term;
  return has_decided;
}

void world::judge() {
  for (std::size_t b = 0; b < messages.size(); ++b) {
    const auto& later = messages[b];
    if (later.committed != 0 && later.arrived == 0 && !later.is_excused)
      broken("lost: message " + std::to_string(b));
    for (std::size_t a = 0; a < b && later.arrived != 0 && !later.key.empty(); ++a) {
      const auto& earlier = messages[a];
      if (earlier.topic == later.topic && earlier.key == later.key &&
          earlier.committed < later.began && earlier.arrived > later.arrived)
        broken("order: message " + std::to_string(b) + " came before " + std::to_string(a));
    }
  }
  if (!db.relay.unproved.empty())
    broken("alarm: unproved, though no partition has lost anything");
}

} // namespace waybill::relay_simulation
