// Samples of deleted keys, and the ranges that are made of them.
#include "storage/state_garbage.hpp"

#include "storage/state_codec.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {
namespace {

constexpr std::uint64_t sample_bytes = 256u << 10;
/// Of one range, roughly: a stop waits for one compaction.
constexpr std::uint64_t range_bytes = 16u << 20;
/// Less garbage is left to LevelDB, unless room is short.
constexpr std::uint64_t garbage_bytes_min = 8u << 20;
/// A range may be so many times as large as its garbage, unless the disk is full.
constexpr std::uint64_t rewrite_factor_max = 4;
/// LevelDB merges one file with about ten of the next level.
constexpr std::uint64_t compaction_bytes_max = 32u << 20;
constexpr std::uint64_t memtable_bytes = 4u << 20;
constexpr std::size_t first_deleted_max = 4'096;
constexpr const char* beyond_all_keys = "\xff";

} // namespace

void state_garbage::found(const std::string& key, std::uint64_t bytes) {
  if (found_bytes_ / range_bytes != (found_bytes_ + bytes) / range_bytes)
    borders_.push_back(key);
  found_bytes_ += bytes;
  live_bytes_ += bytes;
}

void state_garbage::stored(const std::string& key, std::uint64_t bytes) {
  live_bytes_ += bytes;
  samples_.erase(key);
  due_.erase(key);
  first_deleted_.erase(key);
}

void state_garbage::deleted(const std::string& key, std::uint64_t bytes) {
  live_bytes_ -= std::min(live_bytes_, bytes);
  static const auto replica_bytes = state_key::of_letters({}, {}).size();
  auto& [first, last] = deleted_[key.substr(0, replica_bytes)];
  if (first.empty() || key < first)
    first = key;
  if (key > last)
    last = key;
  if (first_deleted_.size() < first_deleted_max)
    first_deleted_.insert(key);
  unsampled_bytes_ += bytes;
  if (unsampled_bytes_ < sample_bytes)
    return;
  samples_[key] = std::exchange(unsampled_bytes_, 0);
}

/// Values are compressed on the disk, so garbage can hide behind the live bytes. A full disk is
/// therefore worth one pass in any case.
std::vector<key_range> state_garbage::take_inherited(disk_pressure pressure, const size_of& size) {
  std::vector<key_range> ranges;
  if (borders_.empty())
    return ranges;
  if (!bytes_at_start_)
    bytes_at_start_ = size({"", beyond_all_keys});
  const auto least = pressure == disk_pressure::full
                         ? memtable_bytes
                         : found_bytes_ + found_bytes_ / rewrite_factor_max + garbage_bytes_min;
  if (*bytes_at_start_ < least && !is_hurried_)
    return ranges;
  borders_.emplace_back(beyond_all_keys);
  for (std::size_t i = 1; i < borders_.size(); ++i)
    ranges.push_back({borders_[i - 1], borders_[i]});
  borders_.clear();
  return ranges;
}

void state_garbage::take_all(std::vector<key_range>& ranges) {
  for (auto& [replica, range] : std::exchange(deleted_, {}))
    ranges.push_back(std::move(range));
  for (const auto& [key, bytes] : std::exchange(samples_, {}))
    due_.insert(key);
  due_.merge(std::exchange(first_deleted_, {}));
}

std::vector<key_range> state_garbage::take_due(disk_pressure pressure, const size_of& size) {
  auto ranges = take_inherited(pressure, size);
  if (std::exchange(is_hurried_, false))
    take_all(ranges);
  std::uint64_t total = 0;
  for (const auto& [key, bytes] : samples_)
    total += bytes;
  if (pressure == disk_pressure::none && total < garbage_bytes_min)
    return ranges;
  const auto replica_bytes = state_key::of_letters({}, {}).size();
  for (auto first = samples_.begin(); first != samples_.end();) {
    const auto replica = first->first.substr(0, replica_bytes);
    std::uint64_t garbage = 0;
    auto end = first;
    for (; end != samples_.end() && garbage < range_bytes && end->first.starts_with(replica); ++end)
      garbage += end->second;
    key_range range{first->first, std::prev(end)->first};
    if (pressure == disk_pressure::full || size(range) <= rewrite_factor_max * garbage) {
      ranges.push_back(std::move(range));
      while (first != end)
        due_.insert(std::move(samples_.extract(first++).key()));
    }
    first = end;
  }
  return ranges;
}

std::vector<std::string> state_garbage::take_deleted_in(const key_range& range) {
  const auto first = due_.lower_bound(range.first);
  const auto end = due_.upper_bound(range.last);
  std::vector<std::string> keys{first, end};
  due_.erase(first, end);
  return keys;
}

std::uint64_t state_garbage::room_needed() const {
  return memtable_bytes + std::min(live_bytes_, compaction_bytes_max);
}

} // namespace waybill
