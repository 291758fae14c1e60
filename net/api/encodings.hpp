// Bytes in URLs and headers. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill::api {

using parameters = std::vector<std::pair<std::string, std::string>>;
/// In their order; `+` is a space. None: a `%` is not followed by two hex digits.
[[nodiscard]] std::optional<parameters> parse_query(std::string_view query);

/// The parts between the separators; an empty text has one.
[[nodiscard]] std::vector<std::string_view> parts_of(std::string_view text, char separator);

} // namespace waybill::api
