// Each check finds what breaks its promise, in a small history, and nothing else does.
#include "tests/chaos/checks.hpp"

#include <catch2/catch.hpp>

#include <sstream>

namespace waybill::chaos {
namespace {

using namespace std::chrono_literals;

/// Two messages of one producer and one key in one partition, taken and acknowledged by both
/// groups. The second one came again to a group whose first ack had no answer, and a third time to
/// the ordered one, which had let its lease run out.
history correct() {
  history h;
  h.groups = {{0, 3, 5s, 1s, false, "billing"}, {1, 3, 5s, 1s, true, "shipping"}};
  h.confirmed = {{{7, 3}, 10ms, 12ms, {0, 0}, 4, 2}, {{7, 1'503}, 11ms, 15ms, {0, 1}, 5, 4}};
  h.deliveries = {
      {0, 0, {0, 0}, {7, 3}, 1, 20ms, 21ms, 25ms, ending::acked},
      {1, 0, {0, 0}, {7, 3}, 1, 20ms, 21ms, 25ms, ending::acked},
      {0, 0, {0, 1}, {7, 1'503}, 1, 22ms, 23ms, 30ms, ending::unknown},
      {0, 1, {0, 1}, {7, 1'503}, 2, 40ms, 41ms, 42ms, ending::acked},
      {1, 0, {0, 1}, {7, 1'503}, 1, 22ms, 5s, 5s, ending::left},
      {1, 0, {0, 1}, {7, 1'503}, 2, 6s, 6s, 7s, ending::acked},
  };
  h.leaders = {{0, 4, 0ms, 13ms, "1", "1,2"}, {0, 5, 14ms, 50ms, "2", "1,2"}};
  h.closed = {{9s}};
  return h;
}

/// With one that was sent while a consumer of the first group had been hanging for long.
history with_who_hangs() {
  auto h = correct();
  h.closed = {{90s}};
  h.faults = {{30s, 80s, "hang-consumer", "billing", 1}};
  h.confirmed.push_back({{7, 4'503}, 60s, 61s, {0, 2}, 5, 6});
  h.deliveries.push_back({0, 0, {0, 2}, {7, 4'503}, 1, 62s, 62s, 63s, ending::acked});
  h.deliveries.push_back({1, 0, {0, 2}, {7, 4'503}, 1, 62s, 62s, 63s, ending::acked});
  return h;
}

/// The names of the promises that it breaks.
std::vector<std::string> broken_by(const history& h) {
  std::vector<std::string> names;
  for (const auto& each : promises())
    if (const auto found = each.check(h); found.broken > 0) {
      CHECK_FALSE(found.violations.empty());
      names.emplace_back(each.name);
    }
  return names;
}
using names = std::vector<std::string>;

} // namespace

TEST_CASE("a correct history breaks no promise", "[chaos]") {
  CHECK(broken_by(correct()) == names{});
  CHECK(broken_by({}) == names{});
  CHECK(broken_by(with_who_hangs()) == names{});
  for (const auto& each : promises())
    CHECK(each.check(with_who_hangs()).looked_at > 0);
}

TEST_CASE("a message that went to a consumer that hangs is found", "[chaos]") {
  auto h = with_who_hangs();
  h.deliveries[6].attempt = 2;
  CHECK(broken_by(h) == names{"hanging"});
  h.faults.push_back({55s, 58s, "kill", "2", 2}); // then it may have been lost on its way
  CHECK(broken_by(h) == names{});
  h.faults = {{50s, 80s, "hang-consumer", "billing", 1}}; // its leases run on
  CHECK(broken_by(h) == names{});
}

TEST_CASE("a message that was given up, or confirmed twice, is found", "[chaos]") {
  auto h = correct();
  h.refused = {{{7, 4}, 12ms, 90ms, "timed_out"}};
  CHECK(broken_by(h) == names{"confirmed"});
  h = correct();
  h.confirmed.push_back(h.confirmed[0]);
  CHECK(broken_by(h) == names{"confirmed"});
}

TEST_CASE("two messages with one receipt are found", "[chaos]") {
  auto h = correct();
  h.confirmed.push_back({{8, 1}, 10ms, 12ms, {0, 1}, 5, 4});
  CHECK(broken_by(h) == names{"receipts", "settled"}); // only one of them came
}

TEST_CASE("a message that comes under another one's receipt is found", "[chaos]") {
  auto h = correct();
  h.deliveries[0].own = {8, 1};
  CHECK(broken_by(h) == names{"receipts", "settled"});
}

TEST_CASE("a message that is in the log twice is found", "[chaos]") {
  auto h = correct();
  h.deliveries.push_back({0, 0, {1, 9}, {7, 1'503}, 1, 50ms, 51ms, 52ms, ending::acked});
  CHECK(broken_by(h) == names{"once"});
}

TEST_CASE("a confirmed message that never came to a group is found", "[chaos]") {
  auto h = correct();
  h.deliveries.resize(4);
  CHECK(broken_by(h) == names{"settled"});
}

TEST_CASE("a message that was never acknowledged must be a dead letter", "[chaos]") {
  auto h = correct();
  h.deliveries.back().how = ending::refused;
  CHECK(broken_by(h) == names{"settled"});
  h.dead_letters = {{1, {0, 1}, 3}};
  CHECK(broken_by(h) == names{});
}

TEST_CASE("a message that comes after its acknowledgement was answered is found", "[chaos]") {
  auto h = correct();
  h.deliveries.push_back({1, 1, {0, 0}, {7, 3}, 2, 26ms, 27ms, 28ms, ending::unknown});
  CHECK(broken_by(h) == names{"away"});
  h.deliveries.back().taken = 24ms; // it was on its way
  CHECK(broken_by(h) == names{});
}

TEST_CASE("a dead letter that had been acknowledged is found", "[chaos]") {
  auto h = correct();
  h.dead_letters = {{1, {0, 1}, 3}};
  CHECK(broken_by(h) == names{"away"});
}

TEST_CASE("a producer's messages in another order than they were sent are found", "[chaos]") {
  auto h = correct();
  std::swap(h.confirmed[0].own, h.confirmed[1].own);
  for (auto& each : h.deliveries)
    each.own.number = 1'506 - each.own.number;
  CHECK(broken_by(h) == names{"order"});
}

TEST_CASE("receipts that contradict the order of the log are found", "[chaos]") {
  auto h = correct();
  h.confirmed[1].index = 1;
  CHECK(broken_by(h) == names{"log"});
  h = correct();
  h.confirmed[1].epoch = 3;
  CHECK(broken_by(h) == names{"log"});
}

TEST_CASE("an attempt beyond the policy, and a message given up too early, are found", "[chaos]") {
  auto h = correct();
  h.deliveries[3].attempt = 4;
  CHECK(broken_by(h) == names{"attempts"});
  h = correct();
  h.deliveries.back().how = ending::refused;
  h.dead_letters = {{1, {0, 1}, 2}};
  CHECK(broken_by(h) == names{"attempts"});
}

TEST_CASE("a message that comes again too late, or never, is found", "[chaos]") {
  auto h = correct();
  auto& again = h.deliveries.back();
  again.taken = again.settled = again.answered = 40s;
  h.closed = {{50s}};
  CHECK(broken_by(h) == names{"again"});
  h.faults = {{1s, 20s, "kill", "1"}}; // until then nobody can say
  CHECK(broken_by(h) == names{});
  h.faults.clear();
  h.deliveries.pop_back();
  CHECK(broken_by(h) == names{"settled", "again"});
  h.closed.clear(); // it broke off: who knows
  CHECK(broken_by(h) == names{"settled"});
}

TEST_CASE("an attempt that is made twice is found, unless a change of leader forgot it",
          "[chaos]") {
  auto h = correct();
  h.deliveries.back().attempt = 1;
  h.confirmed[1].epoch = 4;
  h.leaders.pop_back();
  CHECK(broken_by(h) == names{"uncounted"});
  h.leaders.push_back({0, 5, 5s, 7s, "2", "1,2"});
  h.leaders[0].first = -20s; // for it must have been seen before
  CHECK(broken_by(h) == names{});
  h.deliveries[4].attempt = h.deliveries[5].attempt =
      2; // that was written down, and is not forgotten
  CHECK(broken_by(h) == names{"uncounted"});
  h.deliveries[4].how = ending::returned;
  CHECK(broken_by(h) == names{});
}

TEST_CASE("a receipt shows a change of leader that the watcher has missed", "[chaos]") {
  auto h = correct();
  h.deliveries.back().attempt = 1;
  h.leaders.back().first = h.leaders.back().last = 30s;
  CHECK(broken_by(h) == names{});
  h.confirmed[1].epoch = 4;
  CHECK(broken_by(h) == names{"uncounted"});
}

TEST_CASE("an ordered group that gets a key's next message too soon is found", "[chaos]") {
  auto h = correct();
  h.deliveries[1].settled = 23ms;
  CHECK(broken_by(h) == names{"keys"});
  h.deliveries[1].own.number = h.deliveries[0].own.number = h.confirmed[0].own.number = 6;
  CHECK(broken_by(h) == names{}); // it is of another key
  h = correct();
  h.groups[1].is_ordered = false;
  h.deliveries[1].settled = 23ms;
  CHECK(broken_by(h) == names{});
}

TEST_CASE("two leaders in one epoch are found", "[chaos]") {
  auto h = correct();
  h.leaders[1].epoch = 4;
  CHECK(broken_by(h) == names{"leaders"});
}

TEST_CASE("a history is read as it was written", "[chaos]") {
  const auto h = correct();
  std::string text = "waybill-chaos-history-2 77\n";
  std::vector<std::string> lines;
  const auto write = [&](const auto& all) {
    for (const auto& each : all)
      lines.push_back(to_line(each));
  };
  write(h.groups);
  write(h.confirmed);
  write(std::vector<refusal>{{{7, 3}, 12ms, 90ms, "timed_out"}});
  write(h.deliveries);
  write(std::vector<dead_letter>{{1, {0, 1}, 3}});
  write(h.leaders);
  write(std::vector<fault_span>{{3ms, 9ms, "cut-off", "1,2"}});
  write(h.closed);
  for (const auto& each : lines)
    text += each + '\n';
  std::istringstream in{text};
  const auto read = read_history(in);
  CHECK(read.origin == 77us);
  std::vector<std::string> again;
  const auto write_again = [&](const auto& all) {
    for (const auto& each : all) {
      CHECK(lines.at(each.line - 2) == to_line(each));
      again.push_back(to_line(each));
    }
  };
  write_again(read.groups);
  write_again(read.confirmed);
  write_again(read.refused);
  write_again(read.deliveries);
  write_again(read.dead_letters);
  write_again(read.leaders);
  write_again(read.faults);
  write_again(read.closed);
  CHECK(again == lines);
}

TEST_CASE("what is no line of a history is refused with its number", "[chaos]") {
  for (const auto* line : {"C 1 2 3", "D 0 0 0 0 7 1 1 20 1 5 z", "G 0 3 5 1 2 billing",
                           "G 0 3 5 1 0 billing 4", "Q 1", ""}) {
    std::istringstream in{std::string{"waybill-chaos-history-2 0\nG 0 3 5 1 0 billing\n"} + line +
                          "\n"};
    CHECK_THROWS_WITH(read_history(in), Catch::Contains("line 3"));
  }
}

} // namespace waybill::chaos
