// Declares and deletes. The frontend checks grants and writes the access log, as for any call.
#include "net/admin/definitions/document.hpp"
#include "net/api/management/rows.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/encodings.hpp"

namespace waybill::api::management {

namespace {

reply no_content() { return {json(), 204}; }

json body_of(const request& asked) {
  auto object = asked.body.empty() ? json::object() : parse_body(asked.body);
  if (!object.is_object())
    throw bad_argument("the body must be a JSON object, in braces");
  return object;
}

/// The body, with the names that the path gives.
json object_in(const request& asked) {
  auto object = body_of(asked);
  object["vhost"] = *asked.vhost;
  object["name"] = asked.name.value_or("");
  return object;
}

template <class Definition>
reply declare_one(const request& asked, std::vector<Definition> model::amqp_definitions::*list,
                  Definition wanted) {
  const auto before = asked.definitions();
  const bool is_new = std::ranges::count(before.*list, wanted.name, &Definition::name) == 0;
  model::amqp_definitions all;
  (all.*list).push_back(std::move(wanted));
  admin::declare_amqp(asked.cluster(), std::move(all));
  return is_new ? reply{json(), 201} : no_content();
}

/// A condition that is misspelt must not count as none.
bool has_condition(const request& asked, const std::string& key) {
  const auto value = asked.parameter(key);
  if (!value.empty() && value != "true" && value != "false")
    throw bad_argument("`" + key + "` must be true or false");
  return value == "true";
}

template <class Definition>
reply delete_one(const request& asked, std::vector<Definition> model::amqp_definitions::*list,
                 const char* kind) {
  const auto before = asked.definitions();
  model::delete_amqp_request removal;
  (removal.definitions.*list).push_back(named_in(before.*list, kind, *asked.name));
  removal.if_empty = has_condition(asked, "if-empty");
  removal.if_unused = has_condition(asked, "if-unused");
  admin::delete_amqp(asked.cluster(), std::move(removal));
  return no_content();
}

} // namespace

reply put_vhost(const request& asked) {
  // PHP writes an empty object as an empty list.
  auto object = asked.body == "[]" || asked.body == "null" ? json::object() : body_of(asked);
  object["name"] = *asked.name;
  return declare_one(asked, &model::amqp_definitions::vhosts, admin::rabbitmq_vhost(object));
}

reply put_policy(const request& asked) {
  return declare_one(asked, &model::amqp_definitions::policies,
                     admin::rabbitmq_policy(object_in(asked)));
}

reply put_exchange(const request& asked) {
  return declare_one(asked, &model::amqp_definitions::exchanges,
                     admin::rabbitmq_exchange(object_in(asked)));
}

reply put_queue(const request& asked) {
  return declare_one(asked, &model::amqp_definitions::queues,
                     admin::rabbitmq_queue(object_in(asked)));
}

reply post_binding(const request& asked) {
  auto object = object_in(asked);
  object["source"] = *asked.source;
  object["destination"] = *asked.destination;
  object["destination_type"] = asked.to_exchange ? "exchange" : "queue";
  const auto binding = admin::rabbitmq_binding(object);
  admin::declare_amqp(asked.cluster(), {.bindings = {binding}});
  reply made{json(), 201};
  made.headers.emplace_back("Location", percent_encoded(binding.destination) + "/" +
                                            percent_encoded(properties_key(binding)));
  return made;
}

/// Clients do not show the body of a success, so whatever would change a message's way is an error.
reply post_definitions(const request& asked) {
  if (asked.vhost) // a mistyped host must not be created
    static_cast<void>(asked.definitions());
  admin::expect_rabbitmq_export(asked.body);
  const auto file = admin::parse_rabbitmq_definitions(asked.body, asked.vhost);
  for (const auto& each : file.skipped)
    if (each.affects_routing)
      throw bad_argument("Waybill cannot take " + admin::skipped_text(each) +
                         ". Nothing was changed. `waybill apply --from-rabbitmq FILE` takes the "
                         "rest, and lists all that it skips");
  const auto plan = admin::make_plan(asked.cluster(), file.taken, admin::plan_scope::everything);
  admin::check_conflicts(plan);
  admin::apply_plan(asked.cluster(), plan);
  if (file.skipped.empty())
    return no_content();
  return json::object({{"skipped", admin::skipped_json(file.skipped)}});
}

reply delete_vhost(const request& asked) {
  return delete_one(asked, &model::amqp_definitions::vhosts, "virtual host");
}

reply delete_policy(const request& asked) {
  return delete_one(asked, &model::amqp_definitions::policies, "policy");
}

reply delete_exchange(const request& asked) {
  return delete_one(asked, &model::amqp_definitions::exchanges, "exchange");
}

reply delete_queue(const request& asked) {
  return delete_one(asked, &model::amqp_definitions::queues, "queue");
}

reply delete_binding(const request& asked) {
  model::delete_amqp_request removal;
  removal.definitions.bindings = bindings_at(asked);
  admin::delete_amqp(asked.cluster(), std::move(removal));
  return no_content();
}

reply purge_queue(const request& asked) {
  const auto all = asked.definitions();
  const auto& queue = named_in(all.queues, "queue", *asked.name);
  if (queue.exclusive || amqp::find_text(queue.arguments, "x-queue-type") == "stream")
    throw bad_argument("a stream cannot be purged, and an exclusive queue only by its connection");
  asked.cluster().purge_topic(queue.topic, 0, {.group = std::string{amqp::queue_group}});
  return no_content();
}

} // namespace waybill::api::management
