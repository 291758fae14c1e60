// Which messages of a measurement have arrived. Each must arrive, and duplicates are counted.
#pragma once

#include <cstdint>
#include <vector>

namespace waybill::cli::bench {

/// Messages are numbered from 0 on, in the order in which they were sent.
class arrivals {
public:
  /// @returns whether the message arrives for the first time
  bool add(std::uint64_t number) {
    if (number >= seen_.size())
      seen_.resize(number + 1 + number / 2);
    if (seen_[number]) {
      ++duplicates_;
      return false;
    }
    seen_[number] = true;
    ++count_;
    return true;
  }
  [[nodiscard]] std::uint64_t count() const noexcept { return count_; } ///< distinct messages
  [[nodiscard]] std::uint64_t duplicates() const noexcept { return duplicates_; }
  /// How many of the first `sent` numbers have not arrived. The `unconfirmed` ones do not count,
  /// since nobody knows whether they will arrive.
  [[nodiscard]] std::uint64_t missing(std::uint64_t sent,
                                      const std::vector<std::uint64_t>& unconfirmed) const;

private:
  [[nodiscard]] bool has(std::uint64_t number) const {
    return number < seen_.size() && seen_[number];
  }
  std::vector<bool> seen_;
  std::uint64_t count_ = 0;
  std::uint64_t duplicates_ = 0;
};

} // namespace waybill::cli::bench
