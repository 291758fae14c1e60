// Sets of messages as two numbers: the same set comes to the same ones however it is cut, and
// another set does not.
#include "storage/model/tally.hpp"
#include "tests/unit/nouns/random_values.hpp"

#include <catch2/catch.hpp>

#include <set>

using namespace waybill;
using namespace waybill::test;

namespace {

tally one_by_one(const std::set<std::uint64_t>& some) {
  tally all;
  for (const auto each : some)
    all += tally_of(message_offset{each});
  return all;
}

} // namespace

TEST_CASE("a set of messages has the same tally however it is cut, and in any order", "[nouns]") {
  const auto seed = new_seed();
  CAPTURE(seed);
  random_values random{seed};
  for (int i = 0; i < 1'000; ++i) {
    const auto first = random.below(1'000'000), size = random.below(200);
    const auto middle = first + random.below(size + 1);
    const message_offset a{first}, b{middle}, c{first + size};
    std::set<std::uint64_t> all;
    for (auto o = first; o < first + size; ++o)
      all.insert(o);
    REQUIRE(tally_of({a, c}) == one_by_one(all));
    REQUIRE(tally_of({b, c}) + tally_of({a, b}) == tally_of({a, c}));
    REQUIRE(tally_of({a, c}) - tally_of({a, b}) == tally_of({b, c}));
    REQUIRE(tally_of({a, c}).count == size);
  }
  CHECK(tally_of({message_offset{7}, message_offset{7}}) == tally{});
  CHECK(tally_of({message_offset{8}, message_offset{7}}) == tally{});
}

TEST_CASE("another set of as many messages has another tally", "[nouns]") {
  const auto seed = new_seed();
  CAPTURE(seed);
  random_values random{seed};
  std::set<std::set<std::uint64_t>> sets;
  std::set<std::uint64_t> sums;
  for (int i = 0; i < 20'000; ++i) {
    std::set<std::uint64_t> some;
    while (some.size() < 5)
      some.insert(random.below(30));
    sets.insert(some);
    sums.insert(one_by_one(some).sum);
  }
  CHECK(sets.size() > 10'000);
  CHECK(sums.size() == sets.size());

  // One that is there twice does not stand for another.
  const auto two = tally_of(message_offset{3}) + tally_of(message_offset{3});
  CHECK(two != tally_of({message_offset{3}, message_offset{5}}));
}
