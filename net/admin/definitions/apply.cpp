// Reads what a plan needs from a cluster, and makes the calls of each change.
#include "net/admin/definitions/apply.hpp"

#include "net/admin/answer_json.hpp"
#include "net/admin/text.hpp"
#include "net/client/ask.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

constexpr std::size_t listed_objections_max = 20, shown_name_characters_max = 600;

struct reported_change {
  std::string action, kind, name;
  std::vector<std::string> details;
  bool can_drop_messages = false;
};
WAYBILL_TABLE(
    reported_change, "", "",
    {
        WAYBILL_JSON(action, "action").one_of("create update"),
        WAYBILL_JSON(kind, "kind").one_of("topic group user exchange queue binding vhost policy"),
        WAYBILL_JSON(name, "name"),
        WAYBILL_JSON(details, "details", "For people, such as `keep: 1h -> 2h`"),
        WAYBILL_JSON(can_drop_messages, "can_drop_messages"),
    });

struct reported_object {
  std::string kind, name;
};
WAYBILL_TABLE(reported_object, "", "", {WAYBILL_JSON(kind, "kind"), WAYBILL_JSON(name, "name")});

struct reported_plan {
  bool dry_run = false;
  std::vector<reported_change> changes{};
  std::vector<reported_object> unlisted{};
};
WAYBILL_TABLE(reported_plan, "DefinitionsApplied", "",
              {
                  WAYBILL_JSON(dry_run, "dry_run"),
                  WAYBILL_JSON(changes, "changes"),
                  WAYBILL_JSON(unlisted, "unlisted",
                               "What the cluster has beyond the definitions; it is kept"),
              });

// ---- Reading ------------------------------------------------------------------------------------

void read_groups(admin_api& cluster, const topic_info& topic, cluster_state& into) {
  for (const auto& each : topic.partitions)
    if (each.state != "leading")
      throw client_error{{ec::partition_offline,
                          "the groups of " + topic.name + " are not known, because " +
                              partition_text(topic.name, each.number) + " is " + each.state +
                              ": see `waybill cluster status`, and try again"}};
  if (!topic.backlog.empty())
    into.groups[topic.name] = cluster.list_groups(topic.name);
}

void read_topics_and_users(admin_api& cluster, cluster_state& into) {
  for (auto& each : cluster.list_topics())
    into.topics[each.name] = std::move(each);
  for (auto& each : cluster.list_users().users)
    into.users[each.name] = std::move(each);
}

/// These need the grant `monitor *`.
void read_nodes_and_amqp(admin_api& cluster, cluster_state& into) {
  // Only a cluster's coordinator has its nodes' addresses.
  into.is_clustered = std::ranges::any_of(
      cluster.list_nodes(), [](const node_info& each) { return !each.actors.empty(); });
  into.amqp = ask(cluster, model::list_amqp_definitions_request{});
}

void read_unserved(admin_api& cluster, cluster_state& into) {
  const auto found = cluster.adopt_copies({.dry_run = true});
  for (const auto& each : found.topics)
    if (!each.was_deleted)
      into.unserved.insert(each.was);
  into.silent = found.silent;
}

/// A password that cannot be compared is set again.
void compare_passwords(admin_api& cluster, const definitions& wanted, cluster_state& into) {
  try {
    for (const auto& each : wanted.users)
      if (const auto password = each.settings.password.value_or("");
          !password.empty() && into.users.contains(each.name) &&
          ask(cluster, model::check_password_request{each.name, password}).matches)
        into.same_passwords.insert(each.name);
  } catch (const client_error& e) {
    if (e.code() != ec::not_allowed && e.code() != ec::version_unsupported)
      throw;
  }
}

// ---- Changing -----------------------------------------------------------------------------------

void put_group(admin_api& cluster, const group_definition& group, const planned_change& change) {
  if (!change.keeps_later_changes)
    return cluster.set_group(group.topic, group.name, group.request.policy);
  configure_group(cluster, {.topic = group.topic,
                            .group = group.name,
                            .policy = group.request.policy,
                            .only_if_default = true});
}

/// What a new topic has until all its groups exist.
milliseconds temporary_keep(const topic_request& request) {
  const auto wanted = requested_retention(request);
  return std::max(wanted.keep, wanted.age > milliseconds{0}
                                   ? std::min(wanted.age, keep_for_new_groups)
                                   : keep_for_new_groups);
}

