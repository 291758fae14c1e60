// Finds signs of damage in an answer about a copy. A copy with an unreadable part is damaged,
// whatever question brought that to light. Pure.
#pragma once

#include "actors/rules/books/ledger.hpp"
#include "actors/rules/books/receipts.hpp"
#include "storage/model/error.hpp"

#include <optional>
#include <string_view>

namespace waybill {

/// The prefix of a fault that reports an unreadable place, not a difference in the books.
inline constexpr std::string_view unread_fault = "the rest of the log could not be read: ";

/// None: the whole log could be read, whether or not the books balance.
[[nodiscard]] std::optional<failure> damage_in(const audited_partition& books);
/// None: the receipt's entry could be read, or does not belong to this log.
[[nodiscard]] std::optional<failure> damage_in(const verify_result& found);

} // namespace waybill
