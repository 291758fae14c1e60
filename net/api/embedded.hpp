// Files that are compiled into the node; scripts/embed.cmake writes these functions.
#pragma once

#include <map>
#include <string_view>

namespace waybill::api {

/// The bytes of each file, by its path within its folder.
using embedded_files = std::map<std::string_view, std::string_view>;

/// What apps/console/bundle.js has made; none in a node without pages.
[[nodiscard]] const embedded_files& console_files();

} // namespace waybill::api
