// Fits texts to a terminal of 80 columns. Paragraphs are refilled, so that authors need not count
// letters. Commands stay in a form that can be typed.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace waybill {

inline constexpr std::size_t terminal_columns = 80;

/// Characters, not bytes.
[[nodiscard]] std::size_t columns_of(std::string_view text);
/// Words with one blank between, on lines of at most `terminal_columns`. The first line begins at
/// column `at`, later lines after `indent` blanks. A longer word stays whole.
[[nodiscard]] std::string wrapped(std::string_view text, std::size_t at, std::size_t indent);
/// Like `wrapped`, from the first column on, with a newline at the end.
[[nodiscard]] std::string paragraph(std::string_view text);
/// Fits the text below a command's options: paragraphs, indented lines, the part after `Example:`,
/// and `Exit status:`. No newline at the end.
[[nodiscard]] std::string fitted(std::string_view text);

} // namespace waybill