/// After a failure the topic goes on keeping its messages, for the groups that are missing.
/// `from` is ignored: it could only skip the topic's first messages.
void finish_topic(admin_api& cluster, const topic_with_groups& wanted,
                  const planned_change& change) {
  const auto& [topic, groups] = wanted;
  for (const auto& each : groups) {
    try {
      put_group(cluster, each, change);
    } catch (const client_error& e) {
      throw client_error{
          perhaps_applied({e.code(), "it exists, but lacks group " + each.name + ": " + e.what()})};
    }
  }
  if (const auto keep = requested_retention(topic.request).keep; keep < keep_for_new_groups)
    ask_further(cluster,
                model::set_topic_request{.name = topic.name,
                                         .retention = {.keep = keep},
                                         .if_keep = change.is_new() ? temporary_keep(topic.request)
                                                                    : keep_for_new_groups});
}

void create_with_groups(admin_api& cluster, const topic_with_groups& wanted,
                        const planned_change& change) {
  auto at_first = wanted.topic.request;
  if (!wanted.groups.empty())
    at_first.settings[topic_keys::keep] =
        std::to_string(temporary_keep(wanted.topic.request).count());
  create_topic(cluster, wanted.topic.name, at_first);
  if (!wanted.groups.empty())
    finish_topic(cluster, wanted, change);
}

void send_change(admin_api& cluster, const planned_change& change) {
  const auto& request = change.request;
  if (const auto* created = std::get_if<topic_with_groups>(&request)) {
    if (change.is_new())
      return create_with_groups(cluster, *created, change);
    finish_topic(cluster, *created, change);
  } else if (const auto* topic = std::get_if<topic_definition>(&request)) {
    static_cast<void>(change_topic(cluster, topic->name, topic->request));
  } else if (const auto* group = std::get_if<group_definition>(&request)) {
    if (change.is_new() && change.can_drop_messages) // by its `from`
      make_group(cluster, {group->topic, group->name, group->request.from}, group->request.policy);
    else
      put_group(cluster, *group, change);
  } else if (const auto* who = std::get_if<user_definition>(&request)) {
    if (change.is_new())
      cluster.add_user(who->name, who->settings);
    else
      cluster.set_user(who->name, who->settings);
  } else {
    declare_amqp(cluster, std::get<model::amqp_definitions>(request));
  }
}

[[noreturn]] void refuse_plan(std::vector<std::string> objections, const std::string& opening,
                              const std::string& closing) {
  const auto more = objections.size() - std::min(objections.size(), listed_objections_max);
  objections.resize(objections.size() - more);
  for (auto& each : objections)
    each = printable(each, 2 * shown_name_characters_max);
  if (more > 0)
    objections.push_back("and " + grouped(more) + " more");
  throw client_error{{ec::bad_argument, opening + joined(objections, "; ") + ". " + closing}};
}

} // namespace

json export_definitions(admin_api& cluster) {
  cluster_state state;
  read_topics_and_users(cluster, state);
  read_nodes_and_amqp(cluster, state);
  for (const auto& [name, topic] : state.topics)
    read_groups(cluster, topic, state);
  auto all = definitions_of(state);
  // A group that was deleted between the two lists.
  std::erase_if(all.groups, [](const auto& each) { return !each.request.policy.lease; });
  return definitions_json(all);
}

definitions_plan make_plan(admin_api& cluster, const definitions& wanted, plan_scope scope) {
  cluster_state state;
  read_topics_and_users(cluster, state);
  if (scope == plan_scope::everything)
    compare_passwords(cluster, wanted, state);
  const auto& amqp = wanted.amqp;
  try {
    read_nodes_and_amqp(cluster, state);
    if (state.is_clustered)
      read_unserved(cluster, state);
  } catch (const client_error& e) { // a team that manages only its own topics may apply them
    if (e.code() != ec::not_allowed || amqp.vhosts.size() + amqp.policies.size() +
                                               amqp.exchanges.size() + amqp.queues.size() +
                                               amqp.bindings.size() >
                                           0)
      throw;
  }
  std::set<std::string> topics;
  for (const auto& each : wanted.groups)
    if (const auto found = state.topics.find(each.topic);
        found != state.topics.end() && topics.insert(each.topic).second)
      read_groups(cluster, found->second, state);
  for (const auto& each : wanted.topics) // its ordered groups decide whether it may grow
    if (const auto found = state.topics.find(each.name);
        found != state.topics.end() && scope == plan_scope::everything &&
        each.request.partitions > found->second.partitions.size() &&
        topics.insert(each.name).second)
      read_groups(cluster, found->second, state);
  return plan_definitions(wanted, state, scope);
}

