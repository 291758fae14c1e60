// Policies: which one applies to a queue or an exchange, and what it adds to their arguments. The
// rules are RabbitMQ's. Source: docs/amqp.md.
#pragma once

#include "storage/amqp/name_pattern.hpp"
#include "storage/amqp/records.hpp"
#include "storage/amqp/refusal.hpp"

namespace waybill::amqp {

/// A policy with its pattern compiled.
class policy_matcher {
public:
  /// One whose pattern is no regular expression applies to nothing.
  explicit policy_matcher(policy_ptr of);

  [[nodiscard]] const policy_ptr& policy() const { return policy_; }
  /// The policy, or null if it does not apply. The virtual host is not compared. Where the pattern
  /// is undecided, the answer is the one that deletes least: for a queue, a policy of this name
  /// that `is_undecided`.
  [[nodiscard]] policy_ptr applied_to(const queue_record& queue) const;
  [[nodiscard]] policy_ptr applied_to(const exchange_record& exchange) const;

private:
  policy_ptr policy_, undecided_;
  name_pattern matches_;
};

/// Why the policy is refused: its name, its pattern, or a key or value of its definition.
[[nodiscard]] verdict check_policy(const policy_record& what);
/// Whether a policy may have that key. Those without an effect here, such as `ha-mode`, count.
[[nodiscard]] bool is_policy_key(std::string_view key);

/// The arguments with what the policy adds. The policy wins for a stream's retention and a quorum
/// queue's overflow. Otherwise the smaller of two numbers holds, and of other values the argument.
[[nodiscard]] std::string effective_arguments(const queue_record& of);
[[nodiscard]] std::string effective_arguments(const exchange_record& of);
/// Changes with what the policy does to the queue. Empty: no policy applies.
[[nodiscard]] std::string policy_digest(const queue_record& of);

} // namespace waybill::amqp
