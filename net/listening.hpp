// What the two servers of a node, for clients and over HTTP, have in common where they listen.
#pragma once

#include "net/plain_words.hpp"
#include "storage/model/error.hpp"

#include <kj/exception.h>
#include <kj/time.h>

#include <string>
#include <string_view>

namespace waybill {

/// Events between two looks at the sockets. A peer that sends without a pause keeps its own events
/// coming, and without this nothing else would ever be looked at.
constexpr kj::uint events_in_a_row = 100;
constexpr auto accept_again = 100 * kj::MILLISECONDS; ///< after one that failed

/// @param key the setting that has the address
[[nodiscard]] inline failure cannot_listen(std::string_view key, const std::string& address,
                                           const kj::Exception& why) {
  return {ec::bad_argument, "cannot listen on " + address + " (" + std::string{key} +
                                "): " + plain_words(why.getDescription().cStr()) +
                                "; is another process using the port?"};
}

} // namespace waybill
