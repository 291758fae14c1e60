// Declarations are compared by the rules of AMQP's own methods.
#include "net/admin/definitions/plan_amqp.hpp"

#include "net/admin/definitions/route_graph.hpp"
#include "net/amqp/rules/topology.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

amqp::verdict reserved_name() {
  return amqp::refusal{amqp::reply::access_refused, "the name is reserved: choose another"};
}

/// None: the cluster has the policy as it is.
std::optional<planned_change> policy_change_for(const model::amqp_policy_definition& wanted,
                                                const model::amqp_definitions& now) {
  const auto there = std::ranges::find_if(now.policies, [&wanted](const auto& each) {
    return each.vhost == wanted.vhost && each.name == wanted.name;
  });
  const bool is_new = there == now.policies.end();
  if (!is_new && there->pattern == wanted.pattern && there->apply_to == wanted.apply_to &&
      there->priority == wanted.priority &&
      amqp::canonical_table(there->definition) == amqp::canonical_table(wanted.definition))
    return std::nullopt;
  return planned_change{is_new ? "create" : "update",
                        "policy",
                        name_in(wanted.vhost, wanted.name),
                        {"pattern " + wanted.pattern, amqp::shown_arguments(wanted.definition)},
                        false,
                        model::amqp_definitions{.policies = {wanted}}};
}

} // namespace

std::optional<std::string> why_not_free(const std::string& topic, const cluster_state& state,
                                        plan_scope scope) {
  if (state.unserved.contains(topic))
    return "nodes have replicas of " + topic +
           " that the cluster has forgotten: run `waybill cluster adopt` first";
  if (scope == plan_scope::missing && !state.silent.empty())
    return "node " + state.silent.front() + " has not said yet whether it has " + topic;
  return std::nullopt;
}

/// A topic with the queue's name in the definitions holds that queue's settings, unless they list
/// the queue's second topic too, or give it partitions that no queue has.
std::string planned_topic(const model::queue_definition& queue, const definitions& wanted,
                          const cluster_state& state) {
  auto first = amqp::topic_of(queue.vhost, queue.name);
  auto second = amqp::second_topic_of(queue.vhost, queue.name);
  if (const auto now = state.topics.find(first);
      now != state.topics.end() && is_valid_name(second)) {
    const bool is_declared = std::ranges::any_of(state.amqp.queues, [&queue](const auto& each) {
      return each.name == queue.name && each.vhost == queue.vhost;
    });
    if (is_declared)
      return topic_in(state, queue.vhost, queue.name);
    return std::ranges::count(now->second.backlog, amqp::queue_group, &group_backlog::group) > 0
               ? first
               : second;
  }
  const auto listed = std::ranges::find(wanted.topics, first, &topic_definition::name);
  if (listed != wanted.topics.end() && is_valid_name(second) &&
      (listed->request.partitions > 1 ||
       std::ranges::count(wanted.topics, second, &topic_definition::name) > 0))
    return second;
  return topic_in(state, queue.vhost, queue.name);
}

amqp_planner::amqp_planner(const definitions& wanted, const cluster_state& state, plan_scope scope,
                           std::vector<planned_change>& changes)
    : wanted_{wanted}, state_{state}, scope_{scope}, changes_{changes} {
  for (const auto& each : state.amqp.exchanges)
    static_cast<void>(amqp::read_terms(exchanges_[{each.vhost, each.name}] = record_of(each)));
  for (const auto& each : state.amqp.queues)
    static_cast<void>(amqp::read_terms(queues_[{each.vhost, each.name}] = record_of(each)));
  for (const auto& each : state.amqp.vhosts) {
    vhosts_.insert(each.name);
    default_queue_types_[each.name] = each.default_queue_type;
  }
  for (const auto& each : state.amqp.bindings)
    bindings_.insert(identity_of(each));
}

const topic_info* amqp_planner::find_topic(const std::string& name) const {
  const auto found = state_.topics.find(name);
  return found == state_.topics.end() ? nullptr : &found->second;
}

amqp::verdict amqp_planner::check_vhost(const std::string& name) const {
  if (vhosts_.contains(name))
    return std::nullopt;
  return amqp::refusal{amqp::reply::not_found,
                       "there is no virtual host " + name + ": add it to `amqp.vhosts`"};
}

std::string amqp_planner::default_queue_type(const std::string& vhost) const {
  const auto found = default_queue_types_.find(vhost);
  return found == default_queue_types_.end() || found->second.empty() ? "classic" : found->second;
}

void amqp_planner::plan_vhost(const model::vhost_definition& wanted) {
  const bool is_new = vhosts_.insert(wanted.name).second;
  const bool changes_type = (is_new || compares_) && !wanted.default_queue_type.empty() &&
                            wanted.default_queue_type != default_queue_type(wanted.name);
  if (!is_new && !changes_type)
    return;
  if (is_new)
    for (const amqp::topology empty; const auto& [key, predeclared] : empty.exchanges())
      (exchanges_[{wanted.name, predeclared->name}] = *predeclared).vhost = wanted.name;
  model::vhost_definition request{wanted.name};
  std::vector<std::string> details;
  if (changes_type) {
    default_queue_types_[wanted.name] = request.default_queue_type = wanted.default_queue_type;
    details.push_back("default queue type " + wanted.default_queue_type);
  }
  changes_.push_back({is_new ? "create" : "update", "vhost", wanted.name, details, false,
                      model::amqp_definitions{.vhosts = {request}}});
}

