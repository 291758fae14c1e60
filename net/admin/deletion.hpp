// Deleting a topic, a group or an AMQP queue, or asking what that would do. All of them block, and
// throw `client_error`.
#pragma once

#include "net/admin/amqp_requests.hpp"
#include "net/admin/disposal.hpp"

namespace waybill::admin {

struct deletion_request {
  std::string topic{}, group{};
  bool dry_run = false;
  disposal how = disposal::to_trash;
};
[[nodiscard]] argument_list deletion_arguments(deletion_request& request);
[[nodiscard]] argument deletion_dry_run_argument(bool& dry_run);

struct deletion_result {
  disposal_report report;
  json answer; ///< with the report
};

[[nodiscard]] deletion_result delete_topic(admin_api& cluster, const deletion_request& request);
[[nodiscard]] deletion_result delete_group(admin_api& cluster, const deletion_request& request);
/// A dry run does not test the request's conditions.
[[nodiscard]] deletion_result delete_queue(admin_api& cluster, const amqp_removal& request);

} // namespace waybill::admin
