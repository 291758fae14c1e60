// Comma-separated values and their kin, as spreadsheets and databases write them (RFC 4180). A
// field may stand in quotes, with separators, line breaks and doubled quotes in it.
#pragma once

#include "storage/model/error.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

/// The separators that are tried when none is given.
inline constexpr std::string_view usual_separators = ",;\t|";

/// Takes a record apart, line by line.
class csv_record {
public:
  /// Any of these separates fields.
  explicit csv_record(std::string separators) : separators_{std::move(separators)} {}
  /// Takes the next line of the record, without its line end.
  /// @returns whether the record ends with this line. If not, a quote is open, and the record goes
  ///   on in the next line
  /// @errors `bad_argument`: why the line is no valid record
  [[nodiscard]] result<bool> add(std::string_view line);
  /// The fields' texts, without quotes. An unquoted field loses the white space around it. A line
  /// break in a field is `\n`.
  [[nodiscard]] std::span<const std::string> fields() const { return {fields_.data(), count_}; }
  [[nodiscard]] bool is_open() const noexcept { return is_quoted_; }
  /// Begins another record, even if this one was not whole.
  void clear() {
    count_ = 0;
    is_quoted_ = false;
  }

private:
  std::string& next_field();
  [[nodiscard]] std::size_t find_separator(std::string_view line) const;

  std::string separators_;
  std::vector<std::string> fields_; ///< the first `count_` are this record's; the others keep room
  std::size_t count_ = 0;
  bool is_quoted_ = false;
};

/// The only usual separator that splits a file's first record, or the only one that reveals the
/// column that is looked for. A record of one field gives a comma.
/// @param record whole, with its line breaks
/// @errors `bad_argument`: two separators are possible
[[nodiscard]] result<char> guess_separator(std::string_view record, std::string_view column);
/// Whether the names differ only in case.
[[nodiscard]] bool is_same_column(std::string_view one, std::string_view other);

/// For people: `;` in such quotes, or `a tab`.
[[nodiscard]] std::string separator_text(char separator);

} // namespace waybill::cli
