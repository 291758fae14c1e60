// Hints for a user who has typed something that does not exist. A hint says what is wrong, what may
// have been meant, and where the help is.
#pragma once

#include "apps/waybill/command.hpp"

#include <string>

namespace waybill::cli {

/// A sentence about wrong usage, and where to read the right usage.
[[nodiscard]] std::string usage_text(const CLI::App& app, const std::string& what);
/// The same for an error of the parser. An unknown option or command is reported in its place.
[[nodiscard]] std::string parse_error_text(const CLI::App& app, const std::string& what);

/// `Did you mean orders?`, for a topic or a group that does not exist. Empty: the error is about
/// something else, or no name is similar. Asks the node briefly, and never throws.
[[nodiscard]] std::string what_was_meant(context& c, const CLI::App& app, ec code);

} // namespace waybill::cli
