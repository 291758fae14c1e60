// How many messages a consumer asks its node for: no more than it works off in a moment. Messages
// not yet begun thus stay at the node, for other consumers. Pure; the library keeps the pace under
// its lock.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace waybill::client_parts {

class credit_pace {
public:
  /// The time between two looks, and the most work that may wait for a consumer.
  static constexpr std::chrono::milliseconds span{500};
  static constexpr std::uint32_t first = 16; ///< before anything is known

  /// `allowed`: by the caller. `workers`: handlers at once.
  credit_pace(std::uint32_t allowed, std::uint32_t workers)
      : allowed_{allowed}, most_{allowed}, workers_{workers}, asked_{std::min(allowed, first)} {}

  [[nodiscard]] std::uint32_t asked() const noexcept { return asked_; }

  /// A subscription begins. A credit below the number of partitions rotates among them, which is
  /// slow when they are many. @returns whether to ask for another credit
  bool reads(std::uint32_t partitions) {
    most_ = allowed_; // a refusal came from the previous subscription
    idle_ = std::max(partitions, 1u) - 1;
    least_ = partitions > first ? std::min(most_, partitions) : 1;
    const bool is_less = asked_ < least_;
    asked_ = std::max(asked_, least_);
    return is_less;
  }

  /// A caller waits for a message while the consumer has `unsettled` ones. If these use up the
  /// credit, the node gives no more. Each empty partition keeps one credit, and a slow partition
  /// twice what it has out. @returns as `reads`
  bool ran_dry(std::uint64_t unsettled) {
    const auto within_reach = asked_ - std::min(asked_ - 1, idle_);
    if (asked_ == most_ || 2 * unsettled < within_reach)
      return false;
    asked_ = asked_ > most_ / 2 ? most_ : 2 * asked_;
    is_lowered_ = false;
    return true;
  }

  /// No caller has taken a message for long. @returns whether to ask for less
  bool rests() {
    const bool is_more = asked_ > least_;
    asked_ = std::min(asked_, least_);
    return is_more;
  }

  /// The node refused the credit: half may do.
  void refused() noexcept { most_ = asked_ = std::max(asked_ / 2, 1u); }

  /// The decision, each `span`, on messages that wait for a worker. Credit is lowered before any
  /// message goes back, so that no later message is on its way to overtake it.
  struct advice {
    bool asks_for_less = false;
    std::size_t back = 0; ///< how many of the last waiting messages go back
  };
  [[nodiscard]] advice look(std::size_t waiting, std::uint64_t taken, std::uint64_t in_hand) {
    // A caller with nothing in hand is away, not slow. One with more than its workers gathers a
    // batch.
    const bool is_work = in_hand > 0 && in_hand <= workers_;
    if (!is_work || waiting <= 2 * taken || waiting < least_) {
      is_lowered_ = false;
      return {};
    }
    if (std::exchange(is_lowered_, true))
      return {false, static_cast<std::size_t>(waiting - taken)};
    asked_ = static_cast<std::uint32_t>(
        std::clamp<std::uint64_t>(in_hand + taken, least_, std::max(asked_, least_)));
    return {true, 0};
  }

private:
  std::uint32_t allowed_;
  std::uint32_t most_; ///< allowed by the node too, as far as known
  std::uint32_t workers_;
  std::uint32_t asked_;
  std::uint32_t idle_ = 0; ///< partitions beside one that has messages
  std::uint32_t least_ = 1;
  bool is_lowered_ = false; ///< at the previous look
};

} // namespace waybill::client_parts
