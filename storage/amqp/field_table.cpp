// Reads, compares and writes fields.
#include "storage/amqp/field_table.hpp"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>

namespace waybill::amqp {

namespace {

constexpr int counted = -1; ///< the value has its length in front
constexpr int unknown = -2;

int width_of(char type) {
  switch (type) {
  case 'V':
    return 0;
  case 't':
  case 'b':
  case 'B':
    return 1;
  case 's':
  case 'u':
  case 'U':
    return 2;
  case 'I':
  case 'i':
  case 'f':
    return 4;
  case 'D':
    return 5;
  case 'l':
  case 'L':
  case 'd':
  case 'T':
    return 8;
  case 'S':
  case 'x':
  case 'A':
  case 'F':
    return counted;
  default:
    return unknown;
  }
}

enum class list_kind : std::uint8_t { table, array };

/// None: the list has ended, or is malformed; `in.good()` tells which.
std::optional<field> next_field(wire_reader& in, list_kind of) {
  if (in.rest().empty())
    return std::nullopt;
  field found;
  if (of == list_kind::table)
    found.name = in.short_text();
  found.type = static_cast<char>(in.u8());
  const auto width = width_of(found.type);
  if (width == unknown)
    in.fail();
  else
    found.value = width == counted ? in.long_text() : in.bytes(static_cast<std::size_t>(width));
  return in.good() ? std::optional{found} : std::nullopt;
}

bool is_list(std::string_view bytes, list_kind of, int depth) {
  if (depth > nesting_max)
    return false;
  wire_reader in{bytes};
  while (const auto each = next_field(in, of))
    if ((each->type == 'F' && !is_list(each->value, list_kind::table, depth + 1)) ||
        (each->type == 'A' && !is_list(each->value, list_kind::array, depth + 1)))
      return false;
  return in.whole();
}

std::vector<field> all_of(std::string_view bytes, list_kind of) {
  std::vector<field> all;
  wire_reader in{bytes};
  while (const auto each = next_field(in, of))
    all.push_back(*each);
  return all;
}

void write_value(wire_writer& to, char type, std::string_view value) {
  to.u8(static_cast<std::uint8_t>(type));
  if (width_of(type) == counted)
    to.long_text(value);
  else
    to.bytes(value);
}

std::string eight_bytes(std::uint64_t value) {
  std::string bytes;
  wire_writer{bytes}.u64(value);
  return bytes;
}

/// Blanks around the number and a plus before it are allowed.
std::optional<double> number_in(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  text = text.substr(0, text.find_last_not_of(blanks) + 1);
  text.remove_prefix(text.starts_with('+') ? 1 : 0);
  double number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc{} && end == text.end() ? std::optional{number} : std::nullopt;
}

} // namespace

std::optional<std::int64_t> field::integer() const {
  const auto number = wire_reader{value}.number(value.size());
  switch (type) {
  case 'b':
    return static_cast<std::int8_t>(number);
  case 's':
  case 'U':
    return static_cast<std::int16_t>(number);
  case 'I':
    return static_cast<std::int32_t>(number);
  case 'B':
  case 'u':
  case 'i':
  case 'l':
  case 'L':
    return static_cast<std::int64_t>(number);
  default:
    return std::nullopt;
  }
}

std::optional<std::string_view> field::text() const {
  return type == 'S' || type == 'x' ? std::optional{value} : std::nullopt;
}

std::optional<double> field::as_number() const {
  wire_reader in{value};
  std::optional<double> number;
  if (const auto whole = integer()) {
    number = static_cast<double>(*whole);
  } else if (text()) {
    number = number_in(value);
  } else if (type == 'f') {
    number = std::bit_cast<float>(in.u32());
  } else if (type == 'd') {
    number = std::bit_cast<double>(in.u64());
  } else if (type == 'D') {
    const auto places = in.u8();
    number = static_cast<std::int32_t>(in.u32()) / std::pow(10.0, places);
  }
  return number && std::isfinite(*number) ? number : std::nullopt;
}

std::optional<std::int64_t> field::as_integer() const {
  constexpr double exact_max = 0x1p53; // beyond it a double has lost digits
  if (const auto whole = integer())
    return whole;
  const auto number = as_number();
  if (!number || std::abs(*number) > exact_max || std::trunc(*number) != *number)
    return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

std::optional<bool> field::as_boolean() const {
  const auto word = shown();
  if (word == "true" || word == "True" || word == "TRUE" || as_integer() == 1)
    return true;
  if (word == "false" || word == "False" || word == "FALSE" || as_integer() == 0)
    return false;
  return std::nullopt;
}

std::string field::canonical() const {
  if (const auto number = integer())
    return "l" + eight_bytes(static_cast<std::uint64_t>(*number));
  if (type == 'F')
    return "F" + canonical_table(value);
  if (type != 'A')
    return std::string(1, text() ? 'S' : type).append(value);
  std::string all = "A";
  for (const auto& each : items_of(value))
    wire_writer{all}.long_text(each.canonical());
  return all;
}

std::string field::shown() const {
  if (const auto number = integer())
    return std::to_string(*number);
  if (type == 't')
    return value.front() != 0 ? "true" : "false";
  return text() ? std::string{value} : std::string{"a value of type "} + type;
}

bool is_table(std::string_view bytes) { return is_list(bytes, list_kind::table, 1); }

std::vector<field> fields_of(std::string_view table) { return all_of(table, list_kind::table); }

std::vector<field> items_of(std::string_view array) { return all_of(array, list_kind::array); }

std::optional<field> find_field(std::string_view table, std::string_view name) {
  wire_reader in{table};
  while (const auto each = next_field(in, list_kind::table))
    if (each->name == name)
      return each;
  return std::nullopt;
}

std::optional<std::string_view> find_text(std::string_view table, std::string_view name) {
  const auto found = find_field(table, name);
  return found ? found->text() : std::nullopt;
}

std::optional<std::int64_t> find_integer(std::string_view table, std::string_view name) {
  const auto found = find_field(table, name);
  return found ? found->integer() : std::nullopt;
}

std::string canonical_table(std::string_view table) {
  auto all = fields_of(table);
  std::stable_sort(all.begin(), all.end(),
                   [](const field& a, const field& b) { return a.name < b.name; });
  std::string bytes;
  for (const auto& each : all)
    wire_writer{bytes}.short_text(each.name).long_text(each.canonical());
  return bytes;
}

std::string without_field(std::string_view table, std::string_view name) {
  table_builder rest;
  for (const auto& each : fields_of(table))
    if (each.name != name)
      rest.add(each);
  return rest.bytes();
}

table_builder& table_builder::add(const field& what) {
  wire_writer to{bytes_};
  write_value(to.short_text(what.name), what.type, what.value);
  return *this;
}

table_builder& table_builder::integer(std::string_view name, std::int64_t value) {
  return add({name, 'l', eight_bytes(static_cast<std::uint64_t>(value))});
}

table_builder& table_builder::timestamp(std::string_view name, std::uint64_t seconds) {
  return add({name, 'T', eight_bytes(seconds)});
}

table_builder& table_builder::array(std::string_view name, char type,
                                    const std::vector<std::string>& items) {
  std::string all;
  wire_writer to{all};
  for (const auto& each : items)
    write_value(to, type, each);
  return add({name, 'A', all});
}

} // namespace waybill::amqp
