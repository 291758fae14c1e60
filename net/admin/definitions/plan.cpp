// The differences of each kind of object, and their order.
#include "net/admin/definitions/plan.hpp"

#include "actors/rules/access/grants.hpp"
#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/serving/growth_checks.hpp"
#include "config/amounts.hpp"
#include "config/limits.hpp"
#include "net/admin/definitions/plan_amqp.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/model/group_settings.hpp"
#include "storage/model/namesakes.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

using sentences = std::vector<std::string>;

std::string value_text(milliseconds value) { return told_span(value); }
std::string value_text(std::uint64_t value) {
  return value == no_length_limit ? "none" : std::to_string(value);
}
std::string value_text(overflow_mode value) {
  return std::string{overflow_mode_names.at(static_cast<std::size_t>(value))};
}
std::string value_text(group_kind value) {
  return std::string{group_kind_names.at(static_cast<std::size_t>(value))};
}
std::string value_text(key_partitioner value) {
  return std::string{partitioner_names.at(static_cast<std::size_t>(value))};
}
std::string value_text(std::uint32_t value) { return std::to_string(value); }
std::string value_text(double value) { return json(value).dump(); }
std::string value_text(const std::string& value) { return json(printable(value, 200)).dump(); }
std::string value_text(bool value) { return value ? "true" : "false"; }

/// Notes a setting that differs, and resets one that does not.
template <class T>
void compare(const std::string& field, std::optional<T>& wanted, const std::optional<T>& now,
             sentences& details) {
  if (wanted && wanted != now)
    details.push_back(field + ": " + (now ? value_text(*now) : "default") + " -> " +
                      value_text(*wanted));
  else
    wanted.reset();
}

std::string place_of(const char* list, std::size_t index) {
  return "`" + std::string{list} + "[" + std::to_string(index) + "]`: ";
}

// ---- Topics -------------------------------------------------------------------------------------

/// The settings that cannot be changed.
sentences fixed_differences(const topic_definition& wanted, const topic_info& now) {
  sentences found;
  const auto& request = wanted.request;
  if (wanted.has_partitions && request.partitions < now.partitions.size())
    found.push_back("partitions: " + std::to_string(now.partitions.size()) + " -> " +
                    std::to_string(request.partitions));
  const auto least = now.partitions.empty() ? 0 : now.partitions.front().min_in_sync;
  if (request.kept.min_in_sync != 0 && request.kept.min_in_sync != least)
    found.push_back("min_in_sync: " + std::to_string(least) + " -> " +
                    std::to_string(request.kept.min_in_sync));
  if (wanted.has_durability && request.kept.local != now.local)
    found.emplace_back(now.local ? "durability: local -> replicated"
                                 : "durability: replicated -> local");
  auto partitioner = request.partitioner;
  compare("partitioner", partitioner, {now.kafka.partitioner}, found);
  return found;
}

std::optional<std::string> growth_objection(const topic_definition& wanted, const topic_info& now,
                                            const cluster_state& state) {
  growth_question asked{now.name, now.earlier_counts, wanted.request.partitions};
  asked.counts.push_back(static_cast<std::uint32_t>(now.partitions.size()));
  if (const auto groups = state.groups.find(now.name); groups != state.groups.end())
    for (const auto& each : groups->second)
      if (each.policy.ordered == true)
        asked.ordered_group = each.name;
  asked.has_compacted_messages = is_compacted(now.kafka) && held_messages(now) > 0;
  const auto valid = check_count(asked);
  return valid ? std::nullopt : std::optional{valid.error().detail};
}

/// For a limit of which 0 is none.
template <class T>
bool is_tighter(const std::optional<T>& wanted, const std::optional<T>& now) {
  return wanted && *wanted != T{} && (now.value_or(T{}) == T{} || *wanted < *now);
}

void add_setting_details(const topic_settings& now, const setting_texts& change,
                         sentences& details) {
  for (const auto& row : topic_setting_rows()) {
    const auto after = change.find(std::string{row.key});
    if (after == change.end())
      continue;
    const auto before = setting_text(now, after->first);
    details.push_back(row.name.empty() ? "kafka_configs." + after->first + ": " +
                                             value_text(before) + " -> " + value_text(after->second)
                                       : std::string{row.name} + ": " + shown_setting(row, before) +
                                             " -> " + shown_setting(row, after->second));
  }
}

