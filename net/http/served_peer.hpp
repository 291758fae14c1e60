// The requests of one connection: read, checked, and handed to their routes. On the loop.
#pragma once

#include "net/http/site.hpp"
#include "net/tls/stream.hpp"

#include <mutex>

namespace waybill::http {

class served_peer final : public kj::HttpService {
public:
  /// Both outlive this. `line` has finished any handshake.
  served_peer(site& at, tls::stream& line);
  ~served_peer();
  KJ_DISALLOW_COPY(served_peer);

  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url,
                            const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                            Response& response) override;

private:
  /// The socket, for other threads; -1: it is closed.
  struct open_socket {
    std::mutex guard;
    int number = -1;
  };
  /// A request whose body counts against the server's room while it lives.
  struct held_request;

  [[nodiscard]] peer describe();
  [[nodiscard]] std::string nothing_at(std::string_view path) const;
  kj::Promise<answer> ask(const route& whom, const http::request& what);
  kj::Promise<answer> ask_others(http::request what, kj::AsyncInputStream& body);
  kj::Promise<void> read_body(held_request& into, kj::AsyncInputStream& body);

  site& site_;
  tls::stream& line_;
  const std::shared_ptr<open_socket> socket_ = std::make_shared<open_socket>();
  std::optional<peer> known_; ///< without its certificate
};

} // namespace waybill::http
