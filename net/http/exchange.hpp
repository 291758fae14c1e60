// A request over HTTP and its answer, as plain values, so that routes need not know KJ.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::http {

/// The other end of a connection.
struct peer {
  std::string address;  ///< in digits
  bool is_here = false; ///< as `tls::client_origin::is_local`
  bool has_tls = false;
  bool is_private = false;                ///< its bytes cross no network
  std::optional<unsigned> system_user{};  ///< its number, if the kernel tells it
  std::vector<std::string> certificate{}; ///< the names in a verified certificate
  wall_time certificate_ends{};
  std::chrono::milliseconds certificate_lifetime{};
  /// Whether the peer has closed the connection. Any thread, at any time.
  std::function<bool()> has_gone = [] { return false; };
  std::uint16_t port = 0;
};

enum class body_is : std::uint8_t {
  whole,
  too_large,   ///< beyond `server_options::body_bytes_max`
  without_room ///< the bodies of other requests fill the server
};

struct request {
  std::string path;   ///< from the first slash on, as it was sent
  std::string query;  ///< the text after the question mark
  std::string accept; ///< the header; empty: there was none
  std::string method = "GET";
  std::map<std::string, std::string, std::less<>> headers{}; ///< names in small letters
  std::string body{};
  body_is body_state = body_is::whole;
  peer from{};

  /// Empty: there was none.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view{} : found->second;
  }
  [[nodiscard]] bool is_websocket() const { return headers.contains("sec-websocket-key"); }
  /// Whether the client is a process of this machine, and no proxy has passed the request on.
  [[nodiscard]] bool is_local() const;
  /// Whether the client has used TLS, to this node or to a proxy that says so.
  [[nodiscard]] bool began_with_tls() const;
};

/// A part of an answer that goes on.
struct piece {
  enum class kind : std::uint8_t {
    more,
    last,
    broken ///< the connection is cut, so that the client takes nothing for whole
  };
  std::string bytes; ///< over a WebSocket: one text message; empty: nothing is sent
  kind then = kind::more;
  std::chrono::milliseconds pause{0}; ///< before the next piece is asked for
};

/// The body of an answer that goes on. Both are called on the server's loop, and must not wait.
struct feed {
  /// Called when the piece before has left. Its argument is to be called once, from any thread.
  std::function<void(std::function<void(piece)>)> next;
  /// A text message of a WebSocket's client.
  std::function<void(std::string)> hear = [](const std::string&) {};
};

inline constexpr std::string_view plain_text = "text/plain; charset=utf-8";

struct answer {
  unsigned status = 200;
  shared_bytes body;
  std::string_view type = plain_text; ///< a constant
  /// Further headers. Without `Cache-Control` nothing is kept.
  std::vector<std::pair<std::string, std::string>> headers{};
  std::shared_ptr<const feed> more{}; ///< instead of `body`; accepts a WebSocket, if one is asked
  std::chrono::milliseconds delay{0}; ///< the answer waits so long
  std::string route = "other";        ///< for the metrics, out of a fixed list; see `others`
  /// Makes the answer in place of this one, on the server's loop. So a thread that has other work
  /// need not format it.
  std::function<answer()> deferred{};
};
/// To be called once. Any thread.
using answerer = std::function<void(answer)>;

/// Serves `GET` and `HEAD` of one path. `serve` runs on the server's loop and must not wait. A
/// route that has to ask first answers later.
struct route {
  std::string path;
  std::function<void(const request&, answerer)> serve;
  bool is_post = false; ///< serves `POST` instead
};

/// A peer's text, made safe for an answer or a log.
[[nodiscard]] std::string shown(std::string_view text);
/// `OK`, `Not Found`, …
[[nodiscard]] std::string_view words_of(unsigned status);

} // namespace waybill::http
