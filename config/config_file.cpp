// Reads configuration files line by line; every error names the file, the line and what is on it.
#include "config/config_file.hpp"

#include "storage/model/text_encoding.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <system_error>
#include <utility>

namespace waybill {

namespace {

constexpr std::string_view blanks = " \t\r";
constexpr const char* no_value = " has no value; for an empty text write \"\"";

constexpr std::string_view no_break_space = "\xc2\xa0"; // left by copying from a web page

std::string_view trim(std::string_view text) {
  while (true) {
    const auto first = std::min(text.find_first_not_of(blanks), text.size());
    text = text.substr(first, text.find_last_not_of(blanks) + 1 - first);
    if (text.starts_with(no_break_space))
      text.remove_prefix(no_break_space.size());
    else if (text.ends_with(no_break_space))
      text.remove_suffix(no_break_space.size());
    else
      return text;
  }
}

/// A line as an error shows it: short, and without control characters.
std::string shortened(std::string_view line) {
  std::string text{line.substr(0, 80)};
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return "'" + text + (line.size() > 80 ? "…'" : "'");
}

bool is_word(std::string_view text) {
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_' || c == '.';
  };
  return !text.empty() && std::ranges::all_of(text, fits);
}

/// Whether nothing but a comment is left.
bool ends_here(std::string_view rest) {
  rest = trim(rest);
  return rest.empty() || rest.front() == ';' || rest.front() == '#';
}

/// Where a comment with `#` begins in a value without quotes: a `#` within a word is part of it.
std::size_t find_comment(std::string_view text) {
  auto at = text.find('#');
  while (at != std::string_view::npos && at > 0 && blanks.find(text[at - 1]) == blanks.npos)
    at = text.find('#', at + 1);
  return at;
}

/// Whether the key would take this text as it stands.
bool takes(const std::string& key, std::string_view text) {
  node_settings ignored;
  const auto* known = find_option(key);
  return known && !assign(*known, {std::string{text}, false}, ignored);
}

/// Whether the key's value is a text, of which a `;` could be a part.
bool takes_text(const std::string& key) {
  const auto* known = find_option(key);
  return known != nullptr && std::holds_alternative<std::string>(known->read(node_settings{}));
}

/// Recognises the quotes that word processors put in place of plain ones.
bool begins_with_printed_quote(std::string_view text) {
  constexpr std::array quotes{"\xe2\x80\x9c", "\xe2\x80\x9d", "\xe2\x80\x9e", "\xe2\x80\x98",
                              "\xe2\x80\x99", "\xe2\x80\x9a", "\xc2\xab",     "\xc2\xbb"};
  return std::ranges::any_of(quotes, [text](auto each) { return text.starts_with(each); });
}

class reader {
public:
  explicit reader(std::string_view name) : name_{name} {}

