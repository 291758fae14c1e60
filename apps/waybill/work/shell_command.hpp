// A user's command, run by the shell once for each message. The input is a file in memory, so a
// command that does not read it holds nobody up. The command has its own process group, so Ctrl-C
// ends us cleanly and spares the work.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill::cli {

struct shell_command {
  std::string text;                                   ///< for `/bin/sh -c`
  std::optional<std::chrono::milliseconds> at_most{}; ///< then it is killed, children and all
};

using environment = std::vector<std::pair<std::string, std::string>>;

/// A file in memory that the command reads beside its input. The file's name is in the command's
/// environment.
struct attached_file {
  std::string variable, content;
};

/// The system has not started the command. This says nothing about the work.
struct not_started : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Why a command has not succeeded.
struct command_failure {
  std::string words; ///< `exit status 3`, `ended by signal 9 (Killed)`, `took longer than 30s`
  int status = -1;   ///< the exit status; -1: there is none
};

/// @param status as `waitpid` gives it @returns nothing for exit status 0
[[nodiscard]] std::optional<command_failure> failure_of(int status);

/// Gets what a command writes to one of its streams, as it comes.
using stream_reader = std::function<void(std::string_view)>;

/// Runs the command and waits. Any thread; several at once.
/// @param more added to our own environment, and overrides it. Left out are a value with a NUL, a
///   value beyond 128 KiB, and the longest values if all together are too large
/// @param errors called by this thread; none: the command writes to our standard error. Processes
///   that the command leaves running are still read, and that output goes to our standard error.
/// @param output likewise; none: the command writes to our standard output
/// @returns nothing after exit status 0
/// @throws not_started
[[nodiscard]] std::optional<command_failure> run(const shell_command& what,
                                                 const std::string& input, const environment& more,
                                                 const std::optional<attached_file>& beside = {},
                                                 const stream_reader& errors = {},
                                                 const stream_reader& output = {});

} // namespace waybill::cli
