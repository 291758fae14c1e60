// The host names that this server answers to. Another site can point its own name at this machine
// (DNS rebinding), so that its scripts may read our answers. The browser's `Host` header reveals
// that name. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::http {

/// Of ASCII; other bytes stay.
[[nodiscard]] std::string in_small_letters(std::string_view text);

/// @param header `Host`, with or without a port
/// @param names beside addresses in digits and `localhost`, which are always known; in small
/// letters
[[nodiscard]] bool is_known_host(std::string_view header, std::span<const std::string> names);

/// `a,B` → a, b.
[[nodiscard]] std::vector<std::string> host_names(std::string_view with_commas);

} // namespace waybill::http
