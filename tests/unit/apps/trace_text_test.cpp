// The life of a message, for people and for programs.
#include "apps/waybill/audit/trace_text.hpp"
#include "net/admin/outcomes.hpp"
#include "storage/model/trash.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::cli;
using namespace std::chrono_literals;

namespace {

constexpr wall_time start{1'767'225'600'000ms}; // 2026-01-01

trace_step step(milliseconds after, const std::string& what, const std::string& who = {}) {
  trace_step s;
  s.at = start + after;
  s.what = what;
  s.who = who;
  return s;
}

trace_step of_group(trace_step s, std::uint32_t attempt, const std::string& why = {}) {
  s.group = "billing";
  s.attempt = attempt;
  s.why = why;
  return s;
}

message_trace a_life() {
  message_trace t;
  t.offset = message_offset{17};
  t.is_there = true;
  t.entry = {log_index{9}, epoch{2}, {}};
  t.producer = "till";
  t.number = batch_number{4};
  t.messages = 3;
  t.bytes = 312;
  t.key = "order\n17";
  auto failed = of_group(step(1'030ms, "failed", "ann"), 1, "nack");
  failed.reason = "card refused";
  failed.until = failed.at + 90s;
  t.steps = {step(0ms, "received", "till"),
             step(1ms, "stored", "1"),
             step(2ms, "committed"),
             of_group(step(3ms, "delivered", "ann"), 1),
             failed,
             of_group(step(2h, "acked"), 2)};
  t.groups = {{"billing", "settled"}};
  return t;
}

} // namespace

TEST_CASE("a trace tells a message's life in words, and fits a terminal") {
  CHECK(trace_text("orders", 0, a_life()) ==
        R"(orders/0/17: 312 bytes, key order\x0a17, in batch 4 of producer till (1 of 3),
  log entry 9 of leader epoch 2
  2026-01-01T00:00:00.000Z      +0 ms           received from producer till
  2026-01-01T00:00:00.001Z      +1 ms           stored on node 1
  2026-01-01T00:00:00.002Z      +2 ms           committed
  2026-01-01T00:00:00.003Z      +3 ms  billing  delivered to ann, attempt 1
  2026-01-01T00:00:01.030Z   +1.030 s  billing  attempt 1 failed: ann rejected
                                                it: card refused; retry in 1 m
                                                30 s
  2026-01-01T02:00:00.000Z  +2 h 00 m  billing  acknowledged by a client (name
                                                not recorded)
For group billing it is settled.
)");
}

TEST_CASE("a trace says what it cannot tell") {
  auto life = a_life();
  life.steps.erase(life.steps.begin() + 2);
  life.told_until = start + 5s;
  const auto text = trace_text("orders", 0, life);
  CHECK(text.find("The time of the commit was not recorded.\n") != std::string::npos);
  CHECK(text.find("timed out before reading the history after 2026-01-01T00:00:05.000Z") !=
        std::string::npos);
  message_trace gone;
  gone.told_from = start;
  CHECK(trace_text("orders", 0, gone) ==
        "orders/0/0: no longer in the log: every group had settled it, or retention\n"
        "  deleted it\n"
        "The log has no history from before 2026-01-01T00:00:00.000Z.\n");
}

TEST_CASE("a trace does not say settled of a group that never had the message") {
  message_trace t;
  t.is_there = true;
  auto created = step(5s, "group-created");
  created.group = "billing";
  t.steps = {step(0ms, "received", "till"), step(1ms, "committed"), created};
  t.groups = {{"billing", "settled"}};
  const std::string began_behind = "Group billing started after it, and does not receive it.\n";
  CHECK(trace_text("orders", 0, t).find(began_behind) != std::string::npos);
  t.groups = {{"billing", "ready"}};
  CHECK(trace_text("orders", 0, t).find(began_behind) == std::string::npos);
  t.groups = {{"billing", "settled"}};
  t.steps.push_back(of_group(step(6s, "acked", "ann"), 1));
  CHECK(trace_text("orders", 0, t).find(began_behind) == std::string::npos);
  t.steps.back() = step(6s, "left-out"); // it may have had it then
  CHECK(trace_text("orders", 0, t).find(began_behind) == std::string::npos);
}

TEST_CASE("a trace says how a group has settled a message") {
  const auto outcome_after = [](std::initializer_list<trace_step> steps) {
    message_trace t;
    t.steps = steps;
    t.groups = {{"billing", "settled"}};
    return trace_json("orders", 0, t)["groups"][0].value("outcome", "");
  };
  const auto own = [](const std::string& what, const std::string& why = {}) {
    auto made = of_group(step(0ms, what), 1, why);
    made.reason = why;
    return made;
  };
  const auto purge = own("skipped", "purged"), ack = own("acked");
  CHECK(outcome_after({}).empty());
  CHECK(outcome_after({purge}) == "purged");
  CHECK(outcome_after({purge, own("restored"), ack}) == "acknowledged");
  CHECK(outcome_after({own("skipped")}) == "skipped");
  CHECK(outcome_after({own("dropped-unread")}) == "dropped");
  CHECK(outcome_after({own("dead", "expired"), own("purged")}) == "expired");
  CHECK(outcome_after({own("dead", "nack"), own("trashed", "rejected")}) == "rejected");
  CHECK(outcome_after({ack, own("trashed", "filter")}) == "acknowledged");
}

TEST_CASE("every cause of a discard has an explanation and an outcome") {
  for (auto number = static_cast<int>(discard_cause::seek);
       number <= static_cast<int>(discard_cause::rejected); ++number) {
    const auto name = cause_name(static_cast<discard_cause>(number));
    INFO(name);
    CHECK_FALSE(explain_trash_cause(name).empty());
    CHECK(outcome_of_cause(name) != "discarded");
  }
}

TEST_CASE("a step of a kind that is not known here keeps its name") {
  message_trace t;
  t.steps = {step(0ms, "pondered")};
  CHECK(trace_text("orders", 0, t).find("pondered") != std::string::npos);
}

TEST_CASE("a trace as JSON names each who by what they are") {
  const auto life = trace_json("orders", 0, a_life());
  CHECK(life["id"] == "orders/0/17");
  CHECK(life["steps"][0]["producer"] == "till");
  CHECK(life["steps"][1]["node"] == "1");
  CHECK(life["steps"][3]["consumer"] == "ann");
  CHECK(life["steps"][4]["why"] == "nack");
  CHECK_FALSE(life["steps"][5].contains("consumer"));
  CHECK(life["groups"][0]["now"] == "settled");
}
