// What each kind of worker sends, repeats and concludes.
#include "transaction_workers.hpp"

#include "storage/model/transaction_entries.hpp"

namespace waybill::simulation {

namespace {

using request_kind = transaction_request::kind;

constexpr std::array all_parts{first_output, second_output, input_partition};
constexpr int sends_max = 8;

} // namespace

void transaction_workers::later(std::function<void()> work) {
  if (!is_stopped_)
    cluster_.time.after({}, std::move(work));
}

frontend::pending<bool> transaction_workers::sleep(milliseconds duration) {
  frontend::pending<bool> over{*this};
  cluster_.time.after(duration, [over] { over.give(true); });
  return over;
}

frontend::pending<bool> transaction_workers::stall() {
  const bool stalls = cluster_.time.chance(2 * cluster_.plan.late);
  return sleep(stalls ? cluster_.steps_up_to(cluster_.plan.late_steps_max) : milliseconds{});
}

auto transaction_workers::call(partition_id to, const transaction_request& request)
    -> answer<transaction_response> {
  answer<transaction_response> told{*this};
  cluster_.transact(to, request, told.callback());
  return told;
}

auto transaction_workers::write(partition_id to, const publish_body& body) -> answer<log_index> {
  answer<log_index> told{*this};
  cluster_.ask<log_index>(
      to,
      [request = request_for(body)](auto& leader, const auto& back) {
        leader.write(request, back);
      },
      told.callback());
  return told;
}

milliseconds transaction_workers::draw_timeout() {
  return cluster_.time.chance(150) ? cluster_.steps_up_to(60) : cluster_.steps(200);
}

// ---- Native workers -----------------------------------------------------------------------------

void transaction_workers::add_native() {
  const auto id = ++last_id_;
  spawn(run_native({{id}, cluster_.time.chance(750) ? std::to_string(id) : "", {}}));
}

auto transaction_workers::take(consumer_id who) -> answer<taken_message> {
  answer<taken_message> told{*this};
  cluster_.ask<taken_message>(
      input_partition, [who](auto& leader, const auto& back) { leader.take(who, back); },
      told.callback());
  return told;
}

auto transaction_workers::run_native(native_attempt attempt) -> task<> {
  for (;;) {
    co_await sleep(cluster_.steps_up_to(20));
    offset_set inputs;
    for (auto takes = 1 + cluster_.time.below(2); takes > 0; --takes) {
      const auto taken = co_await take(attempt.consumer);
      if (taken && taken->offset)
        inputs.add(just(*taken->offset));
    }
    if (inputs.empty())
      continue;
    co_await stall();
    attempt.request = {.number = jobs_.size()};
    auto& job = jobs_.emplace_back(worker_job{inputs});
    const std::uint64_t attempts_max = attempt.key.empty() ? 1 : 3;
    while (job.told == transaction_state::unknown && ++attempt.request.attempt <= attempts_max) {
      const auto told = co_await send(attempt);
      if (told)
        job.told = *told;
    }
  }
}

/// An attempt that its client has given up goes on.
auto transaction_workers::send(const native_attempt& attempt) -> answer<transaction_state> {
  answer<transaction_state> told{*this};
  const auto timeout = cluster_.steps_up_to(120);
  cluster_.carry(
      [this, attempt, back = cluster_.way_back<transaction_state>(timeout, told.callback())] {
        spawn(run_attempt(attempt, back));
      });
  return told;
}

auto transaction_workers::call_repeatedly(transaction_request request) -> task<response> {
  for (int sends = 1;; ++sends) {
    auto told = co_await call(home_partition, request);
    if (told || !retry_can_help(told.error().code) || sends == sends_max)
      co_return told;
  }
}

auto transaction_workers::vote(partition_id at, const native_attempt& attempt,
                               const transaction_id& id) -> answer<log_index> {
  const auto job = attempt.request.number;
  if (at != input_partition) {
    message_spans spans;
    if (cluster_.time.chance(300))
      (cluster_.time.chance(400) ? spans.delay : spans.time_to_live) = cluster_.steps_up_to(30);
    spans.is_in_order = spans.time_to_live > milliseconds{0} && cluster_.time.chance(500);
    return write(at, {to_string(id),
                      {id.home.topic.value},
                      {},
                      {},
                      batch_with(2, spans),
                      {},
                      std::to_string(job)});
  }
  answer<log_index> told{*this};
  cluster_.ask<log_index>(
      at,
      [who = attempt.consumer, inputs = jobs_.at(job).inputs.ranges(),
       id](auto& leader, const auto& back) { leader.hold(who, inputs, id, back); },
      told.callback());
  return told;
}

auto transaction_workers::run_attempt(native_attempt attempt, answer_to<transaction_state> report)
    -> task<> {
  using enum transaction_state;
  transaction_request request{.what = request_kind::begin,
                              .name = attempt.key,
                              .protocol = "rpc",
                              .timeout = draw_timeout(),
                              .request = attempt.request};
  for (const auto each : all_parts)
    request.parts.push_back({each});
  const auto begun = co_await call_repeatedly(request);
  if (!begun)
    co_return report(attempt.request.attempt > 1 ? unknown : rolled_back);
  if (begun->state == committed) {
    cluster_.saw("commits found by their keys");
    co_return report(committed);
  }
  request = {.what = request_kind::decide,
             .id = begun->id,
             .name = attempt.key,
             .commits = true,
             .awaits_parts = cluster_.time.chance(300)};
  std::map<partition_id, answer<log_index>> votes;
  for (const auto each : all_parts)
    if (each != input_partition || !request.awaits_parts)
      votes.emplace(each, vote(each, attempt, request.id));
  for (const auto each : all_parts) {
    if (!votes.contains(each))
      votes.emplace(each, vote(each, attempt, request.id));
    const auto& asked = votes.at(each);
    const auto voted = co_await asked;
    request.commits = bool{voted};
    if (!voted)
      break;
    request.votes.push_back({each, *voted});
  }
  co_await stall();
  if (cluster_.time.chance(30)) // the frontend dies
    co_return;
  const auto decided = co_await call_repeatedly(request);
  if (decided && decided->state == rolled_back && decided->is_replaced)
    report(unknown);
  else if (request.commits)
    report(decided ? decided->state : unknown);
  else
    report(rolled_back);
}

// ---- Kafka's workers ----------------------------------------------------------------------------

void transaction_workers::add_kafka(const std::string& name) {
  spawn(run_kafka({{.name = name, .protocol = "kafka"}, cluster_.time.chance(300)}));
}

client_connection transaction_workers::connect() {
  if (cluster_.makes(transaction_mistake::any_connection))
    return {};
  return {++last_id_, cluster_.makes(transaction_mistake::connection_outlives_term)
                          ? milliseconds::max()
                          : cluster_.time.now()};
}

auto transaction_workers::ask_coordinator(kafka_client& client, transaction_request request)
    -> task<response> {
  const bool is_position = request.what == request_kind::hold_position;
  auto& connection = is_position ? client.to_owner : client.to_home;
  for (int sends = 1;; ++sends) {
    if (connection.serial == 0 && !client.raises_epoch)
      connection = connect();
    request.connection = connection;
    request.unused_id = ++last_id_;
    const auto asked =
        is_position ? ask_owner(request, client.generation) : call(home_partition, request);
    auto told = co_await asked;
    const auto code = told ? ec::none : told.error().code;
    const bool reconnects = code == ec::timed_out || code == ec::out_of_order;
    if (reconnects)
      connection = {};
    if (code == ec::out_of_order)
      cluster_.saw("outdated connections");
    if (told || !(reconnects || retry_can_help(code)) || sends == sends_max)
      co_return told;
    if (request.commits && cluster_.time.chance(150))
      request.commits = false; // an abort after an unanswered commit
    co_await sleep(cluster_.steps_up_to(4));
  }
}

auto transaction_workers::run_kafka(kafka_client client) -> task<> {
  for (std::uint64_t pause_max = 20;; pause_max = 150) {
    co_await sleep(cluster_.steps_up_to(pause_max));
    if (cluster_.time.chance(600)) // a new process
      client.common.producer = {};
    auto request = client.common;
    request.what = request_kind::open_name;
    request.timeout = draw_timeout();
    const auto opened = co_await ask_coordinator(client, request);
    if (!opened)
      continue;
    client.common.producer = opened->producer;
    client.sequences.clear();
    client.generation = ++generation_;
    ++admitted_.fence;
    auto read = co_await read_position();
    while (!read) {
      co_await sleep(cluster_.steps_up_to(20));
      read = co_await read_position();
    }
    client.position = read->offset.value_or(message_offset{});
    for (bool goes_on = true; goes_on && client.position.value + 2 <= simulated_inputs;)
      goes_on = co_await run_job(client);
  }
}

auto transaction_workers::produce(kafka_client& client, partition_id to, std::string job)
    -> task<ec> {
  static const auto batch = batch_with(1);
  const auto& producer = client.common.producer;
  const publish_body body{kafka_producer_of(producer.id),
                          producer.epoch,
                          {client.sequences[to].value++},
                          {},
                          batch,
                          hash_of(job),
                          job};
  for (;;) {
    const auto told = co_await write(to, body);
    if (told)
      co_return ec::none;
    if (!retry_can_help(told.error().code) || cluster_.time.chance(100))
      co_return told.error().code;
  }
}

auto transaction_workers::run_job(kafka_client& client) -> task<bool> {
  const auto number = std::to_string(jobs_.size());
  auto& job = jobs_.emplace_back(worker_job{{}, true, transaction_state::rolled_back});
  job.inputs.add({client.position, {client.position.value + 1 + cluster_.time.below(2)}});
  auto code = ec::none;
  const auto first = cluster_.time.below(all_parts.size());
  for (std::size_t done = 0; done < all_parts.size() && code == ec::none; ++done) {
    const auto to = all_parts.at((first + done) % all_parts.size());
    auto request = client.common;
    request.what = request_kind::join;
    request.may_begin = true;
    if (to != input_partition)
      request.parts.push_back({to});
    response told{transaction_response{}};
    if (to != input_partition || !client.raises_epoch)
      told = co_await ask_coordinator(client, request);
    if (told && to == input_partition) {
      request.what = request_kind::hold_position;
      request.may_begin = client.raises_epoch;
      request.position = {offset_group, job.inputs.end()};
      told = co_await ask_coordinator(client, request);
    }
    if (!told)
      code = told.error().code;
    else if (to != input_partition)
      code = co_await produce(client, to, number);
  }
  auto request = client.common;
  request.what = request_kind::end;
  request.raises_epoch = client.raises_epoch;
  request.commits = code == ec::none && cluster_.time.chance(800);
  if (request.commits)
    job.told = transaction_state::unknown;
  const auto ended = co_await ask_coordinator(client, request);
  if (!ended)
    co_return false;
  job.told = ended->state;
  if (job.told == transaction_state::committed)
    client.position = job.inputs.end();
  if (client.raises_epoch) {
    client.common.producer = ended->producer;
    client.sequences.clear();
  }
  // Only a new epoch keeps an unanswered request out of the next transaction.
  const bool has_timed_out = code == ec::fenced && client.generation == generation_;
  if (has_timed_out && client.raises_epoch)
    cluster_.saw("producers that go on after a timeout");
  co_return code == ec::none || (client.raises_epoch && (retry_can_help(code) || has_timed_out));
}

// ---- The group's owner --------------------------------------------------------------------------

void transaction_workers::change_owner() {
  cluster_.saw("changes of the group's owner");
  connections_.begin_term(cluster_.time.now());
  admitted_ = {admitted_.fence + 1};
}

auto transaction_workers::read_position() -> answer<offset_result> {
  answer<offset_result> told{*this};
  cluster_.ask<offset_result>(
      input_partition,
      [fence = admitted_.fence](auto& leader, const auto& back) {
        leader.read_position(fence, back);
      },
      told.callback());
  return told;
}

auto transaction_workers::ask_owner(const transaction_request& request, std::uint64_t generation)
    -> answer<transaction_response> {
  answer<transaction_response> told{*this};
  const auto back = cluster_.way_back<transaction_response>(cluster_.steps(24), told.callback());
  cluster_.carry([this, request, generation, back] {
    if (generation != generation_)
      back(failure{ec::fenced, {}});
    else if (!connections_.admit(request.producer, request.connection, cluster_.time.now()))
      back(failure{ec::out_of_order, {}});
    else
      spawn(hold_position(request, back));
  });
  return told;
}

auto transaction_workers::hold_position(transaction_request request,
                                        answer_to<transaction_response> report) -> task<> {
  ++admitted_.counter;
  request.position.number = admitted_;
  if (cluster_.time.chance(250)) // perhaps until the producer's next transaction
    co_await sleep(cluster_.steps_up_to(120));
  auto join = request;
  join.what = request_kind::join;
  join.connection = {};
  join.parts.push_back({input_partition});
  const auto joined = co_await call(home_partition, join);
  if (!joined)
    co_return report(joined);
  request.id = joined->id;
  const auto held = co_await call(input_partition, request);
  report(held ? held : failure{ec::overloaded, {}});
}

} // namespace waybill::simulation
