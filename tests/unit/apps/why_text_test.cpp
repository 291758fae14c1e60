// Why a group is stuck, for people: what repeats is told once, in lines that fit.
#include "apps/waybill/group/why_text.hpp"

#include <catch2/catch.hpp>

#include <sstream>

using namespace waybill;
using namespace waybill::cli;

namespace {

group_finding finding(std::uint32_t partition, const std::string& cause, const std::string& says,
                      const std::string& command, std::uint64_t messages) {
  group_finding f;
  f.partition = partition;
  f.cause = cause;
  f.says = says;
  f.command = command;
  f.messages = messages;
  return f;
}

std::string explained(const std::string& topic, const std::vector<group_finding>& findings) {
  return why_text(topic, admin::causes_of(topic, findings));
}

} // namespace

TEST_CASE("what has the same cause is told once, of where most waits") {
  const auto text = explained(
      "orders", {finding(0, "no-consumer", "3 messages wait.", "waybill consume orders", 3),
                 finding(1, "nothing", "Nothing is stuck.", "", 0),
                 finding(2, "no-consumer", "9 messages wait.", "waybill consume orders", 9),
                 finding(3, "fails", "20 messages failed.", "waybill trace orders/3/1", 20)});
  CHECK(text == "orders/3: Failing messages\n"
                "  20 messages failed.\n"
                "\n"
                "  waybill trace orders/3/1\n"
                "\n"
                "orders/2: No consumer\n"
                "  9 messages wait. The same in 1 other partition, 12 messages in total.\n"
                "\n"
                "  waybill consume orders\n"
                "\n"
                "Nothing is stuck in 1 other partition.\n");
}

TEST_CASE("a group that flows is told so, with its dead letters") {
  CHECK(explained("a", {finding(0, "nothing", "Nothing is stuck: all is settled.", "", 0)}) ==
        "Nothing is stuck: all is settled.\n");
  CHECK(explained("a", {finding(0, "nothing", "3 dead letters wait.", "waybill dlq list a", 0)}) ==
        "3 dead letters wait.\n\n  waybill dlq list a\n");
  const auto two = explained("a", {finding(0, "nothing", "", "", 0),
                                   finding(1, "nothing", "", "waybill dlq list a --group g", 0)});
  CHECK(two == "Nothing is stuck in its 2 partitions. It has dead letters.\n\n  waybill dlq list a "
               "--group g\n");
}

TEST_CASE("why a group is stuck fits 80 columns, whatever a client's words are") {
  const std::string says =
      "crm-7 holds 40 messages since 2026-12-20T13:58:00Z and has settled none "
      "since. Others get them when the leases end, the first at "
      "2026-12-20T14:04:00Z unless it is extended. \x1b[2J";
  std::istringstream lines{explained("orders", {finding(2, "consumers-hold", says, "x", 40)})};
  for (std::string line; std::getline(lines, line);) {
    CHECK(line.size() <= 80);
    CHECK(line.find('\x1b') == std::string::npos);
  }
}

TEST_CASE("a partition without a leader comes first, however many messages wait elsewhere") {
  const auto found =
      admin::causes_of("a", {finding(0, "slow", "", "", 900), finding(1, "no-leader", "", "", 0),
                             finding(2, "a-later-cause", "", "", 1)});
  REQUIRE(found.causes.size() == 3);
  CHECK(found.causes[0].title == "No leader");
  CHECK(found.causes[1].title == "Held up");
}
