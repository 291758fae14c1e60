// Characters that a terminal does not show, or that change how it shows others: controls, direction
// marks, zero-width characters and tags. In a key or a name they make two texts look alike.
#pragma once

#include <string>
#include <string_view>

namespace waybill::admin {

/// The code point of one valid UTF-8 character.
[[nodiscard]] char32_t code_point(std::string_view character);

/// Whether the valid UTF-8 character at `at` is invisible. A joiner between two characters outside
/// ASCII is not: emoji and several scripts need it.
[[nodiscard]] bool is_invisible(std::string_view text, std::size_t at);

/// `\u202e`, as JSON writes it.
[[nodiscard]] std::string unicode_escape(char32_t code);

/// A whole output, with its invisible characters and invalid bytes escaped. Newlines and tabs stay.
/// JSON stays JSON, with the same values.
[[nodiscard]] std::string visible(std::string_view text);

} // namespace waybill::admin
