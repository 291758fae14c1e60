// Somebody who speaks HTTP byte by byte, to 127.0.0.1.
#pragma once

#include <array>
#include <cerrno>
#include <cstdint>
#include <stdexcept>
#include <string>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

namespace waybill::test {

class http_peer {
public:
  explicit http_peer(std::uint16_t port) : fd_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::connect(fd_, reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0)
      throw std::runtime_error{"nobody listens on port " + std::to_string(port)};
    const timeval patience{60, 0};
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  }
  ~http_peer() { ::close(fd_); }
  http_peer(const http_peer&) = delete;
  http_peer& operator=(const http_peer&) = delete;

  void send(const std::string& bytes) const {
    if (::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(bytes.size()))
      throw std::runtime_error{"the other side has closed the connection"};
  }
  void await_answer() const {
    char first = 0;
    ::recv(fd_, &first, 1, MSG_PEEK);
  }
  /// Sends nothing more. @returns all that comes until the other side closes
  [[nodiscard]] std::string rest() const {
    ::shutdown(fd_, SHUT_WR);
    std::string all;
    std::array<char, 65'536> piece{};
    for (ssize_t got = 0; (got = ::recv(fd_, piece.data(), piece.size(), 0)) > 0;)
      all.append(piece.data(), static_cast<std::size_t>(got));
    return all;
  }
  /// Discards all that comes. @returns whether a reset ends it
  [[nodiscard]] bool is_reset() const {
    std::array<char, 4'096> piece{};
    ssize_t got = 0;
    while ((got = ::recv(fd_, piece.data(), piece.size(), 0)) > 0) {
    }
    return got < 0 && errno == ECONNRESET;
  }

private:
  int fd_;
};

struct http_answer {
  int status = 0;
  std::string headers, body;
};

[[nodiscard]] inline http_answer answer_in(const std::string& all) {
  const auto end = all.find("\r\n\r\n");
  if (!all.starts_with("HTTP/1.1 ") || end == std::string::npos)
    throw std::runtime_error{"this is no answer: " + all};
  return {std::stoi(all.substr(9, 3)), all.substr(0, end + 2), all.substr(end + 4)};
}

/// @param line `GET /metrics`
[[nodiscard]] inline http_answer ask_http(std::uint16_t port, const std::string& line,
                                          const std::string& headers = "Host: localhost\r\n") {
  const http_peer asks{port};
  asks.send(line + " HTTP/1.1\r\n" + headers + "\r\n");
  asks.await_answer(); // a take gives nothing to a peer that has ended its side
  return answer_in(asks.rest());
}

/// The peer stays until it has the answer: a take gives nothing to one that has ended its side.
[[nodiscard]] inline http_answer post_http(std::uint16_t port, const std::string& link,
                                           const std::string& body = {},
                                           const std::string& headers = {}) {
  const http_peer asks{port};
  asks.send("POST " + link + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: " +
            std::to_string(body.size()) + "\r\n" + headers + "\r\n" + body);
  asks.await_answer();
  return answer_in(asks.rest());
}

} // namespace waybill::test
