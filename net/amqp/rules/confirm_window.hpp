// The publishes of one channel in confirm mode, from their numbers to `basic.ack` and `basic.nack`.
// Publishes finish in any order, and an answer with `multiple` must never cover an open one.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

namespace waybill::amqp {

class confirm_window {
public:
  enum class fate : std::uint8_t { open, stored, failed };
  struct answer {
    std::uint64_t number = 0;
    fate what = fate::stored;
    bool multiple = false;
    friend bool operator==(const answer&, const answer&) = default;
  };

  /// @returns the number of the next publish, counted from 1
  std::uint64_t begin();
  /// @pre the publish is open, and `how` is not
  void finish(std::uint64_t number, fate how);
  /// One answer covers each publish that has finished since the last call.
  [[nodiscard]] std::vector<answer> take_answers();

private:
  std::uint64_t first_ = 1; ///< the number of the front of `fates_`
  std::deque<fate> fates_;
  std::vector<std::uint64_t> untold_;
};

} // namespace waybill::amqp
