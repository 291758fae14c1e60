// Marks of the books: what a replica says otherwise than its leader is named, and nothing else.
#include "actors/rules/books_marks.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

using verdict = recent_marks::verdict;
using names = std::vector<std::string>;

books_mark mark(std::uint64_t index, std::vector<books_mark::part> parts) {
  return {{log_index{index}, epoch{1}, {index, 1}}, std::move(parts)};
}
const std::vector<books_mark::part> whole{{"", 1}, {"billing", 2}, {"stock", 3}};

} // namespace

TEST_CASE("a replica whose books are its leader's agrees, at every place that both marked",
          "[ledger]") {
  recent_marks ours;
  for (std::uint64_t i = 1; i <= 3; ++i)
    ours.add(mark(10 * i, whole));
  books_difference found;
  for (std::uint64_t i = 1; i <= 3; ++i)
    CHECK(ours.compare(mark(10 * i, whole), found) == verdict::same);
  CHECK(ours.compare(mark(15, whole), found) == verdict::unknown);
  CHECK(ours.compare(mark(40, whole), found) == verdict::unknown);
}

TEST_CASE("whose books differ is named, and whether the log does", "[ledger]") {
  recent_marks ours;
  ours.add(mark(10, whole));
  books_difference found;
  CHECK(ours.compare(mark(10, {{"", 1}, {"billing", 9}, {"stock", 3}}), found) ==
        verdict::different);
  CHECK(found.groups == names{"billing"});
  CHECK_FALSE(found.is_log);
  CHECK(ours.compare(mark(10, {{"", 8}, {"billing", 2}}), found) == verdict::different);
  CHECK(found.groups == names{"", "stock"});
  CHECK(ours.compare(mark(10, {{"", 1}, {"archive", 5}, {"billing", 2}, {"stock", 3}}), found) ==
        verdict::different);
  CHECK(found.groups == names{"archive"});
  auto another_log = mark(10, whole);
  another_log.at.hash.low = 7;
  CHECK(ours.compare(another_log, found) == verdict::different);
  CHECK(found.is_log);
  CHECK(found.groups.empty());
}

TEST_CASE("old marks are not compared any more", "[ledger]") {
  recent_marks ours;
  for (std::uint64_t i = 1; i <= recent_marks::marks_max + 1; ++i)
    ours.add(mark(i, whole));
  books_difference found;
  CHECK(ours.compare(mark(1, whole), found) == verdict::unknown);
  CHECK(ours.compare(mark(2, whole), found) == verdict::same);
}

} // namespace waybill
