// Checks and compares the values of settings by their rows.
#include "storage/model/settings.hpp"

#include <algorithm>
#include <charconv>

namespace waybill {
namespace {

constexpr std::size_t setting_text_bytes_max = 256;

bool is_plain_setting_text(std::string_view text) {
  return text.size() <= setting_text_bytes_max &&
         std::ranges::all_of(text, [](char each) { return each >= ' ' && each <= '~'; });
}

bool is_fraction(std::string_view text) {
  double value = 0;
  const auto [end, why] = std::from_chars(text.data(), text.data() + text.size(), value);
  return why == std::errc{} && end == text.data() + text.size() && value >= 0 && value <= 1;
}

std::string expected_choice(const setting_row& row, std::string_view text) {
  const auto choices = setting_items(row.choices);
  const auto is_choice = [&](std::string_view one) { return std::ranges::count(choices, one) > 0; };
  const auto given = row.type == setting_type::list ? setting_items(text) : std::vector{text};
  if (choices.empty() || (!given.empty() && std::ranges::all_of(given, is_choice)))
    return {};
  std::string words;
  for (const auto each : choices)
    words.append(words.empty() ? "" : each == choices.back() ? " or " : ", ").append(each);
  return words + (choices.size() == 1 ? ", because Waybill does not have this feature" : "");
}

/// What the value must be; empty: it is valid.
std::string expected_setting(const setting_row& row, std::string_view value) {
  using enum setting_type;
  if (!is_plain_setting_text(value))
    return "at most 256 printable ASCII characters";
  if (row.type == fraction)
    return is_fraction(value) ? "" : "a number from 0 to 1";
  if (row.type == flag && value != "true" && value != "false")
    return "true or false";
  if (row.type == flag || row.type == text || row.type == list)
    return expected_choice(row, value);
  if (const auto number = setting_integer(value);
      number && *number >= row.low && *number <= row.high)
    return {};
  return std::string{"a whole number"} + (row.type == duration ? " of milliseconds" : "") +
         " from " + std::to_string(row.low) +
         (row.high == INT64_MAX ? " up" : " to " + std::to_string(row.high));
}

} // namespace

std::optional<std::int64_t> setting_integer(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, why] = std::from_chars(text.data(), text.data() + text.size(), value);
  return why == std::errc{} && end == text.data() + text.size() ? std::optional{value}
                                                                : std::nullopt;
}

std::vector<std::string_view> setting_items(std::string_view list) {
  std::vector<std::string_view> items;
  for (auto from = list.find_first_not_of(", "); from != std::string_view::npos;
       from = list.find_first_not_of(", ", from + items.back().size()))
    items.push_back(list.substr(from, list.find_first_of(", ", from) - from));
  return items;
}

const setting_row* find_setting(setting_table table, std::string_view key) {
  const auto found = std::ranges::find(table, key, &setting_row::key);
  return found == table.end() ? nullptr : &*found;
}

result<std::string> checked_setting(setting_table table, std::string_view key,
                                    std::string_view text) {
  const auto* const row = find_setting(table, key);
  if (row == nullptr)
    return failure{ec::bad_argument, "there is no setting " +
                                         (is_plain_setting_text(key) ? '"' + std::string{key} + '"'
                                                                     : "of that name") +
                                         ": check its spelling, or leave it out"};
  if (text.empty() || (!row->name.empty() && text == "default"))
    return std::string{};
  std::string value{text};
  if (row->type == setting_type::flag)
    for (auto& each : value)
      each = each >= 'A' && each <= 'Z' ? static_cast<char>(each - 'A' + 'a') : each;
  if (const auto expected = expected_setting(*row, value); !expected.empty())
    return failure{ec::bad_argument, std::string{key} + " must be " + expected};
  return value;
}

bool lets_more_go(const setting_row& row, const std::string& before, const std::string& after) {
  const auto amount = [&row](const std::string& text) {
    const auto value = text.empty() ? row.usual : std::string_view{text};
    return setting_integer(value).value_or(value == "true" ? 1 : 0);
  };
  switch (row.risk) {
  case deletes_more::when_lower:
    return amount(after) < amount(before);
  case deletes_more::when_tighter:
    return amount(after) != 0 && (amount(before) == 0 || amount(after) < amount(before));
  case deletes_more::when_on:
    return amount(after) > amount(before);
  case deletes_more::never:
    break;
  }
  return false;
}

} // namespace waybill
