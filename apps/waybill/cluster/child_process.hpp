// A process that ends with ours, however ours ends: the kernel kills it when the thread that
// started it is gone.
#pragma once

#include "apps/waybill/cluster/descriptor.hpp"
#include "storage/model/error.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace waybill::cli::cluster {

struct launch {
  std::vector<std::string> words; ///< the program's path, and its arguments
  std::filesystem::path works_in; ///< empty: where we work
  std::filesystem::path log;      ///< all that it says is appended there
};

/// `exit status 1`, `signal 9, Killed`.
[[nodiscard]] std::string words_of_end(int status);

/// It has a process group of its own, so that Ctrl-C reaches us alone. From one thread, which goes
/// on for as long as the process shall.
class child_process {
public:
  /// @errors `not_allowed`: why it cannot be started
  [[nodiscard]] static result<child_process> start(const launch& what);
  child_process(child_process&& other) noexcept;
  child_process& operator=(child_process&& other) noexcept;
  ~child_process(); ///< kills it if it runs

  /// Until `ended` has told its end, no other process can have the same.
  [[nodiscard]] pid_t pid() const noexcept { return pid_; }
  /// Readable once it has ended: for `poll`.
  [[nodiscard]] int descriptor_of_end() const noexcept { return handle_.get(); }
  void signal(int number) const noexcept;
  /// SIGSTOP; returns when all of it stands still, or when it has ended.
  void pause() const noexcept;
  /// How it ended, as `waitpid` tells it. Nothing while it runs. Told once.
  [[nodiscard]] std::optional<int> ended() noexcept;

private:
  child_process(pid_t pid, descriptor handle) : pid_{pid}, handle_{std::move(handle)} {}
  pid_t pid_; ///< 0: none any more
  descriptor handle_;
};

} // namespace waybill::cli::cluster
