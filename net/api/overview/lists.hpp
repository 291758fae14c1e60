// The lists that the overview shows the first rows of. A listing refers to its glance.
#pragma once

#include "net/api/overview/listing.hpp"
#include "net/api/overview/rows.hpp"

namespace waybill::api {

using group_choice = std::function<bool(const pictured_topic&, const pictured_group&)>;
/// @param order a word of the argument `sort`. @throws problem `bad_argument`
[[nodiscard]] listing groups_listed(const glance& by, const std::string& order,
                                    const group_choice& takes);
/// The standing alarms, the gravest first, and those of missing nodes last.
[[nodiscard]] listing alarms_listed(const glance& by);
/// The partitions that the caller may look at, counted by verdict.
[[nodiscard]] shown::books_sum books_summed(const glance& by);

[[nodiscard]] reply topics_from_board(call& c);
[[nodiscard]] reply groups_from_board(call& c);
[[nodiscard]] reply groups_with_letters(call& c);
[[nodiscard]] reply partitions_from_board(call& c);
[[nodiscard]] reply books_from_board(call& c);
[[nodiscard]] reply alarms_from_board(call& c);
[[nodiscard]] reply alarm_changes(call& c);

} // namespace waybill::api
