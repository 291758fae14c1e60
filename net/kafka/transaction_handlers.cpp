// The requests to a transaction's coordinator, which is the leader of its home.
#include "net/frontend/transaction_runner.hpp"
#include "net/kafka/handlers.hpp"
#include "net/kafka/transaction_calls.hpp"

namespace waybill::kafka {

namespace {

using home_request = transaction_request::kind;

/// Of one response. A request may name a transaction many times.
constexpr std::size_t described_parts_max = 200'000;

struct coordinator_answer {
  error code = error::none;
  transaction_producer producer{};
};

transaction_request request_of(home_request what, const exchange& call,
                               const transaction_message& message) {
  return {.what = what,
          .name = std::string{message.name.value_or("")},
          .timeout = message.timeout,
          .commits = message.commits,
          .producer = message.producer,
          .connection = call.asked.connection,
          .may_begin = true};
}

frontend::task<coordinator_answer> coordinate(exchange& call, transaction_request request) {
  auto asked = ask_home(call.client, std::move(request));
  const auto answer = co_await asked;
  if (answer)
    co_return coordinator_answer{error::none, answer->producer};
  const auto& why = answer.error();
  if (why.code == ec::out_of_order)
    call.unanswerable = why.detail;
  co_return coordinator_answer{
      transaction_error_of(why.code, api{call.asked.api_key}, call.in.version())};
}

void fail_others(log_topics& topics, error code) {
  for (auto& topic : topics)
    for (auto& each : topic.partitions)
      if (each.outcome.is_ok())
        each.outcome.code = code;
}

bool has_failed(const log_topic& topic) {
  return !std::ranges::all_of(topic.partitions, &status::is_ok, &log_partition::outcome);
}

transaction_request description_of(const exchange& call, std::string name) {
  return {.what = home_request::describe,
          .name = std::move(name),
          .user = call.client.asker_name(),
          .is_administrator =
              call.client.may(need{need::kind::oversee}) || manages_transactions(call.client),
          .connection = call.asked.connection};
}

} // namespace

frontend::task<> handle_init_producer_id(exchange& call) {
  const auto message = read_transaction_request(api::init_producer_id, call.in);
  if (!call.in.good())
    co_return;
  co_await await_registration(call);
  auto request = request_of(home_request::open_name, call, message);
  request.unused_id =
      static_cast<std::uint64_t>(call.gateway.brokers.take_producer_id().value_or(0));
  const auto timeout_max = call.client.node().bounds().kafka.transaction_timeout_max;
  coordinator_answer answer;
  if (request.unused_id == 0) {
    answer.code = error::coordinator_load_in_progress;
  } else if (request.name.empty()) {
    answer.producer = {request.unused_id};
  } else if (message.timeout.count() <= 0 || message.timeout > timeout_max) {
    call.client.node().log_refusal(call.client.address(),
                                   "transaction.timeout.ms must be from 1 to " +
                                       std::to_string(timeout_max.count()) +
                                       ": change it, or raise kafka.transaction-timeout-max");
    answer.code = error::invalid_transaction_timeout;
  } else {
    auto asked = coordinate(call, std::move(request));
    answer = co_await asked;
  }
  write_transaction_response(api::init_producer_id, call.out, answer.code, answer.producer);
}

frontend::task<> handle_add_partitions(exchange& call) {
  auto message = read_transaction_request(api::add_partitions_to_txn, call.in);
  if (!call.in.good())
    co_return;
  auto request = request_of(home_request::join, call, message);
  request.parts = co_await list_outputs(call.client, message.topics);
  coordinator_answer answer{error::operation_not_attempted};
  if (std::ranges::none_of(message.topics, has_failed)) {
    auto asked = coordinate(call, std::move(request));
    answer = co_await asked;
  }
  fail_others(message.topics, answer.code);
  write_add_partitions(call.out, message.topics);
}

/// It only begins the transaction. TxnOffsetCommit adds the partitions, and checks the grants.
frontend::task<> handle_add_offsets(exchange& call) {
  const auto message = read_transaction_request(api::add_offsets_to_txn, call.in);
  if (!call.in.good())
    co_return;
  auto asked = coordinate(call, request_of(home_request::join, call, message));
  const auto answer = co_await asked;
  write_transaction_response(api::add_offsets_to_txn, call.out, answer.code, {});
}

frontend::task<> handle_end_transaction(exchange& call) {
  const auto message = read_transaction_request(api::end_txn, call.in);
  if (!call.in.good())
    co_return;
  auto request = request_of(home_request::end, call, message);
  request.raises_epoch = call.in.version() >= first_raising_end;
  const bool needs_id = request.raises_epoch && request.producer.epoch >= granted_epoch_max;
  if (needs_id)
    request.unused_id =
        static_cast<std::uint64_t>(call.gateway.brokers.take_producer_id().value_or(0));
  coordinator_answer answer{error::coordinator_load_in_progress};
  if (!needs_id || request.unused_id != 0) {
    auto asked = coordinate(call, std::move(request));
    answer = co_await asked;
  }
  write_transaction_response(api::end_txn, call.out, answer.code, answer.producer);
}

/// Clients ask every broker, so each lists the homes that it leads.
frontend::task<> handle_list_transactions(exchange& call) {
  const auto filter = read_list_transactions(call.in);
  if (!call.in.good())
    co_return;
  auto& homes = call.client.on().transactions().homes();
  const auto topic = co_await homes.topic(frontend::home_client::if_missing::fail);
  bool is_complete = topic || !retry_can_help(topic.error().code);
  std::vector<described_name> listed;
  for (std::uint32_t number = 0; topic && number < (*topic)->partitions.size(); ++number) {
    const auto& home = (*topic)->partitions[number];
    if (home.has_leader && !home.is_led_here)
      continue;
    const auto asked = homes.call({(*topic)->id, number}, description_of(call, {}));
    const auto found = co_await asked;
    is_complete = is_complete && found;
    if (found)
      std::ranges::copy_if(
          found->names, std::back_inserter(listed),
          [&filter, now = tls::time_now()](const auto& each) { return filter.lists(each, now); });
  }
  write_list_transactions(call.out, is_complete ? error::none : error::coordinator_load_in_progress,
                          filter, listed);
}

frontend::task<> handle_describe_transactions(exchange& call) {
  auto all = read_describe_transactions(call.in);
  if (!call.in.good())
    co_return;
  auto& homes = call.client.on().transactions().homes();
  const auto topic = co_await homes.topic(frontend::home_client::if_missing::fail);
  std::size_t parts = 0;
  for (auto& each : all) {
    each.code = error::transactional_id_not_found;
    if (each.state.name.empty() || parts > described_parts_max) {
      each.code = error::invalid_request;
    } else if (topic) {
      const auto asked =
          homes.call(homes.choose(**topic, each.state.name), description_of(call, each.state.name));
      const auto found = co_await asked;
      if (!found)
        each.code = error::not_coordinator;
      else if (!found->names.empty())
        each = {found->names.front()};
    } else if (retry_can_help(topic.error().code)) {
      each.code = error::coordinator_load_in_progress;
    }
    parts += each.state.parts.size();
    std::erase_if(each.state.parts, [&call](const listed_part& part) {
      return !call.client.may(need{need::kind::know, part.topic});
    });
  }
  write_describe_transactions(call.out, all);
}

} // namespace waybill::kafka
