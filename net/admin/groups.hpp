// Groups: as JSON, and the calls about one of them.
#pragma once

#include "net/admin/clients.hpp"

namespace waybill::admin {

[[nodiscard]] json group_json(const std::string& topic, const group_info& group,
                              std::optional<kafka_group_view> kafka = {},
                              std::string kafka_id = {});
[[nodiscard]] json why_json(const std::string& topic, const std::string& group,
                            const group_finding& f);

/// @throws client_error `unknown_group`: the topic has no group of that name; `partition_offline`:
///   a partition that does not answer may know the group
[[nodiscard]] group_info find_group(admin_api& depot, const std::string& topic,
                                    const std::string& group);
/// @throws client_error `partition_offline`, when an absent partition may know the group
[[nodiscard]] bool is_new_group(admin_api& depot, const std::string& topic,
                                const std::string& group);
/// Ends the alarm `unread-dropped`. Reports the count from before the call: messages dropped
/// meanwhile are news.
[[nodiscard]] json see_dropped(admin_api& depot, const std::string& topic,
                               const std::string& group);

/// The table of `why_json`.
[[nodiscard]] const model::table& finding_table();

} // namespace waybill::admin
