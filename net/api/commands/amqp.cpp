// AMQP's virtual hosts, policies, exchanges, queues and bindings over HTTP.
#include "net/api/commands/parts.hpp"

#include "net/admin/amqp_queues.hpp"

namespace waybill::api::commands {

namespace {

template <class View>
reply amqp_list(const std::vector<View>& all) {
  return list_of(all, [](const View& each) { return json_of(each); });
}

admin::amqp_selection amqp_selection_of(const call& c) {
  return {c.text("vhost").value_or(""), c.text("source").value_or(""),
          c.text("destination").value_or("")};
}

admin::amqp_binding_request amqp_binding_of(const call& c) {
  admin::amqp_binding_request request;
  c.read(admin::binding_arguments(request));
  return request;
}

template <class Request>
void confirm_policy_change(call& c, const std::string& name, const Request& request) {
  if (c.text("confirm") == name)
    return;
  if (const auto warning = admin::policy_warning(c.depot(), request))
    throw bad_argument("this " + *warning + ": repeat it with confirm=" + name);
}

reply put_amqp_policy(call& c) {
  admin::amqp_policy_request request;
  request.policy.name = c.required("policy");
  c.read(admin::set_policy_arguments(request));
  confirm_policy_change(c, request.policy.name, request);
  return json_of(admin::set_policy(c.depot(), request));
}

reply put_amqp_exchange(call& c) {
  admin::amqp_exchange_request request;
  request.exchange.name = c.required("exchange");
  c.read(admin::declare_exchange_arguments(request));
  return json_of(admin::declare_exchange(c.depot(), request));
}

reply list_amqp_queues(call& c) {
  auto all = admin::list_queues(c.depot(), amqp_selection_of(c));
  return c.flag("counts").value_or(false)
             ? amqp_list(admin::count_queues(c.depot(), std::move(all)))
             : amqp_list(all);
}

reply get_amqp_queue(call& c) {
  return json_of(
      admin::describe_queue(c.depot(), c.required("queue"), c.text("vhost").value_or("/")));
}

reply put_amqp_queue(call& c) {
  admin::amqp_queue_request request;
  request.queue.name = c.required("queue");
  c.read(admin::declare_queue_arguments(request));
  return json_of(admin::declare_queue(c.depot(), request));
}

reply delete_amqp_vhost(call& c) {
  admin::amqp_removal request{c.required("vhost")};
  c.read(admin::delete_vhost_arguments(request));
  if (!request.if_empty)
    c.confirm(request.name);
  return json_of(admin::delete_vhost(c.depot(), request));
}

reply delete_amqp_policy(call& c) {
  admin::amqp_removal request{c.required("policy")};
  c.read(admin::delete_policy_arguments(request));
  confirm_policy_change(c, request.name, request);
  return json_of(admin::delete_policy(c.depot(), request));
}

reply delete_amqp_exchange(call& c) {
  admin::amqp_removal request{c.required("exchange")};
  c.read(admin::delete_exchange_arguments(request));
  if (!request.if_unused)
    c.confirm(request.name);
  return json_of(admin::delete_exchange(c.depot(), request));
}

reply delete_amqp_queue(call& c) {
  admin::amqp_removal request{c.required("queue")};
  c.read(admin::delete_queue_arguments(request));
  if (!request.if_empty)
    c.confirm(request.name);
  return json_of(admin::delete_queue(c.depot(), request));
}

} // namespace

endpoints amqp_endpoints() {
  const auto listing = [](auto list) {
    return [list](call& c) { return amqp_list(list(c.depot(), amqp_selection_of(c))); };
  };
  const auto binding = [](auto change) {
    return [change](call& c) -> reply { return json_of(change(c.depot(), amqp_binding_of(c))); };
  };
  return {{"listAmqpVhosts", lane::asking,
           [](call& c) { return amqp_list(admin::list_vhosts(c.depot())); }},
          {"createAmqpVhost", lane::asking,
           [](call& c) -> reply {
             return json_of(admin::create_vhost(c.depot(), c.required("vhost")));
           }},
          {"deleteAmqpVhost", lane::asking, delete_amqp_vhost},
          {"listAmqpPolicies", lane::asking, listing(admin::list_policies)},
          {"setAmqpPolicy", lane::asking, put_amqp_policy},
          {"deleteAmqpPolicy", lane::asking, delete_amqp_policy},
          {"listAmqpExchanges", lane::asking, listing(admin::list_exchanges)},
          {"declareAmqpExchange", lane::asking, put_amqp_exchange},
          {"deleteAmqpExchange", lane::asking, delete_amqp_exchange},
          {"listAmqpQueues", lane::asking, list_amqp_queues},
          {"describeAmqpQueue", lane::asking, get_amqp_queue},
          {"declareAmqpQueue", lane::asking, put_amqp_queue},
          {"deleteAmqpQueue", lane::asking, delete_amqp_queue},
          {"listAmqpBindings", lane::asking, listing(admin::list_bindings)},
          {"bindAmqp", lane::asking, binding(admin::add_binding)},
          {"unbindAmqp", lane::asking, binding(admin::delete_binding)}};
}

} // namespace waybill::api::commands
