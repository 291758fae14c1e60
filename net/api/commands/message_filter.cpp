// Reads the filters of a search, and holds messages against them.
#include "net/api/commands/message_filter.hpp"

#include "actors/rules/filter/header_reader.hpp"
#include "net/api/problem.hpp"

#include <algorithm>
#include <cstring>

namespace waybill::api::commands {

namespace {

/// The ordered kind takes quadratic time for an object with many members.
using body_json = nlohmann::json;

/// As a group's filter sees it, so with the headers and fields of an AMQP message.
bool has_decoded_header(const browsed_message& m, const std::string& name,
                        const std::optional<std::string>& value) {
  const waybill::message_view view{m.key, {m.headers.begin(), m.headers.end()}, {}};
  filtering::header_reader reader{view};
  const auto found = reader.find(name);
  return value ? found.kind == filtering::header_kind::text && found.text == *value
               : found.kind != filtering::header_kind::missing;
}

} // namespace

std::vector<message_filter::condition> message_filter::conditions_of(const call& c,
                                                                     const std::string& argument) {
  std::vector<condition> all;
  for (const auto& each : c.texts(argument)) {
    const auto equals = each.find('=');
    all.push_back({each.substr(0, equals), equals == std::string::npos
                                               ? std::nullopt
                                               : std::optional{each.substr(equals + 1)}});
  }
  return all;
}

message_filter::message_filter(const call& c)
    : text_{c.text("text").value_or("")}, headers_{conditions_of(c, "header")},
      values_{conditions_of(c, "json")} {
  for (const auto& each : values_)
    try {
      static_cast<void>(body_json::json_pointer{each.name});
    } catch (const body_json::exception&) {
      throw bad_argument(
          "`json` must be a JSON pointer and a value, such as /customer/id=17, not `" +
          http::shown(each.name) + "`");
    }
}

bool message_filter::has_values(const std::string& body) const {
  const auto whole = body_json::parse(body, nullptr, false);
  return !whole.is_discarded() && std::ranges::all_of(values_, [&whole](const condition& each) {
    try {
      const auto& found = whole.at(body_json::json_pointer{each.name});
      return !each.value ||
             (found.is_primitive() &&
              each.value == (found.is_string() ? found.get<std::string>() : found.dump()));
    } catch (const body_json::exception&) { // the body has no such place
      return false;
    }
  });
}

bool message_filter::matches(const browsed_message& m) const {
  const auto has_header = [&m](const condition& wanted) {
    const auto is_wanted = [&wanted](const auto& each) {
      return each.first == wanted.name && (!wanted.value || each.second == wanted.value);
    };
    return std::ranges::any_of(m.headers, is_wanted) ||
           has_decoded_header(m, wanted.name, wanted.value);
  };
  // `memmem` takes linear time, whatever the text is.
  return ::memmem(m.body.data(), m.body.size(), text_.data(), text_.size()) != nullptr &&
         std::ranges::all_of(headers_, has_header) && (values_.empty() || has_values(m.body));
}

} // namespace waybill::api::commands
