// A node's copy by itself, with answers in orders that are too rare for a search to rely on.
#include "actors/rules/replication/copy_keeper.hpp"

#include "model_store.hpp"

#include <catch2/catch.hpp>

#include <deque>

namespace waybill::simulation {
namespace {

const partition_id orders{topic_id{7}, 0};
const member_record here{"a", copy_id{1}, process_id{1}};
const member_record second{"b", copy_id{2}, process_id{2}};
const member_record third{"c", copy_id{3}, process_id{3}};
const failure no_answer{ec::timed_out, "no answer"};

/// Node "b" leads, and all three nodes are members.
seen_record led_by_second() {
  return {5, {epoch{10}, second, {second, here, third}, {"b", "a", "c"}, {}}};
}

/// Hosts that keep each question until the test answers it. Both other nodes are up.
struct lone_copy final : disk_host, record_host, copy_host {
  struct question {
    std::optional<seen_record> write; ///< over its version; none: a read
    host_answer<seen_record> then;
  };

  explicit lone_copy(const seen_record& at_start, durability confirms = durability::replicated)
      : keeper{{orders, "orders", 2, confirms}, view, {*this, *this, *this}} {
    REQUIRE(disk.begin_copy(orders, here.copy));
    for (const auto& each : {second, third})
      view.hear({each.node, each.process, peer_state::up}, {});
    keeper.begin(at_start, now);
    std::exchange(copy_begun, nullptr)(here.copy, now);
  }

  void answer(const result<seen_record>& with) {
    REQUIRE_FALSE(questions.empty());
    const auto first = questions.front();
    questions.pop_front();
    first.then(with, now);
  }
  /// The other members' logs are as empty as this one.
  void answer_log_ends() {
    for (const auto& [node, then] : std::exchange(ends, {}))
      then(replica_end{name_of(node == second.node ? second : third), {}}, now);
  }
  /// The leader hands over, and this copy writes its claim. @returns the claim
  partition_record claims() {
    keeper.has_caught_up(here.copy, view.session());
    keeper.claim(
        epoch{10}, [](const result<void>&) {}, now);
    answer(led_by_second());
    REQUIRE(questions.size() == 1);
    REQUIRE(questions.front().write);
    return questions.front().write->value;
  }

  [[nodiscard]] const store& data() const override { return disk; }
  void read(log_index, std::uint64_t, host_answer<entry_list>) override { FAIL(); }
  void promise(epoch, host_answer<recovered_partition>) override { FAIL(); }
  void append(entries, host_answer<log_index>) override { FAIL(); }
  void replicate(follower_write, host_answer<log_index>) override { FAIL(); }
  void write_checkpoint(checkpoint, host_answer<void>) override { FAIL(); }
  void write_letters(letter_changes) override { FAIL(); }
  void rewind_letters() override { FAIL(); }
  [[nodiscard]] bool is_full() const override { return false; }
  void list_lost(lost_tail) override { ++lists; }
  void begin_copy(host_answer<copy_id> then) override { copy_begun = then; }
  void end_copy(host_answer<void>) override { REQUIRE(std::exchange(is_end_due, false)); }

  [[nodiscard]] bool is_up() const override { return true; }
  void read(host_answer<seen_record> then) override { questions.push_back({std::nullopt, then}); }
  void write(std::uint64_t version, const partition_record& next,
             host_answer<seen_record> then) override {
    questions.push_back({seen_record{version, next}, then});
  }
  void was_topic_deleted(host_answer<bool>) override { FAIL(); }

  [[nodiscard]] bool is_wound_up() const override { return false; }
  [[nodiscard]] bool is_out_of_service() const override { return false; }
  [[nodiscard]] bool knows_leader() const override { return has_leader; }
  void begin_follower(const replica_name&) override {}
  void await(log_index, std::uint64_t) override {}
  void end_follower() override {}
  void stop_follower(host_answer<snapshot_ptr> then) override { follower_stopped = then; }
  void begin_leader(won_claim claim) override {
    ++leaders;
    required = claim.committed;
  }
  void end_leader(const failure&) override { FAIL(); }
  void ask_committed(host_answer<log_index>) override {}
  void ask_log_end(const std::string& node, host_answer<replica_end> then) override {
    ends.emplace_back(node, then);
  }
  void ask_to_claim(const std::string&, epoch) override {}
  void wake_after(milliseconds span) override { wakes.push_back(now.steady + span); }
  void keeps(const partition_record*) override {}
  void tell(copy_trouble trouble, const failure&) override { troubles.push_back(trouble); }
  void forced(const forced_leader&) override { REQUIRE(is_forced); }

