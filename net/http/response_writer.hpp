// Sends one answer: whole, piece by piece, or over a WebSocket. On the loop.
#pragma once

#include "net/http/site.hpp"
#include "tls/stream.hpp"

#include <kj/compat/http.h>

namespace waybill::http {

/// What the request decides about the form of its answer.
struct response_form {
  bool is_head = false;
  bool is_http_1_1 = true;
  bool keeps_alive = false;
  std::string websocket_key{}; ///< empty: the client has not asked for a WebSocket
};

class response_writer {
public:
  /// `at` and `line` outlive the writer.
  response_writer(site& at, tls::stream& line, answer what, response_form form);

  /// Call once; the promise must not outlive this. It fails if the answer breaks off, and the
  /// connection must then be closed without another byte.
  [[nodiscard]] kj::Promise<void> send();
  /// Whether the connection takes a further request behind this answer.
  [[nodiscard]] bool keeps_alive() const { return form_.keeps_alive; }

private:
  [[nodiscard]] std::string head_text() const;
  [[nodiscard]] kj::Promise<void> write(std::initializer_list<std::string_view> parts);
  [[nodiscard]] kj::Promise<void> write_piece();
  [[nodiscard]] kj::Promise<void> write_pieces();
  [[nodiscard]] kj::Promise<void> serve_websocket();
  /// @returns the code that answers the client's last message
  [[nodiscard]] kj::Promise<std::uint16_t> read_websocket();

  enum class framing : std::uint8_t { length, chunks, until_close, websocket };

  site& site_;
  tls::stream& line_;
  const answer what_;
  response_form form_;
  framing framing_ = framing::length;
  std::string prefix_; ///< the head, or a chunk's size, while it is being written
  piece piece_;        ///< likewise
  kj::Own<kj::WebSocket> websocket_;
};

} // namespace waybill::http
