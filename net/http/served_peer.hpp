// The requests of one connection: read, checked, and handed to their routes. On the loop.
#pragma once

#include "net/http/request_parser.hpp"
#include "net/http/response_writer.hpp"

#include <mutex>

namespace waybill::http {

class served_peer {
public:
  /// Both outlive this. `line` is identified, and has finished any handshake.
  served_peer(site& at, tls::stream& line);
  ~served_peer();
  KJ_DISALLOW_COPY(served_peer);

  /// Serves until the connection is to be closed. Call once; the promise must not outlive this.
  [[nodiscard]] kj::Promise<void> serve();

private:
  /// The socket, for other threads; -1: it is closed.
  struct open_socket {
    std::mutex guard;
    int number = -1;
  };
  /// A request whose body counts against the server's room while it lives.
  struct held_request;

  /// Reads more into `unread_`, which is empty. @returns false: the peer has stopped writing
  kj::Promise<bool> fill();
  /// @param within the time for the request's first byte
  kj::Promise<void> serve_requests(kj::Duration within);
  kj::Promise<bool> await_request(kj::Duration within);
  /// Both end early at an error, or when the peer stops writing.
  kj::Promise<void> read_head();
  kj::Promise<void> read_body(held_request& into);
  /// Ready when the body holds memory that others have asked for, and nothing more of it comes.
  kj::Promise<void> await_stall(const held_request& of);
  /// @returns whether the read has ended first
  static kj::Promise<bool> ends_before(kj::Promise<void> timeout, kj::Promise<void> read);

  kj::Promise<answer> answer_request();
  /// The answer to a request of which less has been read than is needed.
  [[nodiscard]] answer refuse_unreadable(bool was_in_time) const;
  kj::Promise<answer> dispatch();
  [[nodiscard]] std::optional<answer> check_upgrade(request& what);
  kj::Promise<answer> ask(const route& whom, const request& what);
  kj::Promise<answer> ask_others(request what);
  kj::Promise<void> respond(answer what);
  [[nodiscard]] peer describe();
  [[nodiscard]] std::string nothing_at(std::string_view path) const;

  site& site_;
  tls::stream& line_;
  const std::shared_ptr<open_socket> socket_ = std::make_shared<open_socket>();
  std::optional<peer> known_; ///< without its certificate
  std::vector<char> input_;
  std::string_view unread_; ///< of `input_`
  request_parser parser_;   ///< of the present request
  response_form form_;      ///< likewise
};

} // namespace waybill::http
