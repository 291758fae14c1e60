// Adds up what the leaders of a topic's partitions say of one group.
#pragma once

#include "actors/messages.hpp"

#include <algorithm>
#include <optional>

namespace waybill {

class count_sum {
public:
  explicit count_sum(std::size_t partitions) : left_{partitions} {
    sum_.unused_for = milliseconds::max();
  }

  /// @returns the sum or the first failure, once every partition has answered
  [[nodiscard]] std::optional<client_answer> add(const result<group_count>& one) {
    if (one) {
      sum_.ready += one->ready;
      sum_.unsettled += one->unsettled;
      sum_.dead_held += one->dead_held;
      sum_.receiving = std::max(sum_.receiving, one->receiving); // each joins every partition
      sum_.unused_for = std::min(sum_.unused_for, one->unused_for);
      sum_.is_closed = sum_.is_closed || one->is_closed;
    } else if (!failed_) {
      failed_ = one.error();
    }
    if (--left_ > 0)
      return std::nullopt;
    return failed_ ? client_answer{*failed_} : client_answer{sum_};
  }

private:
  std::size_t left_;
  group_count sum_;
  std::optional<failure> failed_;
};

} // namespace waybill
