// Parses and compares IPv4 and IPv6 networks.
#include "config/ip_network.hpp"

#include <algorithm>
#include <charconv>

#include <arpa/inet.h>

namespace waybill {

ip_network ip_network::cut_to(unsigned bits) const {
  auto made = *this;
  made.bits_ = bits;
  for (unsigned bit = bits; bit < 128; ++bit)
    made.bytes_[bit / 8] &= static_cast<std::uint8_t>(~(0x80u >> bit % 8));
  return made;
}

std::optional<ip_network> ip_network::parse(const std::string& text) {
  const auto slash = std::min(text.find('/'), text.size());
  const auto address = text.substr(0, slash);
  ip_network made;
  unsigned before = 0;
  if (::inet_pton(AF_INET, address.c_str(), made.bytes_.data() + 12) == 1) {
    made.bytes_[10] = made.bytes_[11] = 0xff;
    before = 96;
  } else if (::inet_pton(AF_INET6, address.c_str(), made.bytes_.data()) != 1) {
    return std::nullopt;
  }
  if (slash == text.size())
    return made;
  unsigned bits = 0;
  const auto* const last = text.data() + text.size();
  const auto [end, error] = std::from_chars(text.data() + slash + 1, last, bits);
  if (error != std::errc{} || end != last || bits > 128 - before)
    return std::nullopt;
  return made.cut_to(before + bits);
}

std::optional<std::vector<ip_network>> ip_network::parse_list(const std::string& text) {
  std::vector<ip_network> all;
  for (std::size_t from = 0; !text.empty() && from <= text.size();) {
    const auto comma = std::min(text.find(',', from), text.size());
    auto item = text.substr(from, comma - from);
    item.erase(item.find_last_not_of(' ') + 1);
    item.erase(0, item.find_first_not_of(' '));
    const auto parsed = parse(item);
    if (!parsed)
      return std::nullopt;
    all.push_back(*parsed);
    from = comma + 1;
  }
  return all;
}

ip_network ip_network::of_client(const std::string& address) {
  const auto made = parse(address).value_or(ip_network{});
  return address.find(':') == std::string::npos ? made : made.cut_to(64);
}

bool ip_network::contains(const std::string& address) const {
  const auto other = parse(address);
  return other && other->cut_to(bits_) == *this;
}

} // namespace waybill
