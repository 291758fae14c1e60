// Comma-separated values and their kin, as spreadsheets and databases write them (RFC 4180): a
// field may stand in quotes, with separators, line breaks and doubled quotes in it.
#pragma once

#include "storage/model/error.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

/// What may stand between fields where nobody says what does.
inline constexpr std::string_view usual_separators = ",;\t|";

/// Takes a record apart, line by line.
class csv_record {
public:
  /// Any of these separates fields.
  explicit csv_record(std::string separators) : separators_{std::move(separators)} {}
  /// Takes the next line of the record, without its end. @returns whether the record ends with it;
  /// if not, a quote is open, and the next line belongs to it
  /// @errors `bad_argument`: it is no such record, and why
  [[nodiscard]] result<bool> add(std::string_view line);
  /// Their texts: without quotes, and without the white space around what has none. A line break in
  /// one is `\n`.
  [[nodiscard]] std::span<const std::string> fields() const { return {fields_.data(), count_}; }
  [[nodiscard]] bool is_open() const noexcept { return is_quoted_; }
  /// Another record follows, also where this one was not whole.
  void clear() {
    count_ = 0;
    is_quoted_ = false;
  }

private:
  std::string& next_field();
  [[nodiscard]] std::size_t find_separator(std::string_view line) const;

  std::string separators_;
  std::vector<std::string> fields_; ///< of which `count_` are this record's: the others keep room
  std::size_t count_ = 0;
  bool is_quoted_ = false;
};

/// Which separator makes the most fields of a file's first record; where a column is looked for,
/// one that shows it. A record of one field has a comma.
/// @param record whole, with its line breaks
/// @errors `bad_argument`: two separators would do equally well
[[nodiscard]] result<char> guess_separator(std::string_view record, std::string_view column);

/// For people: `;` in such quotes, or `a tab`.
[[nodiscard]] std::string separator_text(char separator);

} // namespace waybill::cli
