// TLS over a non-blocking socket, for callers that wait with poll(2) and not with KJ.
#pragma once

#include "tls/session.hpp"

namespace waybill::tls {

class socket_session {
public:
  /// @param socket connected, and open for longer than this lives
  socket_session(int socket, std::unique_ptr<session> by) : socket_{socket}, by_{std::move(by)} {}

  /// The whole handshake. Blocks for at most `patience`.
  /// @returns whether it has succeeded; else `state().ended()` says why not, unless time was up
  [[nodiscard]] bool shake_hands(std::chrono::milliseconds patience);
  /// Goes on with the handshake first, if there is one.
  /// @returns how many bytes; 0: there is none now; none: the connection has ended
  [[nodiscard]] std::optional<std::size_t> read(std::span<char> into);
  /// Takes as many bytes as the line accepts now, and a little more. @returns as `read`
  [[nodiscard]] std::optional<std::size_t> write(std::span<const std::string_view> parts);
  /// Sends bytes that were taken and have not gone out yet. @returns false: the connection has
  /// ended
  [[nodiscard]] bool flush();
  [[nodiscard]] bool has_output() const {
    return sent_ < unsent_.size() || by_->output_bytes() > 0;
  }
  [[nodiscard]] const session& state() const noexcept { return *by_; }

private:
  void fill();

  const int socket_;
  const std::unique_ptr<session> by_;
  std::string unsent_;
  std::size_t sent_ = 0; ///< bytes of `unsent_`
};

} // namespace waybill::tls
