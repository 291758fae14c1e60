// What holds compaction, what a partition keeps for a group that is away, and where that goes on.
#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "storage/model/request_names.hpp"
#include "tests/simulation/topic_leader.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

using namespace std::chrono_literals;

constexpr message_offset three{3};

/// One partition of a topic without faults, whose calls return their answers.
struct partition_calls {
  template <class T, class Call>
  T must(Call call) {
    std::optional<result<T>> told;
    call([&told](const result<T>& answer) { told = answer; });
    cluster.pass_until([&told] { return told.has_value(); }, "a call is not answered");
    INFO((*told ? "" : told->error().detail));
    REQUIRE(*told);
    if constexpr (!std::is_void_v<T>)
      return **told;
  }
  void publish(const std::string& batch) {
    must<log_index>([&](auto then) {
      of.leader->write(request_for({std::string{request_producer}, {}, {}, {}, batch}), then);
    });
  }
  void set_group(const std::string& group, const policy_update& policy = {}) {
    must<void>([&](auto then) { served().groups(cluster.now()).set(group, policy, then); });
  }
  void remove_group(const std::string& group) {
    must<void>([&](auto then) { served().groups(cluster.now()).discard(group, {}, then); });
  }
  offset_result as_kafka(offset_request::kind what) {
    return must<offset_result>([&](auto then) {
      served().offsets(cluster.now()).handle({what, offset_group}, then);
    });
  }
  [[nodiscard]] served_partition& served() const { return of.leader->served(); }
  [[nodiscard]] const groups_state& groups() const { return of.follower.groups(); }
  [[nodiscard]] std::vector<offset_range> unsettled(const std::string& group) const {
    return unsettled_in(groups(), group, {{{}, of.follower.next_offset()}});
  }
  /// 0: there is none.
  [[nodiscard]] std::uint64_t item_of(const std::string& group, discard_cause cause) const {
    for (const auto& [id, each] : groups().trash().items())
      if (each.label.group == group && each.label.terms.cause == cause)
        return id;
    return 0;
  }

  transaction_cluster& cluster;
  simulated_partition& of;
};

/// The input has three messages, and `lease_group`.
struct backlog_story {
  backlog_story() {
    cluster.at(input_partition).retention.history = 1h;
    cluster.start(batch_with(3));
  }

  history_outcome outcome;
  transaction_cluster cluster{{}, {1, world::telling::nothing}, outcome};
  partition_calls input{cluster, cluster.at(input_partition)};
};

/// A topic with one partition and no group, whose messages have keys.
struct keyed_story final : control_observer {
  keyed_story() {
    w.cluster.bounds.trash.keep = 1min;
    w.cluster.elect(first.of.id);
    w.cluster.pass_until([this] { return w.cluster.is_quiet(); }, "the leader does not start");
    first.served().observe(*this);
  }
  void publish(std::initializer_list<const char*> keys) {
    for (const auto* const key : keys) {
      const auto number = std::to_string(messages.size());
      messages.push_back({key});
      const std::vector<message_view> one{{key, {{"number", number}}, "value"}};
      first.publish(batch_of_messages(one, {}));
    }
  }
  void compact(milliseconds lag_max = milliseconds::max()) {
    w.layout.compaction = {.lag_max = lag_max, .dirty_ratio_min = 0, .dirty_bytes_min = 1};
    w.tell_layout(0, w.layout);
  }
  message_offset compacted_after(milliseconds duration) {
    w.cluster.pass(duration);
    return first.groups().compaction().horizon;
  }
  void compaction_held(const std::string& text) override { alarm = text; }

  history_outcome outcome;
  std::deque<topic_message> messages;
  topic_world w{{}, {1, world::telling::nothing}, outcome, messages};
  partition_calls first{w.cluster, add_first()};
  std::string alarm;

private:
  simulated_partition& add_first() {
    w.layout.counts = {1};
    w.add_partitions();
    return w.at(0);
  }
};

} // namespace

TEST_CASE("an idle Kafka group holds compaction no longer than an explicit maximum lag") {
  keyed_story s;
  s.first.as_kafka(offset_request::kind::attach);
  s.publish({"a", "a", "b"});
  SECTION("with one, it is passed and counted") {
    s.compact(20s);
    CHECK(s.compacted_after(19s) == message_offset{});
    CHECK(s.alarm.empty());
    CHECK(s.compacted_after(3s) == three);
    CHECK(s.first.groups().counts_of(offset_group)->compacted.count == 3);
    CHECK_THAT(s.alarm, Catch::Contains("is compacted past the Kafka group \"offsets\""));
    s.publish({"b"});
    CHECK(s.compacted_after(19s) == three);
  }
  SECTION("without one, an alarm names it") {
    s.compact();
    CHECK(s.compacted_after(1min) == message_offset{});
    CHECK_THAT(s.alarm, Catch::Contains("the Kafka group \"offsets\" does not commit"));
  }
}

TEST_CASE("compaction goes on on a full disk, until it has used its part of the reserve") {
  keyed_story s;
  s.w.sizes.piece_bytes = 1;
  s.publish({"a", "b", "a"});
  s.first.of.is_full = true;
  if (GENERATE(false, true)) {
    s.w.cluster.bounds.storage.disk_free_min = 4;
    s.compact();
    CHECK(s.compacted_after(5s) < three);
    s.first.of.is_full = false;
  }
  s.compact();
  CHECK(s.compacted_after(5s) == three);
}

