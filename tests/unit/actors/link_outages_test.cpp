// Which outages of links make a node's leaders ask for groups again.
#include "actors/link_outages.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

TEST_CASE("a node that starts or ends at once is no outage") {
  link_outages outages;
  outages.set(true, 1'000ms);
  CHECK(outages.latest(1'100ms) == milliseconds::min());
  outages.set(false, 1'100ms);
  CHECK(outages.latest(9'000ms) == milliseconds::min());
}

TEST_CASE("an outage lasts from its first report to its end, and is remembered") {
  link_outages outages;
  outages.set(true, 1'000ms);
  outages.set(true, 1'900ms);
  CHECK(outages.latest(2'000ms) == 2'000ms);
  outages.set(false, 3'000ms);
  outages.set(true, 4'000ms);
  outages.set(false, 4'001ms);
  CHECK(outages.latest(9'000ms) == 3'000ms);
}

TEST_CASE("a pause of the process is an outage before anything reports it") {
  link_outages outages;
  outages.note_running(1'000ms, 3'000ms);
  outages.note_running(2'000ms, 4'000ms);
  CHECK(outages.latest(3'500ms) == milliseconds::min());
  CHECK(outages.latest(8'000ms) == 8'000ms);
  outages.note_running(8'001ms, 10'000ms);
  CHECK(outages.latest(9'000ms) == 8'001ms);
}

TEST_CASE("a link that is back at once has lost requests all the same") {
  link_outages outages;
  outages.set(true, 1'000ms);
  outages.note_outage(1'010ms);
  outages.set(false, 1'010ms);
  CHECK(outages.latest(9'000ms) == 1'010ms);
}
