// Texts as people's programs save them: UTF-8 with or without a byte-order mark, or UTF-16; and
// lines that went through an editor or a spreadsheet.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill {

/// `as_it_is`: UTF-8, or any bytes that are neither of the others.
enum class text_encoding : std::uint8_t { as_it_is, utf16_little, utf16_big };

/// What some programs put before UTF-8.
inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// A text may be UTF-16 without a mark that says so. Where any bytes are welcome it could also be
/// something else, and is refused by name.
enum class unmarked_utf16 : std::uint8_t { refused, read };

/// Takes a text as it comes, and gives UTF-8. What is `as_it_is` goes through byte by byte, with
/// the mark that it may have.
class text_decoder {
public:
  explicit text_decoder(unmarked_utf16 how) : how_{how} {}
  /// Appends to `to` what is whole of it; the rest waits for the next bytes.
  /// @errors `bad_argument`: it is UTF-32; UTF-16 without a mark, where that is refused; or UTF-16
  /// with half a character in it. The detail is a part of a sentence: `it is …`
  [[nodiscard]] result<void> add(std::string_view bytes, std::string& to);
  /// Nothing more comes.
  [[nodiscard]] result<void> end(std::string& to);
  /// @pre something was given
  [[nodiscard]] text_encoding encoding() const noexcept { return encoding_; }
  /// From now on all goes through as it is.
  [[nodiscard]] bool is_idle() const noexcept {
    return is_known_ && encoding_ == text_encoding::as_it_is;
  }

private:
  result<void> begin();
  result<void> take_units(std::string_view bytes, std::string& to);

  unmarked_utf16 how_;
  text_encoding encoding_ = text_encoding::as_it_is;
  bool is_known_ = false;
  std::string waiting_;    // for what tells the encoding, or for the rest of a character
  std::uint32_t high_ = 0; // the first half of a character that takes two units
};

/// A whole text: as UTF-8, and without its mark.
/// @errors as `text_decoder`, which reads what has no mark here
[[nodiscard]] result<std::string> plain_text(std::string_view bytes);

/// Bytes of the UTF-8 character that `rest` begins with; 0: it begins with none.
/// @pre `rest` is not empty
[[nodiscard]] std::size_t utf8_length(std::string_view rest) noexcept;
[[nodiscard]] bool is_utf8(std::string_view bytes) noexcept;

/// A line of a list that was opened and saved elsewhere: without byte-order mark, carriage return,
/// white space and quotes around it.
[[nodiscard]] std::string_view bare_line(std::string_view line) noexcept;

} // namespace waybill
