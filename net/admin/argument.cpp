// Builds the rows of a request's table, and checks values against them.
#include "net/admin/argument.hpp"

#include "config/amounts.hpp"
#include "net/admin/duration.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <charconv>

namespace waybill::admin {

namespace {

std::string must_be(const std::string& expected, const std::string& text) {
  return "must be " + expected + ", not `" + printable(text, 80) + "`";
}

bool is_within(std::uint64_t value, number_range range) {
  return value >= range.low && value <= range.high;
}

std::string range_text(number_range range) {
  return "from " + grouped(range.low) +
         (range.high == UINT64_MAX ? " up" : " to " + grouped(range.high));
}

/// Sets a member of type `T` or `std::optional<T>`.
template <class T>
std::string set_member(const argument_target& target, T value) {
  if (const auto* member = std::get_if<T*>(&target))
    **member = std::move(value);
  else if (const auto* optional = std::get_if<std::optional<T>*>(&target))
    **optional = std::move(value);
  return {};
}

std::string store_text(const argument& row, const std::string& text,
                       const argument_target& target) {
  if (row.type == value_type::name && !is_valid_name(text))
    return "`" + printable(text, 80) +
           "` is not a valid name: use 1 to 128 of a-z A-Z 0-9 . _ -, not beginning with a dot";
  if (!row.choices.empty() && !contains(row.choices, text)) {
    auto choices = joined(row.choices, ", ");
    if (const auto last = choices.rfind(','); last != std::string::npos)
      choices.replace(last, 1, " or");
    return must_be(choices, text);
  }
  if (const auto* is_second = std::get_if<bool*>(&target))
    **is_second = text == row.choices.at(1);
  else if (const auto* list = std::get_if<std::vector<std::string>*>(&target))
    (*list)->push_back(text);
  return set_member(target, text);
}

std::string store_amount(const argument& row, const std::string& text,
                         const argument_target& target) {
  const bool is_size = row.type == value_type::size;
  const auto read = is_size ? parse_size(text) : parse_count(text);
  if (read.how != amount_is::fine || !is_within(read.value, row.range))
    return must_be(is_size ? "a size such as 500000, 64KiB or 1.5GB"
                           : "a whole number " + range_text(row.range),
                   text);
  if (const auto* member = std::get_if<std::optional<std::uint64_t>*>(&target))
    **member = read.value;
  return set_member(target, static_cast<std::uint32_t>(read.value));
}

std::string store_real(const argument& row, const std::string& text,
                       const argument_target& target) {
  double value = 0;
  const auto* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  const bool is_valid = error == std::errc{} && stop == end &&
                        value >= static_cast<double>(row.range.low) &&
                        value <= static_cast<double>(row.range.high);
  if (!is_valid)
    return must_be("a number " + range_text(row.range), text);
  if (const auto* member = std::get_if<std::optional<double>*>(&target))
    **member = value;
  return {};
}

std::string store_duration(const argument& row, const std::string& text,
                           const argument_target& target) {
  const auto read = parse_span(text);
  if (read.how != amount_is::fine)
    return must_be("a duration such as 30 (seconds), 500ms, 5m or 1h30m", text);
  const auto value = std::chrono::ceil<milliseconds>(read.value);
  const auto count = static_cast<std::uint64_t>(value.count());
  if (count < row.range.low)
    return must_be("at least " + to_string(milliseconds(row.range.low)), text);
  if (count > row.range.high)
    return must_be("at most " + to_string(milliseconds(row.range.high)), text);
  return set_member(target, value);
}

std::string store_when(const std::string& text, const argument_target& target) {
  const auto value = parse_when(text);
  if (!value)
    return when_wanted(text);
  if (const auto* member = std::get_if<std::optional<when>*>(&target))
    **member = value;
  return {};
}

} // namespace

argument::argument(std::string_view json_name, value_type of_type, std::string_view sentence,
                   argument_target member)
    : name{json_name}, description{sentence}, type{of_type}, target{member}, option{"--" + name} {
  std::ranges::replace(option, '_', '-');
  if (std::holds_alternative<std::uint32_t*>(target) ||
      std::holds_alternative<std::optional<std::uint32_t>*>(target))
    range.high = UINT32_MAX;
  is_list = std::holds_alternative<std::vector<std::string>*>(target);
}

argument& argument::within(number_range bounds) {
  range = bounds;
  return *this;
}

argument& argument::one_of(std::vector<std::string> words) {
  choices = std::move(words);
  return *this;
}

argument& argument::parsed_by(value_parser function, std::string_view syntax) {
  parser = std::move(function);
  expected = syntax;
  return *this;
}

argument& argument::list(std::size_t values_max) {
  is_list = true;
  items_max = values_max;
  return *this;
}

argument& argument::required() {
  is_required = true;
  return *this;
}

argument& argument::not_empty() {
  refuses_empty = true;
  return *this;
}

argument& argument::formerly(std::string_view json_name) {
  older_name = json_name;
  return *this;
}

argument& argument::by_default(std::string_view value) {
  default_value = value;
  return *this;
}

argument& argument::as_option(std::string_view names, std::string_view value_name) {
  option = names;
  placeholder = value_name;
  return *this;
}

argument& argument::no_option() { return as_option({}); }

argument_list operator+(argument_list first, const argument_list& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

const argument* find_argument(const argument_list& table, std::string_view name) {
  for (const auto& row : table)
    if (row.name == name || (!name.empty() && row.older_name == name))
      return &row;
  return nullptr;
}

std::string store_value(const argument& row, const std::string& text,
                        const argument_target& target) {
  if (row.parser)
    return row.parser(text) ? std::string{} : must_be(row.expected, text);
  switch (row.type) {
  case value_type::count:
  case value_type::size:
    return store_amount(row, text, target);
  case value_type::real:
    return store_real(row, text, target);
  case value_type::duration:
    return store_duration(row, text, target);
  case value_type::when:
    return store_when(text, target);
  case value_type::flag:
    if (const auto value = text.empty() ? std::optional{true} : parse_boolean(text))
      return set_member(target, *value);
    return must_be("true or false", text);
  default:
    return store_text(row, text, target);
  }
}

} // namespace waybill::admin
