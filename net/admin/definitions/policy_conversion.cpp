// Converts the policies of each virtual host on a preview: first all at once, then step by step.
#include "net/admin/definitions/policy_conversion.hpp"

#include "net/admin/definitions/policy_preview.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

using policy_list = std::vector<model::amqp_policy_definition>;

amqp::policy_record converted_record(const model::amqp_policy_definition& policy) {
  auto record = record_of(policy);
  record.rules = amqp::policy_rules::rabbitmq;
  return record;
}

std::optional<std::string> obstacle_to_conversion(const amqp::policy_record& policy,
                                                  const policy_state& of) {
  const auto matches = amqp::compile_pattern(policy.pattern);
  if (!matches)
    return "its pattern is not valid in RabbitMQ's syntax";
  const auto is_undecided = [&matches](const auto& each) {
    return matches(each->name) == amqp::name_match::undecided;
  };
  if (std::ranges::any_of(of.queues, is_undecided) ||
      std::ranges::any_of(of.exchanges, is_undecided))
    return "its pattern exceeds the match limit";
  const auto why = amqp::check_policy(policy);
  return why ? std::optional{why->words} : std::nullopt;
}

/// What can lose messages in `between` that it loses in neither of the others.
std::set<std::string> exposed_in(const policy_state& between, const policy_state& first,
                                 const policy_state& last) {
  auto names = put_at_risk(first, between);
  std::erase_if(names, [also = put_at_risk(last, between)](const std::string& each) {
    return !also.contains(each);
  });
  return names;
}

/// Appends the policies to `steps`. @returns what is exposed between two steps
std::set<std::string> order_conversions(policy_preview& preview, policy_list left,
                                        const policy_state& last, policy_list& steps) {
  const auto first = preview.state();
  std::set<std::string> exposed;
  // With the lowest first, most queues keep their old policy until the one that follows is ready.
  std::ranges::sort(left, [](const auto& a, const auto& b) {
    return std::tie(a.priority, b.name) < std::tie(b.priority, a.name);
  });
  for (auto next = left.begin(); next != left.end();) {
    const auto record = converted_record(*next);
    const auto replaced = preview.replace(record.name, &record);
    auto names = exposed_in(preview.state(), first, last);
    if (!names.empty() && std::next(next) != left.end()) {
      preview.replace(record.name, replaced.get());
      ++next;
      continue;
    }
    exposed.merge(names);
    steps.push_back(std::move(*next));
    steps.back().converts = true;
    left.erase(next);
    next = left.begin();
  }
  return exposed;
}

template <class Record>
void add_changes(const std::string& kind, const std::vector<Record>& before,
                 const std::vector<Record>& after, const std::set<std::string>& at_risk,
                 std::vector<conversion_change>& into) {
  const auto policy_of = [](const Record& of) { return of->policy ? of->policy->name : ""; };
  const auto terms_of = [](const Record& of) {
    return amqp::canonical_table(amqp::effective_arguments(*of));
  };
  for (std::size_t i = 0; i < before.size(); ++i) {
    const auto &was = before[i], &is = after[i];
    const bool can_delete = at_risk.contains(kind + " '" + amqp::escaped(was->name) + "'");
    if (can_delete || policy_of(was) != policy_of(is) || terms_of(was) != terms_of(is))
      into.push_back({kind, was->vhost, was->name, policy_of(was), policy_of(is), can_delete});
  }
}

} // namespace

policy_conversion plan_policy_conversion(const model::amqp_definitions& now) {
  std::map<std::string, policy_list> by_vhost;
  for (const auto& each : now.policies)
    if (!each.has_rabbitmq_rules)
      by_vhost[each.vhost].push_back(each);
  policy_conversion plan;
  for (const auto& [vhost, policies] : by_vhost) {
    policy_preview stepwise{now, vhost}, finished{now, vhost};
    const auto first = stepwise.state();
    policy_list convertible;
    for (const auto& each : policies) {
      const auto record = converted_record(each);
      if (const auto reason = obstacle_to_conversion(record, first)) {
        plan.unconverted.push_back({vhost, each.name, *reason});
        continue;
      }
      finished.replace(each.name, &record);
      convertible.push_back(each);
    }
    const auto last = finished.state();
    auto at_risk = order_conversions(stepwise, std::move(convertible), last, plan.steps);
    at_risk.merge(put_at_risk(first, last));
    add_changes("queue", first.queues, last.queues, at_risk, plan.changes);
    add_changes("exchange", first.exchanges, last.exchanges, at_risk, plan.changes);
  }
  return plan;
}

} // namespace waybill::admin
