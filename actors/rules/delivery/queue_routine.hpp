// What looks like a failure in other groups, and is routine in an AMQP queue. Pure.
#pragma once

#include "actors/rules/delivery/groups_state.hpp"

namespace waybill {

/// Whether the group's messages are meant to wait until they expire, as in a retry queue: the next
/// one has an expiry, and no more were acknowledged than have expired.
/// @pre the group exists, and its expired messages are forwarded
[[nodiscard]] bool waits_for_expiry(const groups_state& state, std::string_view group);
/// How many of the group's dead letters are so new that its queue may still be about to discard
/// them. @pre the group exists
[[nodiscard]] std::uint64_t count_passing_letters(const groups_state& state, std::string_view group,
                                                  wall_time now);
inline constexpr milliseconds letters_pass_within{2'000};

} // namespace waybill
