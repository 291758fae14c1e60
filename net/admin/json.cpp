// The one instance of the JSON class and of its parser.
#include "net/admin/json.hpp"

template class nlohmann::basic_json<nlohmann::ordered_map>;

namespace waybill {

json parse_json(std::string_view text) { return json::parse(text); }

json try_parse_json(std::string_view text, const json::parser_callback_t& filter) {
  return json::parse(text, filter, false);
}

std::string json_line(const json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
}

} // namespace waybill
