// Writes into a pipe or a local socket, and tracks how much the reader has taken.
#include "apps/waybill/consume/watched_pipe.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <linux/sockios.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace waybill::cli {

namespace {

using clock = std::chrono::steady_clock;

// The size of one page. A pipe of one page is writable only when it is empty. So `poll` tells that
// the reader has taken everything.
constexpr std::size_t page_bytes = 4'096;
// A pipe with room gives no event when it becomes empty, so it is checked again and again.
constexpr std::chrono::microseconds first_nap{50}, longest_nap{10'000};

constexpr short gone = POLLERR | POLLHUP | POLLNVAL;

/// -1: not known.
int bytes_in(int fd) {
  int bytes = 0;
  return ::ioctl(fd, FIONREAD, &bytes) == 0 ? bytes : -1;
}

int option_of(int fd, int which) {
  int value = -1;
  socklen_t size = sizeof value;
  return ::getsockopt(fd, SOL_SOCKET, which, &value, &size) == 0 ? value : -1;
}

bool is_local_socket(int fd) {
  return option_of(fd, SO_DOMAIN) == AF_UNIX && option_of(fd, SO_TYPE) == SOCK_STREAM;
}

} // namespace

bool watched_pipe::is_one(int fd) {
  struct stat about {};
  return ::fstat(fd, &about) == 0 &&
         ((S_ISFIFO(about.st_mode) && bytes_in(fd) >= 0) || is_local_socket(fd));
}

watched_pipe::watched_pipe(int fd)
    : fd_{fd}, is_socket_{is_local_socket(fd)}, size_{::fcntl(fd, F_GETPIPE_SZ)} {
  if (size_ <= 0 || ::fcntl(fd_, F_SETPIPE_SZ, page_bytes) < 0)
    size_ = 0; // the pipe is full: all works, but a reader that leaves has taken more
}

watched_pipe::~watched_pipe() {
  if (size_ > 0)
    ::fcntl(fd_, F_SETPIPE_SZ, size_);
}

void watched_pipe::leave_out_behind(std::uint64_t end) {
  const auto left = end > written_ ? end - written_ : 0;
  if (left < waiting_.size() - begin_)
    waiting_.resize(begin_ + static_cast<std::size_t>(left));
}

bool watched_pipe::was_emptied() {
  int bytes = 0;
  if (::ioctl(fd_, SIOCOUTQ, &bytes) != 0 || bytes != 0)
    return false;
  if (!has_reader() && option_of(fd_, SO_ERROR) != 0) // the error is reported once
    is_lost_ = true;
  return !is_lost_;
}

std::uint64_t watched_pipe::taken() {
  if (is_socket_)
    return taken_ = was_emptied() ? written_ : taken_;
  const auto there = bytes_in(fd_);
  const auto left = there < 0 ? written_ : static_cast<std::uint64_t>(there);
  taken_ = std::max(taken_, written_ - std::min(left, written_));
  if (size_ > 0 && !is_small()) {
    ::fcntl(fd_, F_SETPIPE_SZ, size_);
    size_ = 0;
  }
  return taken_;
}

bool watched_pipe::is_done(until what) {
  if (begin_ < waiting_.size())
    return false;
  waiting_.clear();
  begin_ = 0;
  return what == until::written || taken() == written_;
}

bool watched_pipe::write_some() {
  // Not more than a page: a pipe that `poll` calls writable takes that without blocking.
  const auto bytes = std::min(waiting_.size() - begin_, page_bytes);
  const auto count = ::write(fd_, waiting_.data() + begin_, bytes);
  if (count < 0 && errno != EINTR && errno != EAGAIN && errno != EPIPE && errno != ECONNRESET) {
    reason_ = std::strerror(errno);
    return false;
  }
  if (count > 0) {
    begin_ += static_cast<std::size_t>(count);
    written_ += static_cast<std::uint64_t>(count);
  }
  return true;
}

bool watched_pipe::has_reader() const {
  pollfd asked{fd_, POLLOUT, 0};
  return ::poll(&asked, 1, 0) <= 0 || (asked.revents & gone) == 0;
}

watched_pipe::turn watched_pipe::go_on(until what, std::chrono::milliseconds patience,
                                       int stop_fd) {
  const auto end = clock::now() + patience;
  auto nap = first_nap;
  // The first round only looks, so that a reader that has gone is reported before anything else.
  for (bool is_look = true;; is_look = false) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - clock::now()).count();
    pollfd watched[2] = {{fd_, POLLOUT, 0}, {stop_fd, POLLIN, 0}};
    if (::poll(watched, 2, is_look ? 0 : static_cast<int>(std::max<long long>(left, 0))) < 0 &&
        errno != EINTR) {
      reason_ = std::strerror(errno);
      return turn::failed;
    }
    if ((watched[0].revents & gone) != 0)
      return is_done(until::taken) ? turn::done : turn::reader_gone;
    const bool has_room = (watched[0].revents & POLLOUT) != 0;
    const bool writes = has_room && begin_ < waiting_.size();
    if (writes && !write_some())
      return turn::failed;
    if (is_done(what))
      return turn::done;
    if (!writes && (watched[1].revents & POLLIN) != 0)
      return turn::stopped;
    if (!is_look && left <= 0)
      return turn::not_yet;
    if (has_room && !writes && size_ == 0) {
      std::this_thread::sleep_for(nap);
      nap = std::min(nap * 2, longest_nap);
    }
  }
}

} // namespace waybill::cli
