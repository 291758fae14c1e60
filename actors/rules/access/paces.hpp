// Slows down clients that guess secrets or exceed their bytes a second. Pure; times come from a
// steady clock.
#pragma once

#include "config/ip_network.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

namespace waybill {

using std::chrono::milliseconds;

/// After five wrong logins within a minute an address waits 2 s, 4 s, … 60 s before it may try that
/// user again. Other addresses do not wait, so nobody can lock a user out.
class login_pace {
public:
  /// The client, and the user or token that it tries.
  using guesser = std::pair<ip_network, std::string>;
  static constexpr std::size_t guessers_max = 100'000;

  /// The guesser's remaining wait; 0: it may try now.
  [[nodiscard]] milliseconds wait_of(const guesser& who, milliseconds now) const {
    const auto found = guessers_.find(who);
    return found == guessers_.end() ? milliseconds{0}
                                    : std::max(found->second.again - now, milliseconds{0});
  }

  /// A password counts as wrong from its arrival; otherwise many could be tried at once. The same
  /// password counts only once until it is answered.
  /// @param mark stands for the password
  void trying(const guesser& who, const std::string& mark, milliseconds now) {
    auto& known = tries_of(who, now);
    if (known.unanswered.insert(mark).second)
      known.wait_from(now, known.wrong + 1);
  }
  /// @param mark as for `trying`; empty: the login had no password
  void failed(const guesser& who, milliseconds now, const std::string& mark = {}) {
    auto& known = tries_of(who, now);
    known.wait_from(now, known.unanswered.erase(mark) > 0 ? known.wrong : known.wrong + 1);
  }
  void succeeded(const guesser& who) { guessers_.erase(who); }
  /// Forgets guessers that have been quiet.
  void tidy(milliseconds now) {
    std::erase_if(guessers_, [now](const auto& each) { return now - each.second.again >= memory; });
  }

private:
  static constexpr unsigned tries_free = 5;
  static constexpr milliseconds memory{60'000};
  struct tries {
    unsigned wrong = 0;
    milliseconds again{}; ///< the earliest time of the next try
    std::set<std::string> unanswered{};

    void wait_from(milliseconds now, unsigned count) {
      wrong = count;
      again = now;
      if (wrong >= tries_free)
        again += std::min(milliseconds{2'000} * (1 << std::min(wrong - tries_free, 5u)), memory);
    }
  };
  tries& tries_of(const guesser& who, milliseconds now) {
    if (guessers_.size() >= guessers_max)
      guessers_.erase(guessers_.begin());
    auto& known = guessers_[who];
    if (now - known.again >= memory)
      known = tries{};
    return known;
  }

  std::map<guesser, tries> guessers_;
};

/// Limits bytes a second, and allows a burst of one second's worth.
class byte_pace {
public:
  /// Below the 10 s that a producer allows for a send.
  static constexpr milliseconds wait_max{8'000};

  /// Counts bytes that pass. @returns `wait` @pre `per_second` is not 0
  milliseconds charge(std::uint64_t bytes, std::uint64_t per_second, milliseconds now) {
    const std::chrono::duration<double> cost{static_cast<double>(bytes) /
                                             static_cast<double>(per_second)};
    level_at_ = std::min<span>(std::max<span>(level_at_, now - std::chrono::seconds{1}) + cost,
                               now + debt_max);
    return wait(now);
  }
  /// The time until the bytes are paid for; at most `wait_max`.
  [[nodiscard]] milliseconds wait(milliseconds now) const {
    return std::clamp(std::chrono::ceil<milliseconds>(level_at_ - now), milliseconds{0}, wait_max);
  }

private:
  using span = std::chrono::duration<double, std::milli>;
  static constexpr std::chrono::seconds debt_max{60};
  span level_at_{0};
};

} // namespace waybill
