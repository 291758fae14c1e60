// Elections, commits and messages, and what is demanded of each committed entry.
#include "transaction_cluster.hpp"

#include "actors/rules/delivery/offset_reading.hpp"
#include "storage/model/transaction_entries.hpp"

namespace waybill::simulation {

namespace {

void count_acks(simulated_partition& of, const entry& e) {
  if (e.kind != entry_kind::delivery || !of.follower.groups().has_group(lease_group))
    return;
  const auto record = decode_delivery_record(e.body.view());
  for (const auto& each : record->groups)
    for (const auto& range : unsettled_in(of.follower.groups(), lease_group, each.acked))
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        ++of.acks[offset];
}

std::string words_for(const entry& e, const applied_entry& changes) {
  static constexpr std::array actions{"",        "open",   "hold_acks", "hold_position", "seal",
                                      "outcome", "end",    "fence",     "begin",         "join",
                                      "decide",  "finish", "name",      "reset"};
  auto words = "partition " +
               partition_text(std::to_string(e.partition.topic.value), e.partition.number) +
               " commits entry " + std::to_string(e.index.value) + " of kind " +
               std::to_string(static_cast<int>(e.kind));
  if (e.kind == entry_kind::prepared)
    words += ", offset " + std::to_string(e.first_offset.value) + ", job " +
             decode_publish_body(e.body.view())->user;
  if (const auto* const record = std::get_if<decision_record>(&changes.record))
    for (const auto& step : record->steps)
      words += std::string{", "} + actions.at(static_cast<std::size_t>(step.action)) + " " +
               std::to_string(step.id.anchor.value) + (step.commits ? " committed" : "");
  return words;
}

} // namespace

std::string batch_with(std::size_t messages, const message_spans& first) {
  const bool is_timed = first.delay + first.time_to_live > milliseconds{0};
  return batch_of_messages(std::vector<message_view>(messages),
                           std::vector(is_timed ? 1 : 0, first));
}

publish_request request_for(const publish_body& body) {
  const auto checked = check_batch(body.batch, {SIZE_MAX, SIZE_MAX});
  return {.producer = body.producer,
          .opened = body.opened,
          .number = body.number,
          .previous = body.previous,
          .hash = hash_as_sent(body),
          .messages = checked->messages,
          .timed = checked->timed,
          .body = encode_publish_body(body),
          .is_prepared = is_part_producer(body.producer)};
}

transaction_cluster::transaction_cluster(const transaction_plan& how, world chance,
                                         history_outcome& outcome)
    : plan{how}, time{std::move(chance)}, outcome_{outcome} {
  bounds.delivery.lease = steps(60);
  bounds.delivery.delay = bounds.delivery.delay_max = steps(10);
  bounds.delivery.attempts_max = plan.attempts_max;
  bounds.partitions.checkpoint_interval = steps(80);
  bounds.partitions.retention_interval = steps(20);
  for (const auto id : {home_partition, input_partition, first_output, second_output})
    partitions.push_back({id, replicated_state{bounds, {}, {}}});
}

void transaction_cluster::start(const std::string& inputs) {
  for (const auto& each : partitions)
    elect(each.id);
  pass_until([this] { return is_quiet(); }, "the leaders do not start");
  policy_update policy;
  policy.ordered = plan.is_ordered;
  for (const auto id : {input_partition, first_output, second_output})
    at(id).leader->served().groups(now()).set(lease_group, policy, [](const result<void>& done) {
      demand(bool{done}, "a group is refused");
    });
  at(input_partition)
      .leader->write(
          request_for({std::string{request_producer}, {}, {}, {}, inputs}),
          [](const result<log_index>& done) { demand(bool{done}, "the inputs are refused"); });
  pass_until([this] { return is_quiet(); }, "the inputs are not committed");
}

void transaction_cluster::restore(const transaction_cluster& from, const last_entries& ends) {
  began_ = from.now().wall + steps(1);
  restored = {began_, true};
  for (const auto& source : from.partitions) {
    auto& own = at(source.id);
    own.log = source.log;
    own.log.resize(ends.at(own.id).value);
    commit(own, ends.at(own.id));
    own.checkpointed = own.follower.snapshot();
    own.current = source.current;
    own.forced = {own.current.value + 1}; // the adoption
    elect(own.id);
  }
}

// ---- Leaders ------------------------------------------------------------------------------------

void transaction_cluster::depose(partition_id which, leader_fate fate, std::size_t kept) {
  time.tell([which] {
    return "partition " + partition_text(std::to_string(which.topic.value), which.number) +
           " fails over";
  });
  saw("failovers");
  auto& of = at(which);
  auto* const former = std::exchange(of.leader, nullptr);
  if (const auto end = of.follower.at().index.value + kept; end < of.log.size()) {
    saw("failovers that lose entries");
    of.log.resize(end);
  }
  if (fate == leader_fate::dies)
    return former->die();
  const auto step_down = former->if_alive([former] {
    former->rules().step_down({ec::not_leader, {}});
  });
  if (fate == leader_fate::steps_down)
    return step_down();
  of.deposed = former;
  time.after(steps_up_to(200), step_down);
}

void transaction_cluster::elect(partition_id which) {
  auto& of = at(which);
  ++of.current.value;
  of.leader = leaders_
                  .emplace_back(make_leader ? make_leader(of)
                                            : std::make_shared<transaction_leader>(*this, of))
                  .get();
  of.leader->rules().start(now());
}

void transaction_cluster::force(partition_id which, log_index end) {
  is_forced_ = true;
  depose(which, leader_fate::dies, 0);
  auto& of = at(which);
  of.log.resize(end.value);
  of.follower = replicated_state{bounds, {}, {}};
  of.checkpointed.reset();
  of.acks.clear();
  of.forced = {of.current.value + 1};
  elect(which);
}

void transaction_cluster::commit(simulated_partition& of, log_index up_to) {
  while (of.follower.at().index < up_to) {
    const auto& e = of.log.at(of.follower.at().index.value);
    if (of.id == input_partition)
      count_acks(of, e);
    const auto changes = of.follower.apply(e, {}, nullptr);
    time.tell([&e, &changes] { return words_for(e, changes); });
    if (on_commit)
      on_commit(of, e, changes);
    if (const auto* const record = std::get_if<decision_record>(&changes.record))
      for (const auto& step : record->steps)
        witness(step);
  }
}

void transaction_cluster::witness(const transaction_step& step) {
  const auto& home = at(home_partition);
  if (step.action == transaction_action::end && !is_forced_) {
    const auto decided = step.id.anchor < home.follower.next_offset()
                             ? home.table().state_of(step.id.anchor)
                             : transaction_state::rolled_back;
    demand(decided ==
               (step.commits ? transaction_state::committed : transaction_state::rolled_back),
           "a part does not end as its anchor did");
  }
  if (step.action != transaction_action::decide || restored.is_at_cut)
    return;
  if (home.table().home().find(step.id)->named == name_kind::producer)
    saw(step.commits ? "commits, Kafka" : "rollbacks, Kafka");
  else
    saw(step.commits ? "commits, native" : "rollbacks, native");
  if (step.cause == decision_cause::timeout)
    saw("timeouts");
}

// ---- The network --------------------------------------------------------------------------------

void transaction_cluster::carry(std::function<void()> arrives) {
  if (time.chance(plan.lost))
    return;
  ++under_way_;
  const auto delay = steps_up_to(time.chance(plan.late) ? plan.late_steps_max : 1);
  time.after(delay, [this, arrives = std::move(arrives)] {
    --under_way_;
    arrives();
  });
}

transaction_leader* transaction_cluster::route(partition_id to) {
  const auto& of = at(to);
  if (of.deposed == nullptr || of.deposed->has_ended() || time.chance(700))
    return of.leader;
  saw("calls to deposed leaders");
  return of.deposed;
}

void transaction_cluster::transact(partition_id to, const transaction_request& request,
                                   answer_to<transaction_response> then) {
  ask<transaction_response>(
      to,
      [request](transaction_leader& leader, const auto& back) { leader.transact(request, back); },
      std::move(then));
}

// ---- Time ---------------------------------------------------------------------------------------

void transaction_cluster::pass(milliseconds duration) {
  time.after(duration, [] {}); // only events move the clock
  time.pass(time.now() + duration, [] { return false; });
}

void transaction_cluster::pass_until(const std::function<bool()>& is_over, const char* otherwise) {
  time.pass(time.now() + std::chrono::minutes{2}, is_over);
  demand(is_over(), otherwise);
}

bool transaction_cluster::is_quiet() const {
  return under_way_ == 0 && std::ranges::all_of(partitions, [](const auto& each) {
           return each.is_led() && each.leader->rules().log().uncommitted() == 0;
         });
}

bool transaction_cluster::has_transactions() const {
  return std::ranges::any_of(partitions, [](const auto& each) {
    const auto& table = each.table();
    return !each.is_deleted && (!table.parts().all().empty() || !table.home().all().empty() ||
                                !table.undecided_offsets().empty());
  });
}

} // namespace waybill::simulation
