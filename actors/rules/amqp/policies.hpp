// Policies: which one applies to a queue or an exchange, and what it adds to their arguments. The
// rules are RabbitMQ's. Source: docs/amqp.md.
#pragma once

#include "actors/rules/amqp/records.hpp"
#include "actors/rules/amqp/refusal.hpp"

#include <functional>

namespace waybill::amqp {

inline constexpr std::size_t pattern_bytes_max = 1'024;
using name_pattern = std::function<bool(const std::string&)>;
/// It may match any part of a name, and never backtracks. Null: it is no such regular expression.
[[nodiscard]] name_pattern compile_pattern(std::string_view pattern);

/// A policy with its pattern compiled.
class policy_matcher {
public:
  /// One whose pattern is no regular expression applies to nothing.
  explicit policy_matcher(policy_ptr of);

  [[nodiscard]] const policy_ptr& policy() const { return policy_; }
  /// The pattern may match any part of the name. The virtual host is not compared.
  [[nodiscard]] bool applies_to(const queue_record& queue) const;
  [[nodiscard]] bool applies_to(const exchange_record& exchange) const;

private:
  policy_ptr policy_;
  name_pattern matches_;
};

/// Why the policy is refused: its name, its pattern, or a key or value of its definition.
[[nodiscard]] verdict check_policy(const policy_record& what);
/// Whether a policy may have that key. Those without an effect here, such as `ha-mode`, count.
[[nodiscard]] bool is_policy_key(std::string_view key);

/// The arguments with what the policy adds. Of two numbers the smaller holds; otherwise the
/// argument wins.
[[nodiscard]] std::string effective_arguments(const queue_record& of);
[[nodiscard]] std::string effective_arguments(const exchange_record& of);
/// Changes with the policy's definition. Empty: no policy applies.
[[nodiscard]] std::string policy_digest(const queue_record& of);

} // namespace waybill::amqp
