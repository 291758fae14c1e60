// Small pieces of text for people and for programs: numbers, times, UTF-8, base64.
#pragma once

#include "storage/model/encodings.hpp"
#include "storage/model/text_encoding.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::admin {

/// `1,234,567`.
[[nodiscard]] std::string grouped(std::uint64_t number);
/// With so many digits after the point: `12.5`.
[[nodiscard]] std::string fixed(double number, int digits);
/// `17 B`, `4.0 KiB`, `1.5 GiB`.
[[nodiscard]] std::string human_bytes(double bytes);
/// `1 line`, `2 lines`.
[[nodiscard]] std::string counted(std::uint64_t number, std::string_view noun);
/// `1,2,3`.
[[nodiscard]] std::string joined(const std::vector<std::string>& words, std::string_view between);
[[nodiscard]] bool contains(const std::vector<std::string>& words, const std::string& word);
/// Adds a full stop, and a capital first letter unless the text begins with a name such as
/// `orders/0`.
[[nodiscard]] std::string sentence(std::string text);
using waybill::base64;
using waybill::base64_decoded;
using waybill::is_utf8;
using waybill::iso_time;
/// One line of printable text, of at most so many characters. Invisible characters and invalid
/// UTF-8 become escapes, so a message cannot make a terminal do what its reader did not ask for.
[[nodiscard]] std::string printable(std::string_view bytes, std::size_t characters_max);
/// The name most like `word`; empty: none is similar.
[[nodiscard]] std::string nearest_name(const std::string& word,
                                       const std::vector<std::string>& names);

} // namespace waybill::admin
