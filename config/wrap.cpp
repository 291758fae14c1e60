// Wraps paragraphs, tables of options and commands to the terminal's width.
#include "config/wrap.hpp"

#include <algorithm>
#include <vector>

namespace waybill {

namespace {

constexpr std::size_t further_in = 4; ///< the extra indent of a continuation line

std::string_view without_end(std::string_view text) {
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

std::size_t indentation(std::string_view line) {
  return std::min(line.find_first_not_of(' '), line.size());
}

/// `--keep SPAN    what it does`: where the second column begins; 0: there is none.
std::size_t second_column(std::string_view line) {
  const auto gap = line.find("  ", indentation(line));
  return gap == std::string_view::npos ? 0 : line.find_first_not_of(' ', gap);
}

/// Wraps a command. A remark after it moves below, and a line that is still too long continues
/// after a backslash.
std::string typed(std::string_view line) {
  const auto begin = indentation(line);
  const std::string further(begin + further_in, ' ');
  if (columns_of(line) <= terminal_columns)
    return std::string{line} + "\n";
  const auto remark = second_column(line);
  if (remark > 0 && line[remark] == '(')
    return typed(without_end(line.substr(0, remark))) + further +
           wrapped(line.substr(remark), begin + further_in, begin + further_in) + "\n";
  const auto end = line.rfind(' ', terminal_columns - 2);
  if (end == std::string_view::npos || end <= begin + further_in)
    return std::string{line} + "\n";
  return std::string{line.substr(0, end)} + " \\\n" +
         typed(further + std::string{line.substr(end + 1)});
}

class fitting {
public:
  explicit fitting(std::string_view text) {
    while (!text.empty()) {
      const auto end = std::min(text.find('\n'), text.size());
      lines_.push_back(without_end(text.substr(0, end)));
      text.remove_prefix(std::min(end + 1, text.size()));
    }
  }

  std::string text() {
    while (at_ < lines_.size()) {
      const auto line = lines_[at_];
      if (line.starts_with("Example:") || line.starts_with("Examples:"))
        examples();
      else if (line.empty())
        add("\n");
      else if (line.starts_with(' '))
        item();
      else
        paragraph();
    }
    result_.erase(result_.find_last_not_of('\n') + 1);
    return std::move(result_);
  }

private:
  /// Adds the text for the current line, and goes on to the next.
  void add(const std::string& text) {
    result_ += text;
    ++at_;
  }

  [[nodiscard]] bool goes_on(std::size_t indent) const {
    return at_ < lines_.size() && !lines_[at_].empty() && indentation(lines_[at_]) == indent;
  }

  void examples() {
    add(typed(lines_[at_]));
    while (at_ < lines_.size() && lines_[at_].starts_with(' '))
      add(typed(lines_[at_]));
  }

  void item() {
    const auto begin = indentation(lines_[at_]);
    const auto second = second_column(lines_[at_]);
    std::string words{lines_[at_++]};
    if (second == 0) {
      result_ += std::string(begin, ' ') + wrapped(words, begin, begin + further_in) + "\n";
      return;
    }
    while (goes_on(second))
      words.append(" ").append(lines_[at_++].substr(second));
    result_ += words.substr(0, second) + wrapped(words.substr(second), second, second) + "\n";
  }

  void paragraph() {
    std::string words{lines_[at_++]};
    while (goes_on(0) && !lines_[at_].starts_with("Exit status:") &&
           !lines_[at_].starts_with("Example"))
      words.append(" ").append(lines_[at_++]);
    result_ += wrapped(words, 0, 0) + "\n";
  }

  std::vector<std::string_view> lines_;
  std::size_t at_ = 0;
  std::string result_;
};

} // namespace

std::size_t columns_of(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      text, [](char each) { return (static_cast<unsigned char>(each) & 0xC0) != 0x80; }));
}

std::string wrapped(std::string_view text, std::size_t at, std::size_t indent) {
  std::string result;
  bool begins = true;
  while (true) {
    text.remove_prefix(indentation(text));
    if (text.empty())
      return result;
    const auto word = text.substr(0, text.find(' '));
    const auto columns = columns_of(word);
    if (!begins && at + 1 + columns > terminal_columns) {
      result += "\n" + std::string(indent, ' ');
      at = indent;
    } else if (!begins) {
      result += ' ';
      ++at;
    }
    begins = false;
    result += word;
    at += columns;
    text.remove_prefix(word.size());
  }
}

std::string paragraph(std::string_view text) { return wrapped(text, 0, 0) + "\n"; }

std::string fitted(std::string_view text) { return fitting{text}.text(); }

} // namespace waybill
