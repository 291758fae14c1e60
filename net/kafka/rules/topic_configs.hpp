// A topic's settings as Kafka's clients change and see them. What they mean is in
// storage/model/topic_settings.hpp. Source: docs/kafka.md.
#pragma once

#include "config/limits.hpp"
#include "net/kafka/rules/errors.hpp"
#include "storage/model/topic_settings.hpp"

#include <span>

namespace waybill::kafka {

struct config_change {
  /// Numbers are on the wire. The last two are for lists with commas.
  enum class operation : std::int8_t { set, remove, append, subtract };
  std::string_view name{};
  operation what = operation::set;
  std::optional<std::string_view> value{}; ///< setting none removes
};

/// AlterConfigs removes the settings that it does not name, and IncrementalAlterConfigs keeps them.
enum class alteration : std::uint8_t { replacing, incremental };

/// The change for the node, and what it will make of that.
struct planned_settings {
  status outcome{};
  settings_change change{};
  topic_settings settings{};
};
/// With the node's defaults for topics that Kafka's clients create.
[[nodiscard]] planned_settings plan_creation(std::span<const config_change> changes,
                                             settings_form form, const limits& bounds);
[[nodiscard]] planned_settings plan_alteration(const topic_settings& now,
                                               const topic_traits& traits, alteration how,
                                               std::span<const config_change> changes);

/// Numbers are on the wire.
enum class config_type : std::int8_t {
  unknown = 0,
  boolean = 1,
  text = 2,
  int32 = 3,
  int16 = 4,
  int64 = 5,
  fraction = 6,
  list = 7
};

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
/// By name. Written to any topic, all of them together give it this one's behaviour.
[[nodiscard]] std::vector<described_config> describe_topic_configs(const topic_settings& settings,
                                                                   const topic_traits& traits,
                                                                   const limits& bounds);

/// What a topic's settings ask of a producer's batch.
struct batch_rules {
  bool has_append_time = false; ///< the node sets the timestamps of records
  bool needs_keys = false;
  std::uint64_t bytes_max = UINT64_MAX; ///< as it is sent
  /// How far a record's timestamp may be from the node's clock.
  milliseconds before_max = milliseconds::max(), after_max = milliseconds::max();
};
[[nodiscard]] batch_rules batch_rules_of(const kafka_topic_options& topic);
/// A malformed batch passes, since its conversion refuses it.
/// @param plain_bytes_max of the batch without compression
[[nodiscard]] status check_timestamps(std::string_view record_batch, const batch_rules& rules,
                                      wall_time now, std::size_t plain_bytes_max);

} // namespace waybill::kafka
