// What grants allow, and how fast users may go.
#include "actors/rules/access/grants.hpp"

#include "actors/rules/access/paces.hpp"
#include "actors/rules/alarms/certificate_ends.hpp"

#include <catch2/catch.hpp>

#include <random>
#include <set>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

bool lets(std::string_view text, const need& what) {
  const auto given = parse_grant(text);
  REQUIRE(given);
  CHECK(to_string(*given) == text);
  return allows({&*given, 1}, what);
}

/// As anybody would write it first.
bool fits_plainly(std::string_view pattern, std::string_view name) {
  if (pattern.empty())
    return name.empty();
  if (pattern.front() == '*')
    return fits_plainly(pattern.substr(1), name) ||
           (!name.empty() && fits_plainly(pattern, name.substr(1)));
  return name.starts_with(pattern.front()) && fits_plainly(pattern.substr(1), name.substr(1));
}

} // namespace

TEST_CASE("each verb allows what its line of the table says, and nothing else") {
  using enum need::kind;
  const std::map<std::string, std::set<need::kind>> table{
      {"publish orders", {know, publish}},
      {"consume orders/billing", {know, consume, read, see_group}},
      {"consume orders/other", {know, read}},
      {"look orders", {know, see_group, look}},
      {"look *", {know, see_group, look, oversee}},
      {"manage orders", {know, see_group, look, manage}},
      {"manage others", {}},
      {"administer", {know, publish, consume, read, see_group, look, manage, oversee, administer}}};
  for (const auto& [text, allowed] : table)
    for (const auto kind : table.at("administer")) {
      INFO(text << ", need " << int(kind));
      CHECK(lets(text, {kind, "orders", "billing"}) == allowed.contains(kind));
    }
}

TEST_CASE("the broker's own topics are in no grant that does not spell them out") {
  const need what{need::kind::publish, "waybill.x"};
  for (const auto* text : {"publish *", "publish w*", "publish waybill*", "publish *.x"})
    CHECK_FALSE(lets(text, what));
  CHECK(lets("publish waybill.*", what));
  CHECK(lets("publish *", {need::kind::publish, "waybills"}));
}

TEST_CASE("patterns fit as a plain reference says, for a million pairs") {
  std::mt19937 random{Catch::rngSeed()};
  const auto draw = [&random](std::string_view letters) {
    std::string text(1 + random() % 7, ' ');
    std::ranges::generate(text, [&] { return letters[random() % letters.size()]; });
    return text;
  };
  int fitting = 0;
  for (int i = 0; i < 1'000'000; ++i) {
    const grant given{verb::publish, draw("ab.**")};
    const need what{need::kind::publish, draw("aab.")};
    const bool expected = fits_plainly(given.topic, what.topic);
    fitting += expected ? 1 : 0;
    if (allows({&given, 1}, what) != expected)
      FAIL(given.topic << " and " << what.topic);
  }
  CHECK(fitting > 50'000);
}

TEST_CASE(
    "a grant that is none is refused, and a refusal has no words of the client in its command") {
  for (const auto* text : {"", "write a", "publish", "publish a b", "publish a/b", "consume a",
                           "consume a/", "administer a", "look a?"})
    CHECK_FALSE(parse_grant(text));
  CHECK(not_granted("shop", {need::kind::publish, "returns"}).detail ==
        "shop may not publish to returns; an administrator can change that: waybill user set shop "
        "--publish returns");
  CHECK(not_granted("shop", {need::kind::publish, "a; rm -r"}).detail.find("rm") ==
        std::string::npos);
}

TEST_CASE("after five wrong logins that address waits longer and longer for that user alone") {
  login_pace pace;
  const login_pace::guesser guesser{ip_network::of_client("fd00::1"), "anna"};
  auto now = 1'000'000ms;
  for (const auto wait : {0s, 0s, 0s, 0s, 2s, 4s, 8s, 16s, 32s, 60s, 60s}) {
    pace.failed(guesser, now);
    CHECK(pace.wait_of({ip_network::of_client("fd00::2"), "anna"}, now) == wait); // the same /64
    CHECK(pace.wait_of({ip_network::of_client("fd01::1"), "anna"}, now) == 0s);
    CHECK(pace.wait_of({guesser.first, "bert"}, now) == 0s);
    now += wait + 1s;
  }
  pace.failed(guesser, now + 1min);
  CHECK(pace.wait_of(guesser, now + 1min) == 0s);
}

TEST_CASE("passwords that come at once count before they are checked, and the same one once") {
  login_pace pace;
  const login_pace::guesser guesser{ip_network::of_client("10.0.0.9"), "anna"};
  const auto now = 1'000'000ms;
  for (int i = 0; i < 100; ++i)
    pace.trying(guesser, "first", now);
  for (const auto* mark : {"second", "third", "fourth", "fifth"}) {
    CHECK(pace.wait_of(guesser, now) == 0s);
    pace.trying(guesser, mark, now);
  }
  CHECK(pace.wait_of(guesser, now) == 2s);
  pace.failed(guesser, now + 1s, "first"); // it has been counted
  CHECK(pace.wait_of(guesser, now + 1s) == 2s);
  pace.succeeded(guesser);
  CHECK(pace.wait_of(guesser, now + 1s) == 0s);
}

TEST_CASE("who waits as it is told keeps to its bytes a second, however small its batches") {
  for (const std::uint64_t bytes : {10u, 70'000u}) {
    byte_pace pace;
    auto now = 1'000'000ms;
    std::uint64_t passed = 0;
    for (; now < 1'060'000ms; passed += bytes)
      now += pace.charge(bytes, 100'000, now);
    CHECK(passed == Approx(6'100'000).epsilon(0.02));
    CHECK(pace.charge(10'000'000, 100'000, now) == byte_pace::wait_max);
  }
}

TEST_CASE(
    "a certificate's end is a warning 60 days ahead, critical from 14, later if short-lived") {
  const wall_time now{1'000'000h};
  using std::chrono::days;
  const auto level = [now](std::chrono::hours left, std::chrono::hours lifetime) {
    return level_of_end(now + left, lifetime, now);
  };
  CHECK_FALSE(level(days{61}, days{365}));
  CHECK(level(days{59}, days{365}) == alarm_level::warning);
  CHECK(level(days{13}, days{365}) == alarm_level::critical);
  CHECK(level(-1h, days{365}) == alarm_level::critical);
  CHECK_FALSE(level(days{29}, days{90})); // its renewal is only just due
  CHECK(level(days{22}, days{90}) == alarm_level::warning);
  CHECK_FALSE(level(7h, 24h));
  CHECK(level(5h, 24h) == alarm_level::warning);
  CHECK(level(2h, 24h) == alarm_level::critical);
}
