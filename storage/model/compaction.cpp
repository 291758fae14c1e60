// Reads the settings of compaction, and finds pieces.
#include "storage/model/compaction.hpp"

#include <algorithm>
#include <charconv>

namespace waybill {
namespace {

template <class Number>
std::optional<Number> setting_number(std::string_view text) {
  Number value{};
  const auto [end, why] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (why != std::errc{} || end != text.data() + text.size() || !(value >= 0))
    return std::nullopt;
  return value;
}

compaction_settings::duration* duration_named(compaction_settings& of, std::string_view name) {
  if (name == "min.compaction.lag.ms")
    return &of.lag_min;
  if (name == "max.compaction.lag.ms")
    return &of.lag_max;
  if (name == "delete.retention.ms")
    return &of.tombstone_keep;
  return name == "segment.ms" ? &of.small_lag_max : nullptr;
}

/// @returns false: the value is not valid
bool take_setting(compaction_settings& into, std::string_view name, std::string_view value) {
  const auto number = setting_number<std::int64_t>(value);
  if (auto* const duration = duration_named(into, name)) {
    if (!number)
      return false;
    *duration = compaction_settings::duration{*number};
  } else if (name == "segment.bytes") {
    if (!number)
      return false;
    into.dirty_bytes_min = std::min(into.dirty_bytes_min, static_cast<std::uint64_t>(*number));
  } else if (name == "min.cleanable.dirty.ratio") {
    const auto ratio = setting_number<double>(value);
    if (!ratio || *ratio > 1)
      return false;
    into.dirty_ratio_min = *ratio;
  }
  return true;
}

} // namespace

bool is_compacted(const kafka_topic_options& topic) {
  const auto policy = topic.configs.find("cleanup.policy");
  if (policy == topic.configs.end())
    return false;
  auto words = ',' + policy->second + ',';
  std::ranges::replace(words, ' ', ',');
  return words.find(",compact,") != std::string::npos;
}

std::optional<compaction_settings> compaction_of(const kafka_topic_options& topic) {
  if (!is_compacted(topic))
    return std::nullopt;
  compaction_settings settings;
  for (const auto& [name, value] : topic.configs)
    if (!take_setting(settings, name, value))
      return std::nullopt;
  return settings;
}

std::span<const piece_summary> pieces_from(std::span<const piece_summary> pieces,
                                           message_offset offset) {
  return {std::ranges::upper_bound(pieces, offset, {},
                                   [](const piece_summary& each) { return each.offsets.end; }),
          pieces.end()};
}

const piece_summary* piece_with(std::span<const piece_summary> pieces, message_offset offset) {
  const auto later = pieces_from(pieces, offset);
  return later.empty() || later.front().offsets.first > offset ? nullptr : later.data();
}

piece_entries::piece_entries(const compaction_state& of) {
  for (const auto& each : of.pieces)
    indexes_.push_back(each.entry);
  std::ranges::sort(indexes_);
}

std::size_t piece_entries::count_in(const index_range& entries) const {
  const auto first = std::ranges::lower_bound(indexes_, entries.first);
  return static_cast<std::size_t>(std::upper_bound(first, indexes_.end(), entries.last) - first);
}

} // namespace waybill
