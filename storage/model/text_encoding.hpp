// Texts as people's programs save them: UTF-8 with or without a byte-order mark, or UTF-16; and
// lines that went through an editor or a spreadsheet.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill {

/// `as_it_is`: UTF-8, or any bytes that are not UTF-16.
enum class text_encoding : std::uint8_t { as_it_is, utf16_little, utf16_big };

/// Some programs put this mark before UTF-8.
inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// A text may be UTF-16 without a mark. Where any bytes are allowed, such a text is ambiguous, and
/// the refusal names UTF-16.
enum class unmarked_utf16 : std::uint8_t { refused, read };

/// Converts a text to UTF-8 piece by piece. An `as_it_is` text passes unchanged, with any mark.
class text_decoder {
public:
  explicit text_decoder(unmarked_utf16 how) : how_{how} {}
  /// Appends the whole characters to `to`; the rest waits for the next bytes.
  /// @errors `bad_argument`: the text is UTF-32; UTF-16 without a mark, where that is refused; or
  /// UTF-16 with half a character in it. The detail is a part of a sentence: `it is …`
  [[nodiscard]] result<void> add(std::string_view bytes, std::string& to);
  /// Ends the text.
  [[nodiscard]] result<void> end(std::string& to);
  /// @pre something was given
  [[nodiscard]] text_encoding encoding() const noexcept { return encoding_; }
  /// True if all further bytes pass unchanged.
  [[nodiscard]] bool is_idle() const noexcept {
    return is_known_ && encoding_ == text_encoding::as_it_is;
  }

private:
  result<void> begin();
  result<void> take_units(std::string_view bytes, std::string& to);

  unmarked_utf16 how_;
  text_encoding encoding_ = text_encoding::as_it_is;
  bool is_known_ = false;
  std::string waiting_;    // until the encoding is known, or a character is whole
  std::uint32_t high_ = 0; // the first half of a character that takes two units
};

/// A whole text as UTF-8, without its mark. UTF-16 without a mark is read too.
/// @errors as `text_decoder`
[[nodiscard]] result<std::string> plain_text(std::string_view bytes);

/// Bytes of the UTF-8 character that `rest` begins with; 0: no valid character.
/// @pre `rest` is not empty
[[nodiscard]] std::size_t utf8_length(std::string_view rest) noexcept;
[[nodiscard]] bool is_utf8(std::string_view bytes) noexcept;

/// A line of a list that was opened and saved elsewhere: without byte-order mark, carriage return,
/// white space and quotes around it.
[[nodiscard]] std::string_view bare_line(std::string_view line) noexcept;

} // namespace waybill
