// Splits CSV records into fields, and guesses their separator.
#include "apps/waybill/publish/csv.hpp"

#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <array>
#include <clocale>
#include <cwctype>

namespace waybill::cli {

namespace {

constexpr std::array<std::string_view, 3> field_blanks{" ", "\t", "\xc2\xa0"}; // no-break space

/// Trims white space on both sides. A tab that separates fields is not white space.
std::string_view without_blanks(std::string_view text, const std::string& separators) {
  const auto take_one = [&] {
    for (const auto blank : field_blanks) {
      if (separators.find(blank) != std::string::npos)
        continue;
      if (text.starts_with(blank)) {
        text.remove_prefix(blank.size());
        return true;
      }
      if (text.ends_with(blank)) {
        text.remove_suffix(blank.size());
        return true;
      }
    }
    return false;
  };
  while (take_one())
    continue;
  return text;
}

/// In lower case, to compare names. Without a UTF-8 locale only ASCII letters change.
std::u32string folded(std::string_view name) {
  static const auto utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  std::u32string lower;
  while (!name.empty()) {
    const auto length = std::max<std::size_t>(utf8_length(name), 1);
    const auto code = code_point(name.substr(0, length));
    lower += static_cast<char32_t>(utf8 ? ::towlower_l(code, utf8) : std::towlower(code));
    name.remove_prefix(length);
  }
  return lower;
}

} // namespace

std::string& csv_record::next_field() {
  if (count_ == fields_.size())
    fields_.emplace_back();
  auto& field = fields_[count_++];
  field.clear();
  return field;
}

std::size_t csv_record::find_separator(std::string_view line) const {
  return separators_.size() == 1 ? line.find(separators_.front()) : line.find_first_of(separators_);
}

result<bool> csv_record::add(std::string_view line) {
  if (is_quoted_)
    fields_[count_ - 1] += '\n';
  else
    next_field();
  while (true) {
    auto& field = fields_[count_ - 1];
    if (!is_quoted_) {
      const auto end = find_separator(line);
      const auto text = without_blanks(line.substr(0, end), separators_);
      if (!text.starts_with('"')) {
        field = text;
        if (end == std::string_view::npos)
          return true;
        line.remove_prefix(end + 1);
        next_field();
        continue;
      }
      line.remove_prefix(line.find('"') + 1);
      is_quoted_ = true;
    }
    const auto quote = line.find('"');
    field += line.substr(0, quote);
    if (quote == std::string_view::npos)
      return false;
    line.remove_prefix(quote + 1);
    if (line.starts_with('"')) {
      field += '"';
      line.remove_prefix(1);
      continue;
    }
    is_quoted_ = false;
    const auto end = find_separator(line);
    if (const auto rest = without_blanks(line.substr(0, end), separators_); !rest.empty())
      return failure{ec::bad_argument, "the closing quote of field " + std::to_string(count_) +
                                           " is followed by `" + printable(rest, 20) +
                                           "`; a quote inside a quoted field must be doubled"};
    if (end == std::string_view::npos)
      return true;
    line.remove_prefix(end + 1);
    next_field();
  }
}

result<char> guess_separator(std::string_view record, std::string_view column) {
  std::string possible, revealing;
  for (const char each : usual_separators) {
    csv_record read{std::string{each}};
    if (const auto whole = read.add(record); !whole || !*whole || read.fields().size() < 2)
      continue;
    possible += each;
    if (!column.empty() && std::ranges::any_of(read.fields(), [column](const std::string& field) {
          return is_same_column(field, column);
        }))
      revealing += each;
  }
  const auto& choices = revealing.empty() ? possible : revealing;
  if (choices.size() > 1)
    return failure{ec::bad_argument, "fields may be separated by " + separator_text(choices[0]) +
                                         " or by " + separator_text(choices[1]) +
                                         ": choose one with --separator"};
  return choices.empty() ? ',' : choices.front();
}

bool is_same_column(std::string_view one, std::string_view other) {
  return folded(one) == folded(other);
}

std::string separator_text(char separator) {
  return separator == '\t' ? "a tab" : "`" + printable({&separator, 1}, 4) + "`";
}

} // namespace waybill::cli
