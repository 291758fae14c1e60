// Bytes as text: base64 (RFC 4648) and percent-encoding (RFC 3986).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace waybill {

inline constexpr std::string_view base64_letters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
[[nodiscard]] std::string base64(std::string_view bytes);
/// Takes both alphabets of RFC 4648, with or without padding. None: the text is something else.
[[nodiscard]] std::optional<std::string> base64_decoded(std::string_view text);

/// Keeps only letters, digits and `-._~`, so the result fits into a path, a query or a header.
[[nodiscard]] std::string percent_encoded(std::string_view bytes);
/// None: a `%` is not followed by two hex digits.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);

} // namespace waybill
