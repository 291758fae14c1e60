// A user's program that stays, reads a line and answers with a line. It runs by the shell in a
// process group of its own, so Ctrl-C spares its work. A guard in that group kills all of it when
// this process is gone, however that came.
#pragma once

#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/work/last_line.hpp"
#include "apps/waybill/work/shell_command.hpp"

#include <sys/types.h>

namespace waybill::cli {

/// What came of one line.
struct worker_reply {
  std::optional<std::string> answer; ///< without its newline; none: see `end`
  command_failure end;               ///< why there is no answer
  std::string said;                  ///< the last line on its standard error meanwhile
  /// False: the answer came before the whole line was read, or the end before any of it. So neither
  /// is about this line.
  bool was_read = false;
};

/// One thread at a time.
class worker_process {
public:
  /// A longer answer is cut here, and its rest is left unread.
  static constexpr std::size_t answer_bytes_max = 4'096;
  /// How long a worker has to end by itself once its input or its output is closed.
  static constexpr std::chrono::milliseconds parting{2'000};

  /// `what.at_most` bounds each `ask`. `errors` is called by `ask` and `finish`.
  /// @throws not_started
  worker_process(shell_command what, stream_reader errors);
  worker_process(const worker_process&) = delete;
  worker_process& operator=(const worker_process&) = delete;
  /// Kills the worker, and all that it has started.
  ~worker_process() { kill_all(); }

  /// Blocks. Without an answer the worker is dead afterwards, and is not asked again.
  /// @param line with its newline
  [[nodiscard]] worker_reply ask(std::string_view line);
  /// False: the worker has ended, or has written more than was asked for.
  [[nodiscard]] bool is_in_step();
  /// Closes the worker's input, which tells it to end.
  void close_input() { input_ = descriptor{}; }
  /// Waits for the worker's end, until `parting` after `since` at the most.
  void finish(std::chrono::steady_clock::time_point since);

private:
  void start();
  void read_answer();
  void read_errors();
  /// Bytes that were written to the worker, and that it has not read.
  [[nodiscard]] std::size_t unread() const;
  /// @returns the worker's status, as `waitpid` gives it
  int kill_all() noexcept;

  shell_command what_;
  stream_reader errors_;
  pid_t guard_ = -1, worker_ = -1;
  descriptor lifeline_; ///< the guard waits for its end
  descriptor handle_;   ///< readable when the worker has ended
  descriptor input_, output_, error_output_;
  std::string heard_; ///< of the output, not handed on yet
  last_line said_;
};

} // namespace waybill::cli
