// A node's settings from environment variables: `WAYBILLD_NODE_DATA_DIR` sets `node.data-dir`.
#pragma once

#include "config/config_file.hpp"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// The variable that sets `key`.
[[nodiscard]] std::string variable_of(std::string_view key);

/// Ignores names without the prefix `WAYBILLD_`, and those that Kubernetes defines for a service
/// whose name begins with `waybilld`.
/// @param environment `NAME=VALUE` each
/// @errors `bad_argument`: a variable has the prefix and sets no key. Its value is never shown.
[[nodiscard]] result<std::vector<assignment>>
parse_environment(std::span<const std::string> environment);

} // namespace waybill
