// Confirms, and a lane against the broker's own rules for producers while answers get lost.
#include "actors/rules/delivery/producers.hpp"
#include "actors/rules/delivery/publish_lane.hpp"
#include "net/amqp/rules/confirm_window.hpp"
#include "tests/support/histories.hpp"

#include <catch2/catch.hpp>

#include <random>

using namespace waybill;
using namespace waybill::amqp;

namespace {

struct noted_message final : publish_waiter {
  explicit noted_message(std::string text) : body{std::move(text)} {}
  void stored() override { heard += "stored"; }
  void queue_gone() override { heard += "gone"; }
  void failed(const failure& why) override {
    heard += "failed";
    effect = why.effect;
  }
  std::string body, heard;
  std::optional<request_effect> effect;
};

/// A lane, and a partition whose interceptor rejects the body `bad`.
class lane_scene {
public:
  void add(const std::string& body, std::uint64_t transaction = 0,
           milliseconds deadline = milliseconds::max()) {
    const auto& made = sent.emplace_back(std::make_shared<noted_message>(body));
    lane.add({made, {{}, {}, made->body}, {}, transaction, deadline});
  }
  void add_timed(const std::string& body, message_spans spans, std::uint64_t transaction = 0) {
    const auto& made = sent.emplace_back(std::make_shared<noted_message>(body));
    lane.add({made, {{}, {}, made->body}, spans, transaction, milliseconds::max()});
  }
  void open() {
    ++openings;
    const auto record = std::get<append_opening>(senders_.judge_opening("node", 1, true)).record;
    senders_.appended(record);
    senders_.apply(record, {});
    opening = record.opened;
    lane.opened(senders_.last_number("node"));
  }
  failure arrive(const publish_lane::sending& what, producer_epoch under) {
    const batch_claim claim{"node", under, what.number, what.previous, hash_of(what.batch.view())};
    const auto judged = senders_.judge(claim);
    if (const auto* const why = std::get_if<failure>(&judged))
      return *why;
    if (!std::holds_alternative<take_it>(judged))
      return {ec::none, {}};
    const auto messages = *read_batch(what.batch.view());
    if (std::ranges::count(messages, "bad", &message_view::body) > 0)
      return {ec::rejected, {}};
    const auto timed = check_batch(what.batch.view(), {UINT32_MAX, UINT32_MAX})->timed;
    if (timed > timed_room)
      return {ec::overloaded, "q/0 holds 100 messages, and delivery.timed-max allows 100",
              request_effect::not_applied, failure_remedy::split};
    timed_room -= timed;
    for (const auto& each : messages)
      log.emplace_back(each.body);
    senders_.apply(claim, {log_index{log.size()}, {}, {}}, {}, 1, {});
    ++batches;
    return {ec::none, {}};
  }
  void finish() {
    while (!lane.is_idle())
      if (const auto next = lane.next())
        lane.answered(next->number, arrive(*next, opening));
      else
        open();
  }

  net_limits bounds;
  publish_lane lane{bounds};
  std::vector<std::shared_ptr<noted_message>> sent;
  std::vector<std::string> log;
  std::size_t batches = 0, openings = 0, timed_room = SIZE_MAX;
  producer_epoch opening;

private:
  producers senders_{producer_limits{}, {}};
};

/// Sends arrive late, also after the next opening; answers are lost; some messages are given up.
void trouble(lane_scene& s, std::mt19937& random) {
  std::deque<std::pair<publish_lane::sending, producer_epoch>> on_the_way;
  for (int step = 0; step < 300; ++step) {
    const auto dice = random() % 20;
    if (dice < 7)
      s.add(dice == 0 ? "bad" : std::to_string(step), 0, milliseconds{step + 40});
    if (dice == 7)
      s.lane.close();
    if (dice == 8)
      s.lane.expire(milliseconds{step}, {ec::timed_out, {}});
    if (dice > 15 && !s.lane.is_open())
      s.open();
    if (const auto next = s.lane.next())
      on_the_way.emplace_back(*next, s.opening);
    if (on_the_way.empty() || random() % 2 == 0)
      continue;
    const auto [what, under] = on_the_way.front();
    on_the_way.pop_front();
    const auto why = random() % 10 == 0 ? failure{ec::overloaded, {}} : s.arrive(what, under);
    if (under == s.opening)
      s.lane.answered(what.number, random() % 10 == 0 ? failure{ec::not_leader, {}} : why);
  }
  s.lane.close();
}

} // namespace

TEST_CASE("a message that was sent before its topic was deleted may have been stored") {
  lane_scene s;
  s.add("sent");
  s.open();
  REQUIRE(s.lane.next());
  s.add("waiting");
  s.lane.expire(milliseconds::max(), {ec::unknown_topic, {}});
  CHECK(s.sent[0]->effect == request_effect::unknown);
  CHECK(s.sent[1]->effect == request_effect::not_applied);
}

