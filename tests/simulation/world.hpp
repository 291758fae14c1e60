// Virtual time, chance out of one seed, and the words of what happened: what every history is made
// of. The same seed gives the same history, bit for bit.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <functional>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

namespace waybill::simulation {

using std::chrono::milliseconds;

/// A promise was broken; what it says is which.
struct broken : std::runtime_error {
  using std::runtime_error::runtime_error;
};
inline void demand(bool condition, const char* otherwise) {
  if (!condition)
    throw broken{otherwise};
}
/// @param rules have `check_invariants`
template <class Rules>
void demand_invariants(const Rules& rules) {
  if (const auto violation = rules.check_invariants())
    throw broken{*violation};
}

class world {
public:
  enum class telling : std::uint8_t { nothing, everything };
  world(std::uint64_t seed, telling how) : random_{seed}, told_{how} {}

  [[nodiscard]] milliseconds now() const noexcept { return now_; }
  /// 0 .. n - 1.
  std::uint64_t below(std::uint64_t n) { return random_() % n; }
  bool chance(std::uint64_t per_mille) { return per_mille > 0 && below(1'000) < per_mille; }
  std::uint64_t draw_number() { return random_(); }
  /// 0 .. 1.
  double draw() { return static_cast<double>(below(1'001)) / 1'000; }

  void after(milliseconds delay, std::function<void()> what);
  /// Lets happen what is due until then, in its order; stops early when `is_over` says so.
  void pass(milliseconds until, const std::function<bool()>& is_over);

  /// A line of the trace, printed at once: what comes next may end this process. `words()` is
  /// called only if somebody wants to read it.
  template <class Words>
  void tell(Words words) {
    if (told_ == telling::everything)
      print(words());
  }

private:
  struct event {
    milliseconds when;
    std::uint64_t order;
    std::function<void()> what;
  };
  struct is_later {
    bool operator()(const event& a, const event& b) const {
      return a.when != b.when ? a.when > b.when : a.order > b.order;
    }
  };
  void print(const std::string& words) const;

  std::mt19937_64 random_;
  telling told_;
  milliseconds now_{};
  std::uint64_t events_ = 0;
  std::vector<event> queue_; ///< a heap
};

} // namespace waybill::simulation
