// Turns one request's messages and detached leases into the plan of a transaction, and runs it.
#include "net/frontend/request_operations.hpp"

namespace waybill::frontend {

namespace {

/// Of one partition's holds.
result<settle_outcome> joint_outcome(const result<std::vector<settle_outcome>>& outcomes) {
  if (!outcomes)
    return outcomes.error();
  settle_outcome joint;
  for (const auto& each : *outcomes) {
    if (each.why.code != ec::none || !each.lost.empty())
      return each;
    joint.held = std::max(joint.held, each.held);
  }
  return joint;
}

class transact_operation {
public:
  transact_operation(request_scope& scope, request_to_transact request)
      : scope_{scope}, on_{scope.on}, request_{std::move(request)},
        plan_{.protocol = edge_protocol::http,
              .timeout = request_timeout,
              .key = request_.key,
              .request = {.digest = request_.digest}} {}

  task<transact_report> run(client_login login) {
    auto why = co_await look_up(std::move(login));
    if (!why)
      why = add_outputs();
    if (!why)
      why = add_inputs();
    const pending<transaction_report> ended{on_};
    if (why)
      ended.give(refusal_of(plan_, *why));
    else
      client_->transact(std::exchange(plan_, {}), ended.callback());
    report_.outcome = co_await ended;
    if (report_.outcome.is_repeated)
      (void)add_outputs(); // it has succeeded with these counts before
    co_return std::move(report_);
  }

private:
  [[nodiscard]] std::vector<need> needs() const {
    std::vector<need> all;
    all.reserve(request_.messages.size() + request_.acks.size());
    for (const auto& [topic, split] : request_.messages)
      all.push_back({need::kind::publish, topic});
    for (const auto& [source, leases] : request_.acks)
      all.push_back({need::kind::consume, source.first, source.second});
    return all;
  }

  /// The grants come first, so that a refusal names the one that the transaction needs.
  task<std::optional<failure>> look_up(client_login login) {
    auto opened = client_context::open(on_, std::move(login), scope_.options);
    if (!opened)
      co_return opened.error();
    client_ = *std::move(opened);
    const auto uses = needs();
    const pending<result<void>> authorized{on_};
    client_->authorize(uses, authorized.callback());
    const auto granted = co_await authorized;
    if (!granted)
      co_return granted.error();
    for (const auto& each : uses) {
      const pending<result<resolved_ptr>> answer{on_};
      client_->ask(model::resolve_topic_request{each.topic}, answer.callback());
      const auto timer = on_.start_timer(request_timeout, [answer] {
        answer.give(failure{ec::timed_out, call_timeout{}.detail});
      });
      const auto found = co_await answer;
      if (!found)
        co_return found.error();
      topics_.emplace(each.topic, *found);
    }
    co_return std::nullopt;
  }

  /// The receipts of a repeat belong to the batches of the first attempt, by its partition counts.
  std::optional<failure> add_outputs() {
    const auto& receipts = report_.outcome.receipts;
    report_.batches.clear();
    const auto turn = scope_.next_partition++;
    for (const auto& [name, split] : request_.messages) {
      const auto& topic = *topics_.at(name);
      const auto at = report_.batches.size();
      const auto count = at < receipts.size()
                             ? std::max(receipts[at].routed_by, topic.counts.front())
                             : topic.counts.back();
      const auto keyless = request_.key.empty() ? partition_with_leader(topic, turn)
                                                : partition_of_key(request_.key, count);
      auto formed = split({count, keyless, topic.kafka.partitioner});
      if (!formed)
        return formed.error();
      for (auto& each : *formed)
        if (!each.positions.empty()) {
          plan_.outputs.push_back(
              {name, topic.id, each.partition, std::exchange(each.bytes, {}), count});
          report_.batches.emplace_back(name, std::move(each));
        }
    }
    return std::nullopt;
  }

  std::optional<failure> add_inputs() {
    for (const auto& [source, leases] : request_.acks) {
      const auto& topic = *topics_.at(source.first);
      std::map<std::uint32_t, std::vector<detached_lease>> partitions;
      for (const auto& each : leases)
        partitions[each.partition].push_back(each);
      for (auto& [partition, some] : partitions) {
        if (partition >= topic.partitions.size())
          return failure{ec::lease_lost, "a lease does not belong to topic \"" + topic.name + "\""};
        plan_.inputs.push_back(
            {source.first,
             source.second,
             {topic.id, partition},
             [client = client_, from = source, held = std::move(some)](
                 const transaction_id& id, const callback<result<settle_outcome>>& then) {
               settle_request how{0, {}, settle_kind::hold, {}};
               how.transaction = id;
               client->settle(from.first, from.second, held, std::move(how),
                              [then](const auto& outcomes) { then(joint_outcome(outcomes)); });
             }});
      }
    }
    return std::nullopt;
  }

  request_scope& scope_;
  loop& on_;
  const request_to_transact request_;
  transaction_plan plan_;
  client_context::pointer client_;
  std::map<std::string, resolved_ptr> topics_;
  transact_report report_;
};

} // namespace

task<transact_report> run_transact(request_scope& scope, client_login login,
                                   request_to_transact request) {
  transact_operation operation{scope, std::move(request)};
  co_return co_await operation.run(std::move(login));
}

} // namespace waybill::frontend
