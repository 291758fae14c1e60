// Creates, lists and deletes virtual hosts and policies.
#include "apps/waybill/amqp/vhosts.hpp"

#include "actors/rules/amqp/arguments.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/admin/definitions/document.hpp"
#include "net/client/ask.hpp"
#include "net/model/amqp_definitions.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr std::size_t vhost_cell_characters_max = 1'024;

std::string vhost_cell(const std::string& text) {
  return printable(text, vhost_cell_characters_max);
}

model::amqp_definitions granted_definitions(client& depot) {
  return ask(depot, model::list_amqp_definitions_request{.only_granted = true});
}

// ---- Virtual hosts ------------------------------------------------------------------------------

struct vhost_options {
  std::string name;
  bool yes = false;
};

status create_vhost(context& c, const vhost_options& options) {
  auto depot = c.connect();
  ask(depot, model::declare_amqp_request{{.vhosts = {{options.name}}}});
  const auto prefix = amqp::topic_prefix_of(options.name);
  answer(c, {{"vhost", options.name}, {"topic_prefix", prefix}},
         "The virtual host " + vhost_cell(options.name) +
             " is ready. Grants name its queues and exchanges as '" + prefix + "*'.\n");
  return status::done;
}

status list_vhosts(context& c) {
  auto depot = c.connect();
  const auto all = granted_definitions(depot);
  table t{{{"VHOST"}, {"QUEUES", align::right}, {"TOPICS", align::left, overlong::stays_whole}}};
  std::string lines;
  for (const auto& each : all.vhosts) {
    const auto queues = static_cast<std::uint64_t>(
        std::ranges::count(all.queues, each.name, &model::queue_definition::vhost));
    const auto prefix = amqp::topic_prefix_of(each.name);
    lines += json_line({{"vhost", each.name}, {"queues", queues}, {"topic_prefix", prefix}});
    t.add({vhost_cell(each.name), grouped(queues), prefix + "*"});
  }
  print(c.json_wanted ? lines : t.empty() ? "You have no grant in any virtual host.\n" : t.text());
  return status::done;
}

status delete_vhost(context& c, const vhost_options& options) {
  auto depot = c.connect();
  const auto all = granted_definitions(depot);
  const auto queues = static_cast<std::uint64_t>(
      std::ranges::count(all.queues, options.name, &model::queue_definition::vhost));
  const auto shown = vhost_cell(options.name);
  if (queues == 0 &&
      std::ranges::count(all.vhosts, options.name, &model::vhost_definition::name) == 0)
    throw client_error{
        {ec::not_found, "there is no virtual host " + shown + ": see `waybill amqp vhost list`"}};
  if (queues > 0 && !options.yes &&
      !confirmed_by_user("Delete the virtual host " + shown + " with all messages in its queues (" +
                         grouped(queues) + ")?"))
    return status::failed;
  ask(depot, model::delete_amqp_request{{.vhosts = {{options.name}}}, queues == 0 && !options.yes});
  answer(c, {{"vhost", options.name}, {"deleted", true}},
         "Deleted the virtual host " + shown + ".\n");
  return status::done;
}

// ---- Policies -----------------------------------------------------------------------------------

struct amqp_policy_options {
  model::amqp_policy_definition policy;
  std::string definition; ///< JSON
  std::optional<int> priority;
};

/// The queues and exchanges that the policy applies to.
std::uint64_t matches_of(const model::amqp_policy_definition& policy,
                         const model::amqp_definitions& all) {
  const auto has_it = [&policy](const auto& each) {
    return each.vhost == policy.vhost && each.policy == policy.name;
  };
  return static_cast<std::uint64_t>(std::ranges::count_if(all.queues, has_it) +
                                    std::ranges::count_if(all.exchanges, has_it));
}

json amqp_policy_json(const model::amqp_policy_definition& policy, std::uint64_t matches) {
  return {{"policy", policy.name},       {"vhost", policy.vhost},
          {"pattern", policy.pattern},   {"apply_to", policy.apply_to},
          {"priority", policy.priority}, {"definition", admin::arguments_json(policy.definition)},
          {"matches", matches}};
}

status set_amqp_policy(context& c, const amqp_policy_options& options) {
  auto policy = options.policy;
  policy.priority = options.priority.value_or(0);
  policy.definition =
      admin::arguments_table(admin::parse_document(options.definition), "DEFINITION");
  auto depot = c.connect();
  ask(depot, model::declare_amqp_request{{.policies = {policy}}});
  const auto matches = matches_of(policy, granted_definitions(depot));
  answer(c, amqp_policy_json(policy, matches),
         "Set the policy " + vhost_cell(policy.name) +
             ". Queues and exchanges that it applies to now: " + grouped(matches) + ".\n");
  return status::done;
}

