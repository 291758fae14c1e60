// Probes ports on loopback, and claims a range of them for a cluster.
#include "apps/waybill/cluster/ports.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cstring>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace waybill::cli::cluster {

namespace {

// Above the ports of a single node, and below those that the system gives to clients (from 32768
// on). A client could take such a port just while its node restarts.
constexpr std::uint16_t first_base = 7'420;
constexpr std::uint16_t last_base = 32'700;

sockaddr_in loopback_at(std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

bool is_free(std::uint16_t port) {
  const descriptor probe{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  // Connections of a node that has just ended do not keep the next node from the port.
  const int yes = 1;
  ::setsockopt(probe.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const auto at = loopback_at(port);
  return ::bind(probe.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0 &&
         ::listen(probe.get(), 1) == 0;
}

/// A name that only one process at a time can hold, and that ends with the process. The name is not
/// in the file system: like the ports, it belongs to one network namespace.
descriptor claim(std::uint16_t base_port) {
  descriptor held{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const auto name = "waybill-cluster-" + std::to_string(base_port);
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  std::memcpy(at.sun_path + 1, name.data(), name.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
  if (::bind(held.get(), reinterpret_cast<const sockaddr*>(&at), size) != 0)
    return {};
  return held;
}

/// Empty: one of the ports is taken, perhaps by this cluster for another use.
descriptor claim_gateway(const plan& p, std::uint16_t base) {
  auto held = claim(base);
  const auto others = ports_of(p);
  for (std::uint16_t n = 1; held && n <= p.nodes; ++n) {
    const auto port = static_cast<std::uint16_t>(base + n);
    if (std::ranges::find(others, port) != others.end() || !is_free(port))
      return {};
  }
  return held;
}

} // namespace

bool listens(std::uint16_t port) {
  const descriptor probe{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  const auto at = loopback_at(port);
  const auto connect = [&] {
    return ::connect(probe.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0;
  };
  // The first call begins to connect. On loopback the answer comes at once, and the second call
  // reports it.
  return connect() || connect();
}

result<port_claim> port_claim::take(const plan& p) {
  auto held = claim(p.base_port);
  if (!held)
    return failure{ec::not_allowed, "Another cluster uses the ports starting at " +
                                        std::to_string(p.base_port) +
                                        ": choose others with --base-port."};
  for (const auto port : ports_of(p))
    if (!is_free(port))
      return failure{ec::not_allowed, "Port " + std::to_string(port) +
                                          " is in use: choose others with --base-port."};
  return port_claim{std::move(held)};
}

result<port_claim> port_claim::find(plan& p) {
  for (auto base = first_base; base <= last_base; base += ports_per_cluster) {
    p.base_port = base;
    if (auto taken = take(p))
      return taken;
  }
  return failure{ec::not_found, "No ports are free for a cluster on this machine."};
}

result<port_claim> port_claim::for_gateway(plan& p, const gateway_ports& which) {
  auto& base = p.*which.base;
  if (base != 0)
    if (auto same = claim_gateway(p, base))
      return port_claim{std::move(same)};
  for (base = which.first_base; base <= last_base; base += gateway_ports_per_cluster) {
    if (auto held = claim_gateway(p, base))
      return port_claim{std::move(held)};
  }
  return failure{ec::not_found, std::string{"No ports are free for "} + which.protocol +
                                    " clients on this machine."};
}

} // namespace waybill::cli::cluster
