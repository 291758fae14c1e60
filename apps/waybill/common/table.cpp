// Fits a table's columns to a terminal, and wraps or cuts its cells.
#include "apps/waybill/common/table.hpp"

#include "config/wrap.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace waybill::cli {

namespace {

constexpr std::string_view column_gap = "  ";
constexpr std::size_t cut_least = 20, piece_least = 12; ///< characters that a column keeps

/// Where character number `characters` begins, counted from 0.
std::size_t character_place(std::string_view text, std::size_t characters) {
  std::size_t at = 0;
  while (at < text.size() &&
         ((static_cast<unsigned char>(text[at]) & 0xC0) == 0x80 || characters-- > 0))
    ++at;
  return at;
}

/// A piece ends at a blank, or behind a punctuation mark within a name.
std::size_t end_of_piece(std::string_view text, std::size_t columns) {
  const auto end = character_place(text, columns);
  if (const auto blank = text.rfind(' ', end); blank != std::string_view::npos && blank > 0)
    return blank;
  const auto sign = text.find_last_of("-._/,", end - 1);
  return sign == std::string_view::npos || sign < end / 2 ? end : sign + 1;
}

/// Takes the piece for this line. `left` keeps the text for the next lines.
std::string take_piece(std::string_view& left, std::size_t columns, overlong words) {
  if (columns_of(left) <= columns)
    return std::string{std::exchange(left, {})};
  if (words == overlong::is_cut) {
    const auto whole = std::exchange(left, {});
    return std::string{whole.substr(0, character_place(whole, columns - 1))} + "…";
  }
  const auto end = end_of_piece(left, columns);
  std::string piece{left.substr(0, end)};
  left.remove_prefix(std::min(left.find_first_not_of(' ', end), left.size()));
  return piece;
}

} // namespace

table::table(std::vector<column> columns) : columns_{std::move(columns)} {}

void table::add(std::vector<std::string> cells) {
  WAYBILL_ASSERT(cells.size() == columns_.size());
  rows_.push_back(std::move(cells));
}

void table::drop_idle() {
  for (std::size_t i = columns_.size(); i-- > 0;) {
    const auto is_idle = [i](const auto& row) { return row[i] == "0" || row[i] == "?"; };
    if (columns_[i].side != align::right || !std::ranges::all_of(rows_, is_idle))
      continue;
    const auto place = static_cast<std::ptrdiff_t>(i);
    columns_.erase(columns_.begin() + place);
    for (auto& row : rows_)
      row.erase(row.begin() + place);
  }
}

/// Columns are as wide as their content. If the line gets too long, the widest columns of words
/// give way.
std::vector<std::size_t> table::widths() const {
  std::vector<std::size_t> widths;
  std::size_t line = 0;
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    std::size_t widest = columns_of(columns_[i].title);
    for (const auto& row : rows_)
      widest = std::max(widest, columns_of(row[i]));
    if (columns_[i].is_optional &&
        std::ranges::all_of(rows_, [i](const auto& row) { return row[i] == "0"; }))
      widest = 0;
    widths.push_back(widest);
    line += widest + (i == 0 || widest == 0 ? 0 : column_gap.size());
  }
  const auto narrow = [&](overlong words, std::size_t least) {
    while (line > terminal_columns) {
      std::size_t* widest = nullptr;
      for (std::size_t i = 0; i < columns_.size(); ++i)
        if (columns_[i].side == align::left && columns_[i].words == words &&
            widths[i] > std::max(least, columns_of(columns_[i].title)) &&
            (!widest || widths[i] > *widest))
          widest = &widths[i];
      if (!widest)
        return;
      --*widest;
      --line;
    }
  };
  narrow(overlong::is_cut, cut_least);
  narrow(overlong::goes_on, piece_least);
  return widths;
}

std::string table::text() const {
  const auto room = widths();
  std::string out;
  const auto add_line = [&](std::vector<std::string_view>& left) {
    std::string line;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
      if (room[i] == 0) {
        left[i] = {};
        continue;
      }
      const auto piece = take_piece(left[i], room[i], columns_[i].words);
      const std::string blanks(room[i] - columns_of(piece), ' ');
      line += i == 0 ? "" : column_gap;
      line += columns_[i].side == align::right ? blanks + piece : piece + blanks;
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  };
  const auto is_empty = [](std::string_view each) { return each.empty(); };
  std::vector<std::string_view> titles;
  for (const auto& each : columns_)
    titles.emplace_back(each.title);
  if (!std::ranges::all_of(titles, is_empty))
    add_line(titles);
  for (const auto& row : rows_) {
    std::vector<std::string_view> left(row.begin(), row.end());
    do
      add_line(left);
    while (!std::ranges::all_of(left, is_empty));
  }
  return out;
}

} // namespace waybill::cli
