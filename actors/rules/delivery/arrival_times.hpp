// Since when a leader has had its messages, by its monotonic clock. A message is at least that old,
// so durations end even if the wall clock was ahead of its present time when they began. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"

#include <algorithm>
#include <vector>

namespace waybill {

class arrival_times {
public:
  static constexpr std::size_t samples_max = 512;

  /// The log has the messages before `end`. @pre neither argument is below that of the last call
  void note(message_offset end, milliseconds steady) {
    if (!samples_.empty() && end <= samples_.back().end)
      return;
    if (!samples_.empty() && samples_.back().at == steady)
      samples_.pop_back();
    samples_.push_back({end, steady});
    if (samples_.size() > samples_max)
      thin_out(steady);
  }

  /// Too low by up to an eighth; 0 for a message that was not noted.
  [[nodiscard]] milliseconds age_of(message_offset offset, milliseconds steady) const {
    const auto found = std::ranges::upper_bound(samples_, offset, {}, &sample::end);
    return found == samples_.end() ? milliseconds{} : steady - found->at;
  }
  /// The end of the messages that have this age, or a higher one.
  [[nodiscard]] message_offset older_than(milliseconds age, milliseconds steady) const {
    const auto younger = std::ranges::upper_bound(samples_, steady - age, {}, &sample::at);
    return younger == samples_.begin() ? message_offset{} : std::prev(younger)->end;
  }

  /// How long it is until a time of a message; not above 0: it has come.
  /// @param duration after the publish, if the time was given so; else 0
  [[nodiscard]] milliseconds until(message_offset offset, wall_time at, milliseconds duration,
                                   const moment& now) const {
    const auto by_clock = at - now.clock();
    return duration == milliseconds{} ? by_clock
                                      : std::min(by_clock, duration - age_of(offset, now.steady));
  }
  [[nodiscard]] milliseconds until_due(message_offset offset, const message_times& times,
                                       const moment& now) const {
    return times.not_before == wall_time{} ? milliseconds{}
                                           : until(offset, times.not_before, times.delay, now);
  }
  /// @pre the message expires
  [[nodiscard]] milliseconds until_expiry(message_offset offset, const message_times& times,
                                          const moment& now) const {
    return until(offset, times.expires, times.time_to_live, now);
  }

private:
  struct sample {
    message_offset end;
    milliseconds at;
  };

  /// Without their sample, messages count as having arrived at the next one.
  void thin_out(milliseconds steady) {
    std::vector<sample> kept{samples_.back()};
    for (auto at = samples_.size() - 2; at > 0; --at)
      if (const auto next = kept.back().at; next - samples_[at - 1].at > (steady - next) / 8)
        kept.push_back(samples_[at]);
    kept.push_back(samples_.front());
    samples_.assign(kept.rbegin(), kept.rend());
  }

  std::vector<sample> samples_; ///< ascending
};

} // namespace waybill
