// A process that ends with ours, however ours ends. The kernel kills the child when the thread that
// started it is gone.
#pragma once

#include "apps/waybill/common/descriptor.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace waybill::cli::cluster {

struct launch {
  std::vector<std::string> words; ///< the program's path, and its arguments
  std::filesystem::path works_in; ///< empty: our working directory
  std::filesystem::path log;      ///< all output is appended to this file
};

/// `exit status 1`, `signal 9, Killed`.
[[nodiscard]] std::string words_of_end(int status);

/// The child has its own process group, so that Ctrl-C reaches only us. Use from one thread, which
/// must live as long as the child shall.
class child_process {
public:
  /// @errors `not_allowed`: why the process cannot be started
  [[nodiscard]] static result<child_process> start(const launch& what);
  child_process(child_process&& other) noexcept;
  child_process& operator=(child_process&& other) noexcept;
  ~child_process(); ///< kills the process if it runs

  /// No other process can have this id until `ended` has reported the end.
  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  /// Readable once the process has ended: for `poll`.
  [[nodiscard]] int descriptor_of_end() const noexcept { return handle_.get(); }
  void signal(int number) const noexcept;
  /// Sends SIGSTOP. Returns when the whole process stands still, or has ended.
  void pause() const noexcept;
  /// How the process ended, as `waitpid` reports it. Nothing while it runs. Reported once.
  [[nodiscard]] std::optional<int> ended() noexcept;

private:
  child_process(pid_t pid, descriptor handle) : pid_{pid}, handle_{std::move(handle)} {}
  pid_t pid_; ///< 0: none any more
  descriptor handle_;
};

} // namespace waybill::cli::cluster