  result<std::vector<assignment>> read(std::string_view text) {
    if (auto done = check_encoding(text); !done)
      return done.error();
    if (text.starts_with(byte_order_mark))
      text.remove_prefix(byte_order_mark.size());
    // On old Macs a carriage return alone ended a line.
    const char line_end = text.find('\n') == std::string_view::npos ? '\r' : '\n';
    while (!text.empty()) {
      const auto end = std::min(text.find(line_end), text.size());
      ++line_;
      if (auto done = read_line(trim(text.substr(0, end))); !done)
        return done.error();
      text.remove_prefix(std::min(end + 1, text.size()));
    }
    return std::move(found_);
  }

private:
  result<void> check_encoding(std::string_view text) {
    text_decoder decoder{unmarked_utf16::read};
    std::string ignored;
    const auto done = decoder.add(text.substr(0, 1'024), ignored);
    if (done && decoder.encoding() == text_encoding::as_it_is)
      return {};
    line_ = 1;
    return wrong((done ? "it is UTF-16" : done.error().detail) + ": save the file as UTF-8");
  }

  [[nodiscard]] std::string shown(std::string_view text) const {
    return is_secret_ ? "'…'" : shortened(text);
  }

  result<void> read_line(std::string_view line) {
    const std::string word{line.substr(0, line.find_first_of(" \t=:"))};
    is_secret_ = may_be_secret(group_ + "." + word);
    if (ends_here(line))
      return {};
    if (line.front() == '[')
      return read_group(line);
    const auto equals = line.find('=');
    const auto key = trim(line.substr(0, std::min(equals, line.size())));
    if (equals == std::string_view::npos || !is_word(key))
      return wrong(shown(line) +
                   " is neither [group], nor key = value, nor a comment after ; or #");
    if (group_.empty()) {
      const std::string nearest{nearest_group(key.substr(0, key.find('.')))};
      return wrong("the key " + std::string{key} + " is outside any group: put " +
                   (nearest.empty() ? "the line of its group, such as [net],"
                                    : "a line [" + nearest + "] or another group's") +
                   " before it");
    }
    if (key.find('.') != std::string_view::npos)
      return wrong("the key " + std::string{key} + " has a dot: within [" + group_ +
                   "] a key is written without its group");
    auto value = read_value(trim(line.substr(equals + 1)), group_ + "." + std::string{key});
    if (!value)
      return value.error();
    // A path is bytes, so it need not be UTF-8: an existing file must keep naming the same
    // directory.
    if (!is_utf8(value->text) && group_ + "." + std::string{key} != "node.data-dir")
      return wrong(group_ + "." + std::string{key} +
                   " is not UTF-8: save the file as UTF-8, or convert it, as with `iconv -f "
                   "WINDOWS-1252 -t UTF-8`");
    found_.push_back({group_ + "." + std::string{key}, std::move(*value), place()});
    return {};
  }

  result<void> read_group(std::string_view line) {
    const auto close = line.find(']');
    if (close == std::string_view::npos || !ends_here(line.substr(close + 1)))
      return wrong(shown(line) + " is not a complete [group] line");
    const std::string name{trim(line.substr(1, close - 1))};
    if (std::ranges::find(option_groups(), name) == option_groups().end()) {
      const std::string nearest{nearest_group(name)};
      return wrong("there is no group [" + name.substr(0, 64) + "]" +
                   (nearest.empty() ? "; --help-all lists all groups with their keys"
                                    : "; did you mean [" + nearest + "]?"));
    }
    group_ = name;
    return {};
  }

  /// @pre `text` is trimmed and goes to the end of the line
  result<written_value> read_value(std::string_view text, const std::string& key) {
    if (text.empty() || text.front() == ';')
      return wrong(key + no_value);
    if (text.front() != '"' && text.front() != '\'')
      return read_bare(text, key);
    const char quote = text.front();
    written_value value{"", true};
    for (std::size_t i = 1; i < text.size(); ++i) {
      if (text[i] == quote) {
        if (!ends_here(text.substr(i + 1)))
          return wrong(key + " = " + shown(text) + " has text after its closing quote");
        return value;
      }
      if (text[i] != '\\' || quote == '\'') {
        value.text += text[i];
        continue;
      }
      constexpr std::string_view names = "\\\"nrt";
      constexpr std::string_view meanings = "\\\"\n\r\t";
      const auto which = ++i < text.size() ? names.find(text[i]) : std::string_view::npos;
      if (which == std::string_view::npos)
        return wrong(key + " = " + shown(text) +
                     R"( has an unknown escape: allowed are \\, \", \n, \r and \t)");
      value.text += meanings[which];
    }
    return wrong(key + " = " + shown(text) + " lacks its closing quote");
  }

  /// A value without quotes, and what `;` and `#` mean in it.
  result<written_value> read_bare(std::string_view rest, const std::string& key) {
    const auto semicolon = std::min(rest.find(';'), rest.size());
    const auto text = trim(rest.substr(0, semicolon));
    if (begins_with_printed_quote(text))
      return wrong(key + " = " + shown(text) + " has typographic quotes: use \"");
    const auto comment = find_comment(text);
    if (comment == std::string_view::npos && text.size() == semicolon &&
        semicolon + 1 < rest.size() && takes_text(key))
      return wrong(key + " = " + shown(rest) +
                   " is ambiguous, because ; starts a comment: separate a list with commas, put "
                   "a space before a comment, or put the value in quotes");
    if (comment == std::string_view::npos)
      return written_value{std::string{text}, false};
    if (takes(key, text))
      return wrong(key + " = " + shown(text) +
                   " is ambiguous, because # may start a comment: put the value in quotes");
    const auto value = trim(text.substr(0, comment));
    return value.empty() ? result<written_value>{wrong(key + no_value)}
                         : written_value{std::string{value}, false};
  }

  [[nodiscard]] std::string place() const { return name_ + ":" + std::to_string(line_); }
  [[nodiscard]] failure wrong(const std::string& what) const {
    return {ec::bad_argument, place() + ": " + what + (what.ends_with('?') ? "" : ".")};
  }

  std::string name_;
  std::size_t line_ = 0;
  std::string group_;
  bool is_secret_ = false; ///< the line may hold a secret
  std::vector<assignment> found_;
};

failure unreadable(const std::filesystem::path& file, const std::string& why) {
  return {ec::bad_argument,
          "the configuration file " + file.string() + " cannot be read: " + why + "."};
}

} // namespace

result<std::vector<assignment>> parse_config_text(std::string_view text, std::string_view name) {
  return reader{name}.read(text);
}

result<std::vector<assignment>> read_config_file(const std::filesystem::path& file) {
  std::error_code error;
  const auto status = std::filesystem::status(file, error);
  if (status.type() == std::filesystem::file_type::not_found)
    return failure{ec::not_found,
                   "the configuration file " + file.string() +
                       " does not exist; use --config-file=FILE to select another one."};
  if (error)
    return unreadable(file, error.message());
  if (std::filesystem::is_directory(status))
    return unreadable(file, "it is a directory");
  errno = 0;
  std::ifstream in{file, std::ios::binary};
  if (!in)
    return unreadable(file, errno != 0 ? std::strerror(errno) : "it cannot be opened");
  std::string text(config_file_bytes_max + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in.bad())
    return unreadable(file, "reading it failed");
  text.resize(static_cast<std::size_t>(in.gcount()));
  if (text.size() > config_file_bytes_max)
    return unreadable(file,
                      "it is longer than " + std::to_string(config_file_bytes_max) + " bytes");
  return parse_config_text(text, file.string());
}

} // namespace waybill
