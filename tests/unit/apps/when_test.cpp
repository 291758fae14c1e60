#include "net/admin/when.hpp"

#include <catch2/catch.hpp>

#include <cstdlib>
#include <ctime>

namespace waybill::admin {
namespace {

using namespace std::chrono_literals;

std::optional<std::int64_t> millis(std::string_view text) {
  const auto at = parse_time(text);
  return at ? std::optional{at->time_since_epoch().count()} : std::nullopt;
}

} // namespace

TEST_CASE("a time with a zone is that moment, to the millisecond", "[when]") {
  CHECK(millis("2026-01-31T12:00:00Z") == 1'769'860'800'000);
  CHECK(millis("2026-01-31 12:00Z") == 1'769'860'800'000);
  CHECK(millis("2026-01-31T13:00:00+01:00") == 1'769'860'800'000);
  CHECK(millis("2026-01-31T06:30:00-05:30") == 1'769'860'800'000);
  CHECK(millis("2026-01-31T12:00:00.25Z") == 1'769'860'800'250);
  CHECK(millis("2026-01-31T12:00:00.123456789Z") == 1'769'860'800'123);
  CHECK(millis("2026-01-31 13:00:00+01") == 1'769'860'800'000);
  CHECK(millis("1970-01-01T00:00:00Z") == 0);
}

TEST_CASE("a time without a zone is local", "[when]") {
  ::setenv("TZ", "UTC-2", 1); // as POSIX has it: two hours east
  ::tzset();
  CHECK(millis("2026-01-31T14:00") == 1'769'860'800'000);
  CHECK(millis("2026-01-31") == 1'769'810'400'000);
  ::unsetenv("TZ");
  ::tzset();
}

TEST_CASE("what is no time is none", "[when]") {
  for (const auto* text : {"", "now", "2026", "2026-1-31", "2026-02-30T00:00Z", "2026-13-01",
                           "2026-01-31T", "1969-01-01", "2026-01-31T24:00Z", "2026-01-31T12:60Z",
                           "2026-01-31T12:00:00", "2026-01-31T12:00:00.Z", "2026-01-31T12:00:00Z ",
                           "2026-01-31T12:00+1", "-026-01-31", "2026-01-31T12Z", "2026-01-31-05"}) {
    CAPTURE(text);
    CHECK(parse_time(text).has_value() == (std::string_view{text} == "2026-01-31T12:00:00"));
  }
}

TEST_CASE("a bare number is a span of seconds, and a year no time", "[when]") {
  CHECK(parse_when("90") == when{90'000ms});
  CHECK(parse_when("10m") == when{600'000ms});
  CHECK(parse_when("1970-01-01T00:00:01Z") == when{wall_time{1'000ms}});
  CHECK_FALSE(parse_when("soon"));
}

TEST_CASE("a date without its dashes is no number of seconds, and what to write is said",
          "[when]") {
  CHECK_FALSE(parse_when("20270131"));
  CHECK(parse_when("20270131s") == when{20'270'131'000ms});
  CHECK(when_wanted("20270131") ==
        "reads a plain number as seconds, but `20270131` looks like a time: write 2027-01-31, or "
        "20270131s for that many seconds");
  CHECK(when_wanted("1769860800").ends_with("write 2026-01-31T12:00:00.000Z"));
  CHECK(when_wanted("soon").find("2026-01-31 08:00") != std::string::npos);
}

TEST_CASE("a time can be over, and a span cannot", "[when]") {
  const wall_time now{1'769'860'800'000ms};
  CHECK(is_over(when{now - 1ms}, now));
  CHECK_FALSE(is_over(when{now + 1ms}, now));
  CHECK_FALSE(is_over(when{0ms}, now));
}

TEST_CASE("what was understood is told with its zone", "[when]") {
  const wall_time now{1'769'860'800'000ms};
  ::setenv("TZ", "UTC-2", 1);
  ::tzset();
  CHECK(told_when(when{90min}, now) == "90m after the node receives them (if received now: "
                                       "2026-01-31T13:30:00.000Z = 15:30 +02:00)");
  CHECK(told_when(when{now}, now) == "2026-01-31T12:00:00.000Z = 14:00 +02:00");
  ::unsetenv("TZ");
  ::tzset();
}

TEST_CASE("messages that would expire before anybody gets them are objected to, with the times",
          "[when]") {
  const wall_time now{1'769'860'800'000ms}; // 2026-01-31T12:00:00Z
  const auto objection = [now](const char* deliver_at, const char* expires) {
    return objection_to(parse_when(deliver_at), parse_when(expires), now).value_or("");
  };
  CHECK(objection("", "1h").empty());
  CHECK(objection("2h", "").empty());
  CHECK(objection("2h", "3h").empty());
  CHECK(objection("2026-01-31T14:00:00Z", "3h").empty());
  CHECK(objection("", "2026-01-31T11:59:59Z").find("2026-01-31T11:59:59.000Z") !=
        std::string::npos);
  for (const auto* const deliver_at : {"2d", "2026-02-02T12:00:00Z"})
    for (const auto* const expires : {"1h", "2026-01-31T13:00:00Z"}) {
      const auto why = objection(deliver_at, expires);
      CAPTURE(deliver_at, expires, why);
      CHECK(why.find("2026-02-02T12:00:00.000Z") != std::string::npos);
      CHECK(why.find("2026-01-31T13:00:00.000Z") != std::string::npos);
    }
}

} // namespace waybill::admin
