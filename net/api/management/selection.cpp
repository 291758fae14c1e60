// Filters, sorts and pages a list as RabbitMQ does. A dot in a column names a nested field.
#include "net/api/management/selection.hpp"

#include "storage/amqp/name_pattern.hpp"

#include <cctype>
#include <charconv>

namespace waybill::api::management {

namespace {

constexpr std::size_t page_size_default = 100, page_size_max = 500;

/// Null: the item has no such field.
const json& column_of(const json& item, std::string_view column) {
  static const json absent;
  const json* at = &item;
  for (const auto part : parts_of(column, '.')) {
    const auto found = at->find(std::string{part});
    if (found == at->end())
      return absent;
    at = &*found;
  }
  return *at;
}

json with_columns(const json& item, std::string_view columns) {
  auto kept = json::object();
  for (const auto column : parts_of(columns, ',')) {
    const auto& value = column_of(item, column);
    if (value.is_null())
      continue;
    json* at = &kept;
    for (const auto part : parts_of(column, '.'))
      at = &(*at)[std::string{part}];
    *at = value;
  }
  return kept;
}

std::size_t page_parameter(const request& asked, const std::string& key, std::size_t most) {
  const auto text = asked.parameter(key);
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || number == 0 || number > most)
    throw bad_argument("`" + key + "` must be a whole number from 1 to " + std::to_string(most));
  return number;
}

std::string literal_pattern(std::string_view text) {
  std::string pattern;
  for (const char each : text) {
    if (std::ispunct(static_cast<unsigned char>(each)) != 0)
      pattern += '\\';
    pattern += each;
  }
  return pattern;
}

/// The case of letters does not matter, as in RabbitMQ.
void keep_named(json::array_t& items, const request& asked) {
  auto pattern = asked.parameter("name");
  const bool is_short = pattern.size() <= amqp::pattern_bytes_max;
  if (asked.parameter("use_regex") != "true")
    pattern = literal_pattern(pattern);
  const auto matches =
      is_short ? amqp::compile_pattern(pattern, amqp::letter_case::ignored) : nullptr;
  if (!matches)
    throw bad_argument("`name` must have at most 1,024 bytes, and with `use_regex` it must be a "
                       "regular expression");
  std::erase_if(items, [&matches](const json& each) {
    const auto match = matches(each.value("name", ""));
    if (match == amqp::name_match::undecided)
      throw bad_argument("`name` exceeds the match limit: give a simpler regular expression");
    return match == amqp::name_match::no;
  });
}

/// Leaves the page's items in the list. @returns the other fields of the page
json cut_to_page(json::array_t& items, const request& asked) {
  const auto total = items.size();
  keep_named(items, asked);
  const auto matching = items.size();
  const auto page = page_parameter(asked, "page", UINT32_MAX);
  const auto size = asked.parameter("page_size").empty()
                        ? page_size_default
                        : page_parameter(asked, "page_size", page_size_max);
  const auto first = (page - 1) * size;
  if (page > 1 && first >= matching)
    throw bad_argument("page_out_of_range");
  items.resize(std::min(matching, first + size));
  items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(first));
  return {{"total_count", total},       {"filtered_count", matching},
          {"item_count", items.size()}, {"page", page},
          {"page_size", size},          {"page_count", (matching + size - 1) / size}};
}

} // namespace

json selected(json answer, const request& asked) {
  const auto columns = asked.parameter("columns");
  if (!answer.is_array())
    return columns.empty() ? std::move(answer) : with_columns(answer, columns);
  auto& items = answer.get_ref<json::array_t&>();
  if (const auto column = asked.parameter("sort"); !column.empty())
    std::stable_sort(items.begin(), items.end(), [&column](const json& one, const json& other) {
      return column_of(one, column) < column_of(other, column);
    });
  if (asked.parameter("sort_reverse") == "true")
    std::reverse(items.begin(), items.end());
  auto page = asked.parameter("page").empty() ? json() : cut_to_page(items, asked);
  if (!columns.empty())
    for (auto& each : items)
      each = with_columns(each, columns);
  if (page.is_null())
    return answer;
  page["items"] = std::move(answer);
  return page;
}

} // namespace waybill::api::management
