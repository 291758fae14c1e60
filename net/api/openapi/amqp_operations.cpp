// The operations that correspond to `waybill amqp`.
#include "net/api/openapi/operation.hpp"

#include "net/admin/amqp_requests.hpp"

namespace waybill::api {

namespace {

/// The query takes it as well as the body, so that every request about a name has the same link.
argument_list vhost_parameter() {
  admin::amqp_binding_request request;
  return {*find_argument(admin::binding_arguments(request), "vhost")};
}

argument_list check_grants_parameter() {
  return {{"check_grants", value_type::flag, "Name the grants that the caller lacks for changes"}};
}

void add_vhost_and_policy_operations(operation_table& table) {
  admin::amqp_selection only;
  constexpr std::string_view if_it_drops = "The policy's name, if the change can drop messages";
  admin::amqp_policy_request policy;
  admin::amqp_removal removal;
  table.add("GET /v1/amqp/vhosts", "listAmqpVhosts", "List the virtual hosts")
      .with_query(check_grants_parameter())
      .returns_list("AmqpVhost");
  table
      .add("PUT /v1/amqp/vhosts/{vhost}", "createAmqpVhost",
           "Create a virtual host, unless it exists")
      .creating()
      .returns("AmqpVhost");
  table
      .add("DELETE /v1/amqp/vhosts/{vhost}", "deleteAmqpVhost",
           "Delete a virtual host with its queues and their messages")
      .with_query(admin::delete_vhost_arguments(removal))
      .confirmed("The virtual host's name; not needed with if_empty")
      .returns("AmqpDeleted");
  table.add("GET /v1/amqp/policies", "listAmqpPolicies", "List the policies")
      .with_query(admin::amqp_list_arguments(only))
      .returns_list("AmqpPolicy");
  table
      .add("PUT /v1/amqp/policies/{policy}", "setAmqpPolicy",
           "Create or replace a policy; it also applies to existing queues and exchanges")
      .with_query(vhost_parameter())
      .creating()
      .with_body(admin::set_policy_arguments(policy))
      .confirmed_in_body(if_it_drops)
      .returns("AmqpPolicy");
  table.add("DELETE /v1/amqp/policies/{policy}", "deleteAmqpPolicy", "Delete a policy")
      .with_query(admin::delete_policy_arguments(removal))
      .confirmed(if_it_drops)
      .returns("AmqpDeleted");
}

} // namespace

void add_amqp_operations(operation_table& table) {
  table.tag = "amqp";
  add_vhost_and_policy_operations(table);
  admin::amqp_selection only;
  admin::amqp_exchange_request exchange;
  admin::amqp_queue_request queue;
  admin::amqp_binding_request binding;
  admin::amqp_removal removal;
  const auto vhost = vhost_parameter();
  table.add("GET /v1/amqp/exchanges", "listAmqpExchanges", "List the AMQP exchanges")
      .with_query(admin::amqp_list_arguments(only))
      .with_query(check_grants_parameter())
      .returns_list("AmqpExchangeRow");
  table
      .add("PUT /v1/amqp/exchanges/{exchange}", "declareAmqpExchange",
           "Create an exchange, unless it exists in the same form")
      .with_query(vhost)
      .creating()
      .with_body(admin::declare_exchange_arguments(exchange))
      .returns("AmqpDeclared");
  table
      .add("DELETE /v1/amqp/exchanges/{exchange}", "deleteAmqpExchange",
           "Delete an exchange with its bindings")
      .with_query(admin::delete_exchange_arguments(removal))
      .confirmed("The exchange's name; not needed with if_unused")
      .returns("AmqpDeleted");
  table.add("GET /v1/amqp/queues", "listAmqpQueues", "List the AMQP queues")
      .with_query(admin::amqp_list_arguments(only))
      .with_query({{"counts", value_type::flag, "Ask the leaders for each queue's counts"}})
      .returns_list("AmqpQueue");
  table
      .add("GET /v1/amqp/queues/{queue}", "describeAmqpQueue",
           "Describe a queue: its bindings, its settings, and the policies that match it")
      .with_query(vhost)
      .with_query(check_grants_parameter())
      .returns("AmqpQueueDetails");
  table
      .add("PUT /v1/amqp/queues/{queue}", "declareAmqpQueue",
           "Create a queue, unless it exists in the same form")
      .with_query(vhost)
      .creating()
      .with_body(admin::declare_queue_arguments(queue))
      .returns("AmqpDeclared");
  table
      .add("DELETE /v1/amqp/queues/{queue}", "deleteAmqpQueue",
           "Delete a queue with its messages and bindings")
      .with_query(admin::delete_queue_arguments(removal))
      .confirmed("The queue's name; not needed with if_empty")
      .returns("AmqpQueueDeleted");
  table.add("GET /v1/amqp/bindings", "listAmqpBindings", "List the bindings")
      .with_query(admin::list_bindings_arguments(only))
      .with_query(check_grants_parameter())
      .returns_list("AmqpBinding");
  table.add("POST /v1/amqp/bind", "bindAmqp", "Bind a queue, an exchange or a topic to an exchange")
      .with_query(vhost)
      .creating()
      .with_body(admin::binding_arguments(binding))
      .returns("AmqpBinding");
  table.add("POST /v1/amqp/unbind", "unbindAmqp", "Delete a binding")
      .with_query(vhost)
      .with_body(admin::binding_arguments(binding))
      .returns("AmqpBinding");
}

} // namespace waybill::api
