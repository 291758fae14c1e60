// Process 1 as a reaper of orphans.
#include "apps/waybill/work/init_process.hpp"

#include "apps/waybill/common/descriptor.hpp"

#include <csignal>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr int signal_status_base = 128; ///< as shells report a signal

/// @param awaited are blocked
[[noreturn]] void serve_as_init(pid_t child, const sigset_t& awaited) {
  for (;;) {
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;)
      if (ended == child)
        ::_exit(WIFSIGNALED(status) ? signal_status_base + WTERMSIG(status) : WEXITSTATUS(status));
    siginfo_t info{};
    const int number = ::sigwaitinfo(&awaited, &info);
    // A terminal's Ctrl-C has reached the child already, and a second signal would end it at once.
    if ((number == SIGINT || number == SIGTERM) && info.si_code != SI_KERNEL)
      ::kill(child, number);
  }
}

} // namespace

void fork_if_init_process() {
  if (::getpid() != 1)
    return;
  sigset_t awaited, before;
  ::sigemptyset(&awaited);
  for (const int each : {SIGCHLD, SIGINT, SIGTERM})
    ::sigaddset(&awaited, each);
  ::signal(SIGCHLD, SIG_DFL);
  ::pthread_sigmask(SIG_BLOCK, &awaited, &before);
  const auto child = ::fork();
  if (child > 0)
    serve_as_init(child, awaited);
  // A signal to the whole group must arrive once. With a terminal the child stays in the
  // foreground.
  if (child == 0 && !descriptor{::open("/dev/tty", O_RDONLY | O_CLOEXEC | O_NONBLOCK)})
    ::setpgid(0, 0);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

} // namespace waybill::cli
