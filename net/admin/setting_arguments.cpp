// Reads settings as people write them, into the texts that nodes take.
#include "net/admin/setting_arguments.hpp"

#include "config/amounts.hpp"
#include "net/admin/duration.hpp"

namespace waybill::admin {

namespace {

value_type value_type_of(const setting_row& row) {
  if (row.takes_default)
    return value_type::position;
  switch (row.type) {
  case setting_type::flag:
    return value_type::flag;
  case setting_type::duration:
    return value_type::duration;
  case setting_type::size:
    return value_type::size;
  case setting_type::int32:
  case setting_type::int64:
    return value_type::position;
  default:
    return value_type::text;
  }
}

std::string setting_syntax(const setting_row& row) {
  const std::string or_default = row.takes_default ? ", or default" : "";
  switch (row.type) {
  case setting_type::flag:
    return "true or false";
  case setting_type::duration:
    return "a duration such as 30 (seconds), 500ms, 5m or 1h30m, and at most " +
           to_string(milliseconds{row.high}) + or_default;
  case setting_type::size:
    return "a size such as 500000, 64KiB or 1.5GB" + or_default;
  default:
    return row.choices.empty() ? "a valid value" : "one of " + std::string{row.choices};
  }
}

/// None: it is no value of the row's type.
std::optional<std::string> written_setting(const setting_row& row, const std::string& text) {
  if (row.takes_default && text == "default")
    return std::string{};
  if (row.type == setting_type::flag) {
    const auto value = text.empty() ? std::optional{true} : parse_boolean(text);
    return value ? std::optional<std::string>{*value ? "true" : "false"} : std::nullopt;
  }
  if (row.type == setting_type::duration) {
    const auto span = parse_span(text);
    return span.how == amount_is::fine
               ? std::optional{std::to_string(std::chrono::ceil<milliseconds>(span.value).count())}
               : std::nullopt;
  }
  if (row.type == setting_type::size) {
    const auto size = parse_size(text);
    return size.how == amount_is::fine ? std::optional{std::to_string(size.value)} : std::nullopt;
  }
  return text;
}

} // namespace

argument_list setting_arguments(setting_table table, setting_texts& into) {
  argument_list all;
  for (const auto& row : table) {
    if (row.name.empty())
      continue;
    const auto store = [table, &row, &into](const std::string& text) {
      const auto value = written_setting(row, text);
      if (!value || !checked_setting(table, row.key, *value))
        return false;
      into[std::string{row.key}] = *value;
      return true;
    };
    auto& made = all.emplace_back(row.name, value_type_of(row), row.sentence);
    made.parsed_by(store, setting_syntax(row));
    if (row.takes_default && row.type == setting_type::duration)
      made.placeholder = "DURATION";
  }
  return all;
}

} // namespace waybill::admin
