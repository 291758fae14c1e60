// The list of definitions, and the life of a call.
#include "net/amqp/definition_handler.hpp"

#include "net/amqp/definition_changes.hpp"
#include "net/amqp/queue_restore.hpp"
#include "net/amqp/scope.hpp"
#include "net/model/amqp_definitions.hpp"
#include "net/model/calls.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

/// A queue that is being created is left out, so that it is declared again, which finishes it.
result<model::amqp_definitions> definitions_in(const broker& all, freshness known) {
  const auto view = all.view();
  if (known != freshness::fresh || view.status().may_lack_routes)
    return catalog::out_of_step();
  const auto name_of = [](const policy_ptr& policy) {
    return policy ? policy->name : std::string{};
  };
  model::amqp_definitions found;
  found.gives_rabbitmq_rules = true; // the command of release 0.3.0 reads it
  for (const auto& [name, id] : view->vhosts())
    found.vhosts.push_back({name, view->default_queue_type(name)});
  for (const auto& [key, matcher] : view->policies()) {
    const auto& each = *matcher.policy();
    found.policies.push_back(
        {each.name, each.pattern,
         std::string{policy_target_names[static_cast<std::size_t>(each.target)]}, each.priority,
         each.definition, each.vhost, each.rules == policy_rules::rabbitmq});
  }
  std::map<entity_id, const std::string*> queue_names;
  for (const auto& [key, each] : view->queues())
    if (each->stage == queue_stage::ready) {
      queue_names[each->id] = &each->name;
      found.queues.push_back({each->name, each->durable, each->auto_delete, each->owner.has_value(),
                              each->arguments, each->vhost, name_of(each->policy), each->topic});
    }
  for (const auto& [key, each] : view->exchanges()) {
    found.exchanges.push_back({each->name, each->type, each->durable, each->auto_delete,
                               each->internal, each->arguments, each->vhost, name_of(each->policy),
                               all.unroutable_at(each->id)});
    for (const auto& binding : view->bindings_from(each->id))
      if (const auto queue = queue_names.find(binding.destination); queue != queue_names.end())
        found.bindings.push_back({each->name, *queue->second, false, binding.routing_key,
                                  binding.arguments, each->vhost});
      else if (const auto exchange = view->find_exchange(binding.destination))
        found.bindings.push_back({each->name, exchange->name, true, binding.routing_key,
                                  binding.arguments, each->vhost});
  }
  return found;
}

amqp_info description_of(const broker& gateway) {
  const auto routes = gateway.view();
  amqp_info all;
  for (const auto& [name, each] : routes->exchanges()) {
    const auto bindings = static_cast<std::uint32_t>(routes->bindings_from(each->id).size());
    all.exchanges.push_back(
        {each->name, each->type, bindings, gateway.unroutable_at(each->id), each->vhost});
  }
  for (const auto& [name, each] : routes->queues())
    all.queues.push_back(
        {each->name, each->topic, static_cast<std::uint32_t>(routes->bindings_to(each->id).size()),
         each->owner.has_value(), each->auto_delete, shown_arguments(each->arguments), each->vhost,
         each->policy ? each->policy->name : std::string{}});
  return all;
}

void keep_granted(model::amqp_definitions& all, const frontend::client_context& client) {
  const auto knows = [&client](const std::string& vhost, const std::string& name) {
    return client.may(need{need::kind::know, topic_of(vhost, name)});
  };
  const auto enters = [&client](const std::string& vhost) {
    return client.may(need{need::kind::enter, topic_prefix_of(vhost)});
  };
  std::erase_if(all.vhosts, [&](const auto& each) { return !enters(each.name); });
  std::erase_if(all.policies, [&](const auto& each) { return !enters(each.vhost); });
  std::erase_if(all.exchanges, [&](const auto& each) { return !knows(each.vhost, each.name); });
  std::erase_if(all.queues, [&](const auto& each) { return !knows(each.vhost, each.name); });
  std::erase_if(all.bindings, [&](const auto& each) {
    const auto topic = each.to_exchange && each.destination == topics_exchange
                           ? find_text(each.arguments, topic_argument)
                           : std::nullopt;
    return !knows(each.vhost, each.source) ||
           !(topic ? client.may(need{need::kind::know, plain_topic_of(each.vhost, *topic)})
                   : knows(each.vhost, each.destination));
  });
}

template <class Request, class Outcome>
model::any_answer answer_to(const result<Outcome>& outcome) {
  if (!outcome)
    return outcome.error();
  if constexpr (std::is_void_v<Outcome>)
    return model::erased_answer<Request>({});
  else
    return model::erased_answer<Request>(typename Request::answer{*outcome});
}

