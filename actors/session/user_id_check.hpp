// Keeps a native producer from naming another user in the AMQP property `user_id`.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/records_codec.hpp"

#include <optional>
#include <string_view>

namespace waybill {

/// AMQP consumers trust `user_id`, and any producer can set the header that holds the properties.
/// @param user who sends the message; empty: an administrator
/// @returns why the message is refused; none: it is not
[[nodiscard]] std::optional<failure> check_user_id(const message_view& message,
                                                   std::string_view user);
/// Likewise, for each message. @param batch well-formed, and not compressed
[[nodiscard]] std::optional<failure> check_user_ids(std::string_view batch, std::string_view user);

} // namespace waybill