status list_amqp_policies(context& c) {
  auto depot = c.connect();
  const auto all = granted_definitions(depot);
  table t{{{"POLICY"},
           {"VHOST"},
           {"PATTERN"},
           {"APPLY TO"},
           {"PRIORITY", align::right},
           {"MATCHES", align::right},
           {"DEFINITION"}}};
  std::string lines;
  for (const auto& each : all.policies) {
    const auto matches = matches_of(each, all);
    lines += json_line(amqp_policy_json(each, matches));
    t.add({vhost_cell(each.name), vhost_cell(each.vhost), vhost_cell(each.pattern), each.apply_to,
           std::to_string(each.priority), grouped(matches),
           vhost_cell(amqp::shown_arguments(each.definition))});
  }
  print(c.json_wanted ? lines : t.empty() ? "There are no policies.\n" : t.text());
  return status::done;
}

status delete_amqp_policy(context& c, const model::amqp_policy_definition& policy) {
  auto depot = c.connect();
  if (std::ranges::none_of(granted_definitions(depot).policies, [&policy](const auto& each) {
        return each.vhost == policy.vhost && each.name == policy.name;
      }))
    throw client_error{{ec::not_found, "there is no " +
                                           amqp::named("policy", policy.name, policy.vhost) +
                                           ": see `waybill amqp policy list`"}};
  ask(depot, model::delete_amqp_request{{.policies = {policy}}});
  answer(c, {{"policy", policy.name}, {"vhost", policy.vhost}, {"deleted", true}},
         "Deleted the policy " + vhost_cell(policy.name) + ".\n");
  return status::done;
}

} // namespace

void add_vhost_commands(command_spec& parent, context& c) {
  const auto options = std::make_shared<vhost_options>();
  auto& all = *parent.add_subcommand("vhost", "Create, list and delete virtual hosts");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp vhost create shop");

  auto* create = all.add_subcommand("create", "Create a virtual host, unless it exists");
  create->add_option("VHOST", options->name, "Its name")->required();
  create->footer("Example: waybill amqp vhost create shop");
  create->callback([&c, options] { c.run = [&c, options] { return create_vhost(c, *options); }; });

  auto* list =
      all.add_subcommand("list", "List virtual hosts, and the pattern that grants use for each");
  list->footer("Example: waybill amqp vhost list");
  list->callback([&c] { c.run = [&c] { return list_vhosts(c); }; });

  auto* remove =
      all.add_subcommand("delete", "Delete a virtual host with its queues, exchanges and policies");
  remove->add_option("VHOST", options->name, "Its name")->required();
  remove->add_flag("-y,--yes", options->yes, "Do not ask for confirmation");
  remove->footer("The messages in its queues are deleted, and its connections are closed.\n"
                 "Example: waybill amqp vhost delete shop --yes");
  remove->callback([&c, options] { c.run = [&c, options] { return delete_vhost(c, *options); }; });
}

void add_policy_commands(command_spec& parent, context& c) {
  const auto options = std::make_shared<amqp_policy_options>();
  auto& policy = options->policy;
  auto& all =
      *parent.add_subcommand("policy", "Set, list and delete policies for queues and exchanges");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp policy list");

  auto* set = all.add_subcommand("set", "Create or replace a policy");
  set->add_option("POLICY", policy.name, "Its name")->required();
  set->add_option("PATTERN", policy.pattern, "A regular expression that names must match")
      ->required();
  set->add_option("DEFINITION", options->definition, "A JSON object, with keys such as max-length")
      ->required();
  set->add_option("--vhost", policy.vhost, "Its virtual host")
      ->type_name("NAME")
      ->capture_default_str();
  set->add_option("--apply-to", policy.apply_to, "What it applies to")
      ->check(one_of({amqp::policy_target_names.begin(), amqp::policy_target_names.end()}))
      ->capture_default_str();
  set->add_option("--priority", options->priority, "Only the highest matching policy applies")
      ->default_str("0");
  set->footer(
      "It also applies to existing queues, so a length limit can drop their messages at once.\n"
      "Example: waybill amqp policy set retry '^jobs' '{\"dead-letter-exchange\": \"failed\"}'");
  set->callback([&c, options] { c.run = [&c, options] { return set_amqp_policy(c, *options); }; });

  auto* list = all.add_subcommand("list", "List the policies of all virtual hosts");
  list->footer("Example: waybill amqp policy list --json");
  list->callback([&c] { c.run = [&c] { return list_amqp_policies(c); }; });

  auto* remove = all.add_subcommand("delete", "Delete a policy");
  remove->add_option("POLICY", policy.name, "Its name")->required();
  remove->add_option("--vhost", policy.vhost, "Its virtual host")
      ->type_name("NAME")
      ->capture_default_str();
  remove->footer("Example: waybill amqp policy delete retry");
  remove->callback(
      [&c, options] { c.run = [&c, options] { return delete_amqp_policy(c, options->policy); }; });
}

} // namespace waybill::cli