TEST_CASE("compaction leaves the backlog of an expired group alone, unless that was Kafka's") {
  keyed_story s;
  s.first.set_group(ordered_group);
  static_cast<topic_leader*>(s.first.of.leader)->consume(ordered_group);
  const bool is_native = GENERATE(true, false);
  policy_update expiring;
  expiring.expires = s.w.cluster.bounds.kafka.group_grace = 2s;
  if (is_native) {
    s.first.set_group(offset_group, expiring);
  } else {
    s.first.as_kafka(offset_request::kind::attach);
    s.first.as_kafka(offset_request::kind::detach);
  }
  s.publish({"a", "a", "b"});
  s.compact();
  CHECK(s.compacted_after(30s) == (is_native ? message_offset{} : three));
  CHECK(s.first.item_of(offset_group, discard_cause::group_expired) != 0);
  CHECK(s.compacted_after(1min) == three);
}

TEST_CASE("compaction waits for a deleted group that had no backlog") {
  keyed_story s;
  s.first.set_group(lease_group);
  s.first.set_group(ordered_group);
  static_cast<topic_leader*>(s.first.of.leader)->consume(ordered_group);
  s.first.remove_group(lease_group);
  s.publish({"a", "a", "b"});
  s.compact();
  CHECK(s.compacted_after(30s) == message_offset{});
  CHECK(s.compacted_after(1min) == three);
}

TEST_CASE("a minimum retention reaches into history while the settings are in doubt") {
  backlog_story s;
  s.input.of.leader->start_reader();
  s.cluster.pass_until([&s] { return first_unread(s.input.groups()) == three; },
                       "the messages are not settled");
  s.input.served().retention(s.cluster.now()).set({.keep = 1h, .is_in_doubt = true, .history = 1h});
  s.cluster.pass(5s);
  s.input.set_group("late");
  CHECK(s.input.unsettled("late") == std::vector<offset_range>{{{}, three}});
}

TEST_CASE("a Kafka group in its grace period inherits a position, and expires all the same") {
  keyed_story s;
  auto& cluster = s.w.cluster;
  cluster.bounds.kafka.group_grace = 10s;
  s.first.as_kafka(offset_request::kind::attach);
  s.first.as_kafka(offset_request::kind::detach);
  s.w.layout.counts = {1, 2};
  s.w.add_partitions();
  s.w.tell_layout(0, s.w.layout);
  cluster.elect(s.w.at(1).id);
  cluster.pass(5s);
  const auto& added = s.w.at(1).follower.groups();
  CHECK(position_of(added, offset_group).offset == message_offset{});
  cluster.pass(20s);
  CHECK_FALSE(s.first.groups().has_group(offset_group));
  CHECK_FALSE(added.has_group(offset_group));
}

TEST_CASE("a restore for all groups leaves the item of a deleted group alone") {
  backlog_story s;
  auto& input = s.input;
  input.as_kafka(offset_request::kind::attach);
  input.set_group("present");
  input.must<found_offset>(
      [&](auto then) { input.served().fetches(s.cluster.now()).discard(three, {}, then); });
  input.remove_group(lease_group);
  const trash_request restore{
      trash_request::kind::restore, {}, input.item_of(offset_group, discard_cause::delete_records)};
  const auto done = input.must<trash_result>(
      [&](auto then) { input.served().trash(s.cluster.now()).handle(restore, then); });
  CHECK(done.is_for_all_groups);
  CHECK(input.unsettled("present") == std::vector<offset_range>{{three, {6}}});
  CHECK(input.item_of("present", discard_cause::delete_records) == 0);
  CHECK(input.item_of(lease_group, discard_cause::delete_records) != 0);
}

TEST_CASE("expired messages without a group go to the trash before they keep others out") {
  backlog_story s;
  auto& input = s.input;
  s.cluster.bounds.delivery.timed_max = 4;
  input.remove_group(lease_group);
  const auto expiring = batch_with(1, {.time_to_live = 1s});
  input.publish(expiring);
  input.publish(expiring);
  s.cluster.pass(5s);
  CHECK(input.item_of({}, discard_cause::time_to_live) == 0); // a group may come for them
  input.publish(batch_with(1, {.time_to_live = 1h}));
  s.cluster.pass(5s);
  CHECK(input.item_of({}, discard_cause::time_to_live) != 0);
  CHECK(input.groups().timed_count() == 1);
  input.set_group("later");
  CHECK(input.unsettled("later") == std::vector<offset_range>{{{}, three}, just({5})});
}

TEST_CASE("a Kafka group whose members have left gets a position, and history only in doubt") {
  backlog_story s;
  auto& input = s.input;
  input.of.leader->start_reader();
  s.cluster.pass(1s);
  input.as_kafka(offset_request::kind::ensure);
  REQUIRE_FALSE(input.as_kafka(offset_request::kind::ensure).offset); // it has had no members
  input.as_kafka(offset_request::kind::attach);
  const bool has_asked_for_the_end = GENERATE(false, true);
  const bool has_asked_for_the_start = GENERATE(false, true);
  const bool has_waited_at_the_end = GENERATE(false, true);
  const auto ask_for = [&](offset_query::kind what) {
    input.must<found_offset>(
        [&](auto then) { input.served().fetches(s.cluster.now()).find({what}, {}, then); });
  };
  if (has_asked_for_the_end)
    ask_for(offset_query::kind::latest);
  if (has_asked_for_the_start)
    ask_for(offset_query::kind::earliest);
  if (has_waited_at_the_end)
    input.must<fetch_result>([&](auto then) {
      input.served().fetches(s.cluster.now()).fetch({three, 1}, {}, then);
    });
  input.publish(batch_with(1));
  const bool is_latest = has_asked_for_the_end && !has_asked_for_the_start && has_waited_at_the_end;
  const auto start = is_latest ? three : message_offset{};
  CHECK(input.as_kafka(offset_request::kind::ensure).offset == start);
  CHECK(input.unsettled(offset_group) == std::vector<offset_range>{{start, {4}}});
}

} // namespace waybill::simulation
