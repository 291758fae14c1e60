// The messages of an input: its lines as they are, the lines of a text file, or the records of a
// CSV file.
#pragma once

#include "apps/waybill/publish/csv.hpp"
#include "apps/waybill/publish/line_reader.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace waybill::cli {

enum class input_form : std::uint8_t {
  as_it_is,
  text, ///< byte-order marks and carriage returns before newlines are told apart from lines
  csv
};

/// A field of a record: its number, from 1 on, or the name that the first record has for it.
using column = std::variant<std::uint32_t, std::string>;

class message_reader {
public:
  using kind = line_reader::kind;
  struct options {
    line_reader::options lines{}; ///< except `text`, which follows from the form
    input_form form = input_form::text;
    // For records only.
    std::optional<char> separator{};
    std::optional<column> key{}; ///< a name makes the first record a header line
    bool has_header_line = false;
    bool is_growing = false; ///< half a record at the end waits
  };
  struct item {
    kind what = kind::end;
    std::string bytes;                ///< the message; `failed`: why, as a sentence without its end
    bool newline = false;             ///< the message ended with a newline
    std::optional<std::string> key{}; ///< of a record, where one is looked for; may be empty
    bool had_mark = false;            ///< taken off the line
    std::size_t returns = 0;          ///< carriage returns, taken off its end
    /// The line as it stood. @pre the item is no record
    [[nodiscard]] std::string as_it_stood() const;
  };

  explicit message_reader(options o);
  /// As `line_reader::next`. A record never comes as a `piece`: a record that is too long is a
  /// failure.
  [[nodiscard]] item next(std::chrono::milliseconds patience);
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return reader_.bytes_read(); }
  [[nodiscard]] text_encoding encoding() const noexcept { return reader_.encoding(); }
  /// Counts the empty records, which are no messages.
  [[nodiscard]] std::uint64_t empty_records() const noexcept { return empty_records_; }
  /// The header line, with its newline; empty: there is none.
  [[nodiscard]] const std::string& header() const noexcept { return header_; }
  /// One sentence on why the messages differ from the lines; empty: they do not.
  [[nodiscard]] std::string told(const item& first_that_differs) const;

private:
  item next_line(std::chrono::milliseconds patience);
  std::optional<item> take_record_line(item line);
  item half_a_record(const std::string& last_line);
  std::optional<item> begin_records(bool newline);
  std::optional<item> finish_record(bool newline);
  result<void> choose_columns();
  [[nodiscard]] static item failed(const std::string& why);

  options options_;
  line_reader reader_;
  csv_record record_{std::string{usual_separators}};
  bool has_begun_ = false;            ///< the separator and the key's column are known
  bool is_separator_assumed_ = false; ///< the first record has none, as a title has
  std::size_t key_at_ = 0;
  std::string text_;                ///< of the record so far
  std::uint64_t lines_ = 0;         ///< lines read
  std::uint64_t record_begins_ = 0; ///< the line in which the record begins
  std::uint64_t empty_records_ = 0;
  std::string header_;
};

} // namespace waybill::cli
