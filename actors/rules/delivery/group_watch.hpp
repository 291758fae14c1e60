// Watches a group in one partition: whether it is stuck, and whether its dead letters grow. People
// are told once, even if the figures waver. Pure. Source: docs/alarms.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace waybill {

/// A group is stuck when every look for `after` found due messages, and none was settled in that
/// time. Due means ready or with a consumer; a delayed message is not due. Settled means
/// acknowledged, dead, or passed by a seek. The group is no longer stuck once a message is settled
/// or none is due.
class stuck_watch {
public:
  using milliseconds = std::chrono::milliseconds;
  struct figures {
    std::uint64_t settled = 0;   ///< ever, in any way; changes with each settled message
    std::uint64_t unsettled = 0; ///< now
    std::uint64_t due = 0;       ///< of the unsettled messages
  };

  /// `after` 0: never.
  explicit stuck_watch(milliseconds after) : after_{after} {}

  /// @returns whether `is_stuck` has changed
  bool look(const figures& seen, milliseconds now) {
    if (!since_ || seen.settled != settled_ || seen.due == 0)
      since_ = now;
    if (seen.due == 0)
      since_.reset();
    settled_ = seen.settled;
    const bool stuck = after_.count() > 0 && since_ && now - *since_ >= after_;
    // A delayed message may become due unannounced, so look several times within `after`.
    next_ = seen.unsettled == 0 || after_.count() == 0 ? std::nullopt
            : since_ && !stuck                         ? std::optional{*since_ + after_}
                               : std::optional{now + std::max(after_ / 4, milliseconds{1})};
    return std::exchange(stuck_, stuck) != stuck;
  }
  [[nodiscard]] bool is_stuck() const noexcept { return stuck_; }
  /// The latest time for the next look.
  [[nodiscard]] std::optional<milliseconds> next() const noexcept { return next_; }
  /// Since when the group is stuck, as far as the looks show. @pre `is_stuck()`
  [[nodiscard]] milliseconds since() const { return *since_; }
  /// How long messages have been due while none was settled. @param settled as in `figures`, now
  [[nodiscard]] milliseconds waited(std::uint64_t settled, milliseconds now) const {
    return since_ && settled == settled_ ? now - *since_ : milliseconds{0};
  }

private:
  milliseconds after_;
  std::uint64_t settled_ = 0;
  std::optional<milliseconds> since_, next_;
  bool stuck_ = false;
};

/// Estimates from the last looks how many messages arrive and are settled a second.
class pace_watch {
public:
  using milliseconds = std::chrono::milliseconds;
  struct pace {
    double coming = 0, settled = 0;
  };

  /// `settled`: ever; `unsettled`: now.
  void look(std::uint64_t settled, std::uint64_t unsettled, milliseconds now) {
    if (last_ && now - last_->at < apart)
      return;
    before_ = last_;
    last_ = {now, settled, settled + unsettled};
  }
  /// None: there is no recent look.
  [[nodiscard]] std::optional<pace> at(std::uint64_t settled, std::uint64_t unsettled,
                                       milliseconds now) const {
    const auto& from = last_ && now - last_->at < apart ? before_ : last_;
    if (!from || now - from->at < apart || now - from->at > longest)
      return std::nullopt;
    const auto seconds = std::chrono::duration<double>{now - from->at}.count();
    const auto rate = [seconds](std::uint64_t is, std::uint64_t was) {
      return static_cast<double>(is - std::min(is, was)) / seconds;
    };
    return pace{rate(settled + unsettled, from->arrived), rate(settled, from->settled)};
  }

private:
  static constexpr milliseconds apart{5'000}, longest{120'000};
  struct sample {
    milliseconds at{};
    std::uint64_t settled = 0, arrived = 0;
  };
  std::optional<sample> last_, before_;
};

/// Watches messages that retention dropped unread and that no person has noted yet. People are told
/// of the first, and again when the number has doubled.
class dropped_watch {
public:
  enum class news : std::uint8_t { none, first, more };
  /// @returns the news to announce
  news look(std::uint64_t unknown) {
    const auto told = std::exchange(told_, std::min(told_, unknown));
    if (unknown == 0 || unknown / 2 < told)
      return news::none;
    told_ = unknown;
    return told == 0 ? news::first : news::more;
  }

private:
  std::uint64_t told_ = 0;
};

/// Dead letters grow when their number is `most` above its lowest point since a person last looked.
/// The growth ends when a person looks, or below seven tenths of `most`.
class growth_watch {
public:
  /// `most` 0: never.
  explicit growth_watch(std::uint64_t most) : most_{most} {}

  /// @returns whether `is_growing` has changed
  bool look(std::uint64_t held) {
    seen_ = std::min(seen_, held);
    more_ = held - seen_;
    const bool growing = most_ > 0 && (growing_ ? more_ * 10 >= most_ * 7 : more_ >= most_);
    return std::exchange(growing_, growing) != growing;
  }
  /// A person has looked at the dead letters. @returns as `look`
  bool looked(std::uint64_t held) {
    seen_ = held;
    return look(held);
  }
  [[nodiscard]] bool is_growing() const noexcept { return growing_; }
  [[nodiscard]] std::uint64_t more() const noexcept { return more_; }
  /// At the last look.
  [[nodiscard]] std::uint64_t held() const noexcept { return seen_ + more_; }

private:
  std::uint64_t most_;
  std::uint64_t seen_ = 0; ///< 0 until a person looks: all dead letters are new
  std::uint64_t more_ = 0;
  bool growing_ = false;
};

} // namespace waybill
