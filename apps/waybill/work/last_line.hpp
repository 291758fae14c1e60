// The last line with content on a command's standard error, which says why the command failed.
#pragma once

#include <string>
#include <string_view>

namespace waybill::cli {

class last_line {
public:
  /// Bytes as they come, in pieces of any size.
  void add(std::string_view bytes);
  /// The line without terminal controls such as colours; at most `characters_max` characters.
  [[nodiscard]] std::string text() const;

  static constexpr std::size_t characters_max = 500;

private:
  void end_line();

  std::string last_, now_; ///< the ended line and the open one, each cut to `looked_at`
};

/// `bytes` without escape sequences and control characters, and without blanks around it.
[[nodiscard]] std::string without_controls(std::string_view bytes);

} // namespace waybill::cli
