// Queries of URLs.
#include "net/api/encodings.hpp"

#include "storage/model/encodings.hpp"

#include <algorithm>

namespace waybill::api {

std::optional<parameters> parse_query(std::string_view query) {
  parameters all;
  for (const auto part : parts_of(query, '&')) {
    if (part.empty())
      continue;
    std::string each{part};
    std::ranges::replace(each, '+', ' ');
    const auto mark = std::min(each.find('='), each.size());
    auto name = percent_decoded(each.substr(0, mark));
    auto value = percent_decoded(each.substr(std::min(mark + 1, each.size())));
    if (!name || !value)
      return std::nullopt;
    all.emplace_back(*std::move(name), *std::move(value));
  }
  return all;
}

std::vector<std::string_view> parts_of(std::string_view text, char separator) {
  std::vector<std::string_view> all;
  for (auto end = text.find(separator); end != std::string_view::npos; end = text.find(separator)) {
    all.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  all.push_back(text);
  return all;
}

} // namespace waybill::api
