// Connections between nodes as streams of bytes: dialling, listening, and reading and writing that
// never block. TLS belongs here; link_terms.hpp says which peers are allowed.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

namespace tls {
class context;
class session;
class socket_session;
} // namespace tls

class link_stream {
public:
  /// Takes a connected socket over.
  explicit link_stream(int socket);
  ~link_stream();
  link_stream(const link_stream&) = delete;
  link_stream& operator=(const link_stream&) = delete;

  // ---- TLS; the stream is plain unless one of the first two is called ---------------------------
  /// The side that dials. Blocks for at most `patience`. @returns whether the stream is secured
  [[nodiscard]] bool secure(std::shared_ptr<const tls::context> by, const std::string& node,
                            std::chrono::milliseconds patience);
  /// The side that accepts: the first bytes decide. @param by null: a handshake is declined
  void follow_first_bytes(std::shared_ptr<const tls::context> by);
  /// Tells a peer that has come without TLS that TLS is required.
  void insist_on_tls();
  /// Null: the stream is plain.
  [[nodiscard]] const tls::session* secured() const;
  /// Whether the other side has declined a handshake because it has no certificate.
  [[nodiscard]] bool has_found_no_tls() const;
  /// Why the stream has ended, if either side has refused the other; else empty.
  [[nodiscard]] std::string refusal() const;
  /// Whether `read` may return more bytes, although the socket has none.
  [[nodiscard]] bool has_input() const;
  /// Whether bytes that were taken have not gone out yet; writing nothing sends them.
  [[nodiscard]] bool has_output() const;

  /// @returns how many bytes; 0: there is none now; none: the connection has ended
  [[nodiscard]] std::optional<std::size_t> read(std::span<char> into);
  /// Writes as much of these as the line takes now. @returns as `read`
  [[nodiscard]] std::optional<std::size_t> write(std::span<const std::string_view> parts);
  [[nodiscard]] int socket() const noexcept { return socket_; } ///< to wait for
  /// Whether the other end is on this machine.
  [[nodiscard]] bool is_here() const;

private:
  /// @returns whether the connection goes on
  [[nodiscard]] bool look_at_first_bytes();

  const int socket_;
  enum class side : std::uint8_t { dials, accepts, has_begun };
  side is_ = side::dials; ///< until the first bytes have come
  std::shared_ptr<const tls::context> offered_;
  std::unique_ptr<tls::socket_session> tls_;
  bool is_told_to_use_tls_ = false;
};

struct host_and_port {
  std::string host; ///< an IPv6 address without its brackets
  std::string port;
};
/// None: the text is not HOST:PORT.
[[nodiscard]] std::optional<host_and_port> split_address(const std::string& address);

enum class port_state : std::uint8_t {
  open,
  refused, ///< nothing listens there: the process has ended
  silent   ///< no answer in time, or no way there
};
struct dialled {
  port_state state = port_state::silent;
  std::unique_ptr<link_stream> line{}; ///< only if the port is open
};
/// Connects to HOST:PORT. Blocks while the name is looked up, and for at most `patience` for each
/// address of the host.
[[nodiscard]] dialled dial(const std::string& address, std::chrono::milliseconds patience);

/// Sockets that listen at every address that a host has on this machine.
class link_door {
public:
  /// @param port 0: any free one. None: the port is in use, or the host is not this machine's.
  [[nodiscard]] static std::unique_ptr<link_door> open(const host_and_port& at);
  ~link_door();
  link_door(const link_door&) = delete;
  link_door& operator=(const link_door&) = delete;

  [[nodiscard]] std::span<const int> sockets() const noexcept { return sockets_; }
  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
  /// Null: no connection waits, or `errno` says what the process lacks to accept one.
  [[nodiscard]] static std::unique_ptr<link_stream> accept(int socket);

private:
  link_door() = default;
  std::vector<int> sockets_;
  std::uint16_t port_ = 0;
};

/// Whether the host's addresses, as resolved here, are reachable only from this machine. Debian's
/// installer maps a machine's own name to 127.0.1.1. Blocks while the name is looked up.
[[nodiscard]] bool leads_to_loopback(const std::string& host);

} // namespace waybill
