// What changes of policies would do to the queues and exchanges that exist. Pure.
#pragma once

#include "net/amqp/rules/topology.hpp"
#include "net/model/amqp_definitions.hpp"

namespace waybill::admin {

/// Without their terms.
[[nodiscard]] amqp::exchange_record record_of(const model::exchange_definition& from);
[[nodiscard]] amqp::queue_record record_of(const model::queue_definition& from);
[[nodiscard]] amqp::policy_record record_of(const model::amqp_policy_definition& from);

/// With the rules that it would get if it were set now.
[[nodiscard]] amqp::policy_record record_to_set(const model::amqp_policy_definition& wanted);

/// Whether a queue can lose messages under `after` that it keeps under `before`.
[[nodiscard]] bool can_drop_messages(const amqp::queue_terms& before,
                                     const amqp::queue_terms& after);

/// Queues and exchanges with their policies applied. All states of one preview have the same ones,
/// in the same order.
struct policy_state {
  std::vector<amqp::queue_ptr> queues{};
  std::vector<amqp::exchange_ptr> exchanges{};
};

/// What can lose messages by the change, as `queue 'a'` or `exchange 'b'`.
[[nodiscard]] std::set<std::string> put_at_risk(const policy_state& before,
                                                const policy_state& after);
/// A queue or an exchange that can lose messages in `between` that it loses in neither of the
/// others, as it is named in errors.
[[nodiscard]] std::optional<std::string>
at_risk_between(const policy_state& first, const policy_state& between, const policy_state& last);
/// Whether the change replaces an alternate or dead-letter exchange with another one.
[[nodiscard]] bool reroutes(const policy_state& before, const policy_state& after);

/// One virtual host, with the node's own rules for which policy applies.
class policy_preview {
public:
  policy_preview(const model::amqp_definitions& now, std::string vhost);

  /// @param policy null: deletes it @returns the one that it replaces, or null
  amqp::policy_ptr replace(const std::string& name, const amqp::policy_record* policy);
  /// One that is yet to be created.
  void create(const amqp::exchange_record& exchange);
  void create(const amqp::queue_record& queue);
  [[nodiscard]] policy_state state() const;
  /// Those that a new queue would get.
  [[nodiscard]] amqp::queue_terms terms_of(amqp::queue_record queue) const;

private:
  template <class Record>
  void add(const std::string& key, Record record);

  std::string vhost_;
  amqp::topology view_;
  std::uint64_t last_id_ = 0;
};

} // namespace waybill::admin
