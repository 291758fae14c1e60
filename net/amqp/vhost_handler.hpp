// Creates and deletes virtual hosts and policies. Grants are the caller's matter. On the first
// loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/queue_desk.hpp"

namespace waybill::amqp {

enum class vhost_removal : std::uint8_t { with_queues, if_empty };
/// What may be stored under a policy's name when it is set.
enum class stored_policy : std::uint8_t { any, same, same_or_none };

/// Each call may be repeated, and answers once the coordinator and this node's view have the
/// change.
class vhost_handler {
public:
  vhost_handler(bridge& over, catalog& records, exchange_desk& exchanges, queue_desk& queues)
      : bridge_{over}, records_{records}, exchanges_{exchanges}, queues_{queues} {}

  /// @param default_queue_type empty: a host that exists keeps its own
  /// @errors `bad_name`, `bad_argument`, `limit_reached`
  [[nodiscard]] task<result<void>> create(std::string name, std::string default_queue_type);
  /// The host's record goes after its contents, so that nothing is left for a later host of that
  /// name. @errors `bad_argument`: it is `/`, or not empty
  [[nodiscard]] task<result<void>> remove(std::string name, vhost_removal how, std::string user);
  /// These two also wait a few seconds for the leaders of the queues to apply the change.
  /// @errors `bad_argument`, `not_found`, `limit_reached`
  [[nodiscard]] task<result<void>> set_policy(policy_record what, stored_policy expected);
  [[nodiscard]] task<result<void>> remove_policy(std::string vhost, std::string name);

private:
  /// @param changed as it will be; without a definition if it goes
  [[nodiscard]] task<result<void>> record_before_exchanges(policy_record changed);
  [[nodiscard]] task<result<void>> remove_record(std::string key);
  [[nodiscard]] task<result<void>> remove_contents(std::string vhost, std::string user);
  [[nodiscard]] task<result<void>> record_owing(std::string vhost);
  [[nodiscard]] task<> await_applied(std::string vhost);

  bridge& bridge_;
  catalog& records_;
  exchange_desk& exchanges_;
  queue_desk& queues_;
};

} // namespace waybill::amqp
