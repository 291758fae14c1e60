// Asks the kernel for the address and the owner of a socket's other end.
#include "net/tls/socket_peer.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <fstream>

#include <arpa/inet.h>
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

template <class Ask>
socket_end end_of(int socket, Ask ask) {
  sockaddr_in6 six{};
  socklen_t size = sizeof six;
  socket_end made;
  if (ask(socket, reinterpret_cast<sockaddr*>(&six), &size) != 0)
    return made;
  made.family = six.sin6_family;
  if (made.family == AF_INET) {
    sockaddr_in four{};
    std::memcpy(&four, &six, sizeof four);
    return {AF_INET, {four.sin_addr.s_addr}, four.sin_port};
  }
  if (made.family != AF_INET6)
    return made;
  std::memcpy(made.address.data(), &six.sin6_addr, sizeof six.sin6_addr);
  made.port = six.sin6_port;
  return IN6_IS_ADDR_V4MAPPED(&six.sin6_addr) ? socket_end{AF_INET, {made.address[3]}, made.port}
                                              : made;
}

/// The owner of the socket that has exactly these two ends.
std::optional<uid_t> owner_of(const socket_end& own, const socket_end& other) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 what;
  } question{};
  question.head = {sizeof question, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 1, 0};
  question.what.sdiag_family = static_cast<std::uint8_t>(own.family);
  question.what.sdiag_protocol = IPPROTO_TCP;
  question.what.idiag_states = 1u << TCP_ESTABLISHED;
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
  // A closed socket reports user 0. If no socket matches, the kernel finds a listening one.
  if (!is_answered || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY ||
      answer.found.idiag_state != TCP_ESTABLISHED || answer.found.idiag_inode == 0)
    return std::nullopt;
  return answer.found.idiag_uid;
}

bool is_established(int socket) {
  std::uint8_t state = 0; // the first field of `tcp_info`
  socklen_t size = sizeof state;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &state, &size) == 0 &&
         state == TCP_ESTABLISHED;
}

/// In a user namespace the kernel gives this number to every unmapped user.
bool stands_for_anybody(uid_t user) {
  constexpr uid_t overflow = 65'534;
  if (user != overflow)
    return false;
  std::uint64_t inside = 0, outside = 0, count = 0;
  std::ifstream{"/proc/self/uid_map"} >> inside >> outside >> count;
  return count != UINT32_MAX;
}

std::optional<uid_t> told_by_kernel(int socket) {
  const auto peer = peer_of(socket);
  if (peer.is_unix) {
    ucred who{};
    socklen_t size = sizeof who;
    return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 ? std::optional{who.uid}
                                                                           : std::nullopt;
  }
  if (!peer.is_here)
    return std::nullopt;
  const auto found = owner_of(end_of(socket, ::getpeername), end_of(socket, ::getsockname));
  // After this connection's end, another socket may have got the same two ports.
  return is_established(socket) ? found : std::nullopt;
}

} // namespace

socket_peer peer_of(int socket) {
  const auto other = end_of(socket, ::getpeername);
  if (other.family == AF_UNIX)
    return {{}, true, true};
  std::array<char, INET6_ADDRSTRLEN> digits{};
  if (!::inet_ntop(other.family, other.address.data(), digits.data(), digits.size()))
    return {};
  return {digits.data(), false,
          other.is_loopback() || other.address == end_of(socket, ::getsockname).address};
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
