// One TLS connection without its socket. The session's owner carries bytes to and from the line.
#pragma once

#include "tls/context.hpp"

#include <cstdint>
#include <span>
#include <utility>

struct ssl_session_st;
struct ssl_st;
struct x509_store_ctx_st;

namespace waybill::tls {

struct session_ticket;

/// The peer that the connecting side expects.
struct expected {
  enum class kind : std::uint8_t {
    host, ///< a name or an address, as it was dialled
    node  ///< a `node.id`, letter for letter
  };
  kind what = kind::host;
  std::string name;
};

/// Why a session has ended.
struct trouble {
  enum class kind : std::uint8_t {
    closed,  ///< the ordinary end of a connection
    not_tls, ///< the other side speaks something else
    refused, ///< either side refused a certificate, or the sides have nothing in common
    broken   ///< the incoming bytes were damaged
  };
  kind what = kind::closed;
  std::string words; ///< calls the peer "it": `its certificate (depot-1) ended on …`
};

/// Whether a connection that begins with these two bytes speaks TLS. Neither Cap'n Proto nor a
/// link between nodes begins so.
[[nodiscard]] constexpr bool begins_handshake(char first, char second) {
  return first == 0x16 && second == 0x03;
}
/// The answer of a side without certificates to a handshake.
inline constexpr std::string_view no_tls_here = "Waybill: no TLS is spoken here.\n";

/// Removes `bytes` from the front of these parts, and drops the parts that become empty.
void drop_front(std::vector<std::string_view>& parts, std::size_t bytes);

/// One thread at a time. After `ended` nothing is read any more, and `take_output` may have the
/// alert that says why.
class session {
public:
  /// The side that accepts.
  explicit session(context_ptr role);
  /// The side that connects. The host's name is checked unless the trusted fingerprint is that of
  /// the peer's own certificate, or of a CA such as `make_authority` makes for one cluster.
  session(context_ptr role, expected whom);
  ~session();
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  // ---- The line ---------------------------------------------------------------------------------
  /// The buffer for the line's next bytes. @pre not `has_input`
  [[nodiscard]] std::span<char> room();
  /// `bytes` were put into `room`; 0: the line has ended.
  void came(std::size_t bytes);
  /// Whether `read` may have something without further bytes of the line.
  [[nodiscard]] bool has_input() const;
  [[nodiscard]] std::size_t output_bytes() const noexcept { return output_.size(); }
  [[nodiscard]] std::string take_output() { return std::exchange(output_, {}); }

  // ---- The payload ------------------------------------------------------------------------------
  /// Goes on with the handshake. @returns whether that is done
  [[nodiscard]] bool shake_hands();
  /// @returns how many bytes; 0: there is none now. @pre the handshake is done
  [[nodiscard]] std::size_t read(std::span<char> into);
  /// Small parts share a record. Stops when the output is worth a write to the line.
  /// @returns how many bytes were taken. @pre the handshake is done
  std::size_t write(std::span<const std::string_view> parts);
  /// A peer that has only closed its own side may still read.
  [[nodiscard]] bool can_write() const { return !ended_ || ended_->what == trouble::kind::closed; }
  /// Puts `close_notify` into the output, if the handshake is done. Write nothing afterwards.
  void close();

  [[nodiscard]] const std::optional<trouble>& ended() const noexcept { return ended_; }
  /// The peer's certificate, once checked; none: the peer has shown none.
  [[nodiscard]] const std::optional<certificate>& peer() const noexcept { return peer_; }
  /// The earliest end among the peer's certificate and the intermediates above it.
  [[nodiscard]] wall_time peer_ends() const noexcept { return peer_ends_; }
  /// The fingerprint of the CA that vouched for the peer.
  [[nodiscard]] const std::string& anchor() const noexcept { return anchor_; }
  /// Whether a ticket has replaced the certificates. @pre the handshake is done
  [[nodiscard]] bool is_resumed() const;

private:
  friend class context;
  struct line;
  static int verify(x509_store_ctx_st* check, void* unused);
  static int spare_ended(int is_good, x509_store_ctx_st* check);
  static int keep_ticket(ssl_st* native, ssl_session_st* state);
  [[nodiscard]] bool judge(x509_store_ctx_st& check);
  void seal(std::string_view bytes);
  void look_at(int outcome);

  const context_ptr role_;
  ssl_st* const native_;
  std::optional<expected> whom_;
  std::unique_ptr<char[]> input_;
  std::size_t input_size_ = 0, input_begin_ = 0, input_end_ = 0;
  std::string output_;
  std::optional<trouble> ended_;
  std::optional<certificate> peer_;
  wall_time peer_ends_{}, anchor_ends_{};
  std::string anchor_;
  std::shared_ptr<const session_ticket> offered_;
};

} // namespace waybill::tls
