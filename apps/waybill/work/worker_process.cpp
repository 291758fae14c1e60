// Starts a worker and its guard, and exchanges lines with the worker.
#include "apps/waybill/work/worker_process.hpp"

#include "apps/waybill/common/spawn.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>

namespace waybill::cli {

namespace {

using worker_clock = std::chrono::steady_clock;

/// The kernel's signal at a parent's death would reach the shell alone, and not what it started.
constexpr const char* guard_script = "trap '' HUP INT TERM; read -r nothing; kill -KILL 0";

pipe_ends new_pipe() {
  auto ends = open_pipe();
  if (!ends.read)
    throw not_started{"cannot create a pipe for it: " + std::string{std::strerror(errno)}};
  return ends;
}

pid_t spawn_shell(const std::string& script, const std::array<int, 3>& standard, pid_t group) {
  const auto started = spawn({.program = "/bin/sh",
                              .arguments = {"sh", "-c", script},
                              .standard = standard,
                              .group = group});
  if (started.error != 0)
    throw not_started{std::strerror(started.error)};
  return started.child;
}

/// Appends what is there now, and closes a pipe that has ended.
void read_ready(descriptor& from, std::string& to) {
  std::array<char, 64 * 1024> bytes; // as much as a pipe holds
  const auto count = from ? ::read(from.get(), bytes.data(), bytes.size()) : 0;
  if (count > 0)
    to.append(bytes.data(), static_cast<std::size_t>(count));
  else if (count == 0 || (errno != EAGAIN && errno != EINTR))
    from = descriptor{};
}

int milliseconds_until(worker_clock::time_point then) {
  const auto left = std::chrono::ceil<milliseconds>(then - worker_clock::now()).count();
  return static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000));
}

} // namespace

worker_process::worker_process(shell_command what, stream_reader errors)
    : what_{std::move(what)}, errors_{std::move(errors)} {
  try {
    start();
  } catch (...) {
    kill_all();
    throw;
  }
}

void worker_process::start() {
  auto life = new_pipe(), in = new_pipe(), out = new_pipe(), err = new_pipe();
  guard_ = spawn_shell(guard_script, {life.read.get(), -1, -1}, 0);
  worker_ = spawn_shell(what_.text, {in.read.get(), out.write.get(), err.write.get()}, guard_);
  handle_ = exit_descriptor(worker_);
  if (!handle_)
    throw not_started{"cannot watch for its exit: " + std::string{std::strerror(errno)}};
  lifeline_ = std::move(life.write);
  input_ = std::move(in.write);
  output_ = std::move(out.read);
  error_output_ = std::move(err.read);
  for (const auto* each : {&input_, &output_, &error_output_})
    ::fcntl(each->get(), F_SETFL, O_NONBLOCK);
}

worker_reply worker_process::ask(std::string_view line) {
  read_errors();
  said_ = {};
  const auto until =
      what_.at_most ? worker_clock::now() + *what_.at_most : worker_clock::time_point::max();
  const auto line_bytes = line.size();
  bool is_heard = true, has_ended = false;
  while (output_ && !has_ended && worker_clock::now() < until) {
    if (!line.empty() && is_heard) {
      const auto taken = ::write(input_.get(), line.data(), line.size());
      line.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(taken, 0)));
      is_heard = taken >= 0 || errno == EAGAIN || errno == EINTR;
    }
    pollfd watched[4] = {{output_.get(), POLLIN, 0},
                         {error_output_.get(), POLLIN, 0},
                         {handle_.get(), POLLIN, 0},
                         {!line.empty() && is_heard ? input_.get() : -1, POLLOUT, 0}};
    ::poll(watched, 4, milliseconds_until(until));
    has_ended = watched[2].revents != 0;
    read_answer();
    if (watched[1].revents != 0)
      read_errors();
    const auto end = std::min(heard_.find('\n'), answer_bytes_max);
    if (end < heard_.size()) {
      // A reader of JSON may leave the newline in the pipe.
      worker_reply reply{heard_.substr(0, end), {}, said_.text(), line.size() + unread() <= 1};
      heard_.erase(0, end + 1);
      return reply;
    }
  }
  const bool is_late = output_ && !has_ended;
  if (!is_late)
    finish(worker_clock::now());
  const int status = kill_all();
  read_errors();
  return {std::nullopt,
          is_late ? command_failure{"took longer than " + to_string(*what_.at_most)}
                  : failure_of(status).value_or(command_failure{"exit status 0", 0}),
          said_.text(), line.size() + unread() < line_bytes};
}

bool worker_process::is_in_step() {
  read_answer();
  return output_ && heard_.empty();
}

void worker_process::finish(worker_clock::time_point since) {
  pollfd watched[2] = {{handle_.get(), POLLIN, 0}, {-1, POLLIN, 0}};
  while (watched[0].revents == 0 && worker_clock::now() < since + parting) {
    watched[1].fd = error_output_.get();
    ::poll(watched, 2, milliseconds_until(since + parting));
    read_errors();
  }
}

void worker_process::read_answer() { read_ready(output_, heard_); }

void worker_process::read_errors() {
  std::string bytes;
  read_ready(error_output_, bytes);
  said_.add(bytes);
  errors_(bytes);
}

std::size_t worker_process::unread() const {
  int bytes = 0;
  ::ioctl(input_.get(), FIONREAD, &bytes);
  return static_cast<std::size_t>(bytes);
}

int worker_process::kill_all() noexcept {
  // The guard is reaped last. Until then nobody else can get the group's number.
  if (guard_ > 0)
    ::kill(-guard_, SIGKILL);
  if (worker_ > 0)
    ::kill(worker_, SIGKILL); // the worker may have left the group
  const int status = reap(std::exchange(worker_, -1));
  reap(std::exchange(guard_, -1));
  return status;
}

} // namespace waybill::cli
