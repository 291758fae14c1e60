// Ports for the servers that tests start. tests/support/programs.py keeps the same rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <netinet/in.h>
#include <stdexcept>
#include <string>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace waybill::system_test {

/// Whether this process is the first to want `port`. The claim ends with the process.
inline bool claim_port(unsigned port) {
  const auto name = "waybill-test-port-" + std::to_string(port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], name.size()); // a leading zero: the name is no file
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  const int claim = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool first = ::bind(claim, reinterpret_cast<sockaddr*>(&address), size) == 0;
  if (!first)
    ::close(claim);
  return first;
}

inline bool is_unused(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool bound = ::bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(probe);
  return bound;
}

/// A port of 127.0.0.1 that stays free while its server starts or is down. It lies below the ports
/// that the kernel gives to outgoing connections, and no other test gets it.
/// @throws std::runtime_error when there is none
inline std::uint16_t free_port() {
  constexpr unsigned lowest = 20'000;
  constexpr unsigned count = 10'000;
  const auto start = static_cast<unsigned>(::getpid());
  for (unsigned tried = 0; tried < count; ++tried) {
    const auto port = static_cast<std::uint16_t>(lowest + (start + tried) % count);
    if (claim_port(port) && is_unused(port))
      return port;
  }
  throw std::runtime_error{"there is no free port on 127.0.0.1"};
}

} // namespace waybill::system_test
