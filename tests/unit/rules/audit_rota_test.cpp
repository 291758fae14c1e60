// Audits that nobody asks for: every partition has its turn, one at a time, and a node spends at
// most a tenth of its time on them.
#include "actors/rules/books/audit_rota.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill {
namespace {

using namespace std::chrono_literals;

partition_id number(std::uint32_t n) { return {topic_id{7}, n}; }

} // namespace

TEST_CASE("a partition is audited when the interval is over, the one that waited longest first",
          "[ledger]") {
  audit_rota rota{10s};
  CHECK_FALSE(rota.due());
  rota.begin(number(1), 1s);
  rota.begin(number(2), 3s);
  rota.begin(number(1), 9s); // it leads already
  CHECK(rota.due() == 11s);
  CHECK_FALSE(rota.next(10s));
  CHECK(rota.next(11s) == number(1));
  CHECK_FALSE(rota.next(20s)); // one at a time
  CHECK_FALSE(rota.due());
  rota.done(12s);
  CHECK(rota.due() == 21s); // the second one waits since 13 s, but a pause is nine times as long
  CHECK(rota.next(21s) == number(2));
  rota.end(number(2)); // somebody else leads it by now
  rota.done(21s);
  CHECK(rota.due() == 22s);
  rota.end(number(1));
  CHECK_FALSE(rota.due());
}

TEST_CASE("each replica has its turn, and one that cannot be audited is told of", "[ledger]") {
  audit_rota rota{1s};
  rota.begin(number(1), 0s);
  auto now = std::chrono::milliseconds{};
  const auto audit = [&](audit_rota::outcome how) {
    now = *rota.due();
    REQUIRE(rota.next(now));
    const auto turn = rota.turn(3);
    return std::pair{turn, rota.done(now, how)};
  };
  using enum audit_rota::outcome;
  using seen = std::pair<std::size_t, bool>;
  CHECK(audit(audited) == seen{0, false});
  CHECK(audit(absent) == seen{1, false});
  CHECK(audit(failed) == seen{2, false});
  CHECK(audit(failed) == seen{2, false});
  CHECK(audit(failed) == seen{2, true});
  CHECK(audit(failed) == seen{0, false});
  CHECK(audit(audited) == seen{0, false});
  CHECK(audit(audited) == seen{1, false});
}

TEST_CASE("without an interval nothing is audited unasked", "[ledger]") {
  audit_rota rota{0s};
  rota.begin(number(1), 0s);
  CHECK_FALSE(rota.due());
  CHECK_FALSE(rota.next(1'000h));
}

TEST_CASE("audits take a tenth of the time at most, and every partition has its turn", "[ledger]") {
  const std::uint64_t seed = Catch::rngSeed();
  CAPTURE(seed);
  std::mt19937_64 random{seed};
  audit_rota rota{1s};
  for (std::uint32_t i = 0; i < 20; ++i)
    rota.begin(number(i), 0s);
  std::map<partition_id, int> turns;
  std::chrono::milliseconds now{}, busy{}, longest{};
  while (now < 1'000s) {
    now = std::max(now, *rota.due());
    ++turns[*rota.next(now)];
    const std::chrono::milliseconds took{random() % 200};
    now += took;
    busy += took;
    longest = std::max(longest, took);
    rota.done(now);
  }
  CHECK(busy <= now / 10 + longest);
  CHECK(turns.size() == 20);
  for (const auto& [which, often] : turns)
    CHECK(often >= turns.begin()->second - 1);
}

} // namespace waybill
