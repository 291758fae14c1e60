// A leader's desks when a partition is used as a queue: takes, exclusive consumers, closing,
// requests over HTTP, and Kafka's groups.
#include "history.hpp"
#include "storage/model/request_names.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

using namespace std::chrono_literals;

constexpr consumer_id ann{9'001}, bob{9'002};

plan plan_without_clients() {
  plan p;
  p.seed = 7;
  p.producers = p.groups = 0;
  return p;
}

/// Three nodes with the group `g`. The test is their only client.
struct counter {
  explicit counter(const policy_update& policy = {}) {
    await_leader();
    desks().groups(lead().now()).set("g", policy, [](const auto&) {});
    commit();
  }

  [[nodiscard]] hosted_leader* leader_now() {
    const auto node = h.s.record.leader.node;
    auto* const l = node != 0 && h.s.node(node).process ? h.s.node(node).process->leads() : nullptr;
    return l && l->rules().is_leading() ? l : nullptr;
  }
  void await_leader() {
    REQUIRE(h.work_until([this] { return leader_now() && h.s.record.in_sync.size() == 3; }, 5s));
  }
  void change_leader() {
    auto& old = h.s.node(h.s.record.leader.node);
    old.crash();
    old.start();
    await_leader();
  }
  [[nodiscard]] hosted_leader& lead() {
    REQUIRE(leader_now());
    return *leader_now();
  }
  [[nodiscard]] served_partition& desks() { return lead().served(); }
  void commit() { h.work_for(50ms); }

  /// The outcome is there once the batch is committed or refused.
  std::shared_ptr<std::optional<ec>> append() {
    const auto name = "till-" + std::to_string(++batches);
    producer_epoch opened;
    lead().open({name, 1, true}, [&](const result<opened_here>& how) { opened = how->opened; });
    commit();
    h.s.eyes.sends(name);
    const auto bytes = batch_of({name});
    auto told = std::make_shared<std::optional<ec>>();
    lead().publish({.producer = name,
                    .opened = opened,
                    .number = batch_number{1},
                    .previous = {},
                    .hash = hash_of(bytes),
                    .messages = 1,
                    .body = encode_publish_body({name, opened, batch_number{1}, {}, bytes})},
                   [told](const publish_outcome& outcome) { *told = outcome.why.code; });
    return told;
  }
  ec publish() {
    const auto told = append();
    commit();
    return told->value();
  }

