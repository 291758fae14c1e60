#include "plan.hpp"

#include <algorithm>
#include <random>

namespace waybill::simulation {

std::string_view to_string(trouble what) {
  static constexpr std::array<std::string_view, troubles> names{
      "crash",       "power cut",    "pause",     "cut",       "wipe",
      "damage",      "failing sync", "slow disk", "full disk", "coordinator away",
      "wrong news",  "clock jump",   "move",      "hand-over", "seek",
      "group churn", "redrive",      "retention", "policy",    "transfer",
      "force",       "filter",       "trash"};
  return names.at(static_cast<std::size_t>(what));
}

std::string_view to_string(mistake what) {
  static constexpr std::array<std::string_view, static_cast<std::size_t>(mistake::count_)> names{
      "none",
      "a leader commits before its own sync",
      "a majority of the set is enough to commit",
      "a set below the minimum is enough to commit",
      "an epoch is promised before it is on disk",
      "a follower answers before its sync",
      "a follower does not check the entry before",
      "an old message truncates what is committed",
      "a wiped replica keeps its name",
      "de-duplication is forgotten on failover",
      "an ack is answered before it is committed",
      "a dead letter lies apart from its settlement",
      "a lost compare-and-set answer is taken for a refusal",
      "an addition counts once it is confirmed",
      "a removal counts no more when it is proposed",
      "an epoch is resumed after a restart",
      "attempts are forgotten on failover",
      "a follower answers the end of its log",
      "a late checkpoint takes the place of a whole copy",
      "a member whose log was cut does not ask the others first",
      "every first attempt is flagged as a first delivery",
      "a take grants credit",
      "a closing overlooks what is appended",
      "a pending batch is answered as not applied",
      "the last decision wins",
      "a seek reopens a rollback",
      "a producer may begin with any sequence",
      "a replaced leader answers with its position",
      "a new leader counts held messages as waiting",
      "reclaiming ignores the trash",
      "a new replica is filled without the trash",
      "the trash fills the disk",
      "outdated settings empty the trash",
      "history counts from the publish alone",
      "a new leader forgets when messages were settled",
      "the planner takes an owed message",
      "a restore leaves the partition closed",
      "a leased message stays ready",
      "a delayed message is forgotten"};
  return names.at(static_cast<std::size_t>(what));
}

namespace {

void draw_history(plan& p, std::mt19937_64& random) {
  const auto below = [&](std::uint32_t n) { return static_cast<std::uint32_t>(random() % n); };
  if (p.planted != mistake::none && p.planted < mistake::history_from_publish)
    return;
  if (below(5) != 0)
    p.history = milliseconds{1 + below(800)};
  if (below(4) == 0)
    p.history_bytes = 1 + below(8'000);
  if (below(5) == 0)
    p.finalized = below(2) == 0 ? std::chrono::hours{1} : milliseconds{1 + below(1'000)};
  p.copies = p.small_disk_bytes == 0 && below(4) == 0; // nobody may ever claim what it has read
  if (p.small_disk_bytes == 0 && below(12) == 0)
    p.troubled *= 2; // history is dated by whole seconds
}

} // namespace

plan draw_plan(std::uint64_t seed, mistake planted) {
  std::mt19937_64 random{seed};
  const auto below = [&](std::uint32_t n) { return static_cast<std::uint32_t>(random() % n); };
  plan p;
  p.seed = seed;
  p.planted = planted;
  p.nodes = 2 + below(nodes_max - 1);
  p.replicas = std::min(p.nodes, 2 + below(2));
  p.min_in_sync = 1 + below(p.replicas);
  p.producers = 1 + below(3);
  p.groups = 1 + below(3);
  p.consumers = 1 + below(3);
  p.ordered = below(3) == 0;
  p.between = milliseconds{20 + below(120)};
  const auto rate = [&](std::uint32_t most) { return below(3) == 0 ? 0 : below(most); };
  p.lost = rate(60);
  p.late = rate(80);
  p.twice = rate(60);
  for (auto& each : p.weights)
    each = below(2) == 0 ? 0 : 1 + below(4);
  // A history has at most one of these. A leader by force forgets transfers, and may repeat them.
  const auto rare = below(4);
  p.weights[static_cast<std::size_t>(trouble::transfer)] = rare == 0 ? 10 + below(20) : 0;
  p.weights[static_cast<std::size_t>(trouble::force)] = rare == 1 ? 1 + below(4) : 0;
  if (rare == 0) {
    p.failing = 600; // for enough dead letters
    p.between /= 2;
  }
  p.taking = below(4) == 0 ? 200 + below(801) : 0;
  p.closes = below(8) == 0;
  if (rare != 0 &&
      (planted == mistake::trash_fills_disk || (planted == mistake::none && below(5) == 0))) {
    p.small_disk_bytes = 3'000 + below(9'000);
    p.small_disk_nodes = 1 + below((1u << p.nodes) - 1);
    // After a jump the topic may keep its messages for an hour, and rightly so.
    p.weights[static_cast<std::size_t>(trouble::clock_jump)] = 0;
    // A person must not make commits depend on a disk that is too small for the backlog.
    if (p.min_in_sync > 1)
      for (const auto each : {trouble::move, trouble::force})
        p.weights[static_cast<std::size_t>(each)] = 0;
  }
  // The mistakes of replication are found sooner in plain histories.
  if (planted == mistake::none || planted >= mistake::last_decision_wins) {
    p.filters = below(2) == 0;
    p.broadcast = below(4) == 0;
    p.prepared = below(2) == 0 ? 100 + below(901) : 0;
  }
  p.weights[static_cast<std::size_t>(trouble::filter)] = p.filters ? below(8) : 0;
  p.limits = planted == mistake::counts_held_as_waiting ||
             (planted == mistake::none && p.small_disk_bytes == 0 && below(4) == 0);
  if (planted == mistake::counts_held_as_waiting)
    p.prepared = 0; // it would also bury half messages, and be found for that
  p.priorities = planted == mistake::none && below(3) == 0;
  p.single_active = planted == mistake::none && below(5) == 0;
  p.kafka = planted == mistake::none ? below(4) == 0
                                     : planted == mistake::takes_any_first_sequence ||
                                           planted == mistake::reads_position_unchecked;
  const bool visits_trash = planted == mistake::none ? below(5) != 0 : p.checks_trash();
  p.weights[static_cast<std::size_t>(trouble::trash)] = visits_trash ? below(10) : 0;
  draw_history(p, random);
  if (planted == mistake::restores_closed)
    p.closes = false;
  p.deletes = planted == mistake::restores_closed ||
              (planted == mistake::none && !p.closes && below(7) == 0);
  if (p.deletes)
    p.troubled /= 2; // they go on during the deletion, and after the restore
  return p;
}

std::string to_text(const plan& p) {
  std::string text = "seed " + std::to_string(p.seed) + ": " + std::to_string(p.nodes) +
                     " nodes, " + std::to_string(p.replicas) + " replicas, min_in_sync " +
                     std::to_string(p.min_in_sync) + ", " + std::to_string(p.producers) +
                     " producers, " + std::to_string(p.groups) + " groups of " +
                     std::to_string(p.consumers) + (p.ordered ? ", the first in order" : "") +
                     "; trouble for " + std::to_string(p.troubled.count()) + " ms";
  if (p.lost + p.late + p.twice > 0)
    text += "; of 1,000 messages " + std::to_string(p.lost) + " lost, " + std::to_string(p.late) +
            " late, " + std::to_string(p.twice) + " twice";
  if (p.taking > 0)
    text += "; of 1,000 subscriptions " + std::to_string(p.taking) + " on request";
  if (p.filters)
    text += "; filters";
  if (p.broadcast)
    text += "; broadcast";
  if (p.kafka)
    text += "; Kafka's clients";
  if (p.limits)
    text += "; length limits";
  if (p.priorities)
    text += "; priorities";
  if (p.single_active)
    text += "; single active consumer";
  if (p.prepared > 0)
    text += "; of 1,000 batches " + std::to_string(p.prepared) + " prepared";
  if (p.closes)
    text += "; closed if empty";
  if (p.deletes)
    text += "; deleted and restored";
  if (p.small_disk_bytes > 0)
    text += "; disks of " + std::to_string(p.small_disk_bytes) + " bytes";
  if (p.history > milliseconds{0})
    text += "; history of " + std::to_string(p.history.count()) + " ms";
  if (p.history_bytes > 0)
    text += "; at most " + std::to_string(p.history_bytes) + " bytes of history";
  if (p.finalized > milliseconds{0})
    text += "; finalized after " + std::to_string(p.finalized.count()) + " ms";
  if (p.copies)
    text += "; a group that claims nothing";
  std::string kinds;
  for (std::size_t i = 0; i < troubles; ++i)
    if (p.weights[i] > 0)
      kinds += (kinds.empty() ? "; " : ", ") + std::string{to_string(static_cast<trouble>(i))};
  return text + kinds;
}

std::vector<plan> simpler_than(const plan& p) {
  std::vector<plan> all;
  const auto without = [&](auto change) {
    auto less = p;
    change(less);
    all.push_back(less);
  };
  if (p.troubled > milliseconds{50})
    without([](plan& less) { less.troubled = less.troubled * 2 / 3; });
  for (std::size_t i = 0; i < troubles; ++i)
    if (p.weights[i] > 0)
      without([i](plan& less) { less.weights[i] = 0; });
  for (const auto field : {&plan::lost, &plan::late, &plan::twice, &plan::taking,
                           &plan::small_disk_bytes, &plan::prepared, &plan::history_bytes})
    if (p.*field > 0)
      without([field](plan& less) { less.*field = 0; });
  for (const auto field : {&plan::producers, &plan::groups, &plan::consumers})
    if (p.*field > 1)
      without([field](plan& less) { --(less.*field); });
  for (const auto field : {&plan::history, &plan::finalized})
    if (p.*field > milliseconds{0})
      without([field](plan& less) { less.*field = {}; });
  if (p.nodes > p.replicas)
    without([](plan& less) { --less.nodes; });
  for (const auto field :
       {&plan::ordered, &plan::closes, &plan::filters, &plan::limits, &plan::priorities,
        &plan::single_active, &plan::broadcast, &plan::kafka, &plan::copies, &plan::deletes})
    if (p.*field)
      without([field](plan& less) { less.*field = false; });
  return all;
}

} // namespace waybill::simulation
