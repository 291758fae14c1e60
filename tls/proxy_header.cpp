// Recognises and parses PROXY protocol headers. Extensions behind the addresses are skipped.
#include "tls/proxy_header.hpp"

#include <array>
#include <cstring>

#include <arpa/inet.h>

namespace waybill::tls {

namespace {

constexpr std::string_view signature_one = "PROXY ", signature_two{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr std::uint8_t command_local = 0x20, command_proxy = 0x21;
constexpr std::uint8_t over_unknown = 0x00, over_tcp4 = 0x11, over_tcp6 = 0x21, over_unix = 0x31;

std::string address_text(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> digits{};
  ::inet_ntop(family, bytes, digits.data(), digits.size());
  return digits.data();
}

} // namespace

proxy_version proxy_version_of(std::string_view first) {
  if (first.starts_with(signature_one))
    return proxy_version::one;
  if (first.starts_with(signature_two))
    return first.size() < proxy_prefix_bytes ? proxy_version::undecided : proxy_version::two;
  return signature_one.starts_with(first) || signature_two.starts_with(first)
             ? proxy_version::undecided
             : proxy_version::none;
}

std::size_t proxy_header_bytes(std::string_view first) {
  return proxy_prefix_bytes + std::size_t{static_cast<std::uint8_t>(first[14])} * 256 +
         static_cast<std::uint8_t>(first[15]);
}

result<std::string> proxied_address(std::string_view header) {
  const auto command = static_cast<std::uint8_t>(header[12]);
  const auto over = static_cast<std::uint8_t>(header[13]);
  if (command != command_local && command != command_proxy)
    return failure{ec::bad_argument, "has an unknown version or command"};
  if (command == command_local || over == over_unknown || over == over_unix)
    return std::string{};
  if (over != over_tcp4 && over != over_tcp6)
    return failure{ec::bad_argument, "names a protocol other than TCP"};
  const auto addresses = header.substr(proxy_prefix_bytes);
  const auto address_bytes = over == over_tcp4 ? sizeof(in_addr) : sizeof(in6_addr);
  if (addresses.size() < 2 * (address_bytes + sizeof(in_port_t)))
    return failure{ec::bad_argument, "is too short for its addresses"};
  in6_addr source{};
  std::memcpy(&source, addresses.data(), address_bytes);
  if (over == over_tcp4)
    return address_text(AF_INET, &source);
  return IN6_IS_ADDR_V4MAPPED(&source) ? address_text(AF_INET, &source.s6_addr[12])
                                       : address_text(AF_INET6, &source);
}

std::uint16_t proxied_port(std::string_view header) {
  const bool is_tcp4 = static_cast<std::uint8_t>(header[13]) == over_tcp4;
  in_port_t port = 0;
  std::memcpy(&port,
              &header[proxy_prefix_bytes + 2 * (is_tcp4 ? sizeof(in_addr) : sizeof(in6_addr))],
              sizeof port);
  return ntohs(port);
}

} // namespace waybill::tls
