// Reads a message back from a line that `export` or `consume --format json` has written.
#pragma once

#include "net/client/client.hpp"

#include <string>
#include <string_view>

namespace waybill::admin {

/// Tells when a message was first published, and is kept by every further import.
inline constexpr std::string_view published_header = "waybill-published";

/// Which parts of a message's past are imported with it.
enum class import_as : std::uint8_t {
  it_was,     ///< its own times, and `published_header`
  new_message ///< neither
};

/// The same line gives the same message, whenever it is read: a repeat must be alike.
/// @errors `bad_argument`: the line's fault, worded to stand behind "Line 7"
[[nodiscard]] result<outgoing_message> parse_message(std::string_view line, import_as how);

} // namespace waybill::admin
