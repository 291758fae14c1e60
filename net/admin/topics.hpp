// Topics, their partitions and their backlog: as JSON, and the calls that change them.
#pragma once

#include "net/admin/operation.hpp"
#include "storage/model/topic_settings.hpp"

namespace waybill::admin {

using model::held_messages;
/// How many nodes keep the first partition.
[[nodiscard]] std::size_t first_replicas(const topic_info& topic);
/// The highest age that a waiting message will have when it becomes due.
[[nodiscard]] milliseconds longest_wait(const topic_info& topic);
/// Whether retention by age takes messages before they are due.
[[nodiscard]] bool takes_early(const topic_info& topic);

struct partition_details {
  std::string_view topic;
  const partition_info* partition = nullptr;
};
WAYBILL_HAS_TABLE(partition_details);

[[nodiscard]] json topic_json(const topic_info& topic);
[[nodiscard]] json partition_json(const std::string& topic, const partition_info& p);
/// The answer of `topic create`.
[[nodiscard]] json created_json(const topic_info& topic);

/// A group's backlog, over all partitions.
struct backlog_line {
  std::string topic;
  group_backlog group;
};
WAYBILL_HAS_TABLE(backlog_line);
/// The group whose oldest message has waited longest comes first.
void sort_backlog(std::vector<backlog_line>& lines);
[[nodiscard]] json backlog_json(const backlog_line& line);

/// As they are stored.
[[nodiscard]] topic_settings settings_of_topic(const topic_info& topic);
/// What the node will make of a change, as far as a client can tell.
/// @errors as `changed_settings`
[[nodiscard]] result<topic_settings> expected_settings(const topic_settings& before,
                                                       const setting_texts& change);
/// As options take it: `1h`, `default`.
[[nodiscard]] std::string shown_setting(const setting_row& row, const std::string& text);

struct topic_change {
  setting_texts settings{};
  replication_choice kept{}; ///< `replicas` 0: unchanged
  growth_options growth{};   ///< `partitions` 0: unchanged
  bool dry_run = false;
  [[nodiscard]] bool is_empty() const {
    return settings.empty() && kept.replicas == 0 && growth.partitions == 0;
  }
};
/// The partitions that a key has had in the topic, the current one first.
[[nodiscard]] std::vector<std::uint32_t> partitions_of_key(const topic_info& topic,
                                                           std::string_view key);
/// @returns the topic afterwards
[[nodiscard]] topic_info change_topic(admin_api& depot, const std::string& name,
                                      const topic_change& change);
[[nodiscard]] json release_producer(admin_api& depot, const std::string& topic,
                                    const std::string& producer);
/// @throws client_error `unknown_partition`
[[nodiscard]] partition_info find_partition(admin_api& depot, const std::string& name,
                                            std::uint32_t number);

/// Of all partitions together.
[[nodiscard]] history_info history_of_topic(const topic_info& topic);

} // namespace waybill::admin
