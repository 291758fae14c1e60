// TLS over KJ's streams, and plain text and TLS on one port, told apart by their first bytes.
#pragma once

#include "net/tls/session.hpp"

#include <kj/async-io.h>

#include <array>

namespace waybill::tls {

/// A socket's stream that can peek at its first two bytes, and can switch to TLS. Socket operations
/// are passed on to the socket. No promise may outlive the stream.
class stream final : public kj::AsyncIoStream {
public:
  explicit stream(kj::Own<kj::AsyncIoStream> socket) : socket_{kj::mv(socket)} {}

  /// True if the peer begins a handshake; the peeked bytes can still be read. Call once, first of
  /// all.
  [[nodiscard]] kj::Promise<bool> is_asked_for_tls();
  /// The handshake. @returns whether it has succeeded; else `secured()->ended()` says why not
  [[nodiscard]] kj::Promise<bool> secure(std::unique_ptr<session> by);
  /// Null: the stream is plain.
  [[nodiscard]] const session* secured() const noexcept { return session_.get(); }
  /// Ends writing, and discards input until the peer closes. Closing a socket with unread bytes
  /// would lose the last bytes written.
  [[nodiscard]] kj::Promise<void> linger();

  kj::Promise<std::size_t> tryRead(void* into, std::size_t least, std::size_t most) override;
  kj::Promise<void> write(const void* bytes, std::size_t size) override;
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override;
  kj::Promise<void> whenWriteDisconnected() override { return socket_->whenWriteDisconnected(); }
  void shutdownWrite() override { socket_->shutdownWrite(); }
  void abortRead() override { socket_->abortRead(); }
  void getsockopt(int level, int option, void* value, kj::uint* size) override {
    socket_->getsockopt(level, option, value, size);
  }
  void setsockopt(int level, int option, const void* value, kj::uint size) override {
    socket_->setsockopt(level, option, value, size);
  }
  kj::Maybe<int> getFd() const override { return socket_->getFd(); }
  [[nodiscard]] int socket() const { return getFd().orDefault(-1); }

private:
  kj::Promise<bool> shake_hands();
  kj::Promise<void> fill();
  kj::Promise<void> flush();
  kj::Promise<void> drain();
  std::size_t take_unread(std::span<char> into);
  kj::Promise<std::size_t> read_secured(std::span<char> into, std::size_t least, std::size_t there);
  kj::Promise<void> write_secured(std::vector<std::string_view> parts);
  [[nodiscard]] kj::Exception end_of_session() const;

  kj::Own<kj::AsyncIoStream> socket_;
  std::unique_ptr<session> session_;
  std::array<char, 2> first_{};
  std::string ahead_;       ///< made at the first small read of plain text
  std::string_view unread_; ///< of `first_` or `ahead_`
};

} // namespace waybill::tls
