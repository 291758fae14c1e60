// Grants and lookups on the way to a home.
#include "net/kafka/transaction_calls.hpp"

#include "net/frontend/transaction_runner.hpp"
#include "net/kafka/handlers.hpp"

namespace waybill::kafka {

namespace {

/// A transactional id needs no grant of its own, but a user who can only look gets none.
std::optional<failure> objection_to_name(const frontend::client_context& client,
                                         std::string_view name) {
  if (name.empty() || name.size() > transactional_id_bytes_max)
    return failure{ec::bad_argument, "transactional.id must have 1 to " +
                                         std::to_string(transactional_id_bytes_max) + " bytes"};
  const auto& users = *client.node().access.users;
  const auto table = users.table();
  const auto* const record = standing_of(*table, users.how(), client.who(), tls::time_now());
  if (record != nullptr && std::ranges::any_of(record->grants, [](const grant& each) {
        return each.what != verb::look && each.what != verb::backup;
      }))
    return std::nullopt;
  return failure{ec::not_allowed,
                 client.who().user + " needs the grant publish or consume for transactions"};
}

/// That of the first batch which has not failed.
transaction_producer producer_of(const produce_message& message) {
  for (const auto& topic : message.topics)
    for (const auto& each : topic.partitions)
      if (const auto sequence = each.outcome.is_ok() ? sequence_of(each) : std::nullopt)
        return {static_cast<std::uint64_t>(sequence->producer),
                {static_cast<std::uint16_t>(sequence->epoch)}};
  return {};
}

} // namespace

bool manages_transactions(const frontend::client_context& client) {
  return client.may(need{need::kind::manage, std::string{transactions_topic}});
}

frontend::task<result<transaction_response>> ask_home(frontend::client_context& client,
                                                      transaction_request request) {
  request.user = client.asker_name();
  request.is_administrator = manages_transactions(client);
  request.protocol = "kafka";
  result<transaction_response> answer{transaction_response{}};
  if (const auto why = objection_to_name(client, request.name)) {
    answer = *why;
  } else {
    auto asked = client.on().transactions().homes().call_home(std::move(request));
    answer = co_await asked;
  }
  if (!answer && (!retry_can_help(answer.error().code) || answer.error().code == ec::disk_full))
    client.node().log_refusal(client.address(), answer.error().detail);
  co_return answer;
}

frontend::task<found_coordinator> find_home(frontend::client_context& client,
                                            const broker_list& brokers, std::string name) {
  auto& homes = client.on().transactions().homes();
  result<resolved_ptr> topic{nullptr};
  if (const auto why = objection_to_name(client, name))
    topic = *why;
  else
    topic = co_await homes.topic(frontend::home_client::if_missing::create);
  found_coordinator found{
      name, {error::coordinator_not_available, "the transaction's home has no leader; try again"}};
  if (!topic) {
    const auto& why = topic.error();
    client.node().log_refusal(client.address(), why.detail);
    found.outcome.message = why.detail;
    if (!retry_can_help(why.code)) // clients retry most other errors until they time out
      found.outcome.code = error::transactional_id_authorization_failed;
    co_return found;
  }
  const auto& home = (*topic)->partitions[homes.choose(**topic, name).number];
  for (const auto& each : brokers.live())
    if (home.has_leader && each.node == home.node)
      found = {name, {}, each};
  co_return found;
}

frontend::task<result<resolved_ptr>> resolve_topic(frontend::client_context& client,
                                                   std::string name) {
  const frontend::pending<result<resolved_ptr>> found{client.on()};
  client.ask(model::resolve_topic_request{std::move(name)}, found.callback());
  co_return co_await found;
}

frontend::task<std::vector<listed_part>> list_outputs(frontend::client_context& client,
                                                      log_topics& topics) {
  co_await refuse_topics_without(need::kind::publish, client, topics);
  std::vector<listed_part> parts;
  std::set<partition_id> listed;
  for (auto& topic : topics) {
    auto lookup = resolve_topic(client, std::string{topic.name});
    const auto found = co_await lookup;
    for (auto& each : topic.partitions) {
      const auto number = static_cast<std::uint32_t>(each.index);
      if (!each.outcome.is_ok())
        continue;
      if (!found || number >= (*found)->partitions.size())
        each.outcome.code = error::unknown_topic_or_partition;
      else if (listed.insert({(*found)->id, number}).second)
        parts.push_back({{(*found)->id, number}, (*found)->name});
    }
  }
  co_return parts;
}

// ---- Produce ------------------------------------------------------------------------------------

bool produce_joiner::must_join(const produce_message& message) const {
  const bool is_same = producer_of(message) == producer_;
  for (const auto& topic : message.topics)
    for (const auto& each : topic.partitions)
      if (each.outcome.is_ok() &&
          !(is_same && joined_.contains({std::string{topic.name}, each.index})))
        return true;
  return false;
}

frontend::task<> produce_joiner::join(frontend::client_context& client, produce_message& message) {
  transaction_request request{.what = transaction_request::kind::join,
                              .name = std::string{message.transactional_id},
                              .producer = producer_of(message),
                              .may_begin = true};
  if (std::exchange(producer_, request.producer) != request.producer ||
      joined_.size() > transaction_partitions_max)
    joined_.clear();
  request.parts = co_await list_outputs(client, message.topics);
  if (request.parts.empty())
    co_return;
  auto asked = ask_home(client, std::move(request));
  const auto joined = co_await asked;
  for (auto& topic : message.topics)
    for (auto& each : topic.partitions)
      if (each.outcome.is_ok() && joined)
        joined_.emplace(topic.name, each.index);
      else if (each.outcome.is_ok())
        each.outcome = {
            transaction_error_of(joined.error().code, api::produce, first_joining_produce),
            joined.error().detail};
}

} // namespace waybill::kafka