/// @param after the topic's settings with the change
planned_change topic_update(topic_definition wanted, const topic_info& now,
                            const topic_settings& after) {
  planned_change change{"update", "topic", wanted.name};
  const auto before = settings_of_topic(now);
  auto& replicas = wanted.request.kept.replicas;
  change.can_drop_messages =
      lets_more_go(before, after) || (replicas != 0 && replicas < replicas_of(now));
  if (wanted.has_partitions && wanted.request.partitions > now.partitions.size()) {
    wanted.request.growth.partitions = wanted.request.partitions;
    change.details.push_back("partitions: " + std::to_string(now.partitions.size()) + " -> " +
                             std::to_string(wanted.request.partitions));
  }
  auto count = replicas == 0 ? std::nullopt : std::optional{replicas};
  compare("replicas", count, std::optional{replicas_of(now)}, change.details);
  replicas = count.value_or(0);
  const auto differing = change_between(before, after);
  add_setting_details(before, differing, change.details);
  if (differing.empty())
    wanted.request.settings.clear();
  change.request = std::move(wanted);
  return change;
}

/// What the node would refuse. @param now null: the topic is new
std::optional<std::string> topic_objection(const topic_request& request, const topic_info* now,
                                           const cluster_state& state) {
  const auto before = now != nullptr ? settings_of_topic(*now) : usual_settings();
  if (const auto after = expected_settings(before, request.settings); !after)
    return after.error().detail;
  if (!state.is_clustered && !now && request.kept.min_in_sync > 1)
    return "a single node keeps one replica: remove `replicas` and `min_in_sync`";
  const auto replicas = request.kept.replicas;
  if (replicas == 0 || (now && replicas == replicas_of(*now)))
    return std::nullopt;
  if (!state.is_clustered && replicas > 1)
    return "a single node keeps one replica: remove `replicas`";
  if (state.is_clustered && replicas == 1 && !request.kept.allow_single_replica)
    return "one replica is lost with its node: ask for more, or add `allow_single_replica`";
  const bool has_minimum = now && !now->partitions.empty();
  if (replicas < (has_minimum ? now->partitions.front().min_in_sync : request.kept.min_in_sync))
    return "`replicas` must be at least the topic's `min_in_sync`";
  return std::nullopt;
}

// ---- Groups and users ---------------------------------------------------------------------------

/// What the node would refuse, if it has the built-in defaults.
std::optional<std::string> policy_objection(const policy_change& wanted, const policy_change& now) {
  group_policy policy;
  for (const auto* each : {&now, &wanted}) {
    policy.lease = each->lease.value_or(policy.lease);
    policy.delay = each->delay.value_or(policy.delay);
    policy.delay_max = each->delay_max.value_or(policy.delay_max);
  }
  delivery_limits limits;
  limits.lease_max = policy.lease; // only the node knows its own
  const auto allowed = groups_state::check_policy(policy, limits);
  if (allowed)
    return std::nullopt;
  auto why = allowed.error().detail;
  if (why.ends_with('.'))
    why.pop_back();
  return why;
}

planned_change group_update(group_definition wanted, const policy_change& now) {
  planned_change change{"update", "group", name_of(wanted)};
  auto& policy = wanted.request.policy;
  for_each_group_setting([&](const auto& setting) {
    auto value = setting.in(policy);
    auto before = setting.in(now);
    if (!before && !setting.terms.is_basic)
      before = setting.usual();
    compare(std::string{setting.row.name}, value, before, change.details);
    if (!value)
      setting.unset(policy);
  });
  change.can_drop_messages =
      !policy.filter.value_or("").empty() || is_tighter(policy.expires, now.expires);
  change.request = std::move(wanted);
  return change;
}

/// Leaves in `wanted` what `now` lacks. @returns what it has beyond
sentences compare_lists(const std::string& field, sentences& wanted, const sentences& now,
                        sentences& details) {
  auto surplus = now;
  std::erase_if(surplus, [&wanted](const std::string& each) { return contains(wanted, each); });
  std::erase_if(wanted, [&now](const std::string& each) { return contains(now, each); });
  for (const auto& each : wanted)
    details.push_back((field + ": add ").append(each));
  for (const auto& each : surplus)
    details.push_back((field + ": remove ").append(each));
  return surplus;
}

