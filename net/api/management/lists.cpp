// The lists. A path with a name answers with that one object.
#include "net/api/management/rows.hpp"
#include "storage/amqp/names.hpp"

namespace waybill::api::management {

namespace {

template <class Definition>
void keep_only(std::vector<Definition>& all, const char* kind,
               const std::optional<std::string>& name) {
  if (name)
    all = std::vector<Definition>{named_in(all, kind, *name)};
}

template <class Definition, class Write>
reply rows_reply(const std::vector<Definition>& all, const std::optional<std::string>& name,
                 Write write) {
  auto rows = json::array();
  for (const auto& each : all)
    rows.push_back(write(each));
  return name ? rows.front() : rows;
}

} // namespace

reply get_vhosts(const request& asked) {
  auto all = asked.definitions();
  keep_only(all.vhosts, "virtual host", asked.name);
  const queue_rows queues{asked, all.queues};
  std::map<std::string, queue_metrics> sums;
  for (const auto& each : all.queues)
    sums[each.vhost] += queues.metrics_of(each).value_or(queue_metrics{});
  return rows_reply(all.vhosts, asked.name, [&sums](const model::vhost_definition& each) {
    json row{{"name", each.name}, {"description", ""}, {"tags", json::array()}, {"tracing", false}};
    row.update(sums[each.name].counts());
    row["default_queue_type"] = each.default_queue_type;
    return row;
  });
}

reply get_policies(const request& asked) {
  auto all = asked.definitions().policies;
  keep_only(all, "policy", asked.name);
  return rows_reply(all, asked.name, [](const auto& each) { return admin::rabbitmq_json(each); });
}

reply get_exchanges(const request& asked) {
  auto all = asked.definitions().exchanges;
  keep_only(all, "exchange",
            asked.name == "amq.default" ? std::optional<std::string>{""} : asked.name);
  return rows_reply(all, asked.name, [](const auto& each) { return row_of(each); });
}

reply get_queues(const request& asked) {
  auto all = asked.definitions();
  keep_only(all.queues, "queue", asked.name);
  const queue_rows queues{asked, all.queues};
  return rows_reply(all.queues, asked.name,
                    [&](const auto& each) { return queues.row_of(each, all.policies); });
}

std::vector<model::binding_definition> bindings_at(const request& asked) {
  const auto all = asked.definitions();
  std::vector<model::binding_definition> found;
  for (const auto& each : all.queues) // RabbitMQ lists those of the default exchange too
    found.push_back({"", each.name, false, each.name, "", each.vhost});
  found.insert(found.end(), all.bindings.begin(), all.bindings.end());
  std::erase_if(found, [&asked](const model::binding_definition& each) {
    return (asked.source && each.source != *asked.source) ||
           (asked.destination &&
            (each.destination != *asked.destination || each.to_exchange != asked.to_exchange)) ||
           (asked.properties && !has_properties(each, *asked.properties));
  });
  if (asked.properties && found.empty())
    throw no_such("binding", *asked.properties);
  return found;
}

reply get_bindings(const request& asked) {
  return rows_reply(bindings_at(asked), asked.properties,
                    [](const auto& each) { return row_of(each); });
}

/// An export that lacked what the caller may not see would pass for a whole one.
reply get_definitions(const request& asked) {
  asked.by.require({need::kind::look, amqp::plain_topic_of(asked.vhost.value_or("/"), "*")});
  return admin::rabbitmq_export(asked.definitions(), asked.vhost);
}

} // namespace waybill::api::management
