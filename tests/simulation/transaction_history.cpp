// The faults of a history, its recovery and restore, and what is demanded after each.
#include "transaction_history.hpp"

#include "actors/rules/delivery/offset_reading.hpp"
#include "transaction_workers.hpp"

namespace waybill::simulation {

namespace {

using job_list = std::deque<worker_job>;

template <class T>
T one_of(world& chance, std::initializer_list<T> values) {
  return std::data(values)[chance.below(values.size())];
}

transaction_plan draw_plan(world& chance, transaction_mistake planted) {
  // Long steps bring the product's fixed durations, such as the check-back's, into the faults.
  return {.planted = planted,
          .step = milliseconds{one_of(chance, {10, 30, 100})},
          .lost = one_of(chance, {0U, 10U, 20U}),
          .late = one_of(chance, {10U, 40U, 100U}),
          .late_steps_max = one_of(chance, {50U, 100U, 200U}),
          .attempts_max = one_of(chance, {2U, 16U, 16U}),
          .is_ordered = chance.chance(400)};
}

// ---- Faults -------------------------------------------------------------------------------------

void fail_over(transaction_cluster& cluster, simulated_partition& of) {
  using enum leader_fate;
  auto& time = cluster.time;
  // A failover between an append and its commit is the one that can go wrong.
  time.pass(time.now() + cluster.steps(20),
            [&of] { return of.log.size() > of.follower.at().index.value; });
  const auto kept = time.below(of.log.size() - of.follower.at().index.value + 1);
  cluster.depose(of.id, one_of(time, {dies, steps_down, lives_on}), kept);
  time.after(cluster.steps_up_to(time.chance(100) ? 150 : 5),
             [&cluster, id = of.id] { cluster.elect(id); });
}

void toggle_retention(transaction_cluster& cluster, simulated_partition& of) {
  cluster.saw("changes of retention");
  auto& served = of.leader->served();
  of.retention.age = of.retention.is_off() ? cluster.steps_up_to(80) : milliseconds{};
  served.retention(cluster.now()).set(of.retention);
  if (cluster.makes(transaction_mistake::retention_ends_part) && of.id >= first_output)
    served.context().append(entry_kind::retention, retention_record{of.follower.next_offset(), {}});
}

void seek_somewhere(transaction_cluster& cluster, simulated_partition& of) {
  const message_offset to{cluster.time.below(of.follower.next_offset().value / 2 + 1)};
  of.leader->served()
      .groups(cluster.now())
      .seek(lease_group, {seek_target::kind::offset, to},
            [&cluster](const result<seek_result>& done) {
              cluster.saw(done ? "seeks" : "seeks refused");
            });
}

void cause_fault(transaction_cluster& cluster, transaction_workers& workers) {
  auto& time = cluster.time;
  auto& of = cluster.at(one_of(time, {home_partition, home_partition, input_partition,
                                      input_partition, first_output, second_output}));
  const auto what = time.below(14);
  if (what < 5 && of.leader != nullptr)
    return fail_over(cluster, of);
  if (what < 7 || !of.is_led())
    return workers.change_owner();
  if (what == 7) {
    of.leader->rules().stop(cluster.now());
  } else if (what == 8 && (of.id != input_partition || time.chance(300))) {
    toggle_retention(cluster, of);
  } else if (what == 9) {
    of.is_full = true;
    time.after(cluster.steps_up_to(30), [&of] { of.is_full = false; });
  } else if (what > 11) {
    of.loses_ends_until = time.now() + cluster.steps_up_to(150);
  } else if (of.id != home_partition) {
    seek_somewhere(cluster, of);
  }
}

void run_faults(transaction_cluster& cluster, transaction_workers& workers) {
  auto& time = cluster.time;
  if (time.chance(500)) // so a seek can go back
    for (const auto id : {input_partition, first_output})
      cluster.at(id).retention.keep = std::chrono::hours{1};
  static const auto inputs = batch_with(simulated_inputs);
  cluster.start(inputs);
  for (const auto id : output_partitions)
    cluster.at(id).leader->start_reader();
  const auto [native, kafka] =
      one_of<std::pair<int, int>>(time, {{2, 0}, {2, 0}, {1, 1}, {0, 1}, {0, 2}});
  for (int count = 0; count < native; ++count)
    workers.add_native();
  for (int count = 0; count < kafka; ++count)
    workers.add_kafka(one_of(time, {"x", "y", "z"}));
  const auto pause_max = one_of(time, {30U, 80U, 200U});
  const auto duration = cluster.steps(native > 0 ? 130 : 300);
  for (const auto end = time.now() + duration; time.now() < end;) {
    cluster.pass(std::min(cluster.steps_up_to(pause_max), end - time.now()));
    if (const auto& output = cluster.at(first_output); output.is_led())
      output.leader->check_fetch();
    cause_fault(cluster, workers);
  }
  workers.stop();
  cluster.plan.lost = cluster.plan.late = 0;
}

// ---- Demands ------------------------------------------------------------------------------------

/// The numbers of the jobs whose batches are committed.
std::multiset<std::size_t> visible_in(const simulated_partition& output) {
  const auto& table = output.leader->rules().state().groups().transactions();
  std::multiset<std::size_t> found;
  for (const auto& e : output.log)
    if (e.kind == entry_kind::prepared &&
        table.state_of(e.first_offset) == transaction_state::committed)
      found.insert(std::stoul(decode_publish_body(e.body.view())->user));
  return found;
}

void check_outputs(transaction_cluster& cluster, const job_list& jobs) {
  const auto visible = visible_in(cluster.at(first_output));
  demand(visible == visible_in(cluster.at(second_output)), "a transaction's outputs are torn");
  for (std::size_t job = 0; job < jobs.size(); ++job) {
    demand(visible.count(job) <= 1, "a request is committed twice");
    demand(cluster.restored.is_at_cut ||
               jobs[job].told != (visible.contains(job) ? transaction_state::rolled_back
                                                        : transaction_state::committed),
           "an answer is wrong");
  }
  auto& input = cluster.at(input_partition);
  const auto position = position_of(input.follower.groups(), offset_group).offset;
  for (message_offset offset; offset.value < simulated_inputs; offset = after(offset)) {
    std::uint32_t by_native = 0, by_kafka = 0;
    for (const auto job : visible)
      if (jobs[job].inputs.contains(offset))
        ++(jobs[job].is_kafka ? by_kafka : by_native);
    demand(by_kafka == (offset < position ? 1 : 0), "the position and the outputs differ");
    // Retention that is appended before a hold is committed can still take the message.
    demand(by_native == input.acks[offset] ||
               (offset < input.follower.dropped_below() && by_native == input.acks[offset] + 1),
           "the acks and the outputs differ");
  }
}

void check_replay(const simulated_partition& of) {
  auto leaders = of.leader->rules().state().snapshot();
  const auto followers = of.follower.snapshot();
  leaders.marks = followers.marks; // each checkpoint trims them
  demand(leaders == followers, "the leader's state is not what its log amounts to");
}

void recover(transaction_cluster& cluster, const job_list& jobs) {
  cluster.pass_until([&cluster] { return cluster.is_quiet() && !cluster.has_transactions(); },
                     "a transaction or a part remains");
  check_outputs(cluster, jobs);
  // A mistake in the leader's state has to be found by its consequences.
  if (cluster.makes(transaction_mistake::none))
    std::ranges::for_each(cluster.partitions, check_replay);
}

void read_to_the_end(transaction_cluster& cluster) {
  cluster.at(input_partition).leader->start_reader();
  const auto is_read = [](const simulated_partition& each) {
    return !each.has_reader ||
           each.follower.groups().first_unsettled(lease_group, {}) >= each.follower.next_offset();
  };
  cluster.pass_until(
      [&cluster, is_read] { return std::ranges::all_of(cluster.partitions, is_read); },
      "a message is never delivered");
}

// ---- The restore --------------------------------------------------------------------------------

/// The ends lie near one moment, as those of a backup do.
last_entries draw_cut(transaction_cluster& cluster) {
  const auto& home = cluster.at(home_partition).log;
  const auto near = home.at(cluster.time.below(home.size())).stamped;
  last_entries ends;
  for (const auto& each : cluster.partitions) {
    const auto end =
        std::ranges::upper_bound(each.log, near + cluster.steps_up_to(60), {}, &entry::stamped);
    ends[each.id] = {static_cast<std::uint64_t>(end - each.log.begin())};
  }
  if (cluster.makes(transaction_mistake::independent_cuts))
    return ends;
  last_entries read;
  return *with_named_entries(ends, [&cluster, &read](const named_entry& last) {
    std::vector<named_entry> names;
    for (auto& at = read[last.partition]; at < last.index; ++at.value)
      std::ranges::copy(entries_named_by(cluster.at(last.partition).log.at(at.value)),
                        std::back_inserter(names));
    return names;
  });
}

} // namespace

history_outcome run_transaction_history(std::uint64_t seed, transaction_mistake planted,
                                        world::telling told) {
  history_outcome outcome;
  world chance{seed, told};
  auto plan = draw_plan(chance, planted);
  plan.has_version_0_4 = seed % 8 != 1;
  std::string phase;
  try {
    transaction_cluster cluster{plan, chance, outcome};
    transaction_workers workers{cluster};
    run_faults(cluster, workers);
    recover(cluster, workers.jobs());
    const auto cut = draw_cut(cluster);
    read_to_the_end(cluster);
    phase = "after a restore, ";
    transaction_cluster copy{cluster.plan, chance, outcome};
    copy.restore(cluster, cut);
    copy.saw("restores");
    if (copy.has_transactions())
      copy.saw("restores amid transactions");
    recover(copy, workers.jobs());
  } catch (const broken& promise) {
    outcome.broken = phase + promise.what();
  }
  return outcome;
}

} // namespace waybill::simulation
