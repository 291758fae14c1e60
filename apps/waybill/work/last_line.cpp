// Keeps the last line of a command's output, without terminal controls.
#include "apps/waybill/work/last_line.hpp"

#include "apps/waybill/common/text.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr std::size_t looked_at = 4'096; ///< bytes of a line

constexpr char escape = '\x1b';

/// The length in bytes of the escape sequence that begins `rest` (ECMA-48). The sequence is a
/// letter, or `[` up to a letter, or `]` up to a bell or another escape sequence.
std::size_t escape_length(std::string_view rest) {
  if (rest.size() < 2)
    return rest.size();
  const auto ends = [&](auto is_last) {
    const auto last = std::find_if(rest.begin() + 2, rest.end(), is_last);
    return static_cast<std::size_t>(last - rest.begin()) + (last == rest.end() ? 0 : 1);
  };
  if (rest[1] == '[')
    return ends([](char each) { return each >= '@' && each <= '~'; });
  if (rest[1] == ']')
    return ends([](char each) { return each == '\a' || each == '\\'; });
  return 2;
}

bool is_control(char each) { return static_cast<unsigned char>(each) < 0x20 || each == '\x7f'; }

} // namespace

std::string without_controls(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    if (bytes.front() == escape) {
      bytes.remove_prefix(escape_length(bytes));
      continue;
    }
    if (!is_control(bytes.front()))
      text += bytes.front();
    else if (bytes.front() == '\t')
      text += ' ';
    bytes.remove_prefix(1);
  }
  const auto begin = std::min(text.find_first_not_of(' '), text.size());
  return text.substr(begin, text.find_last_not_of(' ') + 1 - begin);
}

void last_line::add(std::string_view bytes) {
  while (!bytes.empty()) {
    // Text behind a carriage return overwrites the text before it.
    const auto end = std::min(bytes.find_first_of("\r\n"), bytes.size());
    now_ += bytes.substr(0, std::min(end, looked_at - std::min(now_.size(), looked_at)));
    if (end < bytes.size())
      end_line();
    bytes.remove_prefix(std::min(end + 1, bytes.size()));
  }
}

void last_line::end_line() {
  if (!without_controls(now_).empty())
    last_ = now_;
  now_.clear();
}

std::string last_line::text() const {
  const auto now = without_controls(now_);
  return printable(now.empty() ? without_controls(last_) : now, characters_max);
}

} // namespace waybill::cli
