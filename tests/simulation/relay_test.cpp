// The relay's rules: histories around the broker's `producers`, planted mistakes, and alarms.
#include "tests/simulation/relay_world.hpp"

#include <catch2/catch.hpp>

#include <cstdlib>

using namespace waybill;
using namespace waybill::relay_simulation;

namespace {

std::uint64_t histories() {
  const auto* const asked = std::getenv("WAYBILL_RELAY_HISTORIES");
  return asked ? std::stoull(asked) : 1'000;
}

std::string news_of(outbox_alarms& alarms, const relaying::tally& rows) {
  alarms.judge(rows, "");
  std::string names;
  for (const auto& each : alarms.take_news())
    names += (each.raised ? '+' : '-') + each.name;
  return names;
}

} // namespace

TEST_CASE("whatever happens to relays, each row arrives once and in order, or is held") {
  coverage met;
  for (std::uint64_t seed = Catch::rngSeed(); seed < Catch::rngSeed() + histories(); ++seed) {
    CAPTURE(seed);
    REQUIRE(run_history(seed, mistake::none, met) == "");
  }
  for (const auto count : {met.arrived, met.crashes, met.sent_again, met.fenced, met.late_commits,
                           met.refused, met.in_doubt, met.restores_noticed})
    CHECK(count >= histories() / 10);
}

TEST_CASE("each of the five known mistakes of a relay is found, and for what it is") {
  const auto [planted, harm] = GENERATE(table<mistake, std::string>({
      {mistake::note_after_sending, "alarm: restored"},
      {mistake::no_term, "twice"},
      {mistake::no_doubt, "twice"},
      {mistake::only_a_flag, "twice"},
      {mistake::no_restore_check, "twice"},
  }));
  coverage met;
  std::uint64_t seed = 0;
  while (seed < 1'000 && !run_history(seed, planted, met).starts_with(harm))
    ++seed;
  INFO("mistake " << static_cast<int>(planted));
  CHECK(seed < 1'000);
}

TEST_CASE("an outbox's alarms are raised once at their thresholds, and are over below theirs") {
  outbox_alarms alarms{{"shop.db", 1'000, milliseconds{30'000}}};
  CHECK(news_of(alarms, {.waiting = 1, .bytes = 799, .oldest = milliseconds{29'999}}) == "");
  CHECK(news_of(alarms, {.waiting = 1, .oldest = milliseconds{30'000}}) == "+outbox-late");
  CHECK(news_of(alarms, {.waiting = 9, .oldest = milliseconds{3'600'000}}) == "");
  CHECK(news_of(alarms, {.bytes = 800}) == "-outbox-late+outbox-near-full");
  CHECK(news_of(alarms, {.bytes = 999}) == "");
  CHECK(news_of(alarms, {.bytes = 1'000}) == "+outbox-full");
  CHECK(news_of(alarms, {.bytes = 700}) == "");
  CHECK(news_of(alarms, {.bytes = 699}) == "-outbox-full-outbox-near-full");
  CHECK(news_of(alarms, {.held = 1}) == "+outbox-held");
  CHECK(news_of(alarms, {}) == "-outbox-held");
}

TEST_CASE("a missing id is asked for until its possible writers have ended, and no other") {
  unread_rows unread{32};
  const auto read_all = [&](row_id highest) {
    std::vector<row_id> asked;
    for (unread.begin_pass(highest); const auto range = unread.next();) {
      head_page page{.reached = range->last};
      for (auto id = range->first; id <= range->last; ++id) {
        asked.push_back(id);
        if (id != 2)
          page.rows.push_back({id});
      }
      unread.read(*range, page);
    }
    return asked;
  };
  CHECK(read_all(3) == std::vector<row_id>{1, 2, 3});
  for (row_id id = 4; id < 10'000; ++id) {
    unread.saw_writers({"the report", "short " + std::to_string(id)});
    REQUIRE(read_all(id) == std::vector<row_id>{2, id});
  }
  unread.saw_writers({"a new one"});
  CHECK(read_all(9'999) == std::vector<row_id>{2});
  CHECK(read_all(9'999).empty());
}
