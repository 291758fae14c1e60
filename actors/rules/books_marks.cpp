// Makes digests of the books, and compares the marks of two replicas.
#include "actors/rules/books_marks.hpp"

#include "storage/model/entry.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace waybill {

std::uint64_t digest_of(const std::vector<std::uint64_t>& numbers) {
  std::string bytes;
  bytes.reserve(8 * numbers.size());
  for (auto each : numbers)
    for (int i = 0; i < 8; ++i, each >>= 8)
      bytes.push_back(static_cast<char>(each & 0xFF));
  return hash_of(bytes).low;
}

void recent_marks::add(books_mark own) {
  if (marks_.size() == marks_max)
    marks_.pop_front();
  marks_.push_back(std::move(own));
}

recent_marks::verdict recent_marks::compare(const books_mark& theirs,
                                            books_difference& into) const {
  const auto ours = std::ranges::lower_bound(marks_, theirs.at.index, {},
                                             [](const auto& each) { return each.at.index; });
  if (ours == marks_.end() || ours->at.index != theirs.at.index)
    return verdict::unknown;
  into = {{}, ours->at != theirs.at};
  std::vector<books_mark::part> either; // parts that only one mark has, or that differ
  std::ranges::set_symmetric_difference(
      ours->parts, theirs.parts, std::back_inserter(either), [](const auto& a, const auto& b) {
        return std::tie(a.group, a.digest) < std::tie(b.group, b.digest);
      });
  for (const auto& each : either)
    if (into.groups.empty() || into.groups.back() != each.group)
      into.groups.push_back(each.group);
  return into.is_log || !into.groups.empty() ? verdict::different : verdict::same;
}

} // namespace waybill
