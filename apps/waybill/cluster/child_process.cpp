// Starts, signals and reaps a child process.
#include "apps/waybill/cluster/child_process.hpp"

#include "apps/waybill/common/spawn.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace waybill::cli::cluster {

namespace {

failure cannot_start(const launch& what, const std::string& why) {
  return {ec::not_allowed, "`" + what.words.front() + "` cannot be started: " + why + "."};
}

} // namespace

result<child_process> child_process::start(const launch& what) {
  const descriptor input{::open("/dev/null", O_RDONLY | O_CLOEXEC)};
  const descriptor output{
      ::open(what.log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666)};
  if (!output)
    return cannot_start(what, "`" + what.log.string() + "`: " + std::strerror(errno));
  const auto started = spawn({.program = what.words.front(),
                              .arguments = what.words,
                              .directory = what.works_in.string(),
                              .standard = {input.get(), output.get(), output.get()},
                              .death_signal = SIGKILL});
  if (started.error != 0)
    return cannot_start(what, std::strerror(started.error));
  child_process made{started.child, exit_descriptor(started.child)};
  if (!made.handle_)
    return cannot_start(what, std::strerror(errno));
  return made;
}

child_process::child_process(child_process&& other) noexcept
    : pid_{std::exchange(other.pid_, 0)}, handle_{std::move(other.handle_)} {}

child_process& child_process::operator=(child_process&& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(handle_, other.handle_);
  return *this;
}

child_process::~child_process() {
  if (pid_ == 0)
    return;
  signal(SIGKILL);
  reap(pid_);
}

void child_process::signal(int number) const noexcept {
  if (pid_ != 0)
    ::kill(pid_, number);
}

void child_process::pause() const noexcept {
  signal(SIGSTOP);
  siginfo_t unused;
  // WNOWAIT: the exit status is left for `ended` to find.
  while (pid_ != 0 &&
         ::waitid(P_PID, static_cast<id_t>(pid_), &unused, WSTOPPED | WEXITED | WNOWAIT) < 0 &&
         errno == EINTR) {
  }
}

std::optional<int> child_process::ended() noexcept {
  int status = 0;
  if (pid_ == 0 || ::waitpid(pid_, &status, WNOHANG) != pid_)
    return std::nullopt;
  pid_ = 0;
  return status;
}

std::string words_of_end(int status) {
  if (WIFSIGNALED(status))
    return "signal " + std::to_string(WTERMSIG(status)) + ", " + ::sigdescr_np(WTERMSIG(status));
  return "exit status " + std::to_string(WEXITSTATUS(status));
}

} // namespace waybill::cli::cluster