amqp::verdict amqp_planner::plan_policy(const model::amqp_policy_definition& wanted) {
  auto why = check_vhost(wanted.vhost);
  auto change = policy_change_for(wanted, state_.amqp);
  const auto record = record_to_set(wanted);
  if (!why && change) // one that stays may have a pattern that only release 0.2.0 took
    why = amqp::check_policy(record);
  if (!why && change && (compares_ || change->is_new()))
    policy_steps_[wanted.vhost].push_back({record, *std::move(change)});
  return why;
}

policy_preview& amqp_planner::preview_of(const std::string& vhost) {
  return previews_.try_emplace(vhost, state_.amqp, vhost).first->second;
}

amqp::verdict amqp_planner::order_policies() {
  for (const auto& [vhost, steps] : policy_steps_) {
    auto& finished = finished_.try_emplace(vhost, state_.amqp, vhost).first->second;
    for (const auto& each : steps)
      finished.replace(each.policy.name, &each.policy);
    if (!reroutes(preview_of(vhost).state(), finished.state()))
      if (auto why = order_policies_of(vhost))
        return why;
  }
  return std::nullopt;
}

amqp::verdict amqp_planner::order_rerouting_policies() {
  while (!finished_.empty())
    if (auto why = order_policies_of(std::string{finished_.begin()->first}))
      return why;
  return std::nullopt;
}

/// Each policy takes effect at once. With the highest first, a new one reaches only the queues that
/// keep it. One that is changed may also uncover a lower one, and then has to wait for others.
amqp::verdict amqp_planner::order_policies_of(const std::string& vhost) {
  auto& steps = policy_steps_.at(vhost);
  std::ranges::sort(steps, [](const policy_step& a, const policy_step& b) {
    return std::tie(b.policy.priority, a.policy.name) < std::tie(a.policy.priority, b.policy.name);
  });
  auto& preview = preview_of(vhost);
  const auto first = preview.state(), last = finished_.at(vhost).state();
  finished_.erase(vhost);
  const auto at_risk = put_at_risk(first, last);
  for (auto step = steps.begin(); step != steps.end();) {
    const auto& name = step->policy.name;
    const auto before = preview.state();
    const auto replaced = preview.replace(name, &step->policy);
    const auto after = preview.state();
    if (const auto exposed = compares_ ? at_risk_between(first, after, last) : std::nullopt) {
      preview.replace(name, replaced.get());
      if (++step != steps.end())
        continue;
      return amqp::refusal{amqp::reply::precondition_failed,
                           "while they change one by one, " + *exposed +
                               " can drop messages: first give it a policy of its own, with a "
                               "higher priority"};
    }
    step->change.can_drop_messages =
        std::ranges::any_of(put_at_risk(before, after), [&](const std::string& which) {
          return !compares_ || at_risk.contains(which);
        });
    if (step->change.can_drop_messages && !compares_) // it is left out, so it shields no queue
      preview.replace(name, replaced.get());
    changes_.push_back(std::move(step->change));
    steps.erase(step);
    step = steps.begin();
  }
  return std::nullopt;
}

amqp::verdict amqp_planner::plan_exchange(const model::exchange_definition& wanted) {
  if (auto why = check_vhost(wanted.vhost))
    return why;
  auto record = record_of(wanted);
  if (auto why = amqp::read_terms(record))
    return why;
  if (const auto [now, is_new] = exchanges_.try_emplace({wanted.vhost, wanted.name}, record);
      !is_new)
    return compares_ ? amqp::difference(now->second, record) : std::nullopt;
  if (amqp::is_reserved(wanted.name))
    return reserved_name();
  preview_of(wanted.vhost).create(record);
  if (const auto waiting = finished_.find(wanted.vhost); waiting != finished_.end())
    waiting->second.create(record);
  changes_.push_back({"create",
                      "exchange",
                      name_in(wanted.vhost, wanted.name),
                      {wanted.type},
                      false,
                      model::amqp_definitions{.exchanges = {wanted}}});
  return std::nullopt;
}

