// Where the group of a broadcast instance starts in a partition that lacks it. A partition may have
// been without a leader when the instance began, and must then start at that time, not at its end.
// The instance may have begun in an earlier subscription, as each take over HTTP is one. So all
// leaders are first asked for the group, and those that have it tell its age. Pure.
#pragma once

#include "actors/rules/serving/requests.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace waybill {

/// For one subscription. Times are steady ones.
class broadcast_start {
public:
  explicit broadcast_start(std::size_t partitions) : presences_(partitions) {}
  void add_partitions(std::size_t count) { presences_.resize(count); }

  /// Completes the request to a partition's leader.
  void prepare(std::uint32_t partition, join_request& request, milliseconds now) {
    auto& state = presences_[partition];
    request.needs_group = is_asking_;
    if (state == presence::joined)
      return; // it can only have expired since, which is a gap
    state = is_asking_ ? presence::asked : presence::unknown;
    if (!is_asking_ && since_)
      request.start_ago = now - *since_;
  }

  void joined(std::uint32_t partition, const join_result& answer, milliseconds now) {
    presences_[partition] = presence::joined;
    if (!answer.created)
      began(now - answer.age);
  }
  void is_missing(std::uint32_t partition) { presences_[partition] = presence::missing; }
  void lost_leader(std::uint32_t partition) {
    if (presences_[partition] != presence::joined)
      presences_[partition] = presence::unknown;
  }
  /// The instance gets everything from this time on, at least.
  void began(milliseconds at) { since_ = std::min(since_.value_or(at), at); }

  [[nodiscard]] bool awaits_answers() const { return has(presence::asked); }
  /// Whether some partition has not had the group yet.
  [[nodiscard]] bool is_incomplete() const { return has(presence::unknown); }
  /// From now on a request creates the group. @returns the partitions that wait for that
  [[nodiscard]] std::vector<std::uint32_t> stop_asking() {
    is_asking_ = false;
    std::vector<std::uint32_t> missing;
    for (std::uint32_t partition = 0; partition < presences_.size(); ++partition)
      if (presences_[partition] == presence::missing)
        missing.push_back(partition);
    return missing;
  }

private:
  enum class presence : std::uint8_t { unknown, asked, missing, joined };
  [[nodiscard]] bool has(presence which) const {
    return std::ranges::find(presences_, which) != presences_.end();
  }

  std::vector<presence> presences_; ///< by partition
  std::optional<milliseconds> since_;
  bool is_asking_ = true;
};

} // namespace waybill
