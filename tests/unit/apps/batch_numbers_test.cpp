// A run goes on as earlier ones have begun, also those of releases that sent every line as it
// stands.
#include "apps/waybill/publish/batch_numbers.hpp"

#include <catch2/catch.hpp>

#include <vector>

using namespace waybill;
using namespace waybill::cli;

namespace {

constexpr auto mark = batch_numbers::mark;

std::vector<last_batch> last(std::initializer_list<std::uint64_t> numbers) {
  std::vector<last_batch> all;
  for (const auto each : numbers)
    all.push_back({batch_number{each}, 1, true});
  return all;
}

} // namespace

TEST_CASE("as long as lines are messages as they stand, numbers are those of every release",
          "[batch_numbers]") {
  for (const auto how : {sent_as::text, sent_as::lines}) {
    const batch_numbers numbers{how, last({0, 1'000, 2'000})};
    CHECK_FALSE(numbers.other_way());
    CHECK(numbers.number_of(3'000) == batch_number{3'000});
  }
}

TEST_CASE("from the first line on that differs, numbers say so, and later runs go on",
          "[batch_numbers]") {
  batch_numbers first{sent_as::text, last({0, 0})};
  CHECK(first.begin_text(700));
  CHECK(first.number_of(699) == batch_number{699});
  CHECK(first.number_of(1'000) == batch_number{mark + 1'000});
  batch_numbers again{sent_as::text, last({mark + 1'000, 699})};
  CHECK_FALSE(again.other_way());
  CHECK(again.begin_text(700));
  CHECK(again.number_of(1'000) == batch_number{mark + 1'000});
  CHECK(batch_numbers::line_of(again.number_of(1'000)) == 1'000);
}

TEST_CASE("lines that a release of before has sent as they stand go on so", "[batch_numbers]") {
  batch_numbers numbers{sent_as::text, last({500, 0, 300})};
  CHECK_FALSE(numbers.begin_text(1));
  CHECK_FALSE(numbers.other_way());
  CHECK(numbers.number_of(501) == batch_number{501});
}

TEST_CASE("where it had not come to the first line that differs, nothing binds this one",
          "[batch_numbers]") {
  batch_numbers numbers{sent_as::text, last({500, 300})};
  CHECK(numbers.begin_text(501));
}

TEST_CASE("a text that has lost its carriage returns since goes on", "[batch_numbers]") {
  const batch_numbers numbers{sent_as::text, last({mark + 500, mark + 300})};
  CHECK_FALSE(numbers.other_way());
  CHECK(numbers.number_of(300) == batch_number{mark + 300});
  CHECK(numbers.number_of(501) == batch_number{mark + 501});
}

TEST_CASE("another way than that of earlier runs is told", "[batch_numbers]") {
  CHECK(batch_numbers(sent_as::lines, last({0, mark + 5})).other_way() == sent_as::text);
  CHECK(batch_numbers(sent_as::records, last({5})).other_way() == sent_as::lines);
  CHECK(batch_numbers(sent_as::text, last({2 * mark + 5})).other_way() == sent_as::records);
  CHECK_FALSE(batch_numbers(sent_as::records, last({2 * mark + 5, 0})).other_way());
  batch_numbers changed{sent_as::text, last({5, mark + 9})};
  CHECK_FALSE(changed.begin_text(3));
  CHECK(changed.other_way() == sent_as::text);
}

TEST_CASE("a partition that tells nothing is awaited, if it alone may know how a text was sent",
          "[batch_numbers]") {
  const auto awaited = [](std::uint64_t known, std::uint64_t line) {
    auto all = last({known, 0, 0});
    CHECK_FALSE(batch_numbers(sent_as::text, all).awaits(line));
    all[1].is_known = false;
    return batch_numbers(sent_as::text, all).awaits(line);
  };
  CHECK(awaited(0, 1) == 1u); // an earlier release may have sent all of it there
  CHECK(awaited(500, 501) == 1u);
  CHECK_FALSE(awaited(500, 3));
  CHECK_FALSE(awaited(mark + 500, 3));
}
