// Schedules the background audits. Each partition is audited now and then, its replicas in turn.
// Audits run one at a time, and take at most a tenth of the time. Pure. Source:
// docs/internals/audit.md.
#pragma once

#include "storage/model/types.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace waybill {

/// The schedule of one node, for the partitions that it leads.
class audit_rota {
public:
  using milliseconds = std::chrono::milliseconds; ///< of a clock that never falls
  static constexpr int pause_factor = 9;          ///< a pause is this many times the last audit
  static constexpr int failures_max = 3; ///< in a row for one replica; then people are told
  enum class outcome : std::uint8_t {
    audited,
    absent, ///< the replica is not following now; other alarms report that
    failed
  };

  /// @param interval the least time between two audits of a partition; 0: no audits
  explicit audit_rota(milliseconds interval) : interval_{interval} {}

  void begin(partition_id led, milliseconds now) {
    if (places_.try_emplace(led, place{now}).second)
      waiting_.emplace(now, led);
  }
  void end(partition_id led) {
    if (const auto found = places_.extract(led))
      waiting_.erase({found.mapped().since, led});
  }

  /// When `next` may return a partition; none: never, or not before the current audit is over.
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
  /// The replica whose turn it is. @pre `next` has returned a partition, and `replicas` > 0
  [[nodiscard]] std::size_t turn(std::size_t replicas) const {
    const auto found = places_.find(*audited_);
    return found == places_.end() ? 0 : found->second.turns % replicas;
  }
  /// Ends the audit. A failed audit is repeated before the next replica has its turn.
  /// @returns whether the last try has failed, so that people must be told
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
    milliseconds since; ///< the last audit, or the start of the leadership
    std::size_t turns = 0;
    int failures = 0;
  };
  milliseconds interval_;
  std::map<partition_id, place> places_;
  std::set<std::pair<milliseconds, partition_id>> waiting_; ///< the longest wait comes first
  std::optional<partition_id> audited_;
  milliseconds begun_{}, rest_until_{};
};

} // namespace waybill
