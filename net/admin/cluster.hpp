// A cluster's alarms, bans, leaders by force, and adopted copies.
#pragma once

#include "net/admin/operation.hpp"
#include "storage/model/shipping.hpp"

namespace waybill::admin {

struct node_alarm {
  alarm_info alarm;
  std::string_view node;
};
WAYBILL_HAS_TABLE(node_alarm);
/// The topic in an alarm's subject, such as `the length of orders#0, group billing`.
[[nodiscard]] inline std::string topic_in_subject(const std::string& subject) {
  const auto head = subject.substr(0, subject.find_first_of("#,"));
  return head.substr(head.rfind(' ') + 1);
}
/// The backups and standbys that have reported to the cluster.
[[nodiscard]] std::vector<backup_status> list_backups(admin_api& cluster);
[[nodiscard]] json backup_json(const backup_status& backup);
[[nodiscard]] json alarm_json(const alarm_info& a, const std::string& node);
[[nodiscard]] json set_standing(admin_api& depot, const std::string& node, node_standing how);

/// What it may cost to make this node's replica the leader.
/// @throws client_error `not_allowed`: the partition has a leader
[[nodiscard]] std::string warning_of_force(admin_api& depot, const std::string& topic,
                                           std::uint32_t number, const std::string& node);
[[nodiscard]] json forced_json(const std::string& topic, std::uint32_t number,
                               const std::string& node, const forced_info& forced);

inline constexpr milliseconds adopted_lead_within{30'000};
[[nodiscard]] bool is_hindered(const adopted_topic_info& topic);
/// @param not_leading what `wait_for_leaders` has returned; null for a dry run
[[nodiscard]] json adoption_json(const adoption_info& told,
                                 const std::vector<std::string>* not_leading = nullptr);
/// Waits until each partition with a sound copy has a leader.
/// @returns the partitions that have none
[[nodiscard]] std::vector<std::string> wait_for_leaders(admin_api& depot, const adoption_info& told,
                                                        milliseconds within,
                                                        const stop_check& is_stopped);

} // namespace waybill::admin
