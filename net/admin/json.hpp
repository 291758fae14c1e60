// JSON for `--json` and HTTP: fields in the order in which they were written, one object a line.
// One source compiles the class. `json::parse` is a template, so use the functions below instead.
#pragma once

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

extern template class nlohmann::basic_json<nlohmann::ordered_map>;

namespace waybill {

using json = nlohmann::ordered_json;

/// @throws json::exception
[[nodiscard]] json parse_json(std::string_view text);
/// The result `is_discarded` if the text is not JSON. @param filter may leave values out
[[nodiscard]] json try_parse_json(std::string_view text,
                                  const json::parser_callback_t& filter = {});

/// Compact, with its newline; bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] std::string json_line(const json& value);

} // namespace waybill
