// The state machine of a Kafka group, in chosen histories and in random ones.
#include "net/kafka/rules/group_coordinator.hpp"
#include "net/kafka/rules/log_identity.hpp"
#include "tests/support/histories.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill::kafka {
namespace {

using namespace std::chrono_literals;

struct test_member {
  member_identity who{};
  std::vector<named_bytes> protocols{{"range", "a"}};
  milliseconds session_timeout = 10s;
  bool is_modern = false;
  member_response last{};
  int unanswered = 0;

  group_coordinator::responder responder() {
    ++unanswered;
    return [this](member_response response) {
      --unanswered;
      last = std::move(response);
      if (last.code == error::none || last.code == error::member_id_required)
        who = {last.member_id, who.instance, last.generation};
    };
  }
};

struct test_group {
  milliseconds now{1};
  coordinator_options options{8, 500ms, "seed"};
  group_coordinator rules{{"g"}, options, now};
  test_member a, b;

  error join(test_member& member) {
    rules.join({.from = member.who,
                .protocol_type = "consumer",
                .joining = {.session_timeout = member.session_timeout,
                            .rebalance_timeout = 5s,
                            .protocols = member.protocols},
                .accepts_id_first = member.is_modern,
                .can_skip_assignment = member.is_modern},
               now, member.responder());
    return member.last.code;
  }
  /// A leader assigns each member its id.
  void sync(test_member& member) {
    member_request request{member.who};
    for (const auto& each : member.last.members)
      request.assignments.push_back({each.id, each.id});
    rules.sync(request, now, member.responder());
  }
  void pass(milliseconds duration) { rules.tick(now += duration); }
  /// Afterwards `a` leads.
  void form() {
    join(a);
    pass(500ms);
    join(b);
    join(a);
    sync(b);
    sync(a);
    REQUIRE(phase() == group_phase::stable);
  }
  void fail_over(const std::string& record) {
    rules.refuse_waiting(error::not_coordinator, now);
    options.id_seed += "+";
    rules = group_coordinator{decode_group(record).value(), options, now};
  }
  [[nodiscard]] group_phase phase() const { return rules.state().phase; }
  error heartbeat(const test_member& member) { return rules.heartbeat(member.who, now); }
};

TEST_CASE_METHOD(test_group, "Members that start together share the first generation") {
  join(a);
  pass(400ms);
  join(b);
  pass(400ms);
  CHECK(a.unanswered == 1);
  pass(100ms);
  CHECK((a.who.generation == 1 && b.who.generation == 1));
  CHECK(a.last.members.size() + b.last.members.size() == 2);
}

TEST_CASE_METHOD(test_group, "Commits are taken while a rebalance is prepared, not after") {
  CHECK(rules.admit_commit({}, now) == error::none);
  form();
  CHECK(rules.admit_commit({}, now) == error::unknown_member_id);
  join(b);
  CHECK(phase() == group_phase::stable);
  b.protocols[0].bytes = "has revoked a partition";
  join(b);
  CHECK(heartbeat(a) == error::rebalance_in_progress);
  CHECK(rules.admit_commit(a.who, now) == error::none);
  const auto before = a.who;
  join(a);
  CHECK(rules.admit_commit(a.who, now) == error::rebalance_in_progress);
  CHECK(rules.admit_commit(before, now) == error::illegal_generation);
}

TEST_CASE_METHOD(test_group, "A member that holds up the others is removed") {
  form();
  SECTION("it is silent") {
    pass(9s);
    CHECK(heartbeat(b) == error::none);
    pass(1s);
  }
  SECTION("it does not join") {
    b.protocols[0].bytes = "b";
    join(b);
    pass(5s);
    CHECK(b.last.leader == b.who.id);
  }
  SECTION("it leads and does not assign") {
    join(a);
    join(b);
    sync(b);
    pass(5s);
    CHECK(b.last.code == error::rebalance_in_progress);
  }
  CHECK(heartbeat(a) == error::unknown_member_id);
  CHECK(rules.state().members.size() == 1);
}

TEST_CASE_METHOD(test_group, "A static leader restarts without a rebalance, and fences its past") {
  a.who.instance = "one";
  form();
  const auto revision = rules.revision();
  test_member restarted{.who = {.instance = "one"}, .is_modern = GENERATE(false, true)};
  join(restarted);
  CHECK(rules.revision() > revision);
  CHECK(restarted.last.skips_assignment == restarted.is_modern);
  CHECK((restarted.last.leader == restarted.who.id) == restarted.is_modern);
  fail_over(encode_group(rules.state()));
  sync(restarted);
  CHECK(restarted.last.assignment == a.who.id);
  CHECK(heartbeat(b) == error::none);
  CHECK(heartbeat(a) == error::fenced_instance_id);
  CHECK(rules.leave({.instance = "one"}, now) == error::none);
  CHECK(heartbeat(b) == error::rebalance_in_progress);
}

TEST_CASE_METHOD(test_group, "A static member that has forgotten its id is told to join again") {
  a.who.instance = "one";
  form();
  a.who.id.clear();
  CHECK(heartbeat(a) == error::unknown_member_id);
  CHECK(rules.admit_commit(a.who, now) == error::unknown_member_id);
  CHECK(rules.admit_hold(a.who, now) == error::unknown_member_id);
  CHECK(join(a) == error::none);
}

TEST_CASE_METHOD(test_group, "An instance that is no member holds no position beside members") {
  const member_identity former{.instance = "one"};
  CHECK(rules.admit_hold(former, now) == error::none);
  form();
  CHECK(rules.admit_hold(former, now) == error::unknown_member_id);
  CHECK(rules.admit_hold({}, now) == error::none);
}

TEST_CASE_METHOD(test_group, "A refused join does not disturb the group") {
  a.protocols = {{"sticky", ""}, {"range", ""}};
  form();
  CHECK(a.last.protocol == "range");
  const auto refusal = [this](test_member member) { return join(member); };
  CHECK(refusal({.protocols = {{"sticky", ""}}}) == error::inconsistent_group_protocol);
  CHECK(refusal({.session_timeout = 999ms}) == error::invalid_session_timeout);
  CHECK(refusal({.who = {"stranger"}}) == error::unknown_member_id);
  CHECK(refusal({.protocols = {{"range", std::string(group_bytes_max, 'x')}}}) ==
        error::group_max_size_reached);
  for (std::size_t i = 2; i < options.members_max; ++i)
    CHECK(refusal({.session_timeout = 1s, .is_modern = true}) == error::member_id_required);
  CHECK(refusal({.is_modern = true}) == error::group_max_size_reached);
  pass(1s);
  CHECK(refusal({.is_modern = true}) == error::member_id_required);
  CHECK(phase() == group_phase::stable);
}

TEST_CASE_METHOD(test_group, "Large members are packed, or left out of the record") {
  std::string subscription(300'000, 'x');
  const bool fits = GENERATE(true, false);
  std::seed_seq seed{1};
  std::mt19937 random{seed};
  if (!fits)
    std::ranges::generate(subscription, [&random] { return static_cast<char>(random()); });
  a.protocols = b.protocols = {{"range", subscription}};
  rules.add_topic("orders", 17);
  form();
  auto state = rules.state();
  state.member_counts["orders"] = 2;
  const auto record = encode_group(state);
  CHECK(record.size() < 1'000);
  CHECK(decode_group_head(record).value().member_counts == state.member_counts);
  fail_over(record);
  CHECK(heartbeat(b) == (fits ? error::none : error::unknown_member_id));
  CHECK(rules.state().logs == state.logs);
}

TEST_CASE_METHOD(test_group, "A forced leader removes the members once, also after a failover") {
  rules.add_topic("orders", 17);
  form();
  CHECK_FALSE(rules.note_log("orders", 17, now));
  CHECK_FALSE(rules.note_log("other", 18, now));
  fail_over(encode_group(rules.state()));
  CHECK(rules.note_log("orders", 18, now));
  CHECK(rules.admit_commit(a.who, now) == error::unknown_member_id);
  a = b = {};
  form();
  CHECK_FALSE(rules.note_log("orders", 18, now));
  CHECK(heartbeat(a) == error::none);
}

/// One step of a correct client.
void behave(test_group& group, test_member& member) {
  if (member.unanswered > 0)
    return;
  const auto code = member.last.code;
  if (code == error::unknown_member_id || code == error::fenced_instance_id)
    member.who.id.clear();
  if (code != error::none || group.heartbeat(member) != error::none)
    group.join(member);
  else
    group.sync(member);
}

TEST_CASE("a member's commit names the log that its group has noted") {
  log_identities logs{{"orders", {1'000, {{1, epoch{20}}, {2, epoch{30}}}}}};
  group_state group;
  group.logs["orders"] = logs["orders"].of_topic();
  const auto named = [&](std::uint32_t partition) {
    return log_read_by(group, "orders", logs).of_partition(partition);
  };
  CHECK(named(1) == 0); // without members, the commit is a tool's
  group.members.try_emplace("member");
  CHECK(named(0) == 1'000);
  CHECK(named(1) == 1'020);
  logs["orders"].forced[1] = epoch{40};
  CHECK(named(1) == 1'050);
  logs.clear();
  CHECK(named(1) == 1'050);
}

TEST_CASE("After any history a group answers every request once, and becomes stable") {
  CAPTURE(Catch::rngSeed());
  std::mt19937 random{Catch::rngSeed()};
  for (std::uint64_t history = 0; history < test::histories(200); ++history) {
    CAPTURE(history);
    test_group group;
    std::vector<test_member> members{{},
                                     {.is_modern = true},
                                     {{.instance = "x"}},
                                     {.who = {.instance = "y"}, .is_modern = true}};
    auto record = encode_group(group.rules.state());
    for (int step = 0; step < 300; ++step) {
      auto& member = members[random() % members.size()];
      const auto revision = group.rules.revision();
      const auto event = random() % 30;
      if (event == 0)
        group.fail_over(record);
      else if (event == 1)
        group.rules.leave(member.who, group.now);
      else if (event == 2)
        member.who.id.clear();
      else if (event == 3)
        group.join(member);
      else if (event == 4)
        member.protocols[0].bytes += "+";
      else if (event < 9)
        group.pass(milliseconds{random() % 4'000});
      else
        behave(group, member);
      const auto& state = group.rules.state();
      if (group.rules.revision() != revision)
        record = encode_group(state);
      REQUIRE(state.members.empty() == (state.phase == group_phase::empty));
      REQUIRE(state.members.size() <= group.options.members_max);
      REQUIRE(encode_group(state).size() <= state.bytes());
    }
    for (int round = 0; round < 120; ++round) {
      for (auto& each : members)
        behave(group, each);
      group.pass(500ms);
    }
    REQUIRE(group.rules.state().members.size() == members.size());
    std::set<std::string> assignments{""};
    for (const auto& each : members) {
      REQUIRE(each.unanswered == 0);
      REQUIRE(group.rules.admit_commit(each.who, group.now) == error::none);
      REQUIRE(assignments.insert(each.last.assignment).second);
    }
  }
}

} // namespace
} // namespace waybill::kafka
