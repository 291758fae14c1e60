// The listening code that a node's two servers share: the one for clients and the one for HTTP.
#pragma once

#include "net/plain_words.hpp"
#include "storage/model/error.hpp"

#include <kj/exception.h>
#include <kj/time.h>

#include <string>
#include <string_view>

namespace waybill {

/// Events between two looks at the sockets. Without this bound, a peer that sends without a pause
/// would starve all other sockets.
constexpr kj::uint events_in_a_row = 100;
constexpr auto accept_again = 100 * kj::MILLISECONDS; ///< the pause after a failed accept

/// @param key the setting that has the address
[[nodiscard]] inline failure cannot_listen(std::string_view key, const std::string& address,
                                           const kj::Exception& why) {
  return {ec::bad_argument, "cannot listen on " + address + " (" + std::string{key} +
                                "): " + plain_words(why.getDescription().cStr()) +
                                "; is another process using the port?"};
}

} // namespace waybill
