// The write end of a pipe, and how much its reader has taken out. A reader may leave at any time,
// and nobody has seen the bytes left in the pipe. A reader may also take more than it uses: `head`
// reads a block, prints two lines of it, and ends. So the pipe holds one page at first, and the
// reader gets more only after taking what was there. Some programs give their children a local
// socket instead of a pipe. Of a socket, the writer knows when it is empty.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace waybill::cli {

class watched_pipe {
public:
  enum class until {
    written, ///< all bytes are in the pipe
    taken    ///< and the reader has taken them out
  };
  enum class turn {
    done,
    not_yet, ///< within the patience
    reader_gone,
    stopped,
    failed ///< `reason`
  };
  /// Once the reader has taken so many bytes, the pipe gets its original size back.
  static constexpr std::uint64_t small_until = 1 << 20;

  [[nodiscard]] static bool is_one(int fd);
  /// @pre is_one(fd)
  explicit watched_pipe(int fd);
  ~watched_pipe(); ///< restores the pipe's size for the next writer
  watched_pipe(const watched_pipe&) = delete;
  watched_pipe& operator=(const watched_pipe&) = delete;

  /// To be written by `go_on`, behind all that was added before.
  void add(std::string_view bytes) { waiting_ += bytes; }
  /// Drops the bytes behind the first `end` of all that were added, unless they are written
  /// already.
  void leave_out_behind(std::uint64_t end);
  /// Writes the bytes that were added. `stopped`: the call would have to wait, and `stop_fd` (-1:
  /// none) is readable. `reader_gone`: the reader has not taken everything, and never will.
  turn go_on(until what, std::chrono::milliseconds patience, int stop_fd);
  /// How many of this object's bytes the reader has taken. The count is never too high. If another
  /// writer shares the pipe, the count is too low until the pipe is empty.
  [[nodiscard]] std::uint64_t taken();
  [[nodiscard]] std::uint64_t written() const noexcept { return written_; }
  [[nodiscard]] bool has_reader() const;
  /// Whether the reader gets little at once.
  [[nodiscard]] bool is_small() const noexcept { return taken_ < small_until; }
  [[nodiscard]] const std::string& reason() const noexcept { return reason_; }

private:
  [[nodiscard]] bool is_done(until what);
  /// @returns false: `reason`
  bool write_some();
  /// For a socket. The reader's end also empties a socket, and the bytes in it are then lost.
  [[nodiscard]] bool was_emptied();

  int fd_;
  bool is_socket_;
  bool is_lost_ = false; ///< the socket's reader has left bytes unread
  int size_;             ///< the pipe's original size; 0: the pipe has that size now
  std::string waiting_;
  std::size_t begin_ = 0; ///< of the unwritten bytes in `waiting_`
  std::uint64_t written_ = 0, taken_ = 0;
  std::string reason_;
};

} // namespace waybill::cli
