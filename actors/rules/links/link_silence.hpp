// When another node counts as silent: by bytes, and not by messages, for a large message may be
// under way for minutes. Pure. Source: docs/design.md, section 4 ("Links between nodes").
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace waybill {

using std::chrono::milliseconds;

class link_silence {
public:
  enum class verdict : std::uint8_t {
    fine,
    silent, ///< not a byte has come for `patience`
    stuck   ///< not a byte has gone for so long, although there was one to send
  };

  /// @param patience half of the session's time-out
  link_silence(milliseconds patience, milliseconds now)
      : patience_{patience}, heard_{now}, sent_{now} {}

  void heard(milliseconds now) noexcept { heard_ = now; }
  void sent(milliseconds now) noexcept { sent_ = now; }
  /// There is nothing to send: so none of it is late.
  void idle(milliseconds now) noexcept { idle_ = now; }

  [[nodiscard]] verdict judge(milliseconds now) const noexcept {
    if (now - heard_ > patience_)
      return verdict::silent;
    return now - std::max(sent_, idle_) > patience_ ? verdict::stuck : verdict::fine;
  }
  /// Whether the other one has to hear something, so that it does not take this one for silent.
  [[nodiscard]] bool owes_sign(milliseconds now) const noexcept { return now >= next_sign(); }
  [[nodiscard]] milliseconds next_sign() const noexcept { return sent_ + patience_ / 4; }

private:
  milliseconds patience_, heard_, sent_, idle_{};
};

} // namespace waybill
