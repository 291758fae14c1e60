// Addresses in digits, and the networks that they lie in. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// An IPv4 network is kept as the IPv6 one that it maps to.
class ip_network {
public:
  /// Parses `10.0.0.0/8` or `fd00::/64`; a bare address is a network of one. None: the text is
  /// invalid.
  [[nodiscard]] static std::optional<ip_network> parse(const std::string& text);
  /// Parses networks with commas between, and ignores spaces around them. An empty text is an
  /// empty list. None: an item is invalid.
  [[nodiscard]] static std::optional<std::vector<ip_network>> parse_list(const std::string& text);
  /// The network that counts as one client: an IPv4 address, or the /64 of an IPv6 address. All
  /// invalid texts give the same network.
  [[nodiscard]] static ip_network of_client(const std::string& address);
  [[nodiscard]] bool contains(const std::string& address) const;
  friend auto operator<=>(const ip_network&, const ip_network&) = default;

private:
  [[nodiscard]] ip_network cut_to(unsigned bits) const;
  std::array<std::uint8_t, 16> bytes_{};
  unsigned bits_ = 128;
};

} // namespace waybill