  moment now{milliseconds{1'000}, wall_time{milliseconds{100}}};
  bool has_leader = true;
  model_store disk;
  cluster_view view{here.node, here.process, true, {}, {}};
  copy_keeper keeper;
  std::deque<question> questions;
  std::vector<std::pair<std::string, host_answer<replica_end>>> ends;
  host_answer<copy_id> copy_begun;
  host_answer<snapshot_ptr> follower_stopped;
  std::vector<copy_trouble> troubles;
  std::vector<milliseconds> wakes;
  int leaders = 0;
  log_position required; ///< of the last leader's log
  bool is_forced = false;
  bool is_end_due = false;
  int lists = 0; ///< of lost messages
};

TEST_CASE("a claim is never written over a newer record than the one that it was made from",
          "[copy]") {
  lone_copy t{led_by_second()};
  t.view.hear({second.node, second.process, peer_state::gone}, t.now.steady);
  t.view.hear({second.node, process_id{9}, peer_state::up}, t.now.steady);
  t.keeper.look(t.now);
  t.answer(led_by_second());
  t.keeper.look(t.now); // a second read is under way when the members answer
  t.answer_log_ends();
  REQUIRE(t.questions.size() == 2);
  REQUIRE(t.questions.back().write);

  auto without_it = led_by_second();
  without_it.version = 6;
  without_it.value.in_sync = {second, third};
  t.answer(without_it); // the read
  t.answer(without_it); // the claim, which has lost
  CHECK(t.questions.empty());
  CHECK(t.leaders == 0);
}

TEST_CASE("a claim without an answer is looked after, although the former leader's node answers",
          "[copy]") {
  lone_copy t{led_by_second()};
  const auto claim = t.claims();
  t.answer(no_answer); // the write, which has arrived
  t.answer(no_answer); // the read after it
  REQUIRE(t.troubles == std::vector{copy_trouble::failed});

  t.keeper.look(t.now);
  t.answer(seen_record{6, claim});
  REQUIRE(t.questions.size() == 1);
  REQUIRE(t.questions.front().write);
  CHECK(t.questions.front().write->version == 6);
  CHECK(t.questions.front().write->value.leader == here);
}

TEST_CASE("a claimant reads the record for as long as its claim may still arrive", "[copy]") {
  lone_copy t{led_by_second()};
  const auto claim = t.claims();
  t.answer(no_answer); // the write, which is on its way
  t.answer(no_answer); // the read after it
  t.keeper.look(t.now);
  for (int round = 0; round < 3; ++round) {
    t.wakes.clear();
    t.answer(led_by_second());
    t.keeper.look(t.now); // a look in between sets no second timer
    t.answer(led_by_second());
    REQUIRE(t.wakes.size() == 1);
    t.now.steady = t.wakes.front();
    t.keeper.look(t.now);
  }
  t.wakes.clear();

  SECTION("and takes over when the claim has won") {
    t.answer(seen_record{6, claim});
    REQUIRE(t.questions.size() == 1);
    t.answer(seen_record{7, t.questions.front().write.value().value});
    t.follower_stopped(snapshot_ptr{}, t.now);
    CHECK(t.leaders == 1);
  }
  SECTION("and no longer when another write has won") {
    t.answer(seen_record{6, led_by_second().value});
    t.keeper.look(t.now);
    CHECK(t.questions.empty());
    CHECK(t.wakes.empty());
  }
}

TEST_CASE("a member reads the record when no leader serves, although the last one's node answers",
          "[copy]") {
  lone_copy t{led_by_second()};
  t.keeper.look(t.now);
  CHECK(t.questions.empty());
  t.has_leader = false; // node "c" has won, and has died before it called anybody
  t.keeper.look(t.now);
  CHECK(t.questions.size() == 1);
}

TEST_CASE("a member that looks late at a dead leader's partition waits for no turn", "[copy]") {
  auto record = led_by_second();
  record.value.in_sync = {second, third, here};
  lone_copy t{record};
  t.keeper.has_caught_up(here.copy, t.view.session());
  t.view.hear({second.node, second.process, peer_state::gone}, t.now.steady);
  if (GENERATE(false, true))
    t.view.hear({second.node, process_id{9}, peer_state::up}, t.now.steady);
  const bool is_late = GENERATE(false, true);
  t.now.steady += milliseconds{is_late ? 50 : 49};
  t.keeper.look(t.now);
  t.answer(record);
  CHECK(t.questions.size() == (is_late ? 1 : 0));
}

TEST_CASE("a copy that has just begun reads no record for a leader that it has yet to meet",
          "[copy]") {
  auto record = led_by_second();
  record.value.leader = record.value.in_sync.front() = {"d", copy_id{4}, process_id{4}};
  lone_copy t{record};
  CHECK(t.questions.empty());
  SECTION("until the session's time-out is over") { t.now.steady = t.view.pace().session_timeout; }
  SECTION("until that node is gone") {
    t.view.hear({"d", process_id{4}, peer_state::gone}, t.now.steady);
  }
  t.keeper.look(t.now);
  CHECK(t.questions.size() == 1);
}

TEST_CASE("two survivors each look first at about half of a dead node's partitions", "[copy]") {
  lone_copy t{led_by_second()};
  const cluster_view other{third.node, third.process, true, {}, {}};
  const auto looks_first = [&t](const cluster_view& view, std::uint32_t number) {
    copy_keeper keeper{{{orders.topic, number}, "orders", 2}, view, {t, t, t}};
    keeper.begin(led_by_second(), t.now);
    return keeper.looks_first();
  };
  const std::uint32_t nodes = GENERATE(3u, 4u);
  int own = 0;
  for (std::uint32_t each = 0; each < 200; ++each) {
    const bool is_own = looks_first(t.view, each * nodes);
    REQUIRE(is_own != looks_first(other, each * nodes));
    own += is_own ? 1 : 0;
  }
  CHECK(own == Approx(100).margin(20));
}

TEST_CASE("a damaged follower is given up, also if it last read the record before the first epoch",
          "[copy]") {
  const seen_record before_any{1, {{}, {}, {}, {"b", "a", "c"}, {}}};
  lone_copy t{before_any};
  t.answer(before_any);
  REQUIRE(t.keeper.called({epoch{10}, {}}, t.now));
  t.keeper.follows(second.node, epoch{10});
  t.keeper.follower_ended({ec::damaged, "a table is cut"}, t.now);
  CHECK(t.troubles == std::vector{copy_trouble::given_up});
}

TEST_CASE("a damaged replica lists its tail as lost only if it may have been confirmed", "[copy]") {
  const auto confirms = GENERATE(durability::replicated, durability::local);
  const auto forced = GENERATE(epoch{}, epoch{10}, epoch{11});
  const bool is_checkpointed = GENERATE(false, true);
  lone_copy t{led_by_second(), confirms};
  entry tail;
  tail.partition = orders;
  tail.index = log_index{1};
  tail.written = epoch{10};
  REQUIRE(t.disk.write({{tail}, {}, {}}));
  if (is_checkpointed) {
    checkpoint committed;
    committed.state.at = position_of(tail);
    REQUIRE(t.disk.write_checkpoints(std::vector{std::pair{orders, committed}}));
  }
  REQUIRE(t.keeper.called({epoch{10}, {}}, t.now));
  t.keeper.follows(second.node, epoch{10});
  t.keeper.follower_ended({ec::damaged, "a segment is truncated"}, t.now);

  t.is_end_due = true;
  const epoch_begin over_the_tail{epoch{11}, tail.index, {}};
  CHECK_FALSE(t.keeper.called({epoch{11}, forced, true, {over_the_tail}}, t.now));
  CHECK_FALSE(t.is_end_due);
  const bool may_be_lost = confirms == durability::local || forced == epoch{11} || is_checkpointed;
  CHECK(t.lists == (may_be_lost ? 1 : 0));
}

TEST_CASE("a copy that is given up during its claim does not lead", "[copy]") {
  lone_copy t{led_by_second()};
  const auto claim = t.claims();
  t.keeper.follower_ended({ec::damaged, "a table is cut"}, t.now);
  t.answer(seen_record{6, claim});
  CHECK(t.troubles == std::vector{copy_trouble::given_up});
  CHECK(t.leaders == 0);
}

TEST_CASE("a leader by force owes nothing to a record that is read during its claim", "[copy]") {
  auto without_it = led_by_second();
  without_it.value.in_sync = {second, third};
  without_it.value.committed = {log_index{128}, epoch{10}, {}};
  lone_copy t{without_it};
  t.view.hear({second.node, second.process, peer_state::gone}, t.now.steady);
  t.keeper.look(t.now);
  REQUIRE(t.questions.size() == 1);
  const auto late_read = t.questions.front();
  t.questions.clear();
  t.is_forced = true;
  t.keeper.force([](const result<forced_leader>&) {}, t.now);
  t.answer(without_it);
  const auto claim = t.questions.at(0).write.value().value;

  late_read.then(without_it, t.now);
  t.answer(seen_record{6, claim});
  t.follower_stopped(snapshot_ptr{}, t.now);
  CHECK(t.leaders == 1);
  CHECK(t.required == log_position{});
}

TEST_CASE("a copy that has won leads once its follower has ended, and not before", "[copy]") {
  lone_copy t{led_by_second()};
  const auto claim = t.claims();
  t.answer(seen_record{6, claim});
  CHECK(t.leaders == 0);
  REQUIRE(t.follower_stopped);
  t.follower_stopped(snapshot_ptr{}, t.now);
  CHECK(t.leaders == 1);
}

} // namespace
} // namespace waybill::simulation