planned_change user_update_of(user_definition wanted, const user_info& now) {
  planned_change change{"update", "user", wanted.name};
  auto& settings = wanted.settings;
  if (wanted.has_grants)
    settings.withdraw = compare_lists("grant", settings.grant, now.grants, change.details);
  if (wanted.has_certificates)
    settings.uncertify =
        compare_lists("certificate", settings.certify, now.certificates, change.details);
  compare("local", settings.is_local, std::optional{now.is_local}, change.details);
  if (wanted.has_limits)
    for (const auto& [name, value] : now.limits)
      settings.limits.try_emplace(name);
  for (const auto& [name, value] : settings.limits) {
    const auto found = now.limits.find(name);
    const auto before = found == now.limits.end() ? "default" : value_text(found->second);
    if (const auto after = value ? value_text(*value) : "default"; after != before)
      change.details.push_back(
          ("limits." + name).append(": ").append(before).append(" -> ").append(after));
  }
  if (settings.password == "" && !now.has_password)
    settings.password.reset();
  if (settings.password)
    change.details.emplace_back(settings.password->empty() ? "password: remove"
                                : now.has_password         ? "password: change"
                                                           : "password: set");
  change.request = std::move(wanted);
  return change;
}

// ---- The plan -----------------------------------------------------------------------------------

class planner {
public:
  planner(const definitions& wanted, const cluster_state& state, plan_scope scope)
      : wanted_{wanted}, state_{state}, scope_{scope}, compares_{scope == plan_scope::everything} {
    for (const auto& each : wanted.amqp.queues)
      queue_topics_.insert(planned_topic(each, wanted, state));
    for (const auto& each : wanted.groups)
      groups_by_topic_[each.topic].push_back(each);
  }

  /// New users come first, since topics may wait for nodes. Shorter retention and bindings follow
  /// groups, so that those miss nothing. Changes of users come last, since they may take away the
  /// caller's grants.
  definitions_plan run() {
    for (const auto& each : wanted_.users)
      if (!state_.users.contains(each.name))
        plan_.changes.push_back({"create", "user", each.name, each.settings.grant, false, each});
    for (const auto& each : wanted_.amqp.vhosts)
      amqp_.plan_vhost(each);
    for (std::size_t i = 0; i < wanted_.amqp.policies.size(); ++i)
      refuse(place_of("amqp.policies", i), amqp_.plan_policy(wanted_.amqp.policies[i]));
    refuse("`amqp.policies`: ", amqp_.order_policies());
    for (std::size_t i = 0; i < wanted_.amqp.exchanges.size(); ++i)
      refuse(place_of("amqp.exchanges", i), amqp_.plan_exchange(wanted_.amqp.exchanges[i]));
    for (std::size_t i = 0; i < wanted_.topics.size(); ++i)
      if (precedes_queue(wanted_.topics[i]))
        plan_topic(wanted_.topics[i], place_of("topics", i));
    for (std::size_t i = 0; i < wanted_.amqp.queues.size(); ++i)
      refuse(place_of("amqp.queues", i), amqp_.plan_queue(wanted_.amqp.queues[i]));
    for (std::size_t i = 0; i < wanted_.topics.size(); ++i)
      if (!precedes_queue(wanted_.topics[i]))
        plan_topic(wanted_.topics[i], place_of("topics", i));
    for (std::size_t i = 0; i < wanted_.groups.size(); ++i)
      plan_group(wanted_.groups[i], place_of("groups", i));
    for (auto& each : after_groups_)
      add_update(std::move(each));
    for (std::size_t i = 0; i < wanted_.amqp.bindings.size(); ++i)
      refuse(place_of("amqp.bindings", i), amqp_.plan_binding(wanted_.amqp.bindings[i]));
    refuse("`amqp.bindings`: ", amqp_.order_bindings());
    refuse("`amqp.policies`: ", amqp_.order_rerouting_policies());
    for (auto each : wanted_.users) {
      if (state_.same_passwords.contains(each.name))
        each.settings.password.reset();
      if (const auto now = state_.users.find(each.name); now != state_.users.end())
        add_update(user_update_of(std::move(each), now->second));
    }
    return std::move(plan_);
  }

private:
  void refuse(const std::string& place, const amqp::verdict& why) {
    if (why)
      plan_.conflicts.push_back(place + why->words);
  }
  /// Otherwise the queue of the same name would take its place.
  [[nodiscard]] bool precedes_queue(const topic_definition& topic) const {
    return queue_topics_.contains(topic.name + std::string{second_queue_suffix});
  }
  void add_update(planned_change change) {
    if (compares_ && !change.details.empty())
      plan_.changes.push_back(std::move(change));
  }
  [[nodiscard]] const topic_info* find_topic(const std::string& name) const {
    const auto found = state_.topics.find(name);
    return found == state_.topics.end() ? nullptr : &found->second;
  }

