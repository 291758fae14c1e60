// The header with which a load balancer names its client. Pure. Source: HAProxy's "The PROXY
// protocol, versions 1 & 2", section 2.2.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill::tls {

/// The part of a version 2 header that ends with the length of the rest.
inline constexpr std::size_t proxy_prefix_bytes = 16;

enum class proxy_version : std::uint8_t { undecided, none, one, two };
/// Judges a connection's first bytes. `two` comes only once the whole prefix is there.
[[nodiscard]] proxy_version proxy_version_of(std::string_view first);
/// The size of the whole header. @pre `proxy_version_of(first)` is `two`
[[nodiscard]] std::size_t proxy_header_bytes(std::string_view first);
/// The client's address in digits. Empty: the balancer names none, as in a health check.
/// @pre `header` has `proxy_header_bytes`
/// @errors `bad_argument`: worded to follow "its PROXY header"
[[nodiscard]] result<std::string> proxied_address(std::string_view header);
/// @pre `proxied_address(header)` is not empty
[[nodiscard]] std::uint16_t proxied_port(std::string_view header);

} // namespace waybill::tls
