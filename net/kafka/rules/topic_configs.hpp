// Kafka's topic settings: which are valid, what they mean for Waybill's retention, and how a topic
// is described. Source: docs/kafka.md.
#pragma once

#include "config/limits.hpp"
#include "net/kafka/rules/errors.hpp"
#include "net/kafka/rules/known_configs.hpp"
#include "storage/model/records.hpp"

#include <span>

namespace waybill::kafka {

using config_map = std::map<std::string, std::string>;

inline constexpr milliseconds keep_for_ever = std::chrono::days{100 * 365};

struct config_change {
  /// Numbers are on the wire. The last two are for lists with commas.
  enum class operation : std::int8_t { set, remove, append, subtract };
  std::string_view name{};
  operation what = operation::set;
  std::optional<std::string_view> value{}; ///< setting none removes
};

/// After a failure `configs` may be half changed.
[[nodiscard]] status apply_changes(config_map& configs, std::span<const config_change> changes);
/// @pre here and below, `configs` has passed `apply_changes`
[[nodiscard]] retention_settings retention_of(const config_map& configs,
                                              const kafka_limits& defaults);
/// For a new topic, whose settings tools take from another's description. There `retention.ms=0`
/// says that committed records are released, so it is removed from `configs` and drops nothing.
[[nodiscard]] retention_settings retention_at_creation(config_map& configs,
                                                       const kafka_limits& defaults);
/// Whether the cleanup policy is compaction alone, so that retention deletes nothing.
[[nodiscard]] bool is_kept_whole(const config_map& configs);
/// 0: not set.
[[nodiscard]] std::uint32_t min_in_sync_of(const config_map& configs);
/// Whether the node sets the timestamps of records.
[[nodiscard]] bool has_append_time(const config_map& configs);
/// Of a batch as it is sent; none: the topic has no valid one.
[[nodiscard]] std::optional<std::uint64_t> max_message_bytes_of(const config_map& configs);

struct described_config {
  /// Numbers are on the wire.
  enum class origin : std::int8_t { topic = 1, node = 4, by_default = 5 };
  std::string name, value;
  origin source = origin::by_default;
  config_type type = config_type::unknown;
  /// The broker's setting that applies without this one, and its value; empty: there is none.
  std::string_view fallback_name{};
  std::string fallback{};
};
/// What is in effect goes before what was set: other protocols change a topic's retention too.
[[nodiscard]] std::vector<described_config> describe_topic_configs(const config_map& configs,
                                                                   retention_settings retention,
                                                                   std::uint32_t min_in_sync,
                                                                   const limits& bounds);

/// AlterConfigs removes the settings that it does not name, and IncrementalAlterConfigs keeps them.
enum class alteration : std::uint8_t { replacing, incremental };

struct topic_settings {
  const config_map& configs;
  retention_settings retention;
  std::uint32_t min_in_sync = 1;
};
/// What is absent stays as it is.
struct planned_alteration {
  status outcome{};
  std::map<std::string, std::optional<std::string>> configs{}; ///< without a value: removed
  std::optional<milliseconds> keep{}, age{};
  std::optional<std::uint64_t> bytes{};
};
/// A retention that is sent as it is described changes nothing. Nor do the other described settings
/// that come with such a `retention.ms`.
[[nodiscard]] planned_alteration plan_alteration(const topic_settings& now, alteration how,
                                                 std::span<const config_change> changes,
                                                 const limits& bounds);

} // namespace waybill::kafka
