// Asks the kernel for the address and the owner of a socket's other end.
#include "tls/socket_peer.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <fstream>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

namespace waybill::tls {

namespace {

/// One end of a connection. An IPv4 address counts as IPv4 even on an IPv6 socket.
struct socket_end {
  int family = AF_UNSPEC;
  std::array<std::uint32_t, 4> address{};
  std::uint16_t port = 0; ///< as on the wire

  [[nodiscard]] bool is_loopback() const {
    if (family == AF_INET)
      return ntohl(address[0]) >> 24 == 127;
    return address == std::array<std::uint32_t, 4>{0, 0, 0, htonl(1)};
  }
};

/// @param from has the size of its family's address
socket_end end_at(const sockaddr& from) {
  socket_end made{from.sa_family};
  if (made.family == AF_INET) {
    sockaddr_in four{};
    std::memcpy(&four, &from, sizeof four);
    return {AF_INET, {four.sin_addr.s_addr}, four.sin_port};
  }
  if (made.family != AF_INET6)
    return made;
  sockaddr_in6 six{};
  std::memcpy(&six, &from, sizeof six);
  std::memcpy(made.address.data(), &six.sin6_addr, sizeof six.sin6_addr);
  made.port = six.sin6_port;
  return IN6_IS_ADDR_V4MAPPED(&six.sin6_addr) ? socket_end{AF_INET, {made.address[3]}, made.port}
                                              : made;
}

template <class Ask>
socket_end end_of(int socket, Ask ask) {
  sockaddr_storage room{};
  auto* const any = reinterpret_cast<sockaddr*>(&room);
  socklen_t size = sizeof room;
  return ask(socket, any, &size) == 0 ? end_at(*any) : socket_end{};
}

/// The socket of this machine that has exactly these two ends.
std::optional<inet_diag_msg> find_socket(const socket_end& own, const socket_end& other) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 what;
  } question{};
  question.head = {sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 1, 0};
  question.what.sdiag_family = static_cast<std::uint8_t>(own.family);
  question.what.sdiag_protocol = IPPROTO_TCP;
  question.what.idiag_states = ~0u;
  auto& id = question.what.id;
  id.idiag_sport = own.port;
  id.idiag_dport = other.port;
  std::ranges::copy(own.address, id.idiag_src);
  std::ranges::copy(other.address, id.idiag_dst);
  std::ranges::fill(id.idiag_cookie, INET_DIAG_NOCOOKIE);
  const int kernel = ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  if (kernel < 0)
    return std::nullopt;
  struct {
    nlmsghdr head;
    inet_diag_msg found;
  } answer{};
  // The kernel has answered when `send` returns.
  const bool is_answered = ::send(kernel, &question, sizeof question, 0) > 0 &&
                           ::recv(kernel, &answer, sizeof answer, MSG_DONTWAIT) == sizeof answer;
  ::close(kernel);
  // If no socket matches, the kernel finds a listening one.
  if (!is_answered || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      answer.found.idiag_state == TCP_LISTEN)
    return std::nullopt;
  return answer.found;
}

bool is_address_of_machine(const socket_end& which) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0)
    return false;
  bool is_found = false;
  for (const auto* each = all; each && !is_found; each = each->ifa_next) {
    const auto own = each->ifa_addr ? end_at(*each->ifa_addr) : socket_end{};
    is_found = own.family == which.family && own.address == which.address;
  }
  ::freeifaddrs(all);
  return is_found;
}

/// Either side may have stopped writing.
bool is_connected(std::uint8_t state) {
  return state == TCP_ESTABLISHED || state == TCP_CLOSE_WAIT || state == TCP_FIN_WAIT1 ||
         state == TCP_FIN_WAIT2;
}

std::uint8_t state_of(int socket) {
  std::uint8_t state = TCP_CLOSE; // the first field of `tcp_info`
  socklen_t size = sizeof state;
  ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &state, &size);
  return state;
}

/// The machine's first namespace maps all users; a kernel without namespaces has no such file.
bool is_in_user_namespace() {
  std::uint64_t inside = 0, outside = 0, count = 0;
  std::ifstream map{"/proc/self/uid_map"};
  const bool is_absent = !map.is_open() && errno == ENOENT && ::access("/proc/self", F_OK) == 0;
  map >> inside >> outside >> count;
  return !is_absent && count != UINT32_MAX;
}

/// In a user namespace the kernel gives this number to every unmapped user.
bool stands_for_anybody(uid_t user) {
  constexpr uid_t overflow = 65'534;
  return user == overflow && is_in_user_namespace();
}

std::optional<uid_t> told_by_kernel(int socket) {
  const auto peer = peer_of(socket);
  if (peer.is_unix) {
    ucred who{};
    socklen_t size = sizeof who;
    return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 ? std::optional{who.uid}
                                                                           : std::nullopt;
  }
  if (!peer.is_here || peer.may_be_forwarder)
    return std::nullopt;
  const auto found = find_socket(end_of(socket, ::getpeername), end_of(socket, ::getsockname));
  // A closed socket reports user 0, and has no inode.
  if (!found || !is_connected(found->idiag_state) || found->idiag_inode == 0)
    return std::nullopt;
  // After this connection's end, another socket may have got the same two ports.
  return is_connected(state_of(socket)) ? std::optional{found->idiag_uid} : std::nullopt;
}

} // namespace

socket_peer peer_of(int socket) {
  const auto other = end_of(socket, ::getpeername);
  if (other.family == AF_UNIX)
    return {{}, true, true};
  std::array<char, INET6_ADDRSTRLEN> digits{};
  if (!::inet_ntop(other.family, other.address.data(), digits.data(), digits.size()))
    return {};
  if (other.is_loopback())
    return {digits.data(), false, true, false, ntohs(other.port)};
  // A connection to an interface's second address comes from its first one. The socket alone proves
  // nothing, because a transparent proxy binds foreign addresses.
  const auto own = end_of(socket, ::getsockname);
  const bool is_here =
      other.address == own.address || (find_socket(other, own) && is_address_of_machine(other));
  return {digits.data(), false, is_here, is_here && is_in_user_namespace(), ntohs(other.port)};
}

std::optional<uid_t> system_user_at(int socket) {
  const auto found = told_by_kernel(socket);
  return found && !stands_for_anybody(*found) ? found : std::nullopt;
}

std::string name_of_system_user(uid_t user) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4'096> room{};
  ::getpwuid_r(user, &entry, room.data(), room.size(), &found);
  return found ? found->pw_name : "";
}

} // namespace waybill::tls
