// Writes bytes so that the caller knows how many were taken. A pipe's reader may leave, and a write
// does not get stuck when a stop is asked for.
#pragma once

#include <cstddef>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unistd.h>

namespace waybill::cli {

enum class write_end {
  whole,       ///< all bytes were taken
  reader_gone, ///< EPIPE
  stopped,     ///< a stop was asked for while the reader took nothing
  failed       ///< any other error: `reason`
};
struct write_outcome {
  std::size_t bytes = 0; ///< bytes taken, from the first on
  write_end end = write_end::whole;
  std::string reason;
};

/// Blocks until all bytes are taken, unless `stop_fd` (-1: none) becomes readable during a wait.
[[nodiscard]] write_outcome write_out(int fd, std::string_view bytes, int stop_fd);

/// Likewise, and syncs a regular file. After a failed sync no byte counts as taken.
[[nodiscard]] write_outcome write_durably(int fd, std::string_view bytes, int stop_fd,
                                          int (*sync)(int) = ::fdatasync);

/// An answer could not be written, so the command has failed.
struct output_error : std::runtime_error {
  using runtime_error::runtime_error;
};
/// Writes an answer to standard output, with invisible characters escaped. @throws output_error
void print(std::string_view text);
/// Likewise, but exactly these bytes.
void print_bytes(std::string_view bytes);
/// Messages for standard output: as they are, unless that is a terminal.
[[nodiscard]] std::string for_stdout(std::string bytes);

/// A file that is written line by line, each call handed to the system before it returns.
class output_file {
public:
  enum class opening { anew, go_on };
  /// @throws output_error
  output_file(std::string path, opening how);
  output_file(const output_file&) = delete;
  output_file& operator=(const output_file&) = delete;
  ~output_file();
  /// @throws output_error
  void write(std::string_view bytes);

private:
  std::string path_;
  int fd_ = -1;
};

} // namespace waybill::cli