  ec join(consumer_id who, std::uint32_t credit, const std::string& group = "g") {
    std::optional<ec> told;
    const auto deliver = [this, who](const std::vector<delivered>& what) {
      if (what.empty())
        ended.push_back(who);
      got.insert(got.end(), what.begin(), what.end());
    };
    lead().join(who, credit, {group, deliver, [] { return true; }},
                [&](const result<void>& how) { told = how ? ec::none : how.error().code; });
    REQUIRE(h.work_until([&] { return told.has_value(); }, 1s));
    return *told;
  }
  /// @pre no message is ready: the host has no line to this consumer
  ec join_alone(consumer_id who) {
    ec told = ec::internal;
    desks().consumers(lead().now()).join({"g", who, "alone", 1, 1, true}, [&](const auto& how) {
      told = how ? ec::none : how.error().code;
    });
    return told;
  }
  void set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
    desks().consumers(lead().now()).set_credit(who, messages, bytes);
  }
  std::optional<message_offset> take(consumer_id who) {
    std::optional<result<taken_message>> told;
    lead().take(who, [&](const result<taken_message>& how) { told.emplace(how); });
    REQUIRE(h.work_until([&] { return told.has_value(); }, 1s));
    REQUIRE(*told);
    return (*told)->offset;
  }
  void settle(consumer_id who, settle_kind how, std::uint64_t offset) {
    lead().settle(who, how, just(message_offset{offset}), [](const settle_answer&) {});
    commit();
  }
  /// The outcome is there once the batch is committed or refused.
  std::shared_ptr<std::optional<publish_outcome>> send_with_key(const std::string& body) {
    const auto name = request_producer_of({1, 2});
    const auto bytes = batch_of({body});
    const batch_number digest{hash_of(bytes).low};
    h.s.eyes.sends(body);
    auto told = std::make_shared<std::optional<publish_outcome>>();
    lead().publish({0,
                    name,
                    {},
                    digest,
                    {},
                    hash_of(bytes),
                    1,
                    0,
                    encode_publish_body({name, {}, digest, {}, bytes})},
                   [told](const publish_outcome& outcome) { *told = outcome; });
    return told;
  }
  /// `ann` takes the message, lends it for a second, and leaves.
  void borrow(consumer_id who) {
    REQUIRE(join(ann, 0) == ec::none);
    const auto offset = take(ann);
    REQUIRE(offset);
    desks()
        .consumers(lead().now())
        .settle({0, ann, settle_kind::lend, {just(*offset)}, 1s, {}, who},
                [](const settle_outcome& told) { CHECK(told.lost.empty()); });
    lead().leave(ann, leaving::closed);
  }
  [[nodiscard]] bool is_borrower(consumer_id who, const std::string& group = "g") {
    return !desks()
                .consumers(lead().now())
                .not_borrowed(group, {0, who, settle_kind::ack, {just(message_offset{0})}});
  }
  result<close_result> close() {
    std::optional<result<close_result>> told;
    lead().close_if_empty([&](const result<close_result>& how) { told.emplace(how); });
    REQUIRE(h.work_until([&] { return told.has_value(); }, 1s));
    return *told;
  }
  close_verdict verdict() {
    const auto told = close();
    REQUIRE(told);
    return told->verdict;
  }

  sightings seen;
  history h{plan_without_clients(), world::telling::nothing, seen};
  std::vector<delivered> got;
  std::vector<consumer_id> ended;
  int batches = 0;
};

policy_update retrying_at_once(bool is_ordered) {
  policy_update policy;
  policy.lease = 10s;
  policy.delay = 0ms;
  policy.ordered = is_ordered;
  return policy;
}

TEST_CASE("a take finds a retry that is due, also the first take under a new leader", "[queues]") {
  counter c{retrying_at_once(GENERATE(false, true))};
  REQUIRE(c.join(ann, 0) == ec::none);
  CHECK_FALSE(c.take(ann).has_value());
  REQUIRE(c.publish() == ec::none);
  CHECK(c.got.empty());
  CHECK(c.take(ann) == message_offset{0});
  c.settle(ann, settle_kind::nack, 0);
  CHECK(c.take(ann) == message_offset{0});
  c.settle(ann, settle_kind::nack, 0);
  c.change_leader();
  REQUIRE(c.join(bob, 0) == ec::none);
  CHECK(c.take(bob) == message_offset{0});
  REQUIRE(c.got.size() == 3);
  CHECK(c.got.back().attempt == 3);
}

TEST_CASE("an exclusive consumer keeps its group until it pauses", "[queues]") {
  counter c;
  REQUIRE(c.join_alone(ann) == ec::none);
  CHECK(c.join(bob, 1) == ec::not_allowed);
  SECTION("also when it repeats its join") { CHECK(c.join_alone(ann) == ec::none); }
  SECTION("also while its credit is in another partition") {
    c.set_credit(ann, 0, 1);
    CHECK(c.join(bob, 1) == ec::not_allowed);
  }
  SECTION("also against a consumer that joins without credit and asks for it later") {
    REQUIRE(c.join(bob, 0) == ec::none);
    c.set_credit(bob, 1, 1);
    CHECK(c.ended == std::vector{bob});
    CHECK_FALSE(c.lead().knows(bob));
  }
  c.set_credit(ann, 0, 0);
  CHECK(c.join(bob, 1) == ec::none);
}

