// A table for people, on a terminal of 80 columns. Words are aligned to the left, numbers to the
// right.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace waybill::cli {

enum class align : std::uint8_t { left, right };
/// How words are treated that have no room on their line. Numbers, to the right, always stay whole.
enum class overlong : std::uint8_t {
  goes_on,    ///< below, in their column
  is_cut,     ///< with an ellipsis; done before other columns go on below
  stays_whole ///< for text that is copied, such as an id: the line may get longer
};

class table {
public:
  struct column {
    std::string title;
    align side = align::left;
    overlong words = overlong::goes_on;
    bool is_optional = false; ///< left out if it is `0` in every row
  };
  explicit table(std::vector<column> columns);
  /// @pre one cell per column
  void add(std::vector<std::string> cells);
  [[nodiscard]] bool empty() const noexcept { return rows_.empty(); }
  /// Drops columns of numbers that are `0` or unknown (`?`) in every row.
  void drop_idle();
  /// The title line, if there are titles, and the rows, each with its newline; no blanks at the
  /// ends of lines.
  [[nodiscard]] std::string text() const;

private:
  [[nodiscard]] std::vector<std::size_t> widths() const;

  std::vector<column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

} // namespace waybill::cli
