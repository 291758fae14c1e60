// SHA-1, for the WebSocket handshake. It protects nothing.
#pragma once

#include <array>
#include <string_view>

namespace waybill::tls {

[[nodiscard]] std::array<unsigned char, 20> sha1(std::string_view bytes);

} // namespace waybill::tls
