// The faults of a history, its recovery and restore, and what is demanded after each.
#include "actors/rules/books/ledger.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "tests/simulation/topic_clients.hpp"
#include "tests/simulation/topic_leader.hpp"

namespace waybill::simulation {
namespace {

const std::string late_group = "late";
constexpr auto unheeded = [](const auto&) {};

template <class T>
T any_of(world& chance, std::initializer_list<T> values) {
  return std::data(values)[chance.below(values.size())];
}

/// Null: the partition takes no calls now.
topic_leader* serving_leader(const simulated_partition& of) {
  return of.is_led() && !of.leader->rules().refusal() ? static_cast<topic_leader*>(of.leader)
                                                      : nullptr;
}

bool is_served(topic_world& w) { return std::ranges::all_of(w.cluster.partitions, serving_leader); }

void attend(topic_world& w, std::uint32_t first = 0) {
  for (const auto& of : w.cluster.partitions)
    if (auto* const leader = serving_leader(of); leader != nullptr && of.id.number >= first)
      for (const auto& group : {ordered_group, replay_group, late_group})
        leader->consume(group);
}

/// As a member of Kafka's group does. It misses nothing that was committed.
void fetch_and_commit(topic_world& w, simulated_partition& of, topic_leader& leader) {
  const auto position = position_of(of.follower.groups(), offset_group).offset;
  demand(position.has_value() || !w.groups.contains(offset_group),
         "a Kafka group may start at the end");
  const auto from = std::max(position.value_or(message_offset{}), of.follower.dropped_below());
  leader.fetch_all(from, {}, [&w, &of, &leader](const result<offset_set>& read) {
    if (!read || read->empty())
      return;
    w.delivered[{offset_group, of.id.number}].unite(*read);
    leader.served()
        .offsets(w.cluster.now())
        .handle({offset_request::kind::commit, offset_group, read->end()}, unheeded);
  });
}

policy_update replay_policy(world& time) {
  policy_update policy;
  const auto kind = time.below(6);
  policy.ordered = kind == 0;
  policy.priorities = kind == 1 ? 3 : 0;
  policy.filter = kind == 2 ? "other IS NULL" : "";
  policy.max_bytes = kind == 3 ? 1'000'000 : no_length_limit;
  return policy;
}

// ---- Faults -------------------------------------------------------------------------------------

void grow(topic_world& w) {
  auto& counts = w.layout.counts;
  const auto before = counts.back();
  if (before > 3 || !is_served(w))
    return;
  counts.push_back(before * (before == 1 && w.cluster.time.chance(200) ? 3 : 2));
  w.add_partitions();
  for (std::uint32_t number = 0; number < counts.back(); ++number)
    if (number < before)
      w.tell_layout(number, w.layout);
    else
      w.cluster.elect({topic_world::topic, number});
}

void replace_leader(transaction_cluster& cluster, simulated_partition& of) {
  using enum leader_fate;
  auto& time = cluster.time;
  const auto kept = time.below(of.log.size() - of.follower.at().index.value + 1);
  cluster.depose(of.id, any_of(time, {dies, steps_down, lives_on}), kept);
  time.after(cluster.steps_up_to(time.chance(100) ? 60 : 5),
             [&cluster, id = of.id] { cluster.elect(id); });
}

void disturb(topic_world& w, simulated_partition& of, topic_leader& leader) {
  auto& cluster = w.cluster;
  auto& time = cluster.time;
  auto& groups = leader.served().groups(cluster.now());
  const message_offset somewhere{time.below(of.follower.next_offset().value + 1)};
  const auto what = time.below(12);
  if (what < 3) {
    groups.set(replay_group, replay_policy(time), unheeded);
  } else if (what < 6) {
    groups.seek(replay_group, {seek_target::kind::offset, somewhere}, unheeded);
  } else if (what == 6) {
    groups.discard(replay_group, {}, unheeded);
  } else if (what == 7) {
    leader.served().fetches(cluster.now()).discard({somewhere.value / 2}, {}, unheeded);
  } else if (what == 8) {
    of.is_full = true;
    time.after(cluster.steps_up_to(20), [&of] { of.is_full = false; });
  } else if (auto older = w.layout; older.counts.size() > 1) {
    cluster.saw("records set back");
    older.counts.pop_back();
    w.tell_layout(of.id.number, older);
  }
}

void start(topic_world& w, topic_clients& clients) {
  auto& cluster = w.cluster;
  auto& time = cluster.time;
  w.layout.counts = {any_of(time, {1U, 1U, 2U})};
  w.layout.compaction = {.lag_min = cluster.steps(any_of(time, {0U, 0U, 15U})),
                         .tombstone_keep = cluster.steps(any_of(time, {0U, 30U, 90U})),
                         .dirty_ratio_min = any_of(time, {0.0, 0.5}),
                         .dirty_bytes_min = 1};
  w.sizes = {any_of(time, {200U, 9'000U}), any_of(time, {1U, 400U, 9'000U}),
             any_of(time, {300U, 9'000U})};
  w.add_partitions();
  for (const auto& each : cluster.partitions)
    cluster.elect(each.id);
  policy_update ordered, by_offsets;
  ordered.ordered = true;
  by_offsets.kind = group_kind::offsets;
  clients.create_group(ordered_group, ordered, w.layout.counts.back());
  if (time.chance(400))
    clients.create_group(offset_group, by_offsets, w.layout.counts.back());
  cluster.pass_until([&clients] { return clients.is_idle(); }, "the groups are not created");
}

void run_faults(topic_world& w, topic_clients& clients) {
  auto& cluster = w.cluster;
  auto& time = cluster.time;
  const auto late_round = time.below(80);
  const auto first_attended = time.chance(150) ? 1U : 0U; // so that grandchildren have to wait
  for (std::uint64_t round = 0; round < 50; ++round) {
    cluster.pass(cluster.steps_up_to(9));
    attend(w, first_attended);
    if (time.chance(500))
      clients.publish();
    if (round == late_round)
      clients.create_group(late_group, {}, w.layout.counts.at(time.below(w.layout.counts.size())));
    if (time.chance(round == late_round ? 400 : 45))
      grow(w);
    auto& of = cluster.partitions.at(time.below(cluster.partitions.size()));
    auto* const leader = serving_leader(of);
    if (of.leader != nullptr &&
        time.chance(of.log.size() > of.follower.at().index.value ? 200 : 40))
      replace_leader(cluster, of);
    else if (leader != nullptr && time.chance(200))
      disturb(w, of, *leader);
    else if (leader != nullptr && w.groups.contains(offset_group))
      fetch_and_commit(w, of, *leader);
  }
  cluster.plan.lost = cluster.plan.late = 0;
  cluster.pass_until([&] { return clients.is_idle() && is_served(w); }, "a call is never answered");
}

// ---- Demands ------------------------------------------------------------------------------------

void read_to_the_end(topic_world& w) {
  for (auto& of : w.cluster.partitions) // as a consumer's session does, or a gate would stay closed
    of.leader->served().groups(w.cluster.now()).set(replay_group, {}, unheeded);
  std::string unread;
  const auto is_read = [&unread](const simulated_partition& of) {
    const auto& groups = of.follower.groups();
    return std::ranges::all_of(groups.group_names(), [&](const std::string& each) {
      const auto first = groups.first_unsettled(each, {});
      unread = message_id(each, of.id.number, first);
      return first >= of.follower.next_offset();
    });
  };
  for (int round = 0; !std::ranges::all_of(w.cluster.partitions, is_read); ++round) {
    demand(round < 200, ("a message is never delivered: " + unread).c_str());
    attend(w);
    for (auto& of : w.cluster.partitions)
      if (w.groups.contains(offset_group) && !is_read(of))
        fetch_and_commit(w, of, *serving_leader(of));
    w.cluster.pass(w.cluster.steps(10));
  }
}

void check_groups(topic_world& w) {
  demand(w.places.size() == w.messages.size(), "a confirmed message is not stored");
  for (const auto& group : {ordered_group, offset_group})
    for (const auto& [number, place] : w.places) {
      const auto& of = w.at(place.first);
      demand(!w.groups.contains(group) || place.second < of.follower.dropped_below() ||
                 of.table().state_of(place.second) != transaction_state::committed ||
                 w.delivered[{group, place.first}].contains(place.second),
             "an existing group misses a message");
    }
}

void check_new_group(topic_world& w) {
  const auto policy = replay_policy(w.cluster.time);
  std::size_t created = 0;
  for (auto& of : w.cluster.partitions) {
    auto& groups = of.leader->served().groups(w.cluster.now());
    groups.discard(replay_group, {}, unheeded);
    groups.set(replay_group, policy, [&w, &of, &created](const result<void>& done) {
      created += done ? 1 : 0;
      w.delivered.erase({replay_group, of.id.number});
    });
  }
  w.cluster.pass_until([&] { return created == w.cluster.partitions.size(); },
                       "a group is refused");
  read_to_the_end(w);
  for (const auto& of : w.cluster.partitions)
    w.check_table(of.id.number, w.delivered[{replay_group, of.id.number}]);
}

/// Calls the leader of each partition, and waits until all have succeeded.
template <class Call>
void call_each(topic_world& w, Call call) {
  std::size_t done = 0;
  for (auto& of : w.cluster.partitions)
    call(of, of.leader->served(), [&done](const auto& told) {
      demand(bool{told}, "a person's call is refused");
      ++done;
    });
  w.cluster.pass_until([&] { return done == w.cluster.partitions.size(); },
                       "a person's call is never answered");
}

/// Two groups without consumers have a backlog in some partitions. One is deleted and restored.
void check_twin(topic_world& w, topic_clients& clients) {
  const std::string twin = "twin";
  const std::string deleted = "deleted";
  const auto publish = [&] {
    clients.publish();
    w.cluster.pass_until([&clients] { return clients.is_idle(); }, "a call is never answered");
  };
  w.cluster.bounds.trash.keep = std::chrono::hours{1};
  policy_update policy;
  policy.attempts_max = 7;
  for (const auto& group : {twin, deleted}) {
    call_each(w, [&](auto&, auto& served, auto then) {
      served.groups(w.cluster.now()).set(group, policy, then);
    });
    call_each(w, [&](auto&, auto& served, auto then) {
      served.groups(w.cluster.now())
          .seek(group, {.where = seek_target::kind::latest, .offset = {}, .for_good = true}, then);
    });
  }
  publish();
  call_each(w, [&](auto&, auto& served, auto then) {
    served.groups(w.cluster.now()).discard(deleted, {}, then);
  });
  publish();
  call_each(w, [&](const simulated_partition& of, auto& served, auto then) {
    const auto& items = of.follower.groups().trash().items();
    const auto own =
        std::ranges::find(items, deleted, [](const auto& each) { return each.second.label.group; });
    if (own == items.end() ||
        (w.makes(topic_mistake::restore_only_backlogs) && own->second.is_empty()))
      return then(result<void>{});
    served.trash(w.cluster.now()).handle({trash_request::kind::restore, {}, own->first}, then);
  });
  for (const auto& of : w.cluster.partitions) {
    const auto& groups = of.follower.groups();
    const offset_ranges log{{{}, of.follower.next_offset()}};
    demand(groups.policy_of(deleted) == groups.policy_of(twin) &&
               unsettled_in(groups, deleted, log) == unsettled_in(groups, twin, log),
           "a restored group differs from its twin");
  }
  w.cluster.saw("restored twins");
}

/// A reader that takes longer than a tombstone stays may miss it, so no pass runs meanwhile.
void check_fetches(topic_world& w) {
  for (auto& of : w.cluster.partitions) {
    of.retention.is_in_doubt = true;
    of.leader->served().retention(w.cluster.now()).set(of.retention);
  }
  w.cluster.pass(w.cluster.steps(35));
  std::size_t checked = 0;
  for (auto& of : w.cluster.partitions)
    serving_leader(of)->fetch_all(of.follower.dropped_below(), {},
                                  [&w, &of, &checked](const result<offset_set>& read) {
                                    demand(bool{read}, "a fetch fails");
                                    if (of.table().undecided_offsets().empty())
                                      w.check_table(of.id.number, *read);
                                    ++checked;
                                  });
  w.cluster.pass_until([&] { return checked == w.cluster.partitions.size(); },
                       "a fetch never ends");
}

void check_state(const simulated_partition& of) {
  auto leaders = of.leader->rules().state().snapshot();
  const auto followers = of.follower.snapshot();
  leaders.marks = followers.marks; // each checkpoint trims them
  demand(leaders == followers, "the leader's state is not what its log amounts to");
  auditor books{{"topic", of.id, followers, {}}, {}};
  for (const auto& e : of.log)
    books.entry(e);
  demand(books.close().balances, "the books do not balance");
}

/// Each log ends anywhere, so children may be unborn, and parents may lack their splits.
void restore(topic_world& copy, topic_world& from) {
  copy.layout = from.layout;
  copy.sizes = from.sizes;
  copy.add_partitions();
  last_entries ends;
  for (const auto& each : from.cluster.partitions)
    ends[each.id] = {copy.cluster.time.below(each.follower.at().index.value + 1)};
  copy.cluster.restore(from.cluster, ends);
  copy.cluster.pass_until([&copy] { return is_served(copy); }, "a partition is never born");
}

} // namespace

history_outcome run_topic_history(std::uint64_t seed, topic_mistake planted, world::telling told) {
  history_outcome outcome, of_restore;
  world chance{seed, told};
  const transaction_plan plan{.step = milliseconds{any_of(chance, {10, 30, 100})},
                              .lost = any_of(chance, {0U, 10U, 30U}),
                              .late = any_of(chance, {10U, 40U, 100U}),
                              .attempts_max = 100};
  std::string phase;
  try {
    std::deque<topic_message> messages;
    topic_world w{plan, chance, outcome, messages};
    w.planted = planted;
    topic_clients clients{w};
    start(w, clients);
    run_faults(w, clients);
    read_to_the_end(w);
    check_groups(w);
    w.cluster.pass(w.cluster.steps(60));
    check_new_group(w);
    if (w.cluster.time.chance(250))
      check_twin(w, clients);
    check_fetches(w);
    std::ranges::for_each(w.cluster.partitions, check_state);

    phase = "after a restore, ";
    topic_world copy{w.cluster.plan, chance, of_restore, messages};
    restore(copy, w);
    check_fetches(copy);
  } catch (const broken& promise) {
    outcome.broken = phase + promise.what();
  }
  return outcome;
}

} // namespace waybill::simulation