task<> list_definitions(broker& all, frontend::client_context& client,
                        model::list_amqp_definitions_request request, model::answer_handler then) {
  const client_scope scope{all, client};
  const need monitoring{need::kind::oversee};
  verdict why;
  if (!request.only_granted)
    why = co_await scope.permit(monitoring);
  auto known = freshness::unknown;
  if (!why)
    known = co_await all.catch_up();
  if (client.is_closed())
    co_return;
  auto found = why ? result<model::amqp_definitions>{failure{ec::not_allowed, why->words}}
                   : definitions_in(all, known);
  if (found && !client.may(monitoring))
    keep_granted(*found, client);
  then(answer_to<model::list_amqp_definitions_request>(found));
}

/// A change of several definitions may fail after some of them.
model::any_answer answer_to_change(const result<void>& outcome) {
  return answer_to<model::delete_amqp_request>(outcome ? outcome
                                                       : perhaps_applied(outcome.error()));
}

task<> declare_definitions(broker& all, frontend::client_context& client,
                           model::amqp_definitions definitions, model::answer_handler then) {
  auto outcome = co_await declare_all(all, client, definitions);
  if (outcome)
    outcome = co_await all.at_home(all.records.propagate());
  if (!client.is_closed())
    then(answer_to_change(outcome));
}

task<> delete_definitions(broker& all, frontend::client_context& client,
                          model::delete_amqp_request request, model::answer_handler then) {
  auto outcome = co_await delete_all(all, client, request);
  if (outcome)
    outcome = co_await all.at_home(all.records.propagate());
  if (!client.is_closed())
    then(answer_to_change(outcome));
}

task<> restore_deleted(broker& all, frontend::client_context& client,
                       model::restore_topic_request request, model::answer_handler then) {
  const model::undelete_topic_request topic{request.topic, request.id, request.how.to,
                                            request.how.dry_run};
  auto outcome = co_await restore_topic(all, client, topic);
  if (outcome && !request.how.dry_run) {
    const auto held = co_await all.at_home(all.records.propagate());
    if (!held)
      outcome = held.error();
  }
  if (!client.is_closed())
    then(answer_to<model::restore_topic_request>(outcome));
}

void name_queue(const frontend::node_services& node, topic_info& topic) {
  auto found = node.queue_of_topic(topic.name);
  if (found.queue == topic.name)
    return;
  topic.queue = std::move(found.queue);
  topic.vhost = std::move(found.vhost);
}

void name_queue(const frontend::node_services& node, std::vector<topic_info>& topics) {
  for (auto& each : topics)
    name_queue(node, each);
}

void name_queue(const frontend::node_services& node, trash_listing& trash) {
  for (auto& each : trash.items)
    if (each.partition)
      if (auto found = node.queue_of_topic(each.topic); found.queue != each.topic) {
        each.queue = std::move(found.queue);
        each.vhost = std::move(found.vhost);
      }
}

/// An admin session knows only topics.
template <class Request>
void add_queue_names(frontend::client_context& client, const model::any_request& request,
                     model::answer_handler then) {
  client.ask_session(request,
                     [&node = client.node(), then = std::move(then)](model::any_answer answer) {
                       if (answer)
                         name_queue(node, *static_cast<typename Request::answer*>(answer->get()));
                       then(std::move(answer));
                     });
}

/// A callback never comes inside its call.
task<> after_this_step(loop& on, task<> work) {
  const pending<bool> step{on};
  on.later([step] { step.give(true); });
  co_await step;
  co_await work;
}

} // namespace

void definition_handler::add_calls() {
  auto& on = all_.on();
  using client = frontend::client_context;
  using handler = model::answer_handler;
  const auto declare = [this](client& by, const auto& request, handler then) {
    start(by, declare_definitions(all_, by, request.definitions, std::move(then)));
  };
  on.add_call<model::declare_amqp_request>(declare);
  on.add_call<model::declare_amqp_with_request>(declare);
  on.add_call<model::list_amqp_definitions_request>(
      [this](client& by, const auto& request, handler then) {
        start(by, list_definitions(all_, by, request, std::move(then)));
      });
  on.add_call<model::delete_amqp_request>([this](client& by, const auto& request, handler then) {
    start(by, delete_definitions(all_, by, request, std::move(then)));
  });
  on.add_call<model::restore_topic_request>([this](client& by, const auto& request, handler then) {
    start(by, restore_deleted(all_, by, request, std::move(then)));
  });
  on.add_call<model::describe_amqp_request>(
      [this](client& by, const auto& /*request*/, handler then) {
        by.authorize({{need::kind::oversee}},
                     [this, then = std::move(then)](const result<void>& granted) {
                       then(answer_to<model::describe_amqp_request>(
                           granted ? result<amqp_info>{description_of(all_)} : granted.error()));
                     });
      });
  on.add_call(model::list_topics_request::call, add_queue_names<model::list_topics_request>);
  on.add_call(model::describe_topic_request::call, add_queue_names<model::describe_topic_request>);
  on.add_call(model::list_trash_request::call, add_queue_names<model::list_trash_request>);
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
