// PostgreSQL's text forms of values.
#include "net/ends/postgresql_values.hpp"

#include <algorithm>
#include <charconv>

namespace waybill::ends {
namespace {

/// The numbers of the server's built-in types.
enum type_number : pqxx::oid { truth = 16, bytea = 17, int8 = 20, int2 = 21, int4 = 23 };

std::string bytea_text(std::string_view bytes) {
  std::string text(2 + 2 * bytes.size(), '\\');
  char* to = text.data() + 1;
  *to++ = 'x';
  for (const unsigned char byte : bytes) {
    *to++ = "0123456789abcdef"[byte >> 4];
    *to++ = "0123456789abcdef"[byte & 15];
  }
  return text;
}

sql_value value_of(const pqxx::field& field) {
  if (field.is_null())
    return {};
  const std::string_view text{field.c_str(), field.size()};
  const auto type = field.type();
  if (type == truth)
    return std::int64_t{text == "t"};
  if (type == bytea)
    return blob{pqxx::binarystring{field}.str()};
  constexpr pqxx::oid numeric = 1700; // what `sum` gives
  if (type == int2 || type == int4 || type == int8 || type == numeric) {
    std::int64_t number = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    if (read.ec == std::errc{} && read.ptr == text.data() + text.size())
      return number;
  }
  return std::string{text};
}

} // namespace

sql_rows rows_in(const pqxx::result& answer) {
  sql_rows rows;
  rows.reserve(answer.size());
  for (const auto& each : answer) {
    auto& row = rows.emplace_back();
    row.reserve(each.size());
    for (const auto& field : each)
      row.push_back(value_of(field));
  }
  return rows;
}

bound_values::bound_values(const std::vector<sql_value>& values) {
  made_.reserve(values.size());
  for (const auto& value : values) {
    const auto* text = std::get_if<std::string>(&value);
    if (text && text->find('\0') != std::string::npos)
      throw sql_error{sql_error::kind::other, "PostgreSQL does not allow NUL in text: pass bytes"};
    if (const auto* any = std::get_if<blob>(&value))
      text = &made_.emplace_back(bytea_text(any->bytes));
    else if (const auto* number = std::get_if<std::int64_t>(&value))
      text = &made_.emplace_back(std::to_string(*number));
    pointers_.push_back(text ? text->c_str() : nullptr);
  }
}

std::optional<std::string> plain_arguments(const std::vector<sql_value>& values) {
  const auto is_plain = [](char c) {
    return (c >= '-' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '_';
  };
  std::string list;
  for (const auto& value : values) {
    const auto text = sql_bytes(value);
    if (is_null(value) || std::holds_alternative<blob>(value) ||
        !std::ranges::all_of(text, is_plain))
      return std::nullopt;
    list += (list.empty() ? "('" : ",'") + text + '\'';
  }
  return list.empty() ? list : list + ')';
}

} // namespace waybill::ends
