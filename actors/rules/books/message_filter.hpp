// Which messages of a partition somebody wants to look at, and how much of its log one look may
// take. Pure. Source: docs/design.md, section 7 ("Looking").
#pragma once

#include "storage/model/records_codec.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

inline constexpr std::uint32_t browsed_messages_max = 1'000;
inline constexpr std::uint64_t browsed_bytes_max = 1u << 20;

/// Where a look begins, and what it is to show.
struct browse_wish {
  enum class start : std::uint8_t {
    offset, ///< this message, and those behind it
    time,   ///< from the first one that was stamped then or later
    before  ///< backwards, from the last one before this offset
  };
  start from = start::offset;
  message_offset offset{};          ///< for `offset` and `before`
  wall_time at{};                   ///< for `time`
  std::optional<std::string> key{}; ///< those with exactly this one; none: all
  std::uint32_t messages_max = browsed_messages_max;
  std::uint64_t bytes_max = browsed_bytes_max; ///< to look at; one message is, whatever its size
  bool only_places = false; ///< where they lie and when they were published, and no more
  bool accepts_compressed = false;
  bool wants_groups = false; ///< how each group stands to the first one that is found
  friend bool operator==(const browse_wish&, const browse_wish&) = default;
};

/// Fills one look with what an entry after the other has, until it is full.
class message_filter {
public:
  explicit message_filter(const browse_wish& what);

  struct choice {
    std::vector<std::uint32_t> positions; ///< in the batch, ascending
    offset_range seen;                    ///< what was looked at: the rest did not fit
  };
  /// @param batch its first message has the offset `first` @param within of its messages, those
  /// that are still to be looked at: not empty
  [[nodiscard]] choice choose(const std::vector<message_view>& batch, message_offset first,
                              offset_range within);
  /// Takes a batch as it lies there, if nothing has to be looked for and all of it fits.
  [[nodiscard]] bool takes_whole(std::uint32_t messages, std::uint64_t bytes);
  [[nodiscard]] bool is_full() const { return messages_left_ == 0 || bytes_left_ == 0; }

private:
  [[nodiscard]] bool is_wanted(const message_view& m) const { return !key_ || m.key == *key_; }
  const std::optional<std::string> key_;
  const bool goes_back_;
  std::uint32_t messages_left_;
  std::uint64_t bytes_left_;
  bool has_seen_any_ = false;
};

} // namespace waybill
