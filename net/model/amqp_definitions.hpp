// AMQP's virtual hosts, policies, exchanges, queues and bindings as they are declared, and the
// calls that list, declare and delete them. Names are bytes, and `arguments` is a field table
// without its length.
#pragma once

#include "net/model/request.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace waybill::model {

struct vhost_definition {
  std::string name;
  /// `classic`, `quorum` or `stream`. Empty: it stays as it is. Needs `declare_amqp_with_request`.
  std::string default_queue_type{};
};
struct amqp_policy_definition {
  std::string name;
  std::string pattern{}; ///< a regular expression
  /// Or `queues`, `exchanges`, `classic_queues`, `quorum_queues` or `streams`.
  std::string apply_to{"all"};
  std::int32_t priority = 0;
  std::string definition{}; ///< a field table
  std::string vhost{"/"};
  bool has_rabbitmq_rules = false; ///< only in lists; otherwise it has those of release 0.2.0
  /// It must be stored just so, and gets RabbitMQ's rules. Needs `declare_amqp_with_request`.
  bool converts = false;
  bool if_new = false; ///< refused if a different one has its name; 0.3.0 ignores this
};
struct exchange_definition {
  std::string name, type;
  bool durable = true, auto_delete = false, internal = false;
  std::string arguments{};
  std::string vhost{"/"};
  std::string policy{};         ///< only in lists: the name of the one that applies; empty: none
  std::uint64_t unroutable = 0; ///< only in lists: as of `amqp_exchange_info`
};
struct queue_definition {
  std::string name;
  bool durable = true, auto_delete = false;
  bool exclusive = false; ///< only in lists: such a queue belongs to a connection
  std::string arguments{};
  std::string vhost{"/"};
  std::string policy{}; ///< as of an exchange
  std::string topic{};  ///< only in lists: it holds the messages
};
/// A topic is bound as the exchange `waybill.topics`, with its name in the argument
/// `x-waybill-topic`.
struct binding_definition {
  std::string source, destination;
  bool to_exchange = false; ///< else the destination is a queue
  std::string routing_key{}, arguments{};
  std::string vhost{"/"};
};
struct amqp_definitions {
  std::vector<exchange_definition> exchanges{};
  std::vector<queue_definition> queues{};
  std::vector<binding_definition> bindings{};
  std::vector<vhost_definition> vhosts{}; ///< a list has `/` too
  std::vector<amqp_policy_definition> policies{};
  bool gives_rabbitmq_rules = false; ///< only in lists: to the policies that are set now
};

struct list_amqp_definitions_request {
  WAYBILL_ANSWERED_BY(amqp_definitions);
  /// Only what the user has a grant on. Otherwise the call needs `monitor *`.
  bool only_granted = false;
};
/// Virtual hosts first, then policies, exchanges, queues and bindings; at most 1,000 of each, but
/// one policy, which replaces that of its name. It stops at the first refusal, and may be repeated.
struct declare_amqp_request {
  WAYBILL_ANSWERED_BY(none);
  amqp_definitions definitions;
};
/// The same, with a virtual host's default queue type and a policy's `converts`.
struct declare_amqp_with_request {
  WAYBILL_ANSWERED_BY(none);
  amqp_definitions definitions;
};
/// In the opposite order. Names and hosts count, and all of a binding. What does not exist is
/// passed over. A virtual host goes with all that is in it.
struct delete_amqp_request {
  WAYBILL_ANSWERED_BY(none);
  amqp_definitions definitions;
  bool if_empty = false;  ///< a queue has no messages; a virtual host has no queues
  bool if_unused = false; ///< a queue has no consumers; an exchange has no bindings
};

} // namespace waybill::model
