// Decides when another node counts as silent. It goes by bytes, not messages, because a large
// message may be under way for minutes. Pure. Source: docs/internals/replication.md.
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
    stuck   ///< not a byte has left for `patience`, although bytes were waiting
  };

  /// @param patience half of the session's time-out
  link_silence(milliseconds patience, milliseconds now)
      : patience_{patience}, heard_{now}, sent_{now} {}

  void heard(milliseconds now) noexcept { heard_ = now; }
  void sent(milliseconds now) noexcept { sent_ = now; }
  /// Nothing waits to be sent, so nothing is late.
  void idle(milliseconds now) noexcept { idle_ = now; }

  [[nodiscard]] verdict judge(milliseconds now) const noexcept {
    if (now - heard_ > patience_)
      return verdict::silent;
    return now - std::max(sent_, idle_) > patience_ ? verdict::stuck : verdict::fine;
  }
  /// Whether this node must send something, so that the other node does not take it for silent.
  [[nodiscard]] bool owes_sign(milliseconds now) const noexcept { return now >= next_sign(); }
  [[nodiscard]] milliseconds next_sign() const noexcept { return sent_ + patience_ / 4; }

private:
  milliseconds patience_, heard_, sent_, idle_{};
};

} // namespace waybill
