// AMQP's virtual hosts, policies, exchanges, queues and bindings over HTTP.
#include "net/api/commands/parts.hpp"

#include "net/admin/amqp_grants.hpp"
#include "net/admin/amqp_queues.hpp"
#include "net/admin/deletion.hpp"

namespace waybill::api::commands {

namespace {

template <class View>
reply amqp_list(const std::vector<View>& all) {
  return list_of(all, [](const View& each) { return json_of(each); });
}

template <class View>
std::vector<View> with_grants_checked(const call& c, std::vector<View> all) {
  if (is_on(c, "check_grants"))
    for (auto& each : all)
      admin::note_missing_grants(each, c.by()->grants());
  return all;
}

template <class Request>
void check_if_new(const call& c, const Request& request) {
  if (is_on(c, "if_new"))
    admin::expect_new(c.depot(), request);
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

reply list_amqp_vhosts(call& c) {
  return amqp_list(with_grants_checked(c, admin::list_vhosts(c.depot())));
}

reply put_amqp_vhost(call& c) {
  const auto name = c.required("vhost");
  if (is_on(c, "if_new"))
    admin::expect_new_vhost(c.depot(), name);
  return json_of(admin::create_vhost(c.depot(), name));
}

reply list_amqp_policies(call& c) {
  return amqp_list(admin::list_policies(c.depot(), amqp_selection_of(c)));
}

reply put_amqp_policy(call& c) {
  admin::amqp_policy_request request;
  request.policy.name = c.required("policy");
  c.read(admin::set_policy_arguments(request));
  request.policy.if_new = is_on(c, "if_new");
  check_if_new(c, request);
  confirm_policy_change(c, request.policy.name, request);
  return json_of(admin::set_policy(c.depot(), request));
}

reply list_amqp_exchanges(call& c) {
  std::vector<admin::amqp_exchange_view> all;
  for (auto& each : admin::list_exchanges(c.depot(), amqp_selection_of(c)))
    all.push_back({std::move(each)});
  return amqp_list(with_grants_checked(c, std::move(all)));
}

reply put_amqp_exchange(call& c) {
  admin::amqp_exchange_request request;
  request.exchange.name = c.required("exchange");
  c.read(admin::declare_exchange_arguments(request));
  check_if_new(c, request);
  return json_of(admin::declare_exchange(c.depot(), request));
}

reply list_amqp_queues(call& c) {
  auto all = admin::list_queues(c.depot(), amqp_selection_of(c));
  return c.flag("counts").value_or(false)
             ? amqp_list(admin::count_queues(c.depot(), std::move(all)))
             : amqp_list(all);
}

reply get_amqp_queue(call& c) {
  auto found = admin::describe_queue(c.depot(), c.required("queue"), c.text("vhost").value_or("/"));
  found.bindings = with_grants_checked(c, std::move(found.bindings));
  return json_of(found);
}

reply put_amqp_queue(call& c) {
  admin::amqp_queue_request request;
  request.queue.name = c.required("queue");
  c.read(admin::declare_queue_arguments(request));
  check_if_new(c, request);
  return json_of(admin::declare_queue(c.depot(), request));
}

reply list_amqp_bindings(call& c) {
  return amqp_list(with_grants_checked(c, admin::list_bindings(c.depot(), amqp_selection_of(c))));
}

reply bind_amqp(call& c) {
  const auto request = amqp_binding_of(c);
  check_if_new(c, request);
  return json_of(admin::add_binding(c.depot(), request));
}

reply unbind_amqp(call& c) { return json_of(admin::delete_binding(c.depot(), amqp_binding_of(c))); }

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
  if (!is_dry(c) && !request.if_empty)
    c.confirm(request.name);
  return admin::delete_queue(c.depot(), request).answer;
}

} // namespace

endpoints amqp_endpoints() {
  return {{"listAmqpVhosts", lane::asking, list_amqp_vhosts},
          {"createAmqpVhost", lane::asking, put_amqp_vhost},
          {"deleteAmqpVhost", lane::asking, delete_amqp_vhost},
          {"listAmqpPolicies", lane::asking, list_amqp_policies},
          {"setAmqpPolicy", lane::asking, put_amqp_policy},
          {"deleteAmqpPolicy", lane::asking, delete_amqp_policy},
          {"listAmqpExchanges", lane::asking, list_amqp_exchanges},
          {"declareAmqpExchange", lane::asking, put_amqp_exchange},
          {"deleteAmqpExchange", lane::asking, delete_amqp_exchange},
          {"listAmqpQueues", lane::asking, list_amqp_queues},
          {"describeAmqpQueue", lane::asking, get_amqp_queue},
          {"declareAmqpQueue", lane::asking, put_amqp_queue},
          {"deleteAmqpQueue", lane::asking, delete_amqp_queue, effect::looks},
          {"listAmqpBindings", lane::asking, list_amqp_bindings},
          {"bindAmqp", lane::asking, bind_amqp},
          {"unbindAmqp", lane::asking, unbind_amqp}};
}

} // namespace waybill::api::commands
