// SHA-256, as `sha256sum` prints it.
#pragma once

#include <string>
#include <string_view>

namespace waybill::tls {

/// 64 hex digits in lower case.
[[nodiscard]] std::string sha256_hex(std::string_view bytes);

} // namespace waybill::tls
