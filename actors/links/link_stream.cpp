// The sockets of links: dialling, listening, detecting TLS, reading and writing.
#include "actors/links/link_stream.hpp"

#include "tls/socket_peer.hpp"
#include "tls/socket_session.hpp"

#include <algorithm>
#include <array>
#include <cstring>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

namespace waybill {

namespace {

/// Kept small, because urgent frames cannot overtake bytes that wait in the kernel.
constexpr int unsent_bytes_max = 128 * 1'024;
constexpr std::size_t parts_of_a_call = 1'024; ///< that a system call takes

/// TLS's own "handshake failure". A plain link's first bytes are zeros, so the two differ.
constexpr std::string_view tls_alert{"\x15\x03\x03\x00\x02\x02\x28", 7};

struct address_freer {
  void operator()(addrinfo* list) const { freeaddrinfo(list); }
};
using address_list = std::unique_ptr<addrinfo, address_freer>;

address_list addresses_of(const host_and_port& at, int flags) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = flags;
  addrinfo* found = nullptr;
  const auto* host = at.host == "*" ? nullptr : at.host.c_str();
  if (getaddrinfo(host, at.port.c_str(), &wanted, &found) != 0)
    return nullptr;
  return address_list{found};
}

void set_number(int socket, int level, int option, int value) {
  static_cast<void>(setsockopt(socket, level, option, &value, sizeof value)); // it works without
}

dialled dial_one(const addrinfo& where, std::chrono::milliseconds patience) {
  const int fd = socket(where.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return {};
  auto line = std::make_unique<link_stream>(fd);
  int error = connect(fd, where.ai_addr, where.ai_addrlen) == 0 ? 0 : errno;
  if (error == EINPROGRESS) {
    pollfd waiting{fd, POLLOUT, 0};
    socklen_t size = sizeof error;
    if (poll(&waiting, 1, static_cast<int>(patience.count())) <= 0 ||
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0)
      error = ETIMEDOUT;
  }
  if (error == 0)
    return {port_state::open, std::move(line)};
  return {error == ECONNREFUSED ? port_state::refused : port_state::silent};
}

bool is_loopback(const sockaddr& address) {
  if (address.sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address, sizeof v4);
    return ntohl(v4.sin_addr.s_addr) >> 24 == 127;
  }
  sockaddr_in6 v6{};
  std::memcpy(&v6, &address, sizeof v6);
  return address.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr);
}

/// The port lies at the same place in both address families.
constexpr std::size_t port_at = offsetof(sockaddr_in, sin_port);
static_assert(port_at == offsetof(sockaddr_in6, sin6_port));

void set_port(sockaddr& address, std::uint16_t port) {
  const auto sent = htons(port);
  std::memcpy(reinterpret_cast<char*>(&address) + port_at, &sent, sizeof sent);
}

std::uint16_t port_of(int socket) {
  sockaddr_storage own{};
  socklen_t size = sizeof own;
  std::uint16_t port = 0;
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&own), &size) == 0)
    std::memcpy(&port, reinterpret_cast<const char*>(&own) + port_at, sizeof port);
  return ntohs(port);
}

} // namespace