TEST_CASE("a confirm with multiple never covers an open or a failed publish") {
  using enum confirm_window::fate;
  using answers = std::vector<confirm_window::answer>;
  confirm_window window;
  for (std::uint64_t number = 1; number <= 6; ++number)
    CHECK(window.begin() == number);
  window.finish(2, stored);
  CHECK(window.take_answers() == answers{{2, stored, false}});
  window.finish(1, stored);
  window.finish(4, stored);
  window.finish(3, failed);
  window.finish(6, stored);
  CHECK(window.take_answers() ==
        answers{{3, failed, false}, {6, stored, false}, {4, stored, true}});
  window.finish(5, stored);
  CHECK(window.take_answers() == answers{{5, stored, false}});
  CHECK(window.take_answers().empty());
}

TEST_CASE("whatever gets lost, a lane stores each confirmed message once and in order") {
  std::size_t confirmed = 0, given_up = 0;
  for (const auto seed : test::seeds(300)) {
    INFO("seed " << seed);
    std::mt19937 random{seed};
    lane_scene s;
    trouble(s, random);
    s.finish();
    auto stored = s.log.begin();
    for (const auto& each : s.sent) {
      const bool is_in_log = stored != s.log.end() && *stored == each->body;
      stored += is_in_log ? 1 : 0;
      REQUIRE((each->heard == "stored" ? is_in_log : each->heard == "failed"));
      ++(each->heard == "stored" ? confirmed : given_up);
    }
    REQUIRE(stored == s.log.end());
  }
  CHECK(confirmed > 3'000);
  CHECK(given_up > 3'000);
}

TEST_CASE("a rejected message fails no other but those of its transaction") {
  lane_scene s;
  for (const auto* const body : {"a", "bad", "b", "c"})
    s.add(body);
  s.add("d", 7);
  s.add("bad", 7);
  s.add("e");
  s.finish();
  CHECK(s.log == std::vector<std::string>{"a", "b", "c", "e"});
  CHECK(s.sent[4]->heard == "failed");
}

TEST_CASE("a transaction is one batch, however much larger than the usual one") {
  lane_scene s;
  s.add("before");
  for (int i = 0; i < 30; ++i)
    s.add(std::string(100'000, 'x'), 1);
  s.finish();
  CHECK(s.batches == 2);
  CHECK(s.log.size() == 31);
}

TEST_CASE("only the messages beyond delivery.timed-max fail, after few tries") {
  lane_scene s;
  s.timed_room = 100;
  std::vector<std::string> expected;
  for (int i = 0; i < 3'000; ++i) {
    const auto body = std::to_string(i);
    s.add_timed(body, {0, {}, milliseconds{i % 2 == 0 ? 1'000 : 0}});
    if (i < 200 || i % 2 == 1)
      expected.push_back(body);
  }
  s.finish();
  CHECK(s.log == expected);
  CHECK(s.sent[200]->heard == "failed");
  CHECK(s.openings < 20);
}

TEST_CASE("a transaction beyond delivery.timed-max fails whole, and a later message still fits") {
  lane_scene s;
  s.timed_room = 2;
  const message_spans expiring{0, {}, milliseconds{1'000}};
  for (const auto* const body : {"a", "b", "c"})
    s.add_timed(body, expiring, 1);
  s.add("d", 1);
  s.add_timed("e", expiring);
  s.finish();
  CHECK(s.log == std::vector<std::string>{"e"});
}

TEST_CASE("a full queue fails the messages that it names, with their transactions") {
  lane_scene s;
  s.add("a", 1);
  s.add("b", 1);
  for (const auto* const body : {"c", "d", "e"})
    s.add(body);
  s.open();
  s.lane.answered(s.lane.next()->number, {ec::queue_full, {}}, std::vector<std::uint32_t>{1, 3});
  s.finish();
  CHECK(s.log == std::vector<std::string>{"c", "e"});
  CHECK(s.sent[0]->heard == "failed");
  CHECK(s.sent[3]->heard == "failed");
}

TEST_CASE("a delayed message shares no batch with what is due much sooner, and keeps its place") {
  using namespace std::chrono_literals;
  lane_scene s;
  std::vector<std::string> expected;
  for (const milliseconds delay : {0s, 0s, 86'400s, 90'000s, 0s, 1s, 5s, 86'400s, 0s, 86'400s}) {
    expected.push_back(std::to_string(expected.size()));
    s.add_timed(expected.back(), {0, delay, {}});
  }
  s.open();
  std::vector<std::size_t> sizes;
  while (const auto next = s.lane.next()) { // all are under way at once
    sizes.push_back(read_batch(next->batch.view())->size());
    CHECK(s.arrive(*next, s.opening).code == ec::none);
  }
  CHECK(sizes == std::vector<std::size_t>{2, 2, 1, 2, 1, 1, 1});
  s.lane.close(); // no answer has come
  s.finish();
  CHECK(s.log == expected);
  CHECK(std::ranges::all_of(s.sent, [](const auto& each) { return each->heard == "stored"; }));
}

TEST_CASE("a lane serialises nothing without room, and a closed one holds nothing") {
  lane_scene s;
  s.add(std::string(10'000, 'x'));
  s.open();
  CHECK_FALSE(s.lane.next([](std::uint64_t bytes) { return bytes < 10'000; }));
  CHECK(s.lane.serialised_bytes() == 0);
  CHECK(s.lane.next([](std::uint64_t bytes) { return bytes < 11'000; }));
  CHECK(s.lane.serialised_bytes() > 10'000);
  s.lane.close();
  CHECK(s.lane.serialised_bytes() == 0);
}
