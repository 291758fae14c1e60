#include "scene.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr milliseconds answer_max{40}, away_for_a_backup{100};

/// Little of everything, so that all of it happens within a second.
limits small_limits() {
  limits l;
  l.partitions.checkpoint_interval = milliseconds{150};
  l.partitions.checkpoint_bytes = 64 << 10;
  l.partitions.retention_interval = milliseconds{20};
  l.delivery.lease = l.delivery.delay_max = milliseconds{100};
  l.delivery.delay = milliseconds{10};
  l.delivery.attempts_max = 3;
  l.delivery.skipped_kept = milliseconds{200};
  l.trash.keep = milliseconds{400};
  l.delivery.filter_ahead_max = 6;
  l.delivery.undecided_max = 24;
  l.producers.age_max = milliseconds{std::int64_t{50} * 365 * 24 * 3'600'000};
  return l;
}

} // namespace

bool facts::has(std::uint64_t node) const {
  return std::ranges::find(replicas, node) != replicas.end() ||
         std::ranges::find(in_sync, node, &replica_name::node) != in_sync.end();
}

void sightings::saw(std::string_view what, std::uint64_t times) {
  if (times == 0)
    return;
  if (const auto found = counts.find(what); found != counts.end())
    found->second += times;
  else
    counts.emplace(what, times);
}

scene::scene(const plan& p, world& shared, sightings& s, scene* transfers_from)
    : time{shared}, source{transfers_from}, how{p}, seen{s}, bounds{small_limits()}, eyes{*this} {
  record.version = 1;
  for (std::uint64_t number = 1; number <= how.nodes; ++number)
    hosts.emplace_back(*this, number);
  for (std::uint64_t number = 1; number <= how.replicas; ++number)
    record.replicas.push_back(number);
  retention.history = how.history;
  if (!has_small_disks() || source)
    return;
  bounds.delivery.attempts_max = attempts_on_small_disks;
  bounds.storage.disk_free_min = how.small_disk_bytes;
  bounds.trash.keep = std::chrono::hours{24}; // only evictions make room
  for (auto& each : hosts)
    if ((how.small_disk_nodes >> (each.number - 1) & 1) != 0)
      each.disk->small_bytes = how.small_disk_bytes;
}

// ---- The network --------------------------------------------------------------------------------

bool scene::is_cut(place from, place to) const { return cuts.contains({from, to}); }

milliseconds scene::travel() {
  if (is_calm || !time.chance(how.late))
    return milliseconds{1 + time.below(3)};
  seen.saw("message late");
  return milliseconds{time.below(300)};
}

void scene::send(place from, place to, std::function<void()> arrives, wire by) {
  if (is_cut(from, to))
    return;
  if (!is_calm && time.chance(how.lost))
    return seen.saw("message lost");
  // To a process: what was sent to its forerunner never reaches it.
  const auto deliver = [this, to, arrives = std::move(arrives),
                        process = to <= hosts.size() ? node(to).id : process_id{}] {
    if (to > hosts.size())
      arrives();
    else
      node(to).run(process, arrives);
  };
  auto when = time.now() + travel();
  if (by == wire::once) {
    auto& last = arrivals_[{from, to}];
    when = last = std::max(when, last);
  } else if (by == wire::plain && !is_calm && time.chance(how.twice)) {
    seen.saw("message twice");
    time.after(travel(), deliver);
  }
  time.after(when - time.now(), deliver);
}

// ---- The coordinator ----------------------------------------------------------------------------

bool scene::is_coordinator_near(const host& at) const {
  return coordinator_back <= time.now() && can_talk(at.number, coordinator);
}

/// Whoever writes a set may be the last one in it. Damage that it has not found yet would then take
/// what nobody else has: that is more than is promised, and so it was never there.
void scene::spare_one(host& from, const facts& next) {
  const bool has_other = std::ranges::any_of(next.in_sync, [&](const replica_name& each) {
    return each.node != from.number && node(each.node).disk->has_whole(partition, each.copy);
  });
  if (!has_other)
    from.disk->mend(partition);
}

void scene::ask_coordinator(host& from, std::optional<facts> write,
                            std::function<void(const facts*)> then) {
  const auto once = [answered = std::make_shared<bool>(false),
                     then = std::move(then)](const facts* found) {
    if (!std::exchange(*answered, true))
      then(found);
  };
  from.soon(answer_max, [once] { once(nullptr); });
  const auto is_lost = [this] { return !is_calm && time.chance(how.lost); };
  if (write)
    spare_one(from, *write);
  if (coordinator_back > time.now() || is_cut(from.number, coordinator) || is_lost())
    return;
  const auto number = ++writes_;
  if (write)
    written[number] = *write;
  const auto asked = time.now();
  time.after(travel(), [this, &from, process = from.id, write = std::move(write), number, asked,
                        once, is_lost, in = record.life] {
    written.erase(number);
    if (in != record.life)
      return; // it was on its way to the one before
    if (write && write->version == record.version + 1) {
      if (time.now() - asked > answer_max)
        seen.saw("write that arrived late");
      write_record(*write);
    }
    if (is_cut(coordinator, from.number) || is_lost())
      return seen.saw("answer of the coordinator lost", write ? 1 : 0);
    time.after(travel(), [&from, process, once, found = record] {
      from.run(process, [once, found] { once(&found); });
    });
  });
}

void scene::put_back(const facts& old) {
  for (const auto& each : old.in_sync)
    if (!contains(record.in_sync, each))
      members_again.insert(each.copy);
  const auto before = record.life;
  record = old;
  record.life = before + 1;
  coordinator_back = time.now() + away_for_a_backup; // everybody notices
  seen.saw("coordinator back from a backup");
  time.tell([&] {
    return "the coordinator is back from a backup, with epoch " + std::to_string(old.current.value);
  });
}

void scene::write_record(const facts& next) {
  const auto now = record.life;
  const bool is_forced = next.forced > record.forced;
  record = next;
  record.life = now;
  time.tell([&] {
    std::string set;
    for (const auto& each : next.in_sync)
      set += (set.empty() ? "" : ", ") + std::to_string(each.node) + " (copy " +
             std::to_string(each.copy.value) + ")";
    return (source ? "the target's record: epoch " : "the record: epoch ") +
           std::to_string(next.current.value) + ", node " + std::to_string(next.leader.node) +
           " leads, in sync: " + set;
  });
  if (is_forced)
    eyes.forced(node(next.leader.node));
  eyes.log().check_members();
}

} // namespace waybill::simulation