  void plan_topic(topic_definition wanted, const std::string& place) {
    const auto* now = find_topic(wanted.name);
    if (now != nullptr && now->kafka.configs.contains(topic_keys::history))
      wanted.request.settings.try_emplace(topic_keys::history); // without it, the default is meant
    const bool is_unfinished = now != nullptr && now->retention.keep == keep_for_new_groups &&
                               requested_retention(wanted.request).keep < keep_for_new_groups;
    if (is_unfinished)
      plan_with_groups("update", wanted, "finish creating it");
    if (now && !compares_)
      return;
    auto why = topic_objection(wanted.request, now, state_);
    if (const auto fixed = now ? fixed_differences(wanted, *now) : sentences{}; !fixed.empty())
      why = "topic " + wanted.name + " exists, and this cannot be changed: " + joined(fixed, ", ");
    if (now && wanted.has_partitions)
      if (const auto wrong_count = growth_objection(wanted, *now, state_))
        why = wrong_count;
    if (!why && !now)
      why = why_not_free(wanted.name, state_, scope_);
    if (why) {
      plan_.conflicts.push_back(place + *why);
      planned_topics_.insert(wanted.name);
    } else if (now) {
      auto rest = wanted;
      if (is_unfinished)
        rest.request.settings.erase(topic_keys::keep);
      const auto before = settings_of_topic(*now);
      const auto after = expected_settings(before, rest.request.settings);
      if (auto change = topic_update(rest, *now, after ? *after : before); change.can_drop_messages)
        after_groups_.push_back(std::move(change));
      else
        add_update(std::move(change));
    } else if (queue_topics_.contains(wanted.name)) {
      plan_topic_of_queue(wanted, place);
    } else {
      plan_with_groups("create", wanted, counted(wanted.request.partitions, "partition"));
    }
  }

  void plan_with_groups(const char* action, const topic_definition& wanted,
                        const std::string& detail) {
    const topic_with_groups request{wanted, groups_by_topic_[wanted.name]};
    sentences details{detail};
    for (const auto& each : request.groups)
      details.push_back("group " + each.name);
    plan_.changes.push_back({action, "topic", wanted.name, details, false, request});
    planned_topics_.insert(wanted.name);
  }

  /// The queue's declaration creates it.
  void plan_topic_of_queue(const topic_definition& wanted, const std::string& place) {
    const auto& request = wanted.request;
    if (request.partitions != 1 || request.kept.local || request.kept.min_in_sync != 0)
      return plan_.conflicts.push_back(
          place + wanted.name + " is the topic of a queue: give only its retention and replicas");
    plan_.changes.push_back({"update", "topic", wanted.name, {"of the new queue"}, false, wanted});
  }

  [[nodiscard]] const group_info* find_group(const group_definition& wanted) const {
    const auto listed = state_.groups.find(wanted.topic);
    if (listed == state_.groups.end())
      return nullptr;
    const auto found = std::ranges::find(listed->second, wanted.name, &group_info::name);
    return found == listed->second.end() ? nullptr : &*found;
  }

