// When messages were published, by offset, for as long as their age may be asked for. Exact to an
// eighth of the age, in a few hundred marks. Pure.
#pragma once

#include "storage/model/types.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

namespace waybill {

class publish_times {
public:
  static constexpr std::size_t marks_max = 512;

  /// @param next the first offset that `published` will report
  explicit publish_times(message_offset next) : marks_{{next, {}}} {}
  /// The messages before `end` are in the log, the last of them published at `at`. @pre neither
  /// falls
  void published(message_offset end, wall_time at);
  /// When this message was published, or a little later. None: it lies before all known messages,
  /// or is not published yet.
  [[nodiscard]] std::optional<wall_time> of(message_offset offset) const;
  /// Calls `call` with each known publish time of these messages, and with their number at that
  /// time.
  template <class Call>
  void each(offset_range messages, Call call) const {
    auto next = std::max(messages.first, marks_.front().end);
    for (auto at = behind(next); at != marks_.end() && next < messages.end; ++at) {
      const auto end = std::min(at->end, messages.end);
      call(at->at, end.value - next.value);
      next = end;
    }
  }
  [[nodiscard]] std::size_t size() const noexcept { return marks_.size(); }

private:
  struct mark {
    message_offset end;
    wall_time at{};
  };
  void thin_out();
  /// The first mark that this message lies before.
  [[nodiscard]] std::vector<mark>::const_iterator behind(message_offset offset) const {
    return std::ranges::upper_bound(marks_, offset, {}, &mark::end);
  }
  std::vector<mark> marks_; ///< ascending; the first only says where the rest begin
};

} // namespace waybill
