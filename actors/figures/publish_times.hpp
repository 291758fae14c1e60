// When messages were published, by their offsets, for as long as somebody may ask how old one is:
// to an eighth of its age, in a few hundred marks. Pure.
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

  /// @param next what comes from here on is told
  explicit publish_times(message_offset next) : marks_{{next, {}}} {}
  /// Messages before `end` are in the log, the last of them published then. @pre neither falls
  void published(message_offset end, wall_time at);
  /// When this message was published, or a little later; none: before all that was told here, or
  /// not yet.
  [[nodiscard]] std::optional<wall_time> of(message_offset offset) const;
  /// Calls with each time that some of these messages were published at, as far as it is known, and
  /// with how many.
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
  std::vector<mark> marks_; ///< ascending; the first one only says where the others begin
};

} // namespace waybill
