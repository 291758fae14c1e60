// A policy's keys are the arguments of a queue without their `x-`, so one reader serves both.
#include "storage/amqp/policies.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>

namespace waybill::amqp {

namespace {

constexpr std::string_view alternate_key = "alternate-exchange";
constexpr std::array<std::string_view, 10> queue_policy_keys{"dead-letter-exchange",
                                                             "dead-letter-routing-key",
                                                             "message-ttl",
                                                             "expires",
                                                             "max-length",
                                                             "max-length-bytes",
                                                             "overflow",
                                                             "delivery-limit",
                                                             "consumer-timeout",
                                                             "max-age"};
/// They tune how RabbitMQ stores and mirrors a queue.
constexpr std::array<std::string_view, 17> idle_policy_keys{"ha-mode",
                                                            "ha-params",
                                                            "ha-sync-mode",
                                                            "ha-sync-batch-size",
                                                            "ha-promote-on-shutdown",
                                                            "ha-promote-on-failure",
                                                            "queue-mode",
                                                            "queue-version",
                                                            "queue-master-locator",
                                                            "queue-leader-locator",
                                                            "dead-letter-strategy",
                                                            "max-in-memory-length",
                                                            "max-in-memory-bytes",
                                                            "target-group-size",
                                                            "initial-cluster-size",
                                                            "stream-max-segment-size-bytes",
                                                            "stream-filter-size-bytes"};

/// RabbitMQ passes over a policy that has a key of another type of queue. These are beginnings.
constexpr std::array<std::string_view, 6> keys_unsuited_to_classic{
    "delivery-limit", "dead-letter-strategy", "queue-leader-locator", "max-age",
    "stream-",        "initial-cluster-size"};
constexpr std::array<std::string_view, 6> keys_unsuited_to_quorum{
    "ha-", "queue-mode", "queue-master-locator", "max-age", "stream-", "initial-cluster-size"};
constexpr std::array<std::string_view, 10> keys_unsuited_to_streams{
    "expires", "message-ttl", "dead-letter-",         "overflow",       "delivery-limit",
    "ha-",     "queue-mode",  "queue-master-locator", "max-in-memory-", "target-group-size"};
/// By these a queue deletes messages.
constexpr std::array<std::string_view, 5> deleting_arguments{
    "x-message-ttl", "x-expires", "x-max-length", "x-max-length-bytes", "x-max-age"};

policy_target target_of(const queue_record& queue) {
  const auto type = queue_type_of(queue);
  return type == "stream"   ? policy_target::streams
         : type == "quorum" ? policy_target::quorum_queues
                            : policy_target::classic_queues;
}

bool suits(const policy_record& policy, policy_target type) {
  const auto is_unsuited = [type](const field& key) {
    const auto begins = [&key](std::string_view each) { return key.name.starts_with(each); };
    if (type == policy_target::streams)
      return key.name == "max-length" || std::ranges::any_of(keys_unsuited_to_streams, begins);
    return std::ranges::any_of(type == policy_target::quorum_queues ? keys_unsuited_to_quorum
                                                                    : keys_unsuited_to_classic,
                               begins);
  };
  return policy.rules == policy_rules::release_0_2 ||
         std::ranges::none_of(fields_of(policy.definition), is_unsuited);
}

name_pattern pattern_of(const policy_record& policy) {
  return policy.rules == policy_rules::rabbitmq ? compile_pattern(policy.pattern)
                                                : compile_pattern_of_0_2(policy.pattern);
}

bool is_queue_policy_key(std::string_view key) {
  return std::ranges::find(queue_policy_keys, key) != queue_policy_keys.end();
}

/// A negative `delivery-limit` means no limit.
bool is_tighter(const field& of_policy, const field& argument) {
  const auto asked = of_policy.integer(), given = argument.integer();
  return asked && given && static_cast<std::uint64_t>(*asked) < static_cast<std::uint64_t>(*given);
}

/// Arguments cannot be changed, so this is how a stream or a quorum queue is made to keep more.
/// @pre the queue has a policy
bool policy_wins(const queue_record& of, std::string_view key) {
  if (of.policy->rules == policy_rules::release_0_2)
    return false;
  const auto type = target_of(of);
  if (type == policy_target::streams)
    return key == "max-age" || key == "max-length-bytes";
  return type == policy_target::quorum_queues && key == "overflow";
}

} // namespace

policy_matcher::policy_matcher(policy_ptr of)
    : policy_{std::move(of)}, undecided_{std::make_shared<const policy_record>(
                                  policy_record{.name = policy_->name,
                                                .vhost = policy_->vhost,
                                                .priority = policy_->priority,
                                                .is_undecided = true})},
      matches_{pattern_of(*policy_)} {}

policy_ptr policy_matcher::applied_to(const queue_record& queue) const {
  const auto own = target_of(queue), target = policy_->target;
  if ((target != policy_target::all && target != policy_target::queues && target != own) ||
      !matches_)
    return nullptr;
  const auto match = matches_(queue.name);
  if (match == name_match::no || !suits(*policy_, own))
    return nullptr;
  return match == name_match::yes ? policy_ : undecided_;
}

policy_ptr policy_matcher::applied_to(const exchange_record& exchange) const {
  const auto target = policy_->target;
  if ((target != policy_target::all && target != policy_target::exchanges) ||
      exchange.name.empty() || exchange.name == topics_exchange || !matches_)
    return nullptr;
  const auto match = matches_(exchange.name);
  const bool applies = match == name_match::undecided
                           ? find_field(policy_->definition, alternate_key).has_value()
                           : match == name_match::yes;
  return applies ? policy_ : nullptr;
}

bool is_policy_key(std::string_view key) {
  return key == alternate_key || is_queue_policy_key(key) ||
         std::ranges::find(idle_policy_keys, key) != idle_policy_keys.end();
}

verdict check_policy(const policy_record& what) {
  const auto refused = [&what](const std::string& words) {
    return refusal{reply::precondition_failed,
                   "invalid " + named("policy", what.name, what.vhost) + ": " + words};
  };
  if (what.name.empty() || what.name.size() > short_text_max)
    return refused("give a name of 1 to 255 bytes");
  const auto policy = std::make_shared<const policy_record>(what);
  if (what.pattern.size() > pattern_bytes_max)
    return refused("give a pattern of at most 1,024 bytes");
  if (!pattern_of(what))
    return refused("the pattern is not a valid regular expression; check its brackets, and put a "
                   "backslash before a character such as ( or * to match it");
  if (what.definition.empty() || what.definition.size() > arguments_bytes_max ||
      !is_table(what.definition))
    return refused("give a definition with at least one key, and of at most 16 KiB");
  for (const auto& each : fields_of(what.definition))
    if (!is_policy_key(each.name))
      return refused("Waybill does not know the key '" + escaped(each.name) + "'; remove it");
  // The dead-letter exchange for a policy's routing key may be the queue's own.
  table_builder own;
  if (!find_field(what.definition, "dead-letter-exchange"))
    own.text("x-dead-letter-exchange", "");
  queue_record queue{.name = what.name, .arguments = own.bytes(), .policy = policy};
  queue_record stream{.name = what.name,
                      .arguments = table_builder{}.text("x-queue-type", "stream").bytes(),
                      .policy = policy};
  exchange_record exchange{.name = what.name, .id = {}, .type = "direct", .policy = policy};
  for (const auto& why : {read_terms(queue), read_terms(stream), read_terms(exchange)})
    if (why) { // it reads "invalid arg 'x-KEY' for WHOSE: WHAT TO DO"
      const auto key = why->words.find('\'') + 1, rest = why->words.rfind("': ");
      const auto name = why->words.substr(key, why->words.find('\'', key) - key);
      return refused(name.substr(name.starts_with("x-") ? 2 : 0) + why->words.substr(rest + 1));
    }
  if (exchange.alternate == "" || exchange.alternate == topics_exchange)
    return refused("the default exchange and waybill.topics cannot be alternate exchanges");
  return std::nullopt;
}

std::string effective_arguments(const queue_record& of) {
  auto all = of.arguments;
  if (!of.policy)
    return all;
  if (of.policy->is_undecided) // it may be one that lifts a limit, or forwards what is dropped
    for (const auto name : deleting_arguments)
      all = without_field(all, name);
  for (auto each : fields_of(of.policy->definition)) {
    const auto name = "x-" + std::string{each.name};
    const auto given = find_field(of.arguments, name);
    if (!is_queue_policy_key(each.name) ||
        (given && !is_tighter(each, *given) && !policy_wins(of, each.name)))
      continue;
    each.name = name;
    all = table_builder{without_field(all, name)}.add(each).bytes();
  }
  return find_field(all, "x-dead-letter-exchange")
             ? all
             : without_field(all, "x-dead-letter-routing-key");
}

std::string effective_arguments(const exchange_record& of) {
  const auto added = of.policy ? find_field(of.policy->definition, alternate_key) : std::nullopt;
  if (!added || find_field(of.arguments, alternate_key))
    return of.arguments;
  return table_builder{of.arguments}.add(*added).bytes();
}

std::string policy_digest(const queue_record& of) {
  if (!of.policy)
    return {};
  // A conversion leaves the digest, and so the group's settings, alone unless it matters.
  const bool overrides =
      std::ranges::any_of(fields_of(of.policy->definition), [&](const field& key) {
        return policy_wins(of, key.name) && find_field(of.arguments, "x-" + std::string{key.name});
      });
  return digest_text(canonical_table(of.policy->definition) + (overrides ? "!" : ""));
}

} // namespace waybill::amqp
