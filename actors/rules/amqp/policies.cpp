// A policy's keys are the arguments of a queue without their `x-`, so one reader serves both.
#include "actors/rules/amqp/policies.hpp"

#include "actors/rules/amqp/arguments.hpp"
#include "actors/rules/amqp/field_table.hpp"

#include <algorithm>
#include <regex>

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

/// Clients choose the names, so matching must not backtrack. That rules out back-references.
#ifdef __GLIBCXX__
constexpr auto policy_syntax = std::regex::ECMAScript | std::regex_constants::__polynomial;
#else
constexpr auto policy_syntax = std::regex::ECMAScript;
#endif

bool is_queue_policy_key(std::string_view key) {
  return std::ranges::find(queue_policy_keys, key) != queue_policy_keys.end();
}

/// A negative `delivery-limit` means no limit.
bool is_tighter(const field& of_policy, const field& argument) {
  const auto asked = of_policy.integer(), given = argument.integer();
  return asked && given && static_cast<std::uint64_t>(*asked) < static_cast<std::uint64_t>(*given);
}

} // namespace

name_pattern compile_pattern(std::string_view pattern) {
  constexpr std::string_view ignores_case = "(?i)";
  auto syntax = policy_syntax;
  if (pattern.starts_with(ignores_case)) {
    pattern.remove_prefix(ignores_case.size());
    syntax |= std::regex::icase;
  }
  try {
    return [compiled = std::regex{std::string{pattern}, syntax}](const std::string& name) {
      return std::regex_search(name, compiled);
    };
  } catch (const std::regex_error&) {
    return nullptr;
  }
}

policy_matcher::policy_matcher(policy_ptr of)
    : policy_{std::move(of)}, matches_{compile_pattern(policy_->pattern)} {}

bool policy_matcher::applies_to(const queue_record& queue) const {
  using enum policy_target;
  const bool is_quorum = find_text(queue.arguments, "x-queue-type") == "quorum";
  const auto own = queue.terms.is_stream ? streams : is_quorum ? quorum_queues : classic_queues;
  const auto target = policy_->target;
  return (target == all || target == queues || target == own) && matches_ && matches_(queue.name);
}

bool policy_matcher::applies_to(const exchange_record& exchange) const {
  const auto target = policy_->target;
  return (target == policy_target::all || target == policy_target::exchanges) &&
         !exchange.name.empty() && exchange.name != topics_exchange && matches_ &&
         matches_(exchange.name);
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
  if (!compile_pattern(what.pattern))
    return refused(std::regex_search(what.pattern, std::regex{R"(\\[1-9]|\(\?<[=!])"})
                       ? "give a pattern without back-references and look-behind"
                       : "the pattern is not a valid regular expression; check its brackets, and "
                         "put a backslash before a character such as ( or * to match it");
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
  for (auto each : fields_of(of.policy->definition)) {
    const auto name = "x-" + std::string{each.name};
    const auto given = find_field(of.arguments, name);
    if (!is_queue_policy_key(each.name) || (given && !is_tighter(each, *given)))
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
  return of.policy ? digest_text(canonical_table(of.policy->definition)) : std::string{};
}

} // namespace waybill::amqp