TEST_CASE("no consumer is exclusive beside one whose credit is in another partition", "[queues]") {
  counter c;
  REQUIRE(c.join(bob, 1) == ec::none);
  c.set_credit(bob, 0, 1);
  CHECK(c.join_alone(ann) == ec::not_allowed);
  c.set_credit(bob, 0, 0);
  CHECK(c.join_alone(ann) == ec::none);
}

TEST_CASE("a partition is not empty while a message is appended, ready or out", "[queues]") {
  counter c{retrying_at_once(false)};
  const auto receipt = c.append();
  REQUIRE_FALSE(receipt->has_value());
  CHECK(c.verdict() == close_verdict::not_empty);
  c.commit();
  CHECK(*receipt == ec::none);
  CHECK(c.verdict() == close_verdict::not_empty);
  REQUIRE(c.join(ann, 1) == ec::none);
  REQUIRE(c.got.size() == 1);
  CHECK(c.verdict() == close_verdict::not_empty);
  c.settle(ann, settle_kind::ack, 0);
  CHECK(c.verdict() == close_verdict::closed);
}

TEST_CASE("a closing waits for a group that is being made, which may get kept messages",
          "[queues]") {
  counter c{retrying_at_once(false)};
  c.h.s.retention = {.keep = 1h, .age = {}, .bytes = 0};
  c.desks().retention(c.lead().now()).set(c.h.s.retention);
  c.h.work_for(500ms);
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.join(ann, 1) == ec::none);
  c.settle(ann, settle_kind::ack, 0);
  c.desks().groups(c.lead().now()).set("late", {}, [](const auto&) {});
  const auto early = c.close();
  REQUIRE_FALSE(early);
  CHECK(early.error().code == ec::overloaded);
  c.commit();
  CHECK(c.verdict() == close_verdict::not_empty);
}

TEST_CASE("a closed partition takes no message, consumer or group under any leader", "[queues]") {
  counter c;
  REQUIRE(c.verdict() == close_verdict::closed);
  if (GENERATE(false, true))
    c.change_leader();
  CHECK(c.publish() == ec::unknown_topic);
  CHECK(c.join(ann, 1) == ec::unknown_topic);
  CHECK(c.join(ann, 1, "late") == ec::unknown_topic);
  CHECK_FALSE(c.lead().rules().state().groups().has_group("late"));
  CHECK(c.verdict() == close_verdict::closed);
}

TEST_CASE("a request's repeat gets the first receipt, under way and from the next leader",
          "[queues]") {
  counter c;
  const auto first = c.send_with_key("two boxes"), early = c.send_with_key("two boxes");
  CHECK_FALSE(early->has_value());
  c.commit();
  c.change_leader();
  for (const auto& repeat : {early, c.send_with_key("two boxes")}) {
    CHECK(repeat->value().repeated);
    CHECK(repeat->value().entry == first->value().entry);
  }
  CHECK(c.send_with_key("three boxes")->value().why.code == ec::number_reused);
  CHECK(c.lead().rules().state().confirmed() == 1);
}

