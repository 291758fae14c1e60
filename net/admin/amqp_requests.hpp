// The requests about AMQP's virtual hosts, policies, exchanges, queues and bindings, with their
// tables. As in requests.hpp, a table is bound to the members of one request, and lacks the name
// that is the HTTP path. `arguments` and `definition` are the text of a JSON object.
#pragma once

#include "net/admin/argument.hpp"
#include "net/model/amqp_definitions.hpp"

namespace waybill::admin {

/// What a list shows. An empty member selects all.
struct amqp_selection {
  std::string vhost{}, source{}, destination{};
};
struct amqp_policy_request {
  model::amqp_policy_definition policy{};
  std::string definition{};
};
struct amqp_exchange_request {
  model::exchange_definition exchange{.name = {}, .type = "direct"};
  bool transient = false;
  std::string arguments{"{}"};
};
struct amqp_queue_request {
  model::queue_definition queue{};
  bool transient = false;
  std::string arguments{"{}"};
};
struct amqp_binding_request {
  std::string source{}, destination{};
  std::string destination_type{"queue"}; ///< or `exchange` or `topic`
  std::string routing_key{}, arguments{"{}"}, vhost{"/"};
};
struct amqp_removal {
  std::string name{}, vhost{"/"};
  bool if_empty = false, if_unused = false;
  bool dry_run = false; ///< of a queue
};

[[nodiscard]] argument_list amqp_list_arguments(amqp_selection& selection);
[[nodiscard]] argument_list list_bindings_arguments(amqp_selection& selection);
[[nodiscard]] argument_list set_policy_arguments(amqp_policy_request& request);
[[nodiscard]] argument_list declare_exchange_arguments(amqp_exchange_request& request);
[[nodiscard]] argument_list declare_queue_arguments(amqp_queue_request& request);
[[nodiscard]] argument_list binding_arguments(amqp_binding_request& request);
[[nodiscard]] argument_list delete_vhost_arguments(amqp_removal& request);
[[nodiscard]] argument_list delete_policy_arguments(amqp_removal& request);
[[nodiscard]] argument_list delete_exchange_arguments(amqp_removal& request);
[[nodiscard]] argument_list delete_queue_arguments(amqp_removal& request);

} // namespace waybill::admin
