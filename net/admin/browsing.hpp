// Looking at messages without taking them: their JSON, one message, and what is gone.
#pragma once

#include "net/admin/letter_id.hpp"
#include "net/admin/message_json.hpp"
#include "net/admin/operation.hpp"

namespace waybill::admin {

/// `orders/2: 0 to 12,004 were deleted: every group had settled them, or they were purged.`
[[nodiscard]] std::string gap_text(const std::string& topic, const browse_gap& gap);
/// For JSON: `undecided`, `rolled-back` or `unknown`; empty for `committed`.
[[nodiscard]] std::string uncommitted_word(transaction_state state);
/// For people: `committed`, `undecided`, `rolled back` or `outcome unknown`.
[[nodiscard]] std::string transaction_text(transaction_state state);
struct browsed_view {
  message_view message;
  bool settled = false;
  std::string transaction{}; ///< empty for a committed message
  std::string filter_error{};
  std::string discarded{}; ///< as `discards_text`
};
WAYBILL_HAS_TABLE(browsed_view);
/// Points into the message.
[[nodiscard]] browsed_view browsed_view_of(const std::string& topic, const browsed_message& m);
/// As `message_json`, with the other members of `browsed_view`.
[[nodiscard]] json browsed_json(const std::string& topic, const browsed_message& m);
/// A page that begins with this message, with the groups' standing.
/// @throws client_error `not_found`: says why, and where the message may still be
[[nodiscard]] browsed_page look_at(admin_api& depot, const message_place& at);

} // namespace waybill::admin
