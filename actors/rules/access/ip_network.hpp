// Addresses in digits, and the networks that they lie in. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

namespace waybill {

/// An IPv4 network is kept as the IPv6 one that it maps to.
class ip_network {
public:
  /// `10.0.0.0/8`, `fd00::/64`; an address alone is a network of one. None: it is no such text.
  [[nodiscard]] static std::optional<ip_network> parse(const std::string& text);
  /// What one client has to itself: an IPv4 address, or the /64 of an IPv6 one. Texts that are no
  /// address are all the same one.
  [[nodiscard]] static ip_network of_client(const std::string& address);
  [[nodiscard]] bool contains(const std::string& address) const;
  friend auto operator<=>(const ip_network&, const ip_network&) = default;

private:
  [[nodiscard]] ip_network cut_to(unsigned bits) const;
  std::array<std::uint8_t, 16> bytes_{};
  unsigned bits_ = 128;
};

} // namespace waybill