link_stream::link_stream(int socket) : socket_{socket} {
  set_number(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set_number(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, unsent_bytes_max);
}

link_stream::~link_stream() { close(socket_); }

bool link_stream::secure(std::shared_ptr<const tls::context> by, const std::string& node,
                         std::chrono::milliseconds patience) {
  is_ = side::has_begun;
  tls_ = std::make_unique<tls::socket_session>(
      socket_, std::make_unique<tls::session>(std::move(by),
                                              tls::expected{tls::expected::kind::node, node}));
  return tls_->shake_hands(patience);
}

void link_stream::follow_first_bytes(std::shared_ptr<const tls::context> by) {
  is_ = side::accepts;
  offered_ = std::move(by);
}

void link_stream::insist_on_tls() { static_cast<void>(write({&tls_alert, 1})); }

const tls::session* link_stream::secured() const { return tls_ ? &tls_->state() : nullptr; }
bool link_stream::is_here() const { return tls::peer_of(socket_).is_here; }
bool link_stream::has_input() const { return tls_ && tls_->state().has_input(); }
bool link_stream::has_output() const { return tls_ && tls_->has_output(); }

bool link_stream::has_found_no_tls() const {
  return tls_ && secured()->ended() && secured()->ended()->what == tls::trouble::kind::not_tls;
}

std::string link_stream::refusal() const {
  if (is_told_to_use_tls_)
    return "it requires a certificate: give this node one (`waybill certs new`)";
  if (!tls_ || !secured()->ended() || secured()->ended()->what == tls::trouble::kind::closed)
    return {};
  return has_found_no_tls() ? "it has no certificate: give it one (`waybill certs new`)"
                            : secured()->ended()->words;
}

bool link_stream::look_at_first_bytes() {
  char first = 0;
  if (const auto count = recv(socket_, &first, 1, MSG_DONTWAIT | MSG_PEEK); count <= 0)
    return count < 0 && (errno == EAGAIN || errno == EINTR);
  const auto was = std::exchange(is_, side::has_begun);
  is_told_to_use_tls_ = was == side::dials && first == tls_alert[0];
  if (was != side::accepts || !tls::begins_handshake(first, tls_alert[1]))
    return !is_told_to_use_tls_;
  if (!offered_) {
    static_cast<void>(write({&tls::no_tls_here, 1}));
    return false;
  }
  tls_ = std::make_unique<tls::socket_session>(socket_,
                                               std::make_unique<tls::session>(std::move(offered_)));
  return true;
}

std::optional<std::size_t> link_stream::read(std::span<char> into) {
  if (is_ != side::has_begun && !look_at_first_bytes())
    return std::nullopt;
  if (is_ != side::has_begun)
    return 0;
  if (tls_)
    return tls_->read(into);
  const auto count = recv(socket_, into.data(), into.size(), MSG_DONTWAIT);
  if (count > 0)
    return static_cast<std::size_t>(count);
  if (count < 0 && (errno == EAGAIN || errno == EINTR))
    return 0;
  return std::nullopt;
}

std::optional<std::size_t> link_stream::write(std::span<const std::string_view> parts) {
  if (tls_)
    return tls_->write(parts);
  std::array<iovec, parts_of_a_call> all; // not filled: it is large
  const auto count = std::min(parts.size(), all.size());
  for (std::size_t i = 0; i < count; ++i)
    all[i] = {const_cast<char*>(parts[i].data()), parts[i].size()};
  msghdr what{};
  what.msg_iov = all.data();
  what.msg_iovlen = count;
  const auto sent = sendmsg(socket_, &what, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent >= 0)
    return static_cast<std::size_t>(sent);
  return errno == EAGAIN || errno == EINTR ? std::optional<std::size_t>{0} : std::nullopt;
}

std::optional<host_and_port> split_address(const std::string& address) {
  const auto colon = address.rfind(':');
  if (colon == std::string::npos)
    return std::nullopt;
  auto host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  return host_and_port{std::move(host), address.substr(colon + 1)};
}

dialled dial(const std::string& address, std::chrono::milliseconds patience) {
  const auto at = split_address(address);
  if (!at)
    return {};
  const auto all = addresses_of(*at, 0);
  dialled last;
  for (const auto* each = all.get(); each && last.state != port_state::open; each = each->ai_next)
    last = dial_one(*each, patience);
  return last;
}

std::unique_ptr<link_door> link_door::open(const host_and_port& at) {
  std::unique_ptr<link_door> made{new link_door};
  const auto all = addresses_of(at, AI_PASSIVE);
  for (const auto* each = all.get(); each; each = each->ai_next) {
    const int fd = socket(each->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
      continue; // the machine has not got that family
    set_number(fd, SOL_SOCKET, SO_REUSEADDR, 1);
    if (each->ai_family == AF_INET6)
      set_number(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);
    if (made->port_ != 0) // any free port, but the same for all
      set_port(*each->ai_addr, made->port_);
    const bool is_bound = bind(fd, each->ai_addr, each->ai_addrlen) == 0;
    if (is_bound && listen(fd, SOMAXCONN) == 0) {
      made->sockets_.push_back(fd);
      made->port_ = port_of(fd);
      continue;
    }
    const bool is_elsewhere = !is_bound && errno == EADDRNOTAVAIL;
    close(fd);
    if (!is_elsewhere)
      return nullptr;
  }
  return made->sockets_.empty() ? nullptr : std::move(made);
}

link_door::~link_door() {
  for (const auto each : sockets_)
    close(each);
}

std::unique_ptr<link_stream> link_door::accept(int socket) {
  const int fd = accept4(socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  return fd < 0 ? nullptr : std::make_unique<link_stream>(fd);
}

bool leads_to_loopback(const std::string& host) {
  const auto all = addresses_of({host, "1"}, 0);
  if (!all)
    return false;
  for (const auto* each = all.get(); each; each = each->ai_next)
    if (!is_loopback(*each->ai_addr))
      return false;
  return true;
}

} // namespace waybill
