// Reads a stream line by line, or as one piece, in bounded memory. Lines may hold any bytes and may
// be empty, and the last one may lack its newline. A read waits no longer than told, and not past a
// stop.
#pragma once

#include "storage/model/text_encoding.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace waybill::cli {

enum class split_at { newline, end_of_input };

class line_reader {
public:
  struct options {
    int fd = 0;
    int stop_fd = -1; ///< readable: answer `stopped`; -1: none
    split_at split = split_at::newline;
    std::size_t line_bytes_max = 17u << 20; ///< a longer line comes as pieces
    /// Set: the input is text, and UTF-16 comes as UTF-8. None: any bytes, as they are.
    std::optional<unmarked_utf16> text{};
  };
  enum class kind {
    line,       ///< a whole line
    piece,      ///< a part of a line that is too long; more of it follows
    last_piece, ///< the rest of such a line
    idle,       ///< nothing within the patience; a partial line is kept
    end,        ///< of the input; every line was given
    stopped,    ///< a stop was asked for
    failed,     ///< the input cannot be read: `bytes` says why
    no_text     ///< the input's encoding is not supported: `bytes` says so, `it is …`
  };
  struct item {
    kind what = kind::end;
    std::string bytes;    ///< without the newline
    bool newline = false; ///< the line ended with a newline
  };

  explicit line_reader(options o);
  /// With `end_of_input` exactly one line comes, even from an empty input.
  [[nodiscard]] item next(std::chrono::milliseconds patience);
  [[nodiscard]] std::uint64_t bytes_read() const noexcept { return bytes_read_; }
  /// The encoding as found with the first item.
  [[nodiscard]] text_encoding encoding() const noexcept { return decoder_.encoding(); }

private:
  enum class filled { more, idle, end, stopped, failed, no_text };
  filled fill(std::chrono::milliseconds patience);
  filled decode(std::size_t from);
  item take(std::size_t length, kind what);
  item take_rest();

  options options_;
  text_decoder decoder_;
  std::string buffer_;
  std::size_t begin_ = 0;   // of the bytes not handed out yet
  std::size_t scanned_ = 0; // no newline lies before this place
  std::uint64_t bytes_read_ = 0;
  bool in_pieces_ = false;
  bool at_end_ = false;
  bool gave_any_ = false;
  std::string reason_;
};

} // namespace waybill::cli
