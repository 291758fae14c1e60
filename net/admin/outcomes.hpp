// How a message has ended for a group. "Settled" alone does not say whether a consumer got it.
// Browsing, traces and the console take their words from here. Source: docs/audit.md.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

/// The values of an outcome, for `field::one_of`.
inline constexpr const char* outcome_names =
    "acknowledged purged skipped expired dropped rejected filtered dead-letter dead-letter-deleted "
    "redriven moved group-deleted rolled-back not-received discarded";

/// @param cause of an item of the trash, or of a `message_discard`
[[nodiscard]] std::string_view outcome_of_cause(std::string_view cause);
/// Empty: the group has not settled the message, or the trace does not say how.
[[nodiscard]] std::string_view outcome_in_trace(const message_trace& trace,
                                                const group_standing& group);
/// Likewise, by what the leader remembers. It is never `acknowledged`.
[[nodiscard]] std::string_view outcome_in_log(const browsed_message& message,
                                              const group_standing& group);

/// A group's standing with a message, worded to follow "it": `is settled`, `was purged, …`.
[[nodiscard]] std::string standing_text(const group_standing& group, std::string_view outcome);
/// For a list: `purged (billing, mailer); skipped (archive)`. Empty: no discard is known.
[[nodiscard]] std::string discards_text(const browsed_message& message);

} // namespace waybill::admin
