// When the books of which partition are checked without anybody asking: each one now and then, each
// of its replicas in turn, one at a time, and in all at most a tenth of the time. Pure. Source:
// docs/design.md, section 7.
#pragma once

#include "storage/model/types.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace waybill {

/// Of one node, for the partitions that it leads.
class audit_rota {
public:
  using milliseconds = std::chrono::milliseconds; ///< of a clock that never falls
  static constexpr int pause_factor = 9; ///< a pause is so many times as long as the audit before
  static constexpr int failures_max = 3; ///< in a row, of one replica: then people are told
  enum class outcome : std::uint8_t {
    audited,
    absent, ///< the replica does not follow now: others tell that
    failed
  };

  /// @param interval from one audit of a partition to the next, at the least; 0: there are none
  explicit audit_rota(milliseconds interval) : interval_{interval} {}

  void begin(partition_id led, milliseconds now) {
    if (places_.try_emplace(led, place{now}).second)
      waiting_.emplace(now, led);
  }
  void end(partition_id led) {
    if (const auto found = places_.extract(led))
      waiting_.erase({found.mapped().since, led});
  }

  /// When `next` may have something; none: never, or not before the audit under way is over.
  [[nodiscard]] std::optional<milliseconds> due() const {
    if (interval_ <= milliseconds{0} || places_.empty() || audited_)
      return std::nullopt;
    return std::max(rest_until_, waiting_.begin()->first + interval_);
  }
  /// The partition to be audited now: the one that has waited the longest.
  [[nodiscard]] std::optional<partition_id> next(milliseconds now) {
    if (const auto when = due(); !when || *when > now)
      return std::nullopt;
    audited_ = waiting_.begin()->second;
    begun_ = now;
    return audited_;
  }
  /// Which of so many replicas of that partition. @pre `next` has answered one, and `replicas` > 0
  [[nodiscard]] std::size_t turn(std::size_t replicas) const {
    const auto found = places_.find(*audited_);
    return found == places_.end() ? 0 : found->second.turns % replicas;
  }
  /// The audit is over. One that failed is made again before the next replica has its turn.
  /// @returns whether that was the last time, and people must know
  bool done(milliseconds now, outcome how = outcome::audited) {
    const auto found = audited_ ? places_.find(*audited_) : places_.end();
    audited_.reset();
    rest_until_ = now + pause_factor * (now - begun_);
    if (found == places_.end())
      return false;
    auto& [since, turns, failures] = found->second;
    waiting_.erase({since, found->first});
    waiting_.emplace(since = now, found->first);
    if (how == outcome::failed && ++failures < failures_max)
      return false;
    ++turns;
    failures = 0;
    return how == outcome::failed;
  }

private:
  struct place {
    milliseconds since; ///< the last audit, or the beginning of the lead
    std::size_t turns = 0;
    int failures = 0;
  };
  milliseconds interval_;
  std::map<partition_id, place> places_;
  std::set<std::pair<milliseconds, partition_id>> waiting_; ///< since when: the longest comes first
  std::optional<partition_id> audited_;
  milliseconds begun_{}, rest_until_{};
};

} // namespace waybill
