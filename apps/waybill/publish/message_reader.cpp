// Turns an input's lines, text or CSV records into messages.
#include "apps/waybill/publish/message_reader.hpp"

#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <utility>

namespace waybill::cli {

namespace {

constexpr std::size_t record_bytes_max = 17u << 20;
constexpr const char* too_long = "longer than 16 MiB, the maximum message size of any node";

line_reader::options lines_of(const message_reader::options& o) {
  auto lines = o.lines;
  if (o.form != input_form::as_it_is)
    lines.text = unmarked_utf16::refused;
  return lines;
}

/// `sep=;`: Excel writes and reads this before the first line.
bool tells_separator(std::string_view line) {
  return line.size() == 5 && (line.starts_with("sep=") || line.starts_with("SEP="));
}

std::string names_of(std::span<const std::string> fields) {
  constexpr std::size_t shown = 20;
  std::string names;
  for (const auto& each : fields.first(std::min(fields.size(), shown)))
    names += (names.empty() ? "`" : ", `") + printable(each, 40) + "`";
  return names + (fields.size() > shown ? ", …" : "");
}

} // namespace

std::string message_reader::item::as_it_stood() const {
  return (had_mark ? std::string{byte_order_mark} : "") + bytes + std::string(returns, '\r');
}

message_reader::message_reader(options o) : options_{std::move(o)}, reader_{lines_of(options_)} {
  if (options_.separator)
    record_ = csv_record{std::string{*options_.separator}};
}

message_reader::item message_reader::next(std::chrono::milliseconds patience) {
  while (true) {
    auto line = next_line(patience);
    if (options_.form != input_form::csv)
      return line;
    if (auto record = take_record_line(std::move(line)))
      return *std::move(record);
  }
}

message_reader::item message_reader::next_line(std::chrono::milliseconds patience) {
  auto read = reader_.next(patience);
  item line{read.what, std::move(read.bytes), read.newline};
  if (line.what != kind::line)
    return line;
  ++lines_;
  if (options_.form == input_form::as_it_is)
    return line;
  for (; line.bytes.ends_with('\r'); ++line.returns) // Python's csv module on Windows writes two
    line.bytes.pop_back();
  if (line.bytes.starts_with(byte_order_mark)) { // also in the middle, where files were joined
    line.had_mark = true;
    line.bytes.erase(0, byte_order_mark.size());
  }
  if (lines_ == 1 && !line.newline && !options_.is_growing &&
      line.bytes.find('\r') != std::string::npos)
    return failed(
        "its lines end in carriage returns only, as on old Macs: convert them with tr '\\r' '\\n"
        "', or send the input as one message with --whole or --raw");
  return line;
}

/// @returns the item to hand out; none: more lines are needed
std::optional<message_reader::item> message_reader::take_record_line(item line) {
  if (line.what == kind::end && record_.is_open())
    return options_.is_growing ? half_a_record("")
                               : failed("the quote that opens in the record of line " +
                                        grouped(record_begins_) + " is never closed");
  if (line.what == kind::piece || line.what == kind::last_piece)
    return failed("line " + grouped(lines_ + 1) + " is " + too_long);
  if (line.what != kind::line)
    return line;
  if (options_.is_growing && !line.newline)
    return half_a_record(line.bytes);
  if (line.bytes.find('\0') != std::string::npos)
    return failed("line " + grouped(lines_) +
                  " has NUL bytes: this is not a CSV file, but perhaps a workbook or an archive");
  if (lines_ == 1 && tells_separator(line.bytes)) {
    options_.separator = options_.separator.value_or(line.bytes.back());
    record_ = csv_record{std::string{*options_.separator}};
    return std::nullopt;
  }
  if (!record_.is_open()) {
    record_.clear();
    text_.clear();
    record_begins_ = lines_;
  }
  const auto whole = record_.add(line.bytes);
  if (!whole)
    return failed("in the record of line " + grouped(record_begins_) + ", " + whole.error().detail);
  text_ += line.bytes;
  if (*whole)
    return has_begun_ ? finish_record(line.newline) : begin_records(line.newline);
  text_.append(line.returns, '\r') += '\n';
  if (text_.size() > record_bytes_max)
    return failed("the record of line " + grouped(record_begins_) + " is " + too_long +
                  ", or its quote is never closed");
  return std::nullopt;
}

/// The rest of the record is still to be written.
message_reader::item message_reader::half_a_record(const std::string& last_line) {
  item half{kind::line, (record_.is_open() ? text_ : std::string{}) + last_line, false};
  record_.clear();
  return half;
}

/// The first record shows the separator, and may give the fields' names.
std::optional<message_reader::item> message_reader::begin_records(bool newline) {
  if (std::ranges::all_of(record_.fields(), &std::string::empty))
    return finish_record(newline);
  const bool is_given = options_.separator.has_value();
  const auto* const name = options_.key ? std::get_if<std::string>(&*options_.key) : nullptr;
  if (!is_given) {
    const auto guessed = guess_separator(text_, name ? *name : std::string{});
    if (!guessed)
      return failed(guessed.error().detail);
    options_.separator = *guessed;
  }
  record_ = csv_record{std::string{*options_.separator}};
  if (const auto again = record_.add(text_); !again || !*again)
    return failed("line " + grouped(record_begins_) + " is not a record with " +
                  separator_text(*options_.separator) + " between its fields");
  if (const auto chosen = choose_columns(); !chosen)
    return failed(chosen.error().detail);
  has_begun_ = true;
  is_separator_assumed_ = !is_given && !name && options_.key && record_.fields().size() == 1;
  if (!name && !options_.has_header_line)
    return finish_record(newline);
  header_ = text_ + "\n";
  return std::nullopt;
}

result<void> message_reader::choose_columns() {
  if (!options_.key)
    return {};
  if (const auto* const number = std::get_if<std::uint32_t>(&*options_.key)) {
    key_at_ = *number - 1;
    if (options_.has_header_line && key_at_ >= record_.fields().size())
      return failure{ec::bad_argument,
                     "the first line has no column " + std::to_string(*number) +
                         ", so it may be a title: remove what is above the header"};
    return {};
  }
  const auto& name = std::get<std::string>(*options_.key);
  const auto fields = record_.fields();
  const bool has_exact = std::ranges::find(fields, name) != fields.end();
  const auto is_meant = [&](const std::string& field) {
    return has_exact ? field == name : is_same_column(field, name);
  };
  const auto at = std::ranges::find_if(fields, is_meant);
  if (at == fields.end())
    return failure{ec::bad_argument, "the first line has no column `" + printable(name, 80) +
                                         "`; its columns are " + names_of(fields)};
  if (std::any_of(at + 1, fields.end(), is_meant))
    return failure{ec::bad_argument, "the first line has two columns `" + printable(name, 80) +
                                         "`: give the number of the right one to --key-field"};
  key_at_ = static_cast<std::size_t>(at - fields.begin());
  return {};
}

std::optional<message_reader::item> message_reader::finish_record(bool newline) {
  const auto fields = record_.fields();
  if (std::ranges::all_of(fields, &std::string::empty)) {
    ++empty_records_;
    return std::nullopt;
  }
  if (is_separator_assumed_)
    if (const auto shown = guess_separator(text_, {}); !shown || *shown != options_.separator)
      return failed("the first record has one field, but that of line " + grouped(record_begins_) +
                    " may have several: name the separator with --separator");
  item made{kind::line, std::exchange(text_, {}), newline};
  if (options_.key)
    made.key = key_at_ < fields.size() ? fields[key_at_] : std::string{};
  if (!is_utf8(made.bytes))
    return failed("the record of line " + grouped(record_begins_) + ", `" +
                  printable(made.bytes, 40) +
                  "`, is not UTF-8: save the file as UTF-8, or convert it, " +
                  "as with `iconv -f WINDOWS-1252 -t UTF-8`");
  return made;
}

message_reader::item message_reader::failed(const std::string& why) {
  return {kind::failed, why, false};
}

std::string message_reader::told(const item& first_that_differs) const {
  const bool is_utf16 = encoding() != text_encoding::as_it_is;
  if (options_.form == input_form::csv) {
    const bool has_header = !header_.empty();
    return std::string{"The input is "} + (is_utf16 ? "UTF-16 " : "") + "CSV with " +
           separator_text(options_.separator.value_or(',')) + " between fields; its first line " +
           (has_header ? "is a header, and is not sent."
                       : "is sent as a message too (--header-line skips it).");
  }
  if (is_utf16)
    return "The input is UTF-16 and is sent as UTF-8; --raw sends its bytes as they are.";
  const bool had_return = first_that_differs.returns > 0;
  if (!first_that_differs.had_mark && !had_return)
    return {};
  return std::string{"The input has "} + (first_that_differs.had_mark ? "a byte-order mark" : "") +
         (first_that_differs.had_mark && had_return ? " and " : "") +
         (had_return ? "Windows line endings (CR LF)" : "") +
         (had_return ? ", which are" : ", which is") +
         " removed from the messages; --raw sends lines unchanged.";
}

} // namespace waybill::cli
