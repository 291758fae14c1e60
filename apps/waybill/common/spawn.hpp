// Starts and reaps child processes. Any thread.
#pragma once

#include "apps/waybill/common/descriptor.hpp"

#include <array>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace waybill::cli {

struct spawn_options {
  std::string program;                                   ///< its path
  std::vector<std::string> arguments;                    ///< beginning with its name
  std::optional<std::vector<std::string>> environment{}; ///< `NAME=VALUE` each; none: ours
  std::string directory{};                               ///< empty: ours
  std::array<int, 3> standard{-1, -1, -1};               ///< its descriptors 0 to 2; -1: ours
  int inherited = -1; ///< a further descriptor, which keeps its number
  pid_t group = 0;    ///< 0: a new process group, so that Ctrl-C reaches only us
  /// The kernel sends it to the child when the calling thread ends; 0: none.
  int death_signal = 0;
};

struct spawn_result {
  pid_t child = -1;
  int error = 0; ///< an `errno`; 0: the child runs
};

/// Returns once the program has replaced ours, so a signal to the child never runs our handlers.
/// The child has no blocked signals, and the defaults for SIGINT, SIGTERM and SIGPIPE.
[[nodiscard]] spawn_result spawn(spawn_options options);

/// Waits for the child's end. @returns its status, as `waitpid` gives it; 0 if `child` is not
/// positive
int reap(pid_t child) noexcept;

/// Readable once the child has ended. Empty, with `errno` set, if the system refuses.
[[nodiscard]] descriptor exit_descriptor(pid_t child) noexcept;

struct pipe_ends {
  descriptor read, write;
};
/// Children do not inherit it. Empty, with `errno` set, if the system refuses.
[[nodiscard]] pipe_ends open_pipe() noexcept;

} // namespace waybill::cli
