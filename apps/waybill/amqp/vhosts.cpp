// Creates, lists and deletes virtual hosts and policies.
#include "apps/waybill/amqp/commands.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

// ---- Virtual hosts ------------------------------------------------------------------------------

status run_create_vhost(context& c, const std::string& name) {
  auto cluster = c.connect();
  const auto done = create_vhost(cluster, name);
  answer(c, json_of(done),
         "The virtual host " + amqp_text(name) +
             " is ready. Grants name its queues and exchanges as '" + done.topic_prefix + "*'.\n");
  return status::done;
}

status show_vhosts(context& c) {
  auto cluster = c.connect();
  const auto all = list_vhosts(cluster);
  table t{{{"VHOST"}, {"QUEUES", align::right}, {"TOPICS", align::left, overlong::stays_whole}}};
  for (const auto& each : all)
    t.add({amqp_text(each.vhost), grouped(each.queues), each.topic_prefix + "*"});
  return print_views(c, all, t.empty() ? "You have no grant in any virtual host.\n" : t.text());
}

status run_delete_vhost(context& c, const amqp_removal_options& options) {
  auto cluster = c.connect();
  auto request = options;
  if (!options.yes && !options.if_empty) {
    const auto all = list_vhosts(cluster);
    const auto found = std::ranges::find(all, options.name, &amqp_vhost_view::vhost);
    request.if_empty = found == all.end() || found->queues == 0;
    if (!request.if_empty &&
        !confirmed_by_user("Delete the virtual host " + amqp_text(options.name) + " with " +
                           counted(found->queues, "queue") + " and all their messages?"))
      return status::failed;
  }
  answer(c, json_of(delete_vhost(cluster, request)),
         "Deleted the virtual host " + amqp_text(options.name) + ".\n");
  return status::done;
}

// ---- Policies -----------------------------------------------------------------------------------

struct set_policy_options : amqp_policy_request {
  bool yes = false;
};

template <class Options>
bool is_policy_change_confirmed(admin_api& cluster, const Options& options) {
  const auto warning = options.yes ? std::nullopt : policy_warning(cluster, options);
  return !warning || confirmed_by_user("This " + *warning + ". Continue?");
}

status run_set_policy(context& c, const set_policy_options& request) {
  auto cluster = c.connect();
  if (!is_policy_change_confirmed(cluster, request))
    return status::failed;
  const auto done = set_policy(cluster, request);
  answer(c, json_of(done),
         "Set the policy " + amqp_name_text(done.policy, done.vhost) +
             ". Queues and exchanges that it applies to now: " + grouped(done.matches) + ".\n");
  return status::done;
}

status show_policies(context& c, const amqp_selection& only) {
  auto cluster = c.connect();
  const auto all = list_policies(cluster, only);
  table t{{{"POLICY"},
           {"PATTERN"},
           {"APPLY TO"},
           {"PRIORITY", align::right},
           {"MATCHES", align::right},
           {"DEFINITION"}}};
  for (const auto& each : all)
    t.add({amqp_name_text(each.policy, each.vhost), amqp_text(each.pattern), each.apply_to,
           std::to_string(each.priority), grouped(each.matches), amqp_table_text(each.definition)});
  return print_views(c, all, t.empty() ? "There are no policies.\n" : t.text());
}

status run_delete_policy(context& c, const amqp_removal_options& request) {
  auto cluster = c.connect();
  if (!is_policy_change_confirmed(cluster, request))
    return status::failed;
  answer(c, json_of(delete_policy(cluster, request)),
         "Deleted the policy " + amqp_name_text(request.name, request.vhost) + ".\n");
  return status::done;
}

} // namespace

void add_vhost_commands(command_spec& amqp, context& c) {
  auto& all = *amqp.add_subcommand("vhost", "Create, list and delete virtual hosts");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp vhost create shop");

  auto& create = *all.add_subcommand("create", "Create a virtual host, unless it exists");
  create.add_option("VHOST", run_with_options(create, c, run_create_vhost), "Its name")->required();
  create.footer("Example: waybill amqp vhost create shop");

  auto& list =
      *all.add_subcommand("list", "List virtual hosts, and the pattern that grants use for each");
  list.footer("Example: waybill amqp vhost list");
  list.callback([&c] { c.run = [&c] { return show_vhosts(c); }; });

  auto& remove = *all.add_subcommand(
      "delete", "Delete a virtual host with its queues, exchanges and policies");
  auto& options = run_with_options(remove, c, run_delete_vhost);
  remove.add_option("VHOST", options.name, "Its name")->required();
  add_arguments(remove, delete_vhost_arguments(options));
  remove.add_flag("-y,--yes", options.yes, "Do not ask for confirmation");
  remove.footer("The messages in its queues are deleted, and its connections are closed.\n"
                "Example: waybill amqp vhost delete shop --yes");
}

void add_policy_commands(command_spec& amqp, context& c) {
  auto& all =
      *amqp.add_subcommand("policy", "Set, list and delete policies for queues and exchanges");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp policy list");

  auto& set = *all.add_subcommand("set", "Create or replace a policy");
  auto& request = run_with_options(set, c, run_set_policy);
  set.add_option("POLICY", request.policy.name, "Its name")->required();
  add_arguments(set, set_policy_arguments(request));
  set.add_flag("-y,--yes", request.yes, "Do not ask for confirmation");
  set.footer("It also applies to existing queues, and asks first if it can drop their messages.\n"
             "Example: waybill amqp policy set short '^jobs' '{\"max-length\": 100000}'");

  auto& list = *all.add_subcommand("list", "List policies, and how much each applies to");
  add_arguments(list, amqp_list_arguments(run_with_options(list, c, show_policies)));
  list.footer("Example: waybill amqp policy list --json");

  auto& remove = *all.add_subcommand("delete", "Delete a policy");
  auto& removal = run_with_options(remove, c, run_delete_policy);
  remove.add_option("POLICY", removal.name, "Its name")->required();
  add_arguments(remove, delete_policy_arguments(removal));
  remove.add_flag("-y,--yes", removal.yes, "Do not ask for confirmation");
  remove.footer(
      "Its queues get the next matching policy. It asks first if that can drop messages.\n"
      "Example: waybill amqp policy delete retry");
}

} // namespace waybill::cli
