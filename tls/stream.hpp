// TLS over KJ's streams, and plain text and TLS on one port, told apart by their first bytes.
#pragma once

#include "tls/client_origin.hpp"
#include "tls/session.hpp"

#include <kj/async-io.h>

#include <sys/types.h>

namespace waybill::tls {

/// A socket's stream that can peek at its first bytes, and can switch to TLS. Socket operations
/// are passed on to the socket. No promise may outlive the stream.
class stream final : public kj::AsyncIoStream {
public:
  explicit stream(kj::Own<kj::AsyncIoStream> socket) : socket_{kj::mv(socket)} {}

  /// Finds out where the client of an accepted connection is, and consumes a balancer's PROXY
  /// header. Call once, first of all.
  /// @errors `not_allowed`: the connection must end; the detail calls the peer "it"
  [[nodiscard]] kj::Promise<result<void>> identify(const origin_policy& policy);
  /// The socket's own peer from the call of `identify` on, and the client once that has succeeded.
  [[nodiscard]] const client_origin& origin() const noexcept { return origin_; }
  /// None: the client is not local, or the kernel does not tell.
  [[nodiscard]] std::optional<uid_t> system_user() const;

  /// True if the peer begins a handshake; the peeked bytes can still be read. Call once, before any
  /// read.
  [[nodiscard]] kj::Promise<bool> is_asked_for_tls();
  /// The handshake. @returns whether it has succeeded; else `secured()->ended()` says why not
  [[nodiscard]] kj::Promise<bool> secure(std::unique_ptr<session> by);
  /// Null: the stream is plain.
  [[nodiscard]] const session* secured() const noexcept { return session_.get(); }
  /// Ends writing, under TLS with `close_notify`, and discards input until the peer closes. Closing
  /// a socket with unread bytes would lose the last bytes written. @pre no write is under way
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
  /// For writes that bypass this stream; -1: it has TLS.
  [[nodiscard]] int plain_socket() const { return session_ ? -1 : socket(); }

private:
  /// Reads until `size` bytes are unread, and no further. @returns false: the peer has closed
  kj::Promise<bool> peek(std::size_t size);
  kj::Promise<void> peek_proxy_prefix();
  kj::Promise<result<void>> read_proxy_header();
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
  client_origin origin_;
  std::string ahead_;       ///< what a peek has brought
  std::string_view unread_; ///< of `ahead_`
};

} // namespace waybill::tls
