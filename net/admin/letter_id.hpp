// Which dead letters, or which message, a command speaks of.
#pragma once

#include "storage/model/types.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace waybill::admin {

struct letter_id {
  std::uint32_t partition = 0;
  message_offset offset;
  friend auto operator<=>(const letter_id&, const letter_id&) = default;
};

/// `TOPIC/PARTITION/OFFSET` of this topic, or `PARTITION/OFFSET`. Nothing when it is neither.
[[nodiscard]] std::optional<letter_id> parse_letter_id(std::string_view text,
                                                       std::string_view topic);

struct message_place {
  std::string topic;
  letter_id id;
};
/// `TOPIC/PARTITION/OFFSET`, or a receipt, which begins so.
[[nodiscard]] std::optional<message_place> parse_place(std::string_view text);

} // namespace waybill::admin
