// fork and exec, because posix_spawn cannot ask for a signal at the parent's death.
#include "apps/waybill/common/spawn.hpp"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

extern "C" {
#include <sys/pidfd.h> // glibc 2.36 forgets to say so itself
}

namespace waybill::cli {

namespace {

std::vector<char*> null_terminated(std::vector<std::string>& texts) {
  std::vector<char*> all;
  all.reserve(texts.size() + 1);
  for (auto& each : texts)
    all.push_back(each.data());
  all.push_back(nullptr);
  return all;
}

/// Runs in the child. Nothing here may allocate or lock: the fork stopped our other threads at
/// arbitrary points. @returns false, with `errno` set, on failure
bool prepare_child(const spawn_options& options, pid_t parent) {
  if (::setpgid(0, options.group) != 0)
    return false;
  for (const int each : {SIGINT, SIGTERM, SIGPIPE})
    ::signal(each, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  if (options.death_signal != 0) {
    ::prctl(PR_SET_PDEATHSIG, options.death_signal);
    if (::getppid() != parent)
      ::_exit(127); // the parent ended before that
  }
  int number = 0;
  for (const int each : options.standard) {
    if (each >= 0 && (::dup2(each, number) < 0 || ::fcntl(number, F_SETFD, 0) < 0))
      return false;
    ++number;
  }
  if (options.inherited >= 0)
    ::fcntl(options.inherited, F_SETFD, 0);
  return options.directory.empty() || ::chdir(options.directory.c_str()) == 0;
}

} // namespace

spawn_result spawn(spawn_options options) {
  auto errors = open_pipe(); // gets the child's errno; a successful exec closes it
  if (!errors.read)
    return {-1, errno};
  const auto arguments = null_terminated(options.arguments);
  const auto variables =
      options.environment ? null_terminated(*options.environment) : std::vector<char*>{};
  const auto parent = ::getpid();
  const auto child = ::fork();
  if (child < 0)
    return {-1, errno};
  int error = 0;
  if (child == 0) {
    if (prepare_child(options, parent))
      ::execve(options.program.c_str(), arguments.data(),
               options.environment ? variables.data() : ::environ);
    error = errno;
    [[maybe_unused]] const auto written = ::write(errors.write.get(), &error, sizeof error);
    ::_exit(127);
  }
  errors.write = descriptor{};
  while (::read(errors.read.get(), &error, sizeof error) < 0 && errno == EINTR) {
  }
  if (error == 0)
    return {child, 0};
  reap(child);
  return {-1, error};
}

int reap(pid_t child) noexcept {
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

descriptor exit_descriptor(pid_t child) noexcept { return descriptor{::pidfd_open(child, 0)}; }

pipe_ends open_pipe() noexcept {
  std::array<int, 2> ends{-1, -1};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return {};
  return {descriptor{ends[0]}, descriptor{ends[1]}};
}

} // namespace waybill::cli
