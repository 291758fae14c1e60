// Checks a `Host` header against addresses, `localhost` and the configured names.
#include "net/http/host_names.hpp"

#include <algorithm>

namespace waybill::http {

std::string in_small_letters(std::string_view text) {
  std::string small{text};
  for (auto& c : small)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
  return small;
}

bool is_known_host(std::string_view header, std::span<const std::string> names) {
  if (header.starts_with('[')) { // only an address has brackets
    const auto end = header.find_first_not_of("0123456789abcdefABCDEF:.", 1);
    return end != std::string_view::npos && header[end] == ']' &&
           (end + 1 == header.size() || header[end + 1] == ':');
  }
  const auto host = in_small_letters(header.substr(0, header.rfind(':')));
  if (host.empty())
    return false;
  return host.find_first_not_of("0123456789.") == std::string::npos || host == "localhost" ||
         std::ranges::find(names, host) != names.end();
}

std::vector<std::string> host_names(std::string_view with_commas) {
  std::vector<std::string> names;
  while (!with_commas.empty()) {
    const auto comma = std::min(with_commas.find(','), with_commas.size());
    if (comma > 0)
      names.push_back(in_small_letters(with_commas.substr(0, comma)));
    with_commas.remove_prefix(std::min(comma + 1, with_commas.size()));
  }
  return names;
}

} // namespace waybill::http
