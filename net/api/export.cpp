// Writes lists. Sources: RFC 4180; OWASP, "CSV Injection".
#include "net/api/export.hpp"

namespace waybill::api {

namespace {

/// Spreadsheets pass over white space before a formula.
bool looks_like_formula(std::string_view text) {
  const auto first = text.find_first_not_of(" \n");
  return first != std::string_view::npos &&
         std::string_view{"=+-@\t\r"}.find(text[first]) != std::string_view::npos;
}

} // namespace

list_format format_of(const call& c) {
  const auto named = c.text("format");
  const auto& accept = c.request().accept;
  if (named ? named == "ndjson" : accept.find("application/x-ndjson") != std::string::npos)
    return list_format::ndjson;
  if (named ? named == "csv" : accept.find("text/csv") != std::string::npos)
    return list_format::csv;
  return list_format::page;
}

std::string_view list_writer::type() const {
  return format_ == list_format::csv ? "text/csv; charset=utf-8" : "application/x-ndjson";
}

/// Every text is quoted, so that it stays one cell where `;` separates.
std::string list_writer::cell(const json& value) const {
  if (value.is_null())
    return {};
  if (value.is_number() || value.is_boolean())
    return value.dump();
  const auto text = value.is_string() ? value.get<std::string>()
                                      : value.dump(-1, ' ', false, json::error_handler_t::replace);
  std::string quoted = how_ == cells::guarded && looks_like_formula(text) ? "\"'" : "\"";
  for (const char c : text)
    quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

std::string list_writer::write(const json& items) {
  std::string text;
  const auto add_row = [&](const auto& cell_of) {
    for (const auto& name : columns_)
      text += cell_of(name) + (&name == &columns_.back() ? "\r\n" : ",");
  };
  if (format_ == list_format::csv && !std::exchange(has_begun_, true))
    add_row([](const std::string& name) { return name; });
  for (const auto& item : items)
    if (format_ == list_format::ndjson)
      text += json_line(item);
    else
      add_row([&](const std::string& name) { return item.contains(name) ? cell(item[name]) : ""; });
  return text;
}

} // namespace waybill::api
