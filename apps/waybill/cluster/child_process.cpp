// Starts, signals and reaps a child process.
#include "apps/waybill/cluster/child_process.hpp"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

extern "C" {
#include <sys/pidfd.h> // glibc 2.36 forgets to say so itself
}

namespace waybill::cli::cluster {

namespace {

/// All that the new process needs, prepared before the fork: the child may not allocate.
struct prepared {
  std::vector<char*> words{};
  const char* works_in; ///< none: null
  int input, output;
  int failed; ///< gets the reason if the exec fails; closed by a successful exec
  pid_t parent;
};

/// Nothing here may allocate or lock: the fork stopped our other threads at arbitrary points.
[[noreturn]] void become(const prepared& p) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != p.parent)
    ::_exit(127); // the parent ended before we had asked for its death signal
  ::signal(SIGPIPE, SIG_DFL);
  ::dup2(p.input, STDIN_FILENO);
  ::dup2(p.output, STDOUT_FILENO);
  ::dup2(p.output, STDERR_FILENO);
  if (p.works_in == nullptr || ::chdir(p.works_in) == 0)
    ::execv(p.words.front(), p.words.data());
  const int why = errno;
  [[maybe_unused]] const auto told = ::write(p.failed, &why, sizeof why);
  ::_exit(127);
}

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
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0)
    return cannot_start(what, std::strerror(errno));
  const descriptor outcome{ends[0]};
  descriptor failed{ends[1]};
  auto words = what.words;
  prepared p{.works_in = what.works_in.empty() ? nullptr : what.works_in.c_str(),
             .input = input.get(),
             .output = output.get(),
             .failed = failed.get(),
             .parent = ::getpid()};
  for (auto& word : words)
    p.words.push_back(word.data());
  p.words.push_back(nullptr);
  const auto pid = ::fork();
  if (pid == 0)
    become(p);
  if (pid < 0)
    return cannot_start(what, std::strerror(errno));
  child_process made{pid, descriptor{::pidfd_open(pid, 0)}};
  if (!made.handle_)
    return cannot_start(what, std::strerror(errno));
  failed = descriptor{};
  // Waits for the exec: until then, a signal to the child would run our own handlers.
  int why = 0;
  ssize_t told = 0;
  do
    told = ::read(outcome.get(), &why, sizeof why);
  while (told < 0 && errno == EINTR);
  if (told > 0)
    return cannot_start(what, std::strerror(why));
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
  while (::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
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