TEST_CASE("people see the borrowers of one name as one holder", "[queues]") {
  counter c;
  for (const auto who : {bob, consumer_id{9'003}}) {
    REQUIRE(c.publish() == ec::none);
    c.borrow(who);
  }
  const auto holders = c.desks().context().leases().consumers_of("g", c.lead().now());
  REQUIRE(holders.size() == 1);
  CHECK(holders[0].held == 2);
}

TEST_CASE("a borrower speaks for its own delivery alone, and ends with it", "[queues]") {
  constexpr consumer_id later{9'003};
  counter c{retrying_at_once(GENERATE(false, true))};
  REQUIRE(c.publish() == ec::none);
  c.borrow(bob);
  CHECK(c.is_borrower(bob));
  CHECK_FALSE(c.is_borrower(bob, "other"));
  SECTION("its lease runs out") {
    c.h.work_for(1'100ms);
    c.borrow(later);
    CHECK(c.got.back().attempt == 2);
    CHECK(c.is_borrower(later));
  }
  SECTION("its leader changes") {
    c.change_leader();
    REQUIRE(c.join(later, 1) == ec::none);
    c.commit();
    CHECK(c.got.size() == 2);
    CHECK_FALSE(c.is_borrower(later));
  }
  SECTION("a seek passes its message") {
    c.desks().groups(c.lead().now()).seek("g", {seek_target::kind::latest, {}}, [](const auto&) {});
    c.commit();
  }
  SECTION("its group is deleted") {
    c.desks().groups(c.lead().now()).discard("g", {}, [](const auto&) {});
    c.commit();
  }
  CHECK_FALSE(c.desks().consumers(c.lead().now()).has_joined(bob));
}

// ---- Kafka's groups
// ------------------------------------------------------------------------------

using offset_call = offset_request::kind;

/// The outcome is there once the request is committed or refused.
std::shared_ptr<result<offset_result>> begin_request(counter& c, const offset_request& request) {
  auto told = std::make_shared<result<offset_result>>(failure{ec::timed_out, {}});
  c.desks().offsets(c.lead().now()).handle(request, [told](const auto& answer) { *told = answer; });
  return told;
}

result<offset_result> answer_of(counter& c, const offset_request& request) {
  const auto told = begin_request(c, request);
  c.commit();
  return *told;
}

TEST_CASE("a commit with a lower fence has no effect, even if both are under way") {
  counter c;
  const auto newer = begin_request(c, {offset_call::commit, "k", {5}, "new", 2});
  CHECK(answer_of(c, {offset_call::commit, "k", {9}, "old", 1}).error().code == ec::fenced);
  CHECK(bool{*newer});
  c.change_leader();
  CHECK(answer_of(c, {offset_call::commit, "k", {9}, "old", 1}).error().code == ec::fenced);
  CHECK(*answer_of(c, {offset_call::read, "k"}) == group_position{message_offset{5}, "new", 2});
}

TEST_CASE("the last member takes a group along only if it has never committed") {
  counter c;
  c.h.s.bounds.kafka.group_grace = 0ms;
  CHECK_FALSE(answer_of(c, {offset_call::attach, "k"})->offset);
  const bool commits = GENERATE(false, true);
  if (commits)
    begin_request(c, {offset_call::commit, "k"});
  CHECK(bool{answer_of(c, {offset_call::detach, "k"})});
  CHECK(c.lead().rules().state().groups().has_group("k") == commits);
}

TEST_CASE("a group has consumers with leases or with offsets, never both") {
  counter c;
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.join(ann, 1) == ec::none);
  c.settle(ann, settle_kind::ack, 0);
  CHECK(answer_of(c, {offset_call::attach, "g"}).error().code == ec::bad_argument);
  c.lead().leave(ann, leaving::closed);
  const auto attached = begin_request(c, {offset_call::attach, "g"});
  CHECK(c.join(bob, 1) == ec::not_allowed);
  CHECK((*attached)->offset == message_offset{1});
}

TEST_CASE("a commit does not acknowledge a redriven message, which Fetch leaves out") {
  counter c;
  REQUIRE(c.publish() == ec::none);
  REQUIRE(c.join(ann, 1) == ec::none);
  c.settle(ann, settle_kind::bury, 0);
  c.lead().leave(ann, leaving::closed);
  c.desks().letters(c.lead().now()).redrive("g", {message_offset{0}}, [](const auto&) {});
  REQUIRE(c.h.work_until([&] { return c.lead().rules().log().next_offset().value == 2; }, 1s));
  REQUIRE(bool{answer_of(c, {offset_call::attach, "g"})}); // the redrive is not committed yet
  REQUIRE(bool{answer_of(c, {offset_call::commit, "g", {2}})});
  CHECK(c.lead().rules().state().groups().unread_below("g", message_offset{2}) == 1);
}

} // namespace
} // namespace waybill::simulation
