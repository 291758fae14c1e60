// The mean of the samples in one slot, so that a short burst shows whenever it comes. Pure.
#pragma once

#include "actors/figures/summary.hpp"

#include <utility>

namespace waybill {

class slot_mean {
public:
  /// Counts a sample. @returns its share of the mean: 1 if it is the slot's first
  [[nodiscard]] float add(time_slot now) {
    samples_ = std::exchange(slot_, now) == now ? samples_ + 1 : 1;
    return 1.0F / static_cast<float>(samples_);
  }

private:
  time_slot slot_ = 0;
  unsigned samples_ = 0;
};

} // namespace waybill