void check_conflicts(const definitions_plan& plan) {
  if (!plan.conflicts.empty())
    refuse_plan(plan.conflicts, "", "Nothing was changed.");
}

void check_harmless(const definitions_plan& plan, const std::string& remedy) {
  std::vector<std::string> risky;
  for (const auto& each : plan.changes)
    if (each.can_drop_messages)
      risky.push_back(change_text(each));
  if (!risky.empty())
    refuse_plan(risky, "this can drop messages: ", "Nothing was changed. " + remedy);
}

void apply_change(admin_api& cluster, const planned_change& change) {
  const auto which = "cannot " + change.action + " " + change.kind + " " +
                     printable(change.name, shown_name_characters_max) + ": ";
  try {
    send_change(cluster, change);
  } catch (const client_error& e) {
    throw client_error{{e.code(), which + e.what(), e.effect(), e.remedy()}};
  } catch (const usage_error& e) {
    throw client_error{{ec::bad_argument, which + e.what()}};
  }
}

void apply_plan(admin_api& cluster, const definitions_plan& plan,
                const std::function<void(const planned_change&)>& applied) {
  for (std::size_t done = 0; const auto& each : plan.changes) {
    try {
      apply_change(cluster, each);
    } catch (const client_error& e) {
      throw client_error{{e.code(),
                          sentence(e.what()) + " " + grouped(done) + " of " +
                              counted(plan.changes.size(), "change") +
                              " made. When that is fixed, apply the definitions again.",
                          done > 0 ? request_effect::unknown : e.effect(), e.remedy()}};
    }
    ++done;
    if (applied)
      applied(each);
  }
}

model::amqp_definitions granted_amqp(admin_api& cluster) {
  return ask(cluster, model::list_amqp_definitions_request{.only_granted = true});
}

void keep_only_vhost(model::amqp_definitions& all, const std::string& vhost) {
  const auto is_elsewhere = [&vhost](const auto& each) { return each.vhost != vhost; };
  std::erase_if(all.policies, is_elsewhere);
  std::erase_if(all.exchanges, is_elsewhere);
  std::erase_if(all.queues, is_elsewhere);
  std::erase_if(all.bindings, is_elsewhere);
}

void declare_amqp(admin_api& cluster, model::amqp_definitions wanted) {
  const auto has_type = [](const auto& each) { return !each.default_queue_type.empty(); };
  if (std::ranges::any_of(wanted.vhosts, has_type))
    ask(cluster, model::declare_amqp_with_request{std::move(wanted)});
  else
    ask(cluster, model::declare_amqp_request{std::move(wanted)});
}

void delete_amqp(admin_api& cluster, model::delete_amqp_request request) {
  ask(cluster, std::move(request));
}

json plan_json(const definitions_plan& plan, plan_state state) {
  reported_plan report{state == plan_state::shown};
  for (const auto& each : plan.changes)
    report.changes.push_back(
        {each.action, each.kind, each.name, each.details, each.can_drop_messages});
  for (const auto& each : plan.unlisted)
    report.unlisted.push_back({each.kind, each.name});
  return json_of(report);
}

void add_definition_schemas(schema_set& to) { to.add<reported_plan>(); }

std::string change_text(const planned_change& change) {
  const auto details = joined(change.details, ", ");
  return printable(change.action + " " + change.kind + " " + change.name +
                       (details.empty() ? "" : " (" + details + ")"),
                   shown_name_characters_max);
}

bool create_topic_if_missing(admin_api& cluster, const std::string& name,
                             const topic_request& request) {
  try {
    create_topic(cluster, name, request);
    return true;
  } catch (const client_error& e) {
    if (e.code() != ec::topic_exists)
      throw;
    return false;
  }
}

updated_user add_user_if_missing(admin_api& cluster, const std::string& name,
                                 const user_update& settings) {
  try {
    return cluster.add_user(name, settings);
  } catch (const client_error& e) {
    if (e.code() == ec::bad_argument && !settings.token && settings.password.value_or("").empty())
      for (auto& each : cluster.list_users().users)
        if (each.name == name && differences(settings, each).empty())
          return {std::move(each)};
    throw;
  }
}

} // namespace waybill::admin
