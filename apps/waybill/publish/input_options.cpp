// Adds and checks the options that describe an input.
#include "apps/waybill/publish/input_options.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/amounts.hpp"

namespace waybill::cli {

namespace {

std::optional<char> parse_separator(const std::string& text) {
  if (text == "tab" || text == "\\t")
    return '\t';
  return text.size() == 1 && text != "\"" && text != "\n" ? std::optional{text.front()}
                                                          : std::nullopt;
}

/// A column's number if the text is a number, else its name.
std::optional<column> parse_column(const std::string& text) {
  if (text.empty())
    return std::nullopt;
  if (text.find_first_not_of("0123456789") != std::string::npos)
    return text;
  const auto number = parse_count(text);
  return number.how == amount_is::fine && number.value > 0 && number.value <= 1'000'000
             ? std::optional<column>{static_cast<std::uint32_t>(number.value)}
             : std::nullopt;
}

/// An option whose text `parse` reads. `parse` returns nothing for a wrong text.
template <class Value>
option_spec* add_parsed(command_spec& command, const std::string& name, std::optional<Value>& to,
                        std::optional<Value> (*parse)(const std::string&), const char* says,
                        const char* wanted) {
  const auto read = [&to, parse, name, wanted](const std::string& text) {
    to = parse(text);
    if (!to)
      throw option_error{name,
                         "must be " + std::string{wanted} + ", not `" + printable(text, 80) + "`"};
  };
  return command.add_option_function(name, read, says);
}

} // namespace

void add_input_options(command_spec& command, input_choice& to, option_spec* key,
                       option_spec* whole) {
  const auto as = [&to](input_form form) { return [&to, form] { to.form = form; }; };
  auto* csv =
      command.add_flag_callback("--csv", as(input_form::csv), "Send each CSV record as a message")
          ->excludes(whole);
  command
      .add_flag("--header-line", to.has_header_line,
                "Treat the first record as a header, and do not send it")
      ->needs(csv);
  add_parsed(command, "--key-field", to.key, parse_column,
             "Take the key from this field of the line, or this column with --csv",
             "a number from 1 to 1,000,000, or with --csv the name of a column")
      ->type_name("N|NAME")
      ->excludes(key)
      ->excludes(whole);
  add_parsed(command, "--separator", to.separator, parse_separator,
             "Field separator (a tab; with --csv, detected from the first line)",
             "one character (of one byte), or `tab`")
      ->type_name("C")
      ->may_be_empty(); // a blank is a separator
  command
      .add_flag_callback("--raw", as(input_form::as_it_is),
                         "Send lines byte for byte, without any conversion")
      ->excludes(csv);
}

void check(const input_choice& given) {
  if (given.key && std::holds_alternative<std::string>(*given.key) && !given.is_csv())
    throw usage_error{"--key-field must be a field number, or with --csv a column name"};
  if (given.separator && !given.key && !given.is_csv())
    throw usage_error{"--separator requires --key-field or --csv"};
}

} // namespace waybill::cli
