// Writes a manual page in troff's man macros (groff_man(7)). Everything that has a meaning to troff
// is escaped, so a page shows the text that it was given.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace waybill::manual {

/// Escapes the characters in a line of text that troff would take for something else.
[[nodiscard]] std::string escaped(std::string_view text);
/// In the typeface for text that is typed as it stands.
[[nodiscard]] std::string bold(std::string_view text);
/// In the typeface for placeholders.
[[nodiscard]] std::string italic(std::string_view text);

class man_page {
public:
  /// @param name of the page, `waybill-topic`
  man_page(const std::string& name, const std::string& section, const std::string& version);
  void heading(std::string_view title);
  void subheading(std::string_view title);
  /// `formatted` is troff already, one line.
  void line(const std::string& formatted);
  void line_break();
  /// A new paragraph. Text between `` ` `` is shown as typed text.
  void paragraph(std::string_view text);
  /// Lines that keep their spaces and line breaks.
  void verbatim(const std::vector<std::string>& lines);
  /// A list item: the heading `formatted`, and indented below it `text` and `more`.
  void item(const std::string& formatted, std::string_view text,
            const std::vector<std::string>& more = {});
  [[nodiscard]] const std::string& text() const noexcept { return text_; }

private:
  std::string text_;
};

/// A help text, taken apart: paragraphs and indented lines in their order, examples, and the
/// meanings of the exit statuses.
struct prose {
  struct piece {
    std::string paragraph;          ///< empty: `lines` holds the content
    std::vector<std::string> lines; ///< their indentation taken off
  };
  std::vector<piece> pieces;
  std::vector<std::string> examples;
  std::string exit_status;
};
[[nodiscard]] prose read_prose(std::string_view text);

} // namespace waybill::manual
