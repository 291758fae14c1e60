// Routes each request of net/model to an admin session or the front end, and converts the answer.
#include "net/frontend/admin_requests.hpp"

#include "net/frontend/admin_to_call.hpp"
#include "net/frontend/client_context.hpp"
#include "net/frontend/user_requests.hpp"
#include "net/frontend/views.hpp"
#include "net/model/backups.hpp"
#include "storage/model/assert.hpp"

namespace waybill::frontend {

namespace {

// ---- Answers ------------------------------------------------------------------------------------

/// The alternative of `client_answer` that answers the request. A call of several kinds names none,
/// and is answered with the request's own type.
template <class Request>
auto view_for() {
  using call = decltype(to_call(std::declval<Request>()));
  if constexpr (requires { typename call::answer; })
    return std::type_identity<typename call::answer>{};
  else if constexpr (std::is_same_v<typename Request::answer, model::none>)
    return std::type_identity<done>{};
  else
    return std::type_identity<typename Request::answer>{};
}

template <class Request, class View>
typename Request::answer to_answer(const Request& request, const View& view) {
  if constexpr (std::is_same_v<Request, model::describe_topic_request>)
    return to_model(view.at(0));
  else if constexpr (std::is_same_v<Request, model::empty_trash_request>)
    return sums_of(view);
  else if constexpr (std::is_same_v<Request, model::list_dead_letters_request> ||
                     std::is_same_v<Request, model::restore_item_request> ||
                     std::is_same_v<Request, model::audit_request>)
    return to_model(view, request);
  else if constexpr (std::is_same_v<View, typename Request::answer>)
    return view;
  else
    return to_model(view);
}

struct route {
  const model::call_info* call;
  void (*serve)(const route&, client_context&, const model::any_request&,
                const model::answer_handler&);
  admin_call (*to_session)(const void* request) = nullptr;
  /// Null: the session has answered with another type.
  std::shared_ptr<void> (*from_session)(const void* request, const client_answer& answer) = nullptr;
};

void ask_session(const route& by, client_context& client, const model::any_request& request,
                 const model::answer_handler& then) {
  client.ask(by.to_session(request.value.get()), [&by, request, then](const client_answer& answer) {
    if (const auto* const why = failure_in(answer))
      return then(*why);
    if (auto found = by.from_session(request.value.get(), answer))
      return then(std::move(found));
    then(failure{ec::internal, "the node's response does not match the request"});
  });
}

void name_queue(const node_services& node, topic_info& topic) {
  auto found = node.queue_of_topic(topic.name);
  if (found.queue == topic.name)
    return;
  topic.queue = std::move(found.queue);
  topic.vhost = std::move(found.vhost);
}

void name_queue(const node_services& node, std::vector<topic_info>& topics) {
  for (auto& each : topics)
    name_queue(node, each);
}

/// The actors know topics only, so the names of queues are added here.
template <class Request>
void ask_with_queues(const route& by, client_context& client, const model::any_request& request,
                     const model::answer_handler& then) {
  ask_session(by, client, request, [&node = client.node(), then](model::any_answer answer) {
    if (answer)
      name_queue(node, *static_cast<typename Request::answer*>((*answer).get()));
    then(std::move(answer));
  });
}

/// Bodies are for those who may consume them.
void list_dead_letters(const route& by, client_context& client, const model::any_request& request,
                       const model::answer_handler& then) {
  const auto& asked = *static_cast<const model::list_dead_letters_request*>(request.value.get());
  const need bodies{need::kind::consume, asked.topic, asked.group};
  if (!asked.with_bodies || client.may(bodies))
    return ask_session(by, client, request, then);
  client.authorize({bodies}, [&by, &client, request, then](const result<void>& granted) {
    if (granted)
      ask_session(by, client, request, then);
    else
      then(granted.error());
  });
}

/// Hands the outcome of a call that no session answers to `then`.
template <class Request>
auto answering(const model::answer_handler& then) {
  return [then](const auto& outcome) {
    if (!outcome)
      then(outcome.error());
    else if constexpr (std::is_same_v<typename Request::answer, model::none>)
      then(model::erased_answer<Request>({}));
    else
      then(model::erased_answer<Request>(typename Request::answer{*outcome}));
  };
}

void describe_amqp(const route& /*by*/, client_context& client,
                   const model::any_request& /*request*/, const model::answer_handler& then) {
  client.describe_amqp(answering<model::describe_amqp_request>(then));
}

amqp_definition_calls& amqp_of(const client_context& client) {
  return *client.node().amqp_definitions.at(client.on().index());
}

void list_amqp_definitions(const route& /*by*/, client_context& client,
                           const model::any_request& request, const model::answer_handler& then) {
  const auto& r = *static_cast<const model::list_amqp_definitions_request*>(request.value.get());
  amqp_of(client).list(client, r, answering<model::list_amqp_definitions_request>(then));
}

template <class Request>
void declare_amqp(const route& /*by*/, client_context& client, const model::any_request& request,
                  const model::answer_handler& then) {
  const auto& asked = *static_cast<const Request*>(request.value.get());
  amqp_of(client).declare(client, asked.definitions, answering<Request>(then));
}

void delete_amqp(const route& /*by*/, client_context& client, const model::any_request& request,
                 const model::answer_handler& then) {
  const auto& asked = *static_cast<const model::delete_amqp_request*>(request.value.get());
  amqp_of(client).remove(client, asked, answering<model::delete_amqp_request>(then));
}

/// The topic may have been a queue's.
void restore_topic(const route& /*by*/, client_context& client, const model::any_request& request,
                   const model::answer_handler& then) {
  const auto& r = *static_cast<const model::restore_topic_request*>(request.value.get());
  amqp_of(client).restore(client,
                          {.topic = r.topic, .id = r.id, .to = r.how.to, .dry_run = r.how.dry_run},
                          answering<model::restore_topic_request>(then));
}

template <class Request>
constexpr route by_session(decltype(route::serve) how = ask_session) {
  return {&Request::call, how,
          [](const void* request) -> admin_call {
            return to_call(*static_cast<const Request*>(request));
          },
          [](const void* request, const client_answer& answer) -> std::shared_ptr<void> {
            const auto* const view =
                std::get_if<typename decltype(view_for<Request>())::type>(&answer);
            return view ? model::erased_answer<Request>(
                              to_answer(*static_cast<const Request*>(request), *view))
                        : nullptr;
          }};
}

template <class Request>
constexpr route by_frontend() {
  return {&Request::call, [](const route&, client_context& client,
                             const model::any_request& request, const model::answer_handler& then) {
            serve(client, *static_cast<const Request*>(request.value.get()), then);
          }};
}

constexpr route routes[]{
    by_session<model::decide_request>(), // first: it comes as often as publishes
    by_session<model::list_undecided_request>(),
    by_session<model::create_topic_request>(),
    by_session<model::create_topic_with_request>(),
    by_session<model::set_topic_request>(),
    by_session<model::set_kafka_options_request>(),
    by_session<model::list_topics_request>(ask_with_queues<model::list_topics_request>),
    by_session<model::describe_topic_request>(ask_with_queues<model::describe_topic_request>),
    by_session<model::delete_topic_request>(),
    by_session<model::find_leaders_request>(),
    by_session<model::purge_topic_request>(),
    by_session<model::close_if_empty_request>(),
    by_session<model::list_groups_request>(),
    by_session<model::set_group_request>(),
    by_session<model::configure_group_request>(),
    by_session<model::delete_group_request>(),
    by_session<model::saw_dropped_request>(),
    by_session<model::seek_group_request>(),
    by_session<model::explain_group_request>(),
    by_session<model::list_dead_letters_request>(list_dead_letters),
    by_session<model::redrive_dead_letters_request>(),
    by_session<model::purge_dead_letters_request>(),
    by_session<model::release_dead_letters_request>(),
    by_session<model::transfer_dead_letters_request>(),
    by_session<model::list_trash_request>(),
    by_session<model::restore_item_request>(),
    by_session<model::empty_trash_request>(),
    by_session<model::list_all_topics_request>(),
    by_session<model::create_topic_with_trash_request>(),
    by_session<model::set_topic_with_trash_request>(),
    by_session<model::delete_topic_permanently_request>(),
    by_session<model::delete_group_permanently_request>(),
    by_session<model::purge_topic_permanently_request>(),
    by_session<model::purge_dead_letters_permanently_request>(),
    by_session<model::audit_request>(),
    by_session<model::audit_edges_request>(),
    by_session<model::verify_request>(),
    by_session<model::trace_request>(),
    by_session<model::find_messages_request>(),
    by_session<model::browse_request>(),
    by_session<model::browse_filtered_request>(),
    by_session<model::list_nodes_request>(),
    by_session<model::find_nodes_request>(),
    by_session<model::node_stats_request>(),
    by_session<model::finalize_request>(),
    by_session<model::set_membership_request>(),
    by_session<model::move_partition_request>(),
    by_session<model::force_leader_request>(),
    by_session<model::adopt_request>(),
    by_session<model::alarms_request>(),
    by_session<model::tell_alarms_request>(),
    by_session<model::read_log_request>(),
    by_session<model::read_state_request>(),
    by_session<model::read_catalog_request>(),
    by_session<model::note_backup_request>(),
    by_session<model::list_backups_request>(),
    by_frontend<model::list_users_request>(),
    by_frontend<model::change_user_request>(),
    by_frontend<model::ban_node_request>(),
    {&model::restore_topic_request::call, restore_topic},
    {&model::describe_amqp_request::call, describe_amqp},
    {&model::list_amqp_definitions_request::call, list_amqp_definitions},
    {&model::declare_amqp_request::call, declare_amqp<model::declare_amqp_request>},
    {&model::declare_amqp_with_request::call, declare_amqp<model::declare_amqp_with_request>},
    {&model::delete_amqp_request::call, delete_amqp},
};

} // namespace

std::vector<const model::call_info*> served_calls() {
  std::vector<const model::call_info*> all;
  for (const auto& each : routes)
    all.push_back(each.call);
  return all;
}

void ask(client_context& client, const model::any_request& request, model::answer_handler then) {
  const auto* const found = std::ranges::find(routes, request.call, &route::call);
  WAYBILL_ASSERT(found != std::end(routes));
  found->serve(*found, client, request, then);
}

} // namespace waybill::frontend
