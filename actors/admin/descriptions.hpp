// Gathers what the leaders say of a topic's partitions.
#pragma once

#include "actors/admin/exchange.hpp"

namespace waybill {

/// Never fails: a partition without a leader or an answer shows as offline, with the reason. Groups
/// that the caller may not see are left out.
/// Leaders also move in a healthy cluster. So while a partition's in-sync replicas are all
/// reachable, its next leader is awaited until `short_timeout` after the last one's end.
void describe_topics(const admin_exchange& exchange, std::span<const topic_view* const> topics,
                     std::function<void(std::vector<topic_details>)> then);
/// Likewise for one topic, which is looked up first.
void describe_topic(const admin_exchange& exchange, const std::string& topic,
                    std::function<void(topic_details)> then);

} // namespace waybill
