// Matches a path against the operations' patterns.
#include "net/api/description.hpp"

#include "net/api/encodings.hpp"
#include "net/api/problem.hpp"
#include "storage/model/encodings.hpp"

#include <algorithm>

namespace waybill::api {

std::vector<routed> routes_at(std::string_view path) {
  const auto asked = parts_of(path, '/');
  std::vector<routed> found;
  for (const auto& each : all_operations()) {
    const auto pattern = parts_of(each.path, '/');
    if (!std::ranges::equal(pattern, asked, [](std::string_view wanted, std::string_view given) {
          return wanted.starts_with('{') ? !given.empty() : wanted == given;
        }))
      continue;
    auto& made = found.emplace_back(routed{&each});
    for (std::size_t at = 0; at < pattern.size(); ++at) {
      if (!pattern[at].starts_with('{'))
        continue;
      auto value = percent_decoded(asked[at]);
      if (!value)
        throw bad_argument("a % in the path is not followed by two hex digits: write it as %25");
      made.values.emplace(pattern[at].substr(1, pattern[at].size() - 2), *std::move(value));
    }
  }
  std::ranges::stable_sort(found, {}, [](const routed& each) { return each.values.size(); });
  return found;
}

} // namespace waybill::api
