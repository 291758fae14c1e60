// The head of an answer, and the framing of its body. Sources: RFC 9112, 6455.
#include "net/http/response_writer.hpp"

#include "tls/sha1.hpp"

#include <kj/debug.h>
#include <kj/encoding.h>

#include <algorithm>

#include <sys/socket.h>

namespace waybill::http {

namespace {

/// For a slow reader, which holds a whole answer or one piece.
constexpr auto send_timeout = 60 * kj::SECONDS;
constexpr std::size_t websocket_message_bytes_max = 64u << 10;
constexpr std::uint16_t normal_closure = 1'000, unsupported_data = 1'003;

/// No page runs or loads anything but this node's files, and no other site frames one.
constexpr std::string_view security_headers =
    "X-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "Referrer-Policy: same-origin\r\n";

/// No value can end its line, whoever has chosen it.
void add_header(std::string& to, std::string_view name, std::string_view value) {
  to.append(name).append(": ");
  for (const char c : value)
    to += c == '\r' || c == '\n' || c == '\0' ? ' ' : c;
  to += "\r\n";
}

std::string websocket_accept(const std::string& key) {
  const auto digest = tls::sha1(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
  return kj::encodeBase64(kj::arrayPtr(digest.data(), digest.size())).cStr();
}

/// While this is on, closing the socket resets the connection, even if the process is killed.
void reset_on_close(tls::stream& line, bool is_on) {
  const ::linger option{is_on ? 1 : 0, 0};
  line.setsockopt(SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

} // namespace

response_writer::response_writer(site& at, tls::stream& line, answer what, response_form form)
    : site_{at}, line_{line}, what_{std::move(what)}, form_{std::move(form)} {
  if (what_.more && !form_.websocket_key.empty())
    framing_ = framing::websocket;
  else if (what_.more)
    framing_ = form_.is_http_1_1 ? framing::chunks : framing::until_close;
  if (framing_ == framing::websocket || framing_ == framing::until_close)
    form_.keeps_alive = false;
}

std::string response_writer::head_text() const {
  const auto status = framing_ == framing::websocket ? 101 : what_.status;
  auto text = "HTTP/1.1 " + std::to_string(status) + " " + std::string{words_of(status)} + "\r\n";
  if (framing_ == framing::websocket) {
    text += "Connection: Upgrade\r\nUpgrade: websocket\r\n";
    add_header(text, "Sec-WebSocket-Accept", websocket_accept(form_.websocket_key));
  } else if (!form_.keeps_alive || !form_.is_http_1_1) {
    add_header(text, "Connection", form_.keeps_alive ? "keep-alive" : "close");
  }
  if (framing_ == framing::chunks)
    add_header(text, "Transfer-Encoding", "chunked");
  if (framing_ == framing::length && status != 204 && status != 304)
    add_header(text, "Content-Length", std::to_string(what_.body.size()));
  add_header(text, "Content-Type", what_.type);
  text += security_headers;
  for (const auto& [name, value] : what_.headers)
    add_header(text, name, value);
  if (std::ranges::none_of(what_.headers,
                           [](const auto& each) { return each.first == "Cache-Control"; }))
    add_header(text, "Cache-Control", "no-store");
  return text + "\r\n";
}

kj::Promise<void> response_writer::write(std::initializer_list<std::string_view> parts) {
  auto pieces = KJ_MAP(each, parts) {
    return kj::arrayPtr(reinterpret_cast<const kj::byte*>(each.data()), each.size());
  };
  auto written = line_.write(pieces.asPtr());
  return site_.timer().timeoutAfter(send_timeout, written.attach(kj::mv(pieces)));
}

kj::Promise<void> response_writer::send() {
  prefix_ = head_text();
  if (form_.is_head)
    return write({prefix_});
  if (framing_ == framing::length)
    return write({prefix_, what_.body.view()});
  if (framing_ == framing::websocket)
    return write({prefix_}).then([this] { return serve_websocket(); });
  // Without chunks, only a reset tells the client that the answer has broken off.
  if (framing_ == framing::until_close)
    reset_on_close(line_, true);
  return write({prefix_})
      .then([this] { return write_pieces(); })
      .then([this]() -> kj::Promise<void> {
        if (framing_ == framing::chunks)
          return write({"0\r\n\r\n"});
        reset_on_close(line_, false);
        return kj::READY_NOW;
      });
}

kj::Promise<void> response_writer::write_piece() {
  const auto& bytes = piece_.bytes;
  if (bytes.empty())
    return kj::READY_NOW;
  if (framing_ == framing::websocket)
    return site_.timer().timeoutAfter(send_timeout,
                                      websocket_->send(kj::arrayPtr(bytes.data(), bytes.size())));
  if (framing_ == framing::until_close)
    return write({bytes});
  prefix_ = kj::str(kj::hex(bytes.size()), "\r\n").cStr();
  return write({prefix_, bytes, "\r\n"});
}

kj::Promise<void> response_writer::write_pieces() {
  return site_.await<piece>(std::cref(what_.more->next))
      .then([this](piece&& next) -> kj::Promise<void> {
        if (next.then == piece::kind::broken)
          return KJ_EXCEPTION(DISCONNECTED, "the response was interrupted");
        piece_ = std::move(next);
        return write_piece();
      })
      .then([this]() -> kj::Promise<void> {
        std::string{}.swap(piece_.bytes);
        if (piece_.then == piece::kind::last)
          return kj::READY_NOW;
        return site_.timer().afterDelay(piece_.pause.count() * kj::MILLISECONDS).then([this] {
          return write_pieces();
        });
      });
}

kj::Promise<void> response_writer::serve_websocket() {
  websocket_ =
      kj::newWebSocket(kj::Own<kj::AsyncIoStream>{&line_, kj::NullDisposer::instance}, nullptr);
  return write_pieces()
      .then([] { return normal_closure; })
      .exclusiveJoin(read_websocket())
      .then([this](std::uint16_t code) {
        return site_.timer().timeoutAfter(send_timeout, websocket_->close(code, ""));
      });
}

kj::Promise<std::uint16_t> response_writer::read_websocket() {
  return websocket_->receive(websocket_message_bytes_max)
      .then([this](kj::WebSocket::Message&& message) -> kj::Promise<std::uint16_t> {
        if (message.is<kj::WebSocket::Close>())
          return std::uint16_t{message.get<kj::WebSocket::Close>().code};
        if (!message.is<kj::String>())
          return std::uint16_t{unsupported_data};
        what_.more->hear(message.get<kj::String>().cStr());
        return read_websocket();
      });
}

} // namespace waybill::http
