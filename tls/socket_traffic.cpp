// Apart from socket_peer.cpp, because only the kernel's own header has these counters, and that
// conflicts with <netinet/tcp.h>.
#include "tls/socket_peer.hpp"

#include <cstddef>

#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace waybill::tls {

std::optional<std::pair<std::uint64_t, std::uint64_t>> traffic_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 ||
      size < offsetof(tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received)
    return std::nullopt;
  return {{info.tcpi_bytes_received, info.tcpi_bytes_acked}};
}

} // namespace waybill::tls
