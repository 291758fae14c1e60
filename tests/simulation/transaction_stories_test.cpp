// What random histories of transactions do not reach: operators, deletions and limits.
#include "actors/rules/backup/cut.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "storage/model/transaction_entries.hpp"
#include "transaction_cluster.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {

namespace {

/// A cluster without faults, and one client whose calls return their answers.
struct transaction_story {
  using kind = transaction_request::kind;
  using state = transaction_state;
  static constexpr consumer_id worker{1};
  static constexpr milliseconds long_while{15'000}; ///< several check-backs, and no timeout

  explicit transaction_story(const message_spans& of_first_input = {}) {
    cluster.start(batch_with(simulated_keys + 1, of_first_input));
  }

  template <class T, class Call>
  result<T> answer_of(Call call) {
    std::optional<result<T>> told;
    call([&told](const result<T>& answer) { told = answer; });
    cluster.pass_until([&told] { return told.has_value(); }, "a call is not answered");
    return *told;
  }
  template <class T>
  static ec code_of(const result<T>& told) {
    return told ? ec::none : told.error().code;
  }
  result<transaction_response> call(kind what, partition_id to = home_partition) {
    request.what = what;
    ++request.unused_id;
    return answer_of<transaction_response>(
        [this, to](auto then) { cluster.at(to).leader->transact(request, then); });
  }
  transaction_response must(kind what, partition_id to = home_partition) {
    const auto told = call(what, to);
    REQUIRE(code_of(told) == ec::none);
    return *told;
  }
  result<log_index> write(const publish_body& body) {
    return answer_of<log_index>(
        [this, &body](auto then) { output.leader->write(request_for(body), then); });
  }
  result<log_index> write_part(const message_spans& spans = {}) {
    return write(
        {to_string(request.id), {home_partition.topic.value}, {}, {}, batch_with(1, spans)});
  }
  std::optional<message_offset> take(simulated_partition& from) {
    return answer_of<taken_message>([&from](auto then) { from.leader->take(worker, then); })
        ->offset;
  }
  result<log_index> hold() {
    return answer_of<log_index>(
        [this](auto then) { input.leader->hold(worker, {just({})}, request.id, then); });
  }

  /// Up to the decision, with the first input and one output.
  void prepare(const message_spans& of_output = {}) {
    REQUIRE(take(input) == message_offset{});
    request.id = must(kind::begin).id;
    request.votes = {{input.id, *hold()}, {output.id, *write_part(of_output)}};
  }
  void write_kafka() {
    request.name = "name";
    request.producer = must(kind::open_name).producer;
    request.id = must(kind::join).id;
    REQUIRE(write(
        {kafka_producer_of(request.producer.id), request.producer.epoch, {}, {}, batch_with(1)}));
  }
  void prepare_kafka() {
    write_kafka();
    must(kind::hold_position, input.id);
  }
  /// By the receipt of the partition's first message, as `request.commits` says.
  ec decide_by_hand(simulated_partition& at, const std::string& user = {}) {
    const auto first = std::ranges::find(at.log, entry_kind::prepared, &entry::kind);
    const decide_request asked{user, {{{}, position_of(*first), request.commits}}};
    const auto told = answer_of<decide_result>([this, &at, &asked](auto then) {
      at.leader->served().transactions(cluster.now()).decide(asked, then);
    });
    return told->refused.empty() ? ec::none : told->refused.front().why.code;
  }
  group_desk& input_groups() { return input.leader->served().groups(cluster.now()); }
  void change_group(const policy_update& change) {
    REQUIRE(answer_of<void>(
        [this, &change](auto then) { input_groups().set(lease_group, change, then); }));
  }
  void remove_group(const std::string& name) {
    REQUIRE(answer_of<void>([this, &name](auto then) { input_groups().discard(name, {}, then); }));
  }
  void replace_input_leader(std::size_t entries_kept = 0) {
    cluster.depose(input.id, leader_fate::dies, entries_kept);
    cluster.elect(input.id);
    cluster.pass_until([this] { return input.is_led(); }, "no leader starts");
  }

  [[nodiscard]] state output_state() const { return output.table().state_of({}); }
  [[nodiscard]] state asked_state() const {
    return request.commits ? state::committed : state::rolled_back;
  }
  state final_state() {
    cluster.pass(long_while);
    CHECK_FALSE(cluster.has_transactions());
    return output_state();
  }
  static group_counts counts_in(const simulated_partition& of) {
    return *of.follower.groups().counts_of(lease_group);
  }

  history_outcome outcome;
  transaction_cluster cluster{{.step = milliseconds{10}}, {1, world::telling::nothing}, outcome};
  simulated_partition& home = cluster.at(home_partition);
  simulated_partition& input = cluster.at(input_partition);
  simulated_partition& output = cluster.at(first_output);
  transaction_request request{.protocol = "rpc",
                              .timeout = 4 * long_while,
                              .parts = {{input_partition}, {first_output}},
                              .commits = true,
                              .may_begin = true,
                              .position = {offset_group, {1}}};
};

struct expiring_input_story : transaction_story {
  expiring_input_story() : transaction_story{{.time_to_live = long_while / 2}} {}
};

} // namespace

TEST_CASE_METHOD(transaction_story, "a forced home leaves its anchors to an operator") {
  prepare();
  cluster.force(home.id, home.follower.at().index);
  cluster.pass(2 * request.timeout);
  CHECK(output_state() == state::undecided);
  CHECK(code_of(call(kind::decide)) == ec::in_doubt);
  request.commits = GENERATE(true, false);
  CHECK(decide_by_hand(home, "user") == ec::not_allowed);
  CHECK(decide_by_hand(home) == ec::none);
  CHECK(final_state() == asked_state());
  CHECK(take(input) == message_offset{});
}

TEST_CASE_METHOD(transaction_story, "an operator's commit loses no input whose output is missing") {
  REQUIRE(take(input));
  request.name = "key";
  request.id = must(kind::begin).id;
  REQUIRE(hold());
  cluster.force(home.id, home.follower.at().index);
  cluster.pass(long_while);
  cluster.depose(input.id, leader_fate::dies, 0);
  REQUIRE(decide_by_hand(home) == ec::none);
  CHECK(must(kind::outcome).state == state::undecided); // as a part's check-back hears it
  cluster.depose(home.id, leader_fate::dies, 0);
  cluster.elect(home.id);
  cluster.elect(input.id);
  cluster.pass(long_while);
  CHECK_FALSE(cluster.has_transactions());
  CHECK(take(input) == message_offset{});
  CHECK(code_of(call(kind::begin)) == ec::in_doubt); // a repeat confirms nothing
  CHECK(std::ranges::any_of(home.log, [this](const entry& each) {
    return std::ranges::count(entries_named_by(each), input.id, &named_entry::partition) == 1;
  }));
}

TEST_CASE_METHOD(transaction_story, "an operator's commit moves no position") {
  request.parts = {{output.id}};
  write_kafka();
  const auto unlisted = home.follower.at().index;
  request.parts = {{input.id}};
  must(kind::join);
  must(kind::hold_position, input.id);
  cluster.force(home.id, GENERATE(true, false) ? unlisted : home.follower.at().index);
  cluster.pass(long_while);
  REQUIRE(decide_by_hand(home) == ec::none);
  CHECK(final_state() == state::committed);
  CHECK_FALSE(position_of(input.follower.groups(), offset_group).offset);
}

TEST_CASE_METHOD(transaction_story, "a part whose anchor is lost waits for an operator") {
  const auto before = home.follower.at().index;
  prepare();
  cluster.force(home.id, before);
  cluster.pass(milliseconds{500});
  const auto lost = std::exchange(request.id, must(kind::begin).id);
  REQUIRE(request.id.anchor == lost.anchor);
  REQUIRE(must(kind::decide).state == state::committed);
  cluster.pass(long_while);
  CHECK(output_state() == state::undecided);
  CHECK(input.table().parts().all().empty());
  request.commits = GENERATE(true, false);
  CHECK(decide_by_hand(output) == ec::none);
  CHECK(final_state() == asked_state());
}

TEST_CASE_METHOD(transaction_story, "an operator can only roll back all of a running transaction") {
  prepare();
  cluster.pass(long_while);
  CHECK(decide_by_hand(output) == ec::not_allowed);
  CHECK(decide_by_hand(home) == ec::not_allowed);
  request.commits = false;
  CHECK(decide_by_hand(output) == ec::not_allowed);
  CHECK(decide_by_hand(home) == ec::none);
  CHECK(final_state() == state::rolled_back);
}

TEST_CASE_METHOD(transaction_story, "a part that may have lost something refuses its seal") {
  prepare_kafka();
  cluster.force(output.id, output.follower.at().index);
  cluster.pass(long_while);
  CHECK(code_of(call(kind::end)) == ec::already_decided);
  CHECK(final_state() == state::rolled_back);
  CHECK_FALSE(position_of(input.follower.groups(), offset_group).offset);
}

TEST_CASE_METHOD(transaction_story, "a deletion before the seal does not stop the other parts") {
  prepare_kafka();
  SECTION("of the group") { remove_group(offset_group); }
  SECTION("of the topic") { input.is_deleted = true; }
  cluster.pass(long_while);
  CHECK(must(kind::end).state == state::committed);
  cluster.pass(long_while);
  CHECK(output_state() == state::committed);
  CHECK_FALSE(position_of(input.follower.groups(), offset_group).offset);
}

TEST_CASE_METHOD(transaction_story, "a later commit wins over a held position") {
  prepare_kafka();
  input.loses_ends_until = milliseconds::max();
  must(kind::end);
  std::optional<ec> committed;
  input.leader->served()
      .offsets(cluster.now())
      .handle({offset_request::kind::commit, offset_group, {2}},
              [&committed](const result<offset_result>& told) { committed = code_of(told); });
  SECTION("under a new leader") {
    cluster.pass(long_while);
    replace_input_leader();
    input.loses_ends_until = {};
  }
  SECTION("before the commit is applied") {
    input.loses_ends_until = {};
    must(kind::end_part, input.id);
  }
  CHECK(final_state() == state::committed);
  CHECK(committed == ec::none);
  CHECK(position_of(input.follower.groups(), offset_group).offset == message_offset{2});
}

TEST_CASE_METHOD(transaction_story, "a producer that has timed out is still fenced by the next") {
  prepare_kafka();
  cluster.pass(2 * request.timeout);
  const auto slow = std::exchange(request.producer, {});
  must(kind::open_name);
  request.producer = slow;
  request.commits = false;
  request.raises_epoch = true;
  CHECK(code_of(call(kind::end)) == ec::fenced);
  CHECK(code_of(call(kind::open_name)) == ec::fenced);
}

TEST_CASE_METHOD(transaction_story, "a hold behind the deletion of its group is no vote") {
  REQUIRE(take(input));
  request.id = must(kind::begin).id;
  request.votes = {{output.id, *write_part()}};
  input_groups().discard(lease_group, {}, [](const auto&) {});
  CHECK(code_of(hold()) == ec::lease_lost);
  CHECK(must(kind::decide).state == state::rolled_back);
  CHECK(final_state() == state::rolled_back);
}

TEST_CASE_METHOD(transaction_story, "a deletion after the vote does not stop the other parts") {
  prepare();
  SECTION("of the group") { remove_group(lease_group); }
  SECTION("of the topic") { input.is_deleted = true; }
  CHECK(must(kind::decide).state == state::committed);
  CHECK(final_state() == state::committed);
}

TEST_CASE_METHOD(transaction_story, "on full disks transactions end, and acks pass") {
  prepare_kafka();
  home.is_full = input.is_full = output.is_full = true;
  CHECK(code_of(write_part()) == ec::disk_full);
  must(kind::hold_position, input.id);
  must(kind::end);
  CHECK(final_state() == state::committed);
  CHECK(position_of(input.follower.groups(), offset_group).offset == request.position.offset);
  REQUIRE(take(input));
  request.parts = {{input.id}};
  request.id = must(kind::begin).id;
  request.votes = {{input.id, *hold()}};
  CHECK(must(kind::decide).state == state::committed);
}

TEST_CASE_METHOD(transaction_story,
                 "a commit that is repeated after a reset gets no abortable error") {
  prepare_kafka();
  must(kind::end);
  cluster.force(home.id, home.follower.at().index);
  CHECK(final_state() == state::committed);
  CHECK(code_of(call(kind::end)) == ec::fenced);
}

TEST_CASE_METHOD(transaction_story, "a name whose epochs are exhausted gets a new producer id") {
  const registered_name old{.kind = name_kind::producer,
                            .name = "name",
                            .producer = {1'000, {granted_epoch_max.value - 1}}};
  home.leader->served().context().append(
      entry_kind::decision,
      decision_record{.steps = {{.action = transaction_action::name, .name = old}}});
  cluster.pass(long_while);
  prepare_kafka();
  REQUIRE(request.producer.epoch == granted_epoch_max);
  const auto what = GENERATE(kind::end, kind::open_name);
  const bool times_out = GENERATE(false, true);
  cluster.pass(times_out ? 2 * request.timeout : milliseconds{});
  request.raises_epoch = what == kind::end;
  request.commits = what == kind::end && !times_out;
  const auto next = must(what).producer;
  CHECK(next == transaction_producer{request.unused_id});
  CHECK(must(what).producer == next);
  CHECK(final_state() == asked_state());
  request.raises_epoch = false;
  CHECK(code_of(call(kind::join)) == ec::unknown_producer);
}

TEST_CASE_METHOD(expiring_input_story, "a new leader neither filters nor expires a held message") {
  prepare();
  policy_update change;
  change.filter = GENERATE(as<std::string>{}, "", "TAGS IN ('none')");
  change_group(change);
  replace_input_leader();
  cluster.pass(long_while);
  CHECK(input.follower.groups().first_unsettled(lease_group, {}) == message_offset{});
  request.commits = GENERATE(true, false);
  must(kind::decide);
  CHECK(final_state() == asked_state());
  CHECK(counts_in(input).acked.count == (request.commits ? 1 : 0));
  CHECK(counts_in(input).expired == (request.commits ? 0 : 1));
}

TEST_CASE_METHOD(expiring_input_story, "a held message keeps its key's turn under a new leader") {
  policy_update change;
  change.ordered = true;
  change_group(change);
  prepare();
  replace_input_leader();
  for (std::uint64_t other = 1; other < simulated_keys; ++other)
    CHECK(take(input) == message_offset{other});
  CHECK_FALSE(take(input));
  request.commits = GENERATE(true, false);
  must(kind::decide);
  cluster.pass(cluster.steps(30));
  CHECK(take(input) == message_offset{request.commits ? simulated_keys : 0});
}

TEST_CASE_METHOD(transaction_story, "an idle new leader delivers the retries of an ordered group") {
  policy_update change;
  change.ordered = true;
  change_group(change);
  for (std::uint64_t key = 0; key < simulated_keys; ++key)
    REQUIRE(take(input));
  cluster.pass(long_while);
  replace_input_leader();
  cluster.pass(long_while);
  input.leader->start_reader();
  cluster.pass(cluster.steps(30));
  CHECK(counts_in(input).acked.count == simulated_keys + 1);
}

TEST_CASE_METHOD(transaction_story, "acks that a failover keeps without their end count once") {
  prepare();
  must(kind::decide);
  cluster.pass_until([this] { return input.leader->rules().log().uncommitted() >= 3; },
                     "no end arrives");
  replace_input_leader(input.leader->rules().log().uncommitted() - 1);
  REQUIRE(input.table().parts().has_holds(lease_group));
  CHECK(input.leader->rules().leases().count_of(lease_group)->ready == simulated_keys);
  CHECK(final_state() == state::committed);
  CHECK(counts_in(input).acked.count == 1);
}

TEST_CASE_METHOD(transaction_story, "a group keeps its kind while its position is held") {
  prepare_kafka();
  policy_update change;
  change.kind = group_kind::leases;
  CHECK(code_of(answer_of<void>([this, &change](auto then) {
          input_groups().set(offset_group, change, then);
        })) == ec::overloaded);
  must(kind::end);
  CHECK(final_state() == state::committed);
  CHECK(position_of(input.follower.groups(), offset_group).offset == message_offset{1});
}

TEST_CASE_METHOD(transaction_story, "a late position is refused after one of another group") {
  request.position.number.counter = 2;
  prepare_kafka();
  request.commits = false;
  must(kind::end);
  request.id = must(kind::join).id;
  request.position.group = "other";
  must(kind::hold_position, input.id);
  request.position.group = offset_group;
  request.position.number.counter = 1;
  CHECK(code_of(call(kind::hold_position, input.id)) == ec::fenced);
}

TEST_CASE_METHOD(transaction_story, "a position in another log is not held") {
  write_kafka();
  request.log = input.id.topic.value + 1;
  CHECK(code_of(call(kind::hold_position, input.id)) == ec::overloaded);
  request.log = input.id.topic.value;
  must(kind::hold_position, input.id);
}

TEST_CASE_METHOD(transaction_story, "an undecided output that can expire holds up its key") {
  policy_update change;
  change.ordered = true;
  REQUIRE(answer_of<void>([this, &change](auto then) {
    output.leader->served().groups(cluster.now()).set(lease_group, change, then);
  }));
  prepare({.time_to_live = 4 * long_while});
  REQUIRE(write({std::string{request_producer}, {}, {}, {}, batch_with(simulated_keys)}));
  for (std::uint64_t other = 1; other < simulated_keys; ++other)
    CHECK(take(output) == message_offset{other});
  CHECK_FALSE(take(output));
  request.commits = GENERATE(true, false);
  must(kind::decide);
  cluster.pass(cluster.steps(30));
  CHECK(take(output) == message_offset{request.commits ? 0 : simulated_keys});
  CHECK_FALSE(take(output));
}

TEST_CASE_METHOD(transaction_story, "a marker that an earlier release has stored reaches nobody") {
  output.leader->rules().append(
      entry_kind::prepared, 1,
      encode_publish_body({std::string{kafka_producer}, {}, {}, {}, batch_with(1)}));
  cluster.pass(long_while);
  CHECK(output_state() == state::rolled_back);
  REQUIRE(write({std::string{request_producer}, {}, {}, {}, batch_with(1)}));
  CHECK(take(output) == message_offset{1});
}

TEST_CASE_METHOD(transaction_story, "an output expires only once it is committed") {
  const bool is_queues = GENERATE(true, false);
  prepare({.time_to_live = long_while / 2, .is_in_order = is_queues});
  output.leader->start_reader();
  cluster.pass(long_while);
  CHECK(counts_in(output).expired == 0);
  request.commits = GENERATE(true, false);
  must(kind::decide);
  CHECK(final_state() == asked_state());
  CHECK(counts_in(output).expired == (request.commits ? 1 : 0));
  CHECK(counts_in(output).acked.count == 0);
}

} // namespace waybill::simulation
