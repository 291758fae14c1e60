// What the gateway tells a producer session about one batch. It travels in the two batch numbers of
// a publish, which Kafka's batches do not need.
#pragma once

#include "storage/model/types.hpp"

namespace waybill::kafka {

struct batch_options {
  std::chrono::milliseconds wait_max{}; ///< for room at the leader
  std::int64_t append_time = 0;         ///< replaces the records' timestamps; 0: they stay
  /// The producer has no earlier batch left, so the leader may take this one as its first.
  bool is_lowest = false;
  bool needs_keys = false; ///< the topic is compacted

  [[nodiscard]] batch_number number() const {
    return {static_cast<std::uint64_t>(wait_max.count()) << 2U | (needs_keys ? 2U : 0U) |
            (is_lowest ? 1U : 0U)};
  }
  [[nodiscard]] batch_number previous() const { return {static_cast<std::uint64_t>(append_time)}; }
  [[nodiscard]] static batch_options from(batch_number number, batch_number previous) {
    return {std::chrono::milliseconds{number.value >> 2U},
            static_cast<std::int64_t>(previous.value), (number.value & 1U) != 0,
            (number.value & 2U) != 0};
  }
};

} // namespace waybill::kafka