  void plan_group(const group_definition& wanted, const std::string& place) {
    const auto* now = find_group(wanted);
    if (!now || compares_)
      if (const auto why =
              policy_objection(wanted.request.policy, now ? now->policy : policy_change{}))
        return plan_.conflicts.push_back(place + *why);
    if (planned_topics_.contains(wanted.topic))
      return;
    const auto* topic = find_topic(wanted.topic);
    if (!topic && !queue_topics_.contains(wanted.topic))
      return plan_.conflicts.push_back(place + "there is no topic " + wanted.topic +
                                       ": add it to `topics`");
    if (now && topic && now->partitions.size() < topic->partitions.size())
      return plan_.changes.push_back(
          {"update", "group", name_of(wanted), {"add it to every partition"}, false, wanted});
    if (now)
      return add_update(group_update(wanted, now->policy));
    const auto& from = wanted.request.from;
    const bool skips = topic && !from.empty() && from != "earliest" && from != "oldest";
    plan_.changes.push_back({"create", "group", name_of(wanted),
                             skips || from == "oldest" ? sentences{"from " + from} : sentences{},
                             skips, wanted});
  }

  const definitions& wanted_;
  const cluster_state& state_;
  const plan_scope scope_;
  const bool compares_;
  definitions_plan plan_;
  std::vector<planned_change> after_groups_;
  amqp_planner amqp_{wanted_, state_, scope_, plan_.changes};
  std::set<std::string> queue_topics_;
  std::set<std::string> planned_topics_; ///< their groups need no change of their own
  std::map<std::string, std::vector<group_definition>> groups_by_topic_;
};

/// Each object's kind and name, by what identifies it.
std::map<std::string, unlisted_object> objects_of(const definitions& all) {
  std::map<std::string, unlisted_object> objects;
  const auto add = [&objects](const std::string& kind, const std::string& name) {
    objects[kind + " " + name] = {kind, name};
  };
  for (const auto& each : all.topics)
    add("topic", each.name);
  for (const auto& each : all.groups)
    add("group", name_of(each));
  for (const auto& each : all.users)
    add("user", each.name);
  for (const auto& each : all.amqp.exchanges)
    add("exchange", name_in(each.vhost, each.name));
  for (const auto& each : all.amqp.queues)
    add("queue", name_in(each.vhost, each.name));
  for (const auto& each : all.amqp.vhosts)
    add("vhost", each.name);
  for (const auto& each : all.amqp.policies)
    add("policy", name_in(each.vhost, each.name));
  for (const auto& each : all.amqp.bindings)
    objects["binding " + identity_of(each)] = {"binding", name_of(each)};
  return objects;
}

} // namespace

retention_settings requested_retention(const topic_request& request) {
  const auto settings = expected_settings(usual_settings(), request.settings);
  return settings ? settings->retention : retention_settings{};
}

definitions_plan plan_definitions(const definitions& wanted, const cluster_state& state,
                                  plan_scope scope) {
  auto plan = planner{wanted, state, scope}.run();
  for (auto& each : plan.changes)
    each.keeps_later_changes = scope == plan_scope::missing;
  const auto listed = objects_of(wanted);
  for (const auto& [identity, each] : objects_of(definitions_of(state)))
    if (!listed.contains(identity))
      plan.unlisted.push_back(each);
  return plan;
}

std::vector<std::string> differences(const topic_request& request, const topic_info& topic) {
  const topic_definition wanted{topic.name, request, true, true};
  auto after = settings_of_topic(topic);
  const auto created = expected_settings(usual_settings(topic.kafka.form), request.settings);
  if (!created)
    throw client_error{created.error()};
  // Flags and Kafka's configs count only if they are given.
  for (const auto& row : topic_setting_rows())
    if (const std::string key{row.key};
        request.settings.contains(key) || (!row.name.empty() && row.type != setting_type::flag))
      put_setting(after, key, setting_text(*created, key));
  auto found = fixed_differences(wanted, topic);
  for (const auto& each : topic_update(wanted, topic, after).details)
    found.push_back(each);
  return found;
}

std::vector<std::string> differences(const user_update& request, const user_info& user) {
  user_definition wanted{user.name, request, {}, true, true, true};
  for (auto& each : wanted.settings.grant)
    if (const auto parsed = parse_grant(each))
      each = to_string(*parsed);
  wanted.settings.is_local = request.is_local.value_or(false);
  wanted.settings.password = request.password.value_or("");
  return user_update_of(std::move(wanted), user).details;
}

} // namespace waybill::admin
