// Moves a TLS session's bytes to and from a non-blocking socket.
#include "tls/socket_session.hpp"

#include <cerrno>

#include <poll.h>
#include <sys/socket.h>

namespace waybill::tls {

void socket_session::fill() {
  if (by_->has_input() || by_->ended())
    return;
  const auto room = by_->room();
  const auto count = ::recv(socket_, room.data(), room.size(), MSG_DONTWAIT);
  if (count >= 0 || (errno != EAGAIN && errno != EINTR))
    by_->came(count < 0 ? 0 : static_cast<std::size_t>(count));
}

bool socket_session::flush() {
  while (has_output()) {
    if (sent_ == unsent_.size()) {
      unsent_ = by_->take_output();
      sent_ = 0;
    }
    const auto count = ::send(socket_, unsent_.data() + sent_, unsent_.size() - sent_,
                              MSG_DONTWAIT | MSG_NOSIGNAL);
    if (count < 0)
      return errno == EAGAIN || errno == EINTR;
    sent_ += static_cast<std::size_t>(count);
  }
  return true;
}

bool socket_session::shake_hands(std::chrono::milliseconds patience) {
  const auto until = std::chrono::steady_clock::now() + patience;
  for (;;) {
    const bool is_done = by_->shake_hands();
    static_cast<void>(flush()); // a line that has ended says so when it is read
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now());
    if (is_done || by_->ended() || left.count() <= 0)
      return is_done;
    pollfd waiting{socket_, static_cast<short>(POLLIN | (has_output() ? POLLOUT : 0)), 0};
    ::poll(&waiting, 1, static_cast<int>(left.count()));
    fill();
  }
}

std::optional<std::size_t> socket_session::read(std::span<char> into) {
  fill();
  const auto count = by_->shake_hands() ? by_->read(into) : 0;
  if (count > 0 || !by_->ended())
    return count;
  static_cast<void>(flush()); // the alert that says why
  return std::nullopt;
}

std::optional<std::size_t> socket_session::write(std::span<const std::string_view> parts) {
  std::vector<std::string_view> rest{parts.begin(), parts.end()};
  std::size_t taken = 0;
  for (;;) {
    if (by_->ended() || !flush())
      return std::nullopt;
    if (rest.empty() || has_output())
      return taken;
    const auto count = by_->write(rest);
    drop_front(rest, count);
    taken += count;
  }
}

} // namespace waybill::tls
