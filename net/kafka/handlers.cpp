// From an API key to its handler.
#include "net/kafka/handlers.hpp"

#include "actors/rules/serving/connection_order.hpp"
#include "net/kafka/rules/apis.hpp"

namespace waybill::kafka {

namespace {

constexpr std::size_t batched_calls_max = 64;
constexpr milliseconds registration_timeout{3'000}, registration_poll_interval{20};

/// Empty: it is a request for `group_service`.
frontend::task<> handler_of(exchange& call) {
  switch (api{call.asked.api_key}) {
  case api::fetch:
    return handle_fetch(call);
  case api::list_offsets:
    return handle_list_offsets(call);
  case api::delete_records:
    return handle_delete_records(call);
  case api::init_producer_id:
    return handle_init_producer_id(call);
  case api::add_partitions_to_txn:
    return handle_add_partitions(call);
  case api::add_offsets_to_txn:
    return handle_add_offsets(call);
  case api::end_txn:
    return handle_end_transaction(call);
  case api::list_transactions:
    return handle_list_transactions(call);
  case api::describe_transactions:
    return handle_describe_transactions(call);
  case api::metadata:
    return handle_metadata(call);
  case api::describe_cluster:
    return handle_describe_cluster(call);
  case api::create_topics:
    return handle_create_topics(call);
  case api::delete_topics:
    return handle_delete_topics(call);
  case api::create_partitions:
    return handle_create_partitions(call);
  case api::describe_configs:
    return handle_describe_configs(call);
  case api::alter_configs:
    return handle_alter_configs(call, alteration::replacing);
  case api::incremental_alter_configs:
    return handle_alter_configs(call, alteration::incremental);
  case api::offset_for_leader_epoch:
    return handle_epoch_ends(call);
  case api::describe_log_dirs:
    return handle_describe_log_dirs(call);
  case api::describe_producers:
    return handle_describe_producers(call);
  case api::describe_acls:
    return handle_describe_acls(call);
  case api::create_acls:
  case api::delete_acls:
    return handle_change_acls(call);
  default:
    return {};
  }
}

} // namespace

frontend::task<bool> handle_request(exchange& call) {
  response answer;
  auto handler = handler_of(call);
  if (handler.is_running()) {
    co_await handler;
    if (call.in.good())
      answer = call.out.take();
  } else {
    auto of_group = call.gateway.groups.handle(call.asked);
    answer = co_await of_group;
    if (answer && answer->empty())
      call.unanswerable = outdated_connection;
  }
  if (!answer)
    co_return false;
  if (!answer->empty())
    call.body.pieces.emplace_back(*std::move(answer));
  co_return true;
}

frontend::task<> await_registration(exchange& call) {
  auto& on = call.client.on();
  const auto deadline = on.now() + registration_timeout;
  while (!call.gateway.brokers.is_registered() && on.now() < deadline)
    co_await on.sleep(registration_poll_interval);
}

frontend::task<> refresh_grants(frontend::client_context& client, std::vector<need> needs) {
  if (client.may(needs))
    co_return;
  const frontend::pending<bool> checked{client.on()};
  client.authorize(std::move(needs), [checked](const result<void>&) { checked.give(true); });
  co_await checked;
}

frontend::task<> refuse_topics_without(need::kind what, frontend::client_context& client,
                                       log_topics& topics) {
  std::vector<need> needs;
  for (const auto& each : topics)
    if (is_valid_name(each.name))
      needs.push_back({what, std::string{each.name}});
  if (client.may(needs))
    co_return;
  co_await refresh_grants(client, needs);
  for (auto& each : topics)
    if (is_valid_name(each.name) && !client.may(need{what, std::string{each.name}}))
      each.fail(error::topic_authorization_failed);
}

void call_batch::enqueue(model::any_request call, model::answer_handler then) {
  calls_.push_back(
      {std::move(call), std::move(then), frontend::pending<model::any_answer>{client_.on()}});
}

frontend::task<> call_batch::run() {
  for (std::size_t sent = 0; !calls_.empty(); --sent, calls_.pop_front()) {
    for (; sent < std::min(calls_.size(), batched_calls_max); ++sent)
      client_.ask(std::move(calls_[sent].call), calls_[sent].answer.callback());
    auto answer = co_await calls_.front().answer;
    calls_.front().then(std::move(answer));
  }
}

} // namespace waybill::kafka
