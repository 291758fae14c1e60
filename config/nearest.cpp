// Finds the nearest known word by edit distance.
#include "config/nearest.hpp"

#include <algorithm>
#include <numeric>

namespace waybill {

namespace {

/// How many letters one must insert, remove or change to make one text of the other.
std::size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i + 1;
    for (std::size_t j = 0; j < b.size(); ++j) {
      const auto replaced = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({replaced, row[j] + 1, row[j + 1] + 1});
    }
  }
  return row[b.size()];
}

} // namespace

std::string_view nearest(std::string_view word, const std::vector<std::string_view>& known) {
  // The word may be hostile, so it is cut to a length that no known word exceeds.
  word = word.substr(0, 64);
  const auto distance = [word](std::string_view each) { return edit_distance(word, each); };
  const auto best = std::ranges::min_element(known, {}, distance);
  if (best == known.end())
    return {};
  const auto least = distance(*best);
  return least <= std::max<std::size_t>(2, word.size() / 3) && 2 * least <= word.size()
             ? *best
             : std::string_view{};
}

} // namespace waybill
