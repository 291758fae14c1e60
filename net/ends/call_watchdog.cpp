// The watchdog's thread polls, so that arming costs a call no wake-up.
#include "net/ends/call_watchdog.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/socket.h>
#include <system_error>
#include <unistd.h>

namespace waybill::ends {

namespace {

constexpr std::chrono::milliseconds check_interval{100}, cancel_timeout{1'000};

} // namespace

call_watchdog::own_socket::own_socket(int original)
    : descriptor{::fcntl(original, F_DUPFD_CLOEXEC, 0)} {
  if (descriptor < 0)
    throw std::system_error{errno, std::generic_category(), "its socket cannot be monitored"};
}

call_watchdog::own_socket::~own_socket() { ::close(descriptor); }

call_watchdog::call_watchdog(int socket, std::function<void()> cancel,
                             std::function<bool()> is_stopping)
    : socket_{socket}, cancel_{std::move(cancel)}, is_stopping_{std::move(is_stopping)},
      thread_{[this](const std::stop_token& stop) { watch(stop); }} {}

void call_watchdog::arm(std::chrono::milliseconds timeout, cancellation how) {
  const auto now = clock::now();
  const std::lock_guard lock{mutex_};
  call_ = {now, now + timeout, how};
}

call_watchdog::verdict call_watchdog::disarm() {
  const std::lock_guard lock{mutex_};
  call_.reset();
  return verdict_;
}

void call_watchdog::watch(const std::stop_token& stop) {
  std::condition_variable_any never;
  std::unique_lock lock{mutex_};
  while (!never.wait_for(lock, stop, check_interval, [&] { return stop.stop_requested(); }))
    check(clock::now());
}

void call_watchdog::check(clock::time_point now) {
  if (!stopping_since_ && is_stopping_ && is_stopping_())
    stopping_since_ = now;
  if (!call_)
    return;
  if (verdict_ == verdict::in_time) {
    if (stopping_since_ && now >= std::max(*stopping_since_, call_->began) + stop_timeout)
      verdict_ = verdict::stopped;
    else if (now >= call_->deadline)
      verdict_ = verdict::too_slow;
    else
      return;
    // A server notices a closed connection only when it writes. Without the request, statements
    // that wait for a lock would pile up there, one for each new connection.
    if (call_->how == cancellation::allowed) {
      cancel_();
      call_->deadline = now + cancel_timeout;
      return;
    }
  } else if (now < call_->deadline) {
    return;
  }
  if (verdict_ == verdict::too_slow)
    verdict_ = verdict::silent;
  ::shutdown(socket_.descriptor, SHUT_RDWR);
  call_.reset();
}

} // namespace waybill::ends