amqp::verdict amqp_planner::plan_queue(const model::queue_definition& wanted) {
  if (auto why = check_vhost(wanted.vhost))
    return why;
  auto record = record_of(wanted);
  if (auto why = amqp::read_terms(record))
    return why;
  const auto existing = queues_.find({wanted.vhost, wanted.name});
  if (auto why = amqp::add_default_type(record, default_queue_type(wanted.vhost),
                                        existing == queues_.end() ? nullptr : &existing->second))
    return why;
  if (const auto [now, is_new] = queues_.try_emplace({wanted.vhost, wanted.name}, record); !is_new)
    return compares_ ? amqp::difference(now->second, record) : std::nullopt;
  if (wanted.name.starts_with("amq."))
    return reserved_name();
  const auto name = planned_topic(wanted, wanted_, state_);
  const auto* topic = find_topic(name);
  auto why = topic ? std::nullopt : why_not_free(name, state_, scope_);
  if (topic && (topic->partitions.size() != 1 || topic->backlog.size() != 1 ||
                topic->backlog.front().group != amqp::queue_group))
    why = "the topic " + topic->name + " exists and is not a queue: choose another name";
  if (const auto parts = amqp::split_group(wanted.name);
      parts && find_topic(amqp::plain_topic_of(wanted.vhost, parts->topic)) &&
      !queues_.contains({wanted.vhost, parts->topic}))
    why = "this name means a group of topic " + parts->topic + ": move it to `groups`";
  if (why)
    return amqp::refusal{amqp::reply::precondition_failed, *why};
  if (const auto waiting = finished_.find(wanted.vhost); waiting != finished_.end()) {
    auto& preview = preview_of(wanted.vhost);
    if (can_drop_messages(waiting->second.terms_of(record), preview.terms_of(record)))
      return amqp::refusal{amqp::reply::precondition_failed,
                           "its present policy can drop messages, and the new policies have to "
                           "wait for their bindings: first give it a policy of its own"};
    preview.create(record);
    waiting->second.create(record);
  }
  // Such a queue takes over the topic's messages, and its arguments and policy then apply to them.
  const bool can_drop = topic && can_drop_messages({}, preview_of(wanted.vhost).terms_of(record));
  changes_.push_back({"create",
                      "queue",
                      name_in(wanted.vhost, wanted.name),
                      {},
                      can_drop,
                      model::amqp_definitions{.queues = {wanted}}});
  return std::nullopt;
}

amqp::verdict amqp_planner::plan_binding(const model::binding_definition& wanted) {
  const auto missing = [](const std::string& kind, const std::string& name) {
    return amqp::refusal{amqp::reply::not_found,
                         "there is no " + kind + " " + name + ": add it to `amqp." + kind + "s`"};
  };
  if (wanted.source == amqp::topics_exchange)
    return amqp::refusal{amqp::reply::access_refused, "that exchange cannot be a source"};
  if (wanted.to_exchange && wanted.destination == amqp::topics_exchange) {
    const auto topic = amqp::plain_topic_of(
        wanted.vhost, amqp::find_text(wanted.arguments, amqp::topic_argument).value_or(""));
    if (!find_topic(topic) &&
        std::ranges::count(wanted_.topics, topic, &topic_definition::name) == 0)
      return amqp::refusal{
          amqp::reply::not_found,
          "the argument x-waybill-topic must name a topic of the cluster or of `topics`"};
  }
  const auto source = exchanges_.find({wanted.vhost, wanted.source});
  if (source == exchanges_.end())
    return missing("exchange", wanted.source);
  if (wanted.to_exchange ? !exchanges_.contains({wanted.vhost, wanted.destination})
                         : !queues_.contains({wanted.vhost, wanted.destination}))
    return missing(wanted.to_exchange ? "exchange" : "queue", wanted.destination);
  auto why = amqp::check_binding(source->second, wanted.arguments, wanted.routing_key);
  if (!why && !bindings_.contains(identity_of(wanted)))
    new_bindings_.push_back(wanted);
  return why;
}

amqp::verdict amqp_planner::order_bindings() {
  route_graph routes;
  for (const auto& each : state_.amqp.bindings)
    routes.add(each);
  for (const auto& each : new_bindings_) {
    routes.add(each);
    static_cast<void>(preview_of(each.vhost)); // for its alternates
  }
  for (const auto& [vhost, preview] : previews_)
    routes.add_alternates(preview.state());
  const auto ranks = routes.behind(new_bindings_);
  const auto reached_part = [&ranks](policy_state all) {
    std::erase_if(all.queues, [&](const auto& q) {
      return !ranks.contains({q->vhost, q->name, false});
    });
    std::erase_if(all.exchanges, [&](const auto& e) {
      return !ranks.contains({e->vhost, e->name});
    });
    return all;
  };
  for (const auto& [vhost, finished] : finished_)
    if (const auto exposed =
            put_at_risk(reached_part(finished.state()), reached_part(preview_of(vhost).state()));
        !exposed.empty())
      return amqp::refusal{amqp::reply::precondition_failed,
                           "the " + *exposed.begin() +
                               " can drop messages until it has its new policy, which has to wait "
                               "for these bindings: first give it a policy of its own"};
  std::ranges::stable_sort(new_bindings_, {}, [&ranks](const model::binding_definition& each) {
    return ranks.at(route_graph::destination_of(each));
  });
  for (const auto& each : new_bindings_)
    changes_.push_back({"create",
                        "binding",
                        name_of(each),
                        {},
                        false,
                        model::amqp_definitions{.bindings = {each}}});
  return std::nullopt;
}

} // namespace waybill::admin
