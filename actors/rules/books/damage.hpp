// What an answer about a copy tells of the copy itself: that something in it cannot be read. Then
// the copy is damaged, whoever has asked, and for what. Pure.
#pragma once

#include "actors/rules/books/ledger.hpp"
#include "actors/rules/books/receipts.hpp"
#include "storage/model/error.hpp"

#include <optional>
#include <string_view>

namespace waybill {

/// How a fault of the books begins that is no difference: a place that could not be read.
inline constexpr std::string_view unread_fault = "the log could not be read on: ";

/// None: all of it could be read, whether or not the books balance.
[[nodiscard]] std::optional<failure> damage_in(const audited_partition& books);
/// None: the receipt's entry could be read, or is none of this log's.
[[nodiscard]] std::optional<failure> damage_in(const verify_result& found);

} // namespace waybill
