// Checks what AMQP's parser would have checked, and turns refusals into failures.
#include "net/amqp/definition_handler.hpp"

#include "actors/rules/amqp/field_table.hpp"
#include "actors/rules/amqp/names.hpp"
#include "net/amqp/declaring.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::size_t declared_at_once_max = 1'000;

failure failure_of(const refusal& why) {
  switch (why.code) {
  case reply::connection_forced:
    return {ec::overloaded, why.words};
  case reply::access_refused:
    return {ec::not_allowed, why.words};
  case reply::not_found:
    return {ec::not_found, why.words};
  case reply::internal_error:
    return {ec::internal, why.words};
  default:
    return {ec::bad_argument, why.words};
  }
}

result<void> check_definitions(const model::amqp_definitions& all) {
  if (std::max({all.exchanges.size(), all.queues.size(), all.bindings.size()}) >
      declared_at_once_max)
    return frontend::too_many("exchanges, queues or bindings", declared_at_once_max);
  // An empty name would mean the channel's last queue, or one that the node names.
  const auto is_name = [](const std::string& name) {
    return !name.empty() && name.size() <= short_text_max;
  };
  bool is_valid = true;
  for (const auto& each : all.exchanges)
    is_valid = is_valid && is_name(each.name) && is_name(each.type) && is_table(each.arguments);
  for (const auto& each : all.queues)
    is_valid = is_valid && is_name(each.name) && !each.exclusive && is_table(each.arguments);
  for (const auto& each : all.bindings)
    is_valid = is_valid && is_name(each.source) && is_name(each.destination) &&
               each.routing_key.size() <= short_text_max && is_table(each.arguments);
  if (is_valid)
    return {};
  return failure{ec::bad_argument, "AMQP's names must have 1 to 255 bytes, arguments must be field "
                                   "tables, and only a connection can have an exclusive queue"};
}

/// A queue that is being created is left out, so that it is declared again, which finishes it.
result<model::amqp_definitions> definitions_in(const broker& all, freshness known) {
  const auto view = all.view();
  if (known != freshness::fresh || view.status().may_lack_routes)
    return catalog::out_of_step();
  model::amqp_definitions found;
  std::map<entity_id, const std::string*> queue_names;
  for (const auto& [name, each] : view->queues())
    if (each->stage == queue_stage::ready) {
      queue_names[each->id] = &name;
      found.queues.push_back(
          {name, each->durable, each->auto_delete, each->owner.has_value(), each->arguments});
    }
  for (const auto& [name, each] : view->exchanges()) {
    found.exchanges.push_back(
        {name, each->type, each->durable, each->auto_delete, each->internal, each->arguments});
    for (const auto& binding : view->bindings_from(each->id))
      if (const auto queue = queue_names.find(binding.destination); queue != queue_names.end())
        found.bindings.push_back(
            {name, *queue->second, false, binding.routing_key, binding.arguments});
      else if (const auto exchange = view->find_exchange(binding.destination))
        found.bindings.push_back(
            {name, exchange->name, true, binding.routing_key, binding.arguments});
  }
  return found;
}

task<> list_definitions(broker& all, frontend::client_context& client,
                        frontend::callback<result<model::amqp_definitions>> then) {
  const client_scope scope{all, client};
  const need monitoring{need::kind::oversee};
  const auto why = co_await scope.permit(monitoring);
  auto known = freshness::unknown;
  if (!why)
    known = co_await all.catch_up();
  if (!client.is_closed())
    then(why ? result<model::amqp_definitions>{failure_of(*why)} : definitions_in(all, known));
}

task<verdict> declare_each(declaring& methods, const model::amqp_definitions& all) {
  for (const auto& each : all.exchanges) {
    const exchange_declare method{each.name,        each.type,     false, each.durable,
                                  each.auto_delete, each.internal, true,  each.arguments};
    auto why = co_await methods.serve(method);
    if (why)
      co_return why;
  }
  for (const auto& each : all.queues) {
    const queue_declare method{each.name,        false, each.durable,  false,
                               each.auto_delete, true,  each.arguments};
    auto why = co_await methods.serve(method);
    if (why)
      co_return why;
  }
  for (const auto& each : all.bindings) {
    const binding_change method{true,          !each.to_exchange, each.destination,
                                each.source,   each.routing_key,  true,
                                each.arguments};
    auto why = co_await methods.serve(method);
    if (why)
      co_return why;
  }
  co_return std::nullopt;
}

/// AMQP logs only the declarations of named users, but administrative changes are all logged.
void log_for_unnamed(const frontend::client_context& client, const model::amqp_definitions& all,
                     const result<void>& outcome) {
  const auto* const why = outcome ? nullptr : &outcome.error();
  for (const auto& each : all.exchanges)
    client.begin_line("amqp exchange declare " + escaped(each.name))->answered(why);
  for (const auto& each : all.bindings)
    client
        .begin_line("amqp bind " + escaped(each.source) + " to " + escaped(each.destination) +
                    " by " + escaped(each.routing_key))
        ->answered(why);
}

task<> declare_definitions(broker& all, frontend::client_context& client,
                           model::amqp_definitions definitions,
                           frontend::callback<result<void>> then) {
  auto outcome = check_definitions(definitions);
  if (outcome) {
    client_scope scope{all, client};
    channel_scope channel{scope, channel_number{1}};
    declaring methods{channel};
    const auto why = co_await declare_each(methods, definitions);
    if (why)
      outcome = failure_of(*why);
    if (!client.has_name())
      log_for_unnamed(client, definitions, outcome);
  }
  if (!client.is_closed())
    then(outcome);
}

/// A callback never comes inside its call.
task<> after_this_step(loop& on, task<> work) {
  const pending<bool> step{on};
  on.later([step] { step.give(true); });
  co_await step;
  co_await work;
}

} // namespace

void definition_handler::list(frontend::client_context& client,
                              frontend::callback<result<model::amqp_definitions>> then) {
  start(client, list_definitions(all_, client, std::move(then)));
}

void definition_handler::declare(frontend::client_context& client,
                                 model::amqp_definitions definitions,
                                 frontend::callback<result<void>> then) {
  start(client, declare_definitions(all_, client, std::move(definitions), std::move(then)));
}

void definition_handler::start(frontend::client_context& client, task<> work) {
  running_.push_back({client.shared_from_this(), after_this_step(all_.on(), std::move(work))});
  running_.back().work.start();
}

void definition_handler::tick() {
  running_.remove_if(
      [](const running_call& each) { return !each.work.is_running() || each.client->is_closed(); });
}

} // namespace waybill::amqp
