// What names a message for good. An offset alone does not: a topic that is made again, a restore
// and a forced leader give the same offsets to other messages. Source: docs/internals/delivery.md.
#pragma once

#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// Who wrote the entry that a message stands in.
struct entry_origin {
  epoch written; ///< 0: not known
  /// Tells apart two epochs with one number, before and after a restore. 0: the epoch has none.
  std::uint64_t mark = 0;
  bool is_redriven = false; ///< a node made the batch of dead letters, and wrote its headers
  friend bool operator==(const entry_origin&, const entry_origin&) = default;
};

/// `TOPIC-ID/PARTITION/EPOCH`, and `.MARK` in hex if there is one. Within one such log an offset is
/// never given twice. Empty if the topic or the epoch is not known.
[[nodiscard]] std::string log_name(const partition_id& of, const entry_origin& by);

/// Where a message stood first, however often it was redriven since.
struct message_place {
  std::string log;
  message_offset offset;
  friend bool operator==(const message_place&, const message_place&) = default;
};

/// The header that keeps a redriven message's place, as `LOG@OFFSET`. Any producer may set it, so
/// it counts only where the entry `is_redriven`.
inline constexpr std::string_view original_log_header = "waybill-original-log";
[[nodiscard]] std::string to_string(const message_place& what);
/// None: the text is no such place.
[[nodiscard]] std::optional<message_place> parse_place(std::string_view text);

/// @param headers the message's, as pairs of name and value
template <class Headers>
[[nodiscard]] message_place first_place(const partition_id& of, const entry_origin& by,
                                        message_offset offset, const Headers& headers) {
  if (by.is_redriven)
    for (const auto& [name, value] : headers)
      if (auto told = name == original_log_header ? parse_place(value) : std::nullopt)
        return *std::move(told);
  return {log_name(of, by), offset};
}

} // namespace waybill
