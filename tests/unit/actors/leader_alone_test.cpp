// A leader alone. Its disk, its other replica, the coordinator and the sessions are dummies.
#include "actors/partition/partition_leader.hpp"
#include "actors/rules/replication/hosts.hpp"
#include "actors/rules/replication/leader.hpp"
#include "actors/rules/serving/ack_rides.hpp"
#include "tests/unit/actors/alone.hpp"

namespace waybill::test::alone {
namespace {

/// The other node and its follower. The test can hold back the word that entries are stored.
struct replica_dummy : dummy {
  explicit replica_dummy(stage& on) {
    spawn<caf::replies_to<atom::follow, follow_request>::with<following>,
          caf::reacts_to<atom::replicate, replication>>(on.system, [this](auto) {
      return std::tuple{[this](atom::follow, const follow_request& call) -> caf::result<following> {
                          ++calls;
                          if (is_starting)
                            return to_error({ec::partition_offline, "no copy yet"});
                          leader = caf::actor_cast<partition_leader_actor>(call.leader);
                          return following{name_of(there), as<caf::strong_actor_ptr>(), last, {}};
                        },
                        [this](atom::replicate, const replication& what) {
                          in_turn([this, what] { take(what); });
                        }};
    });
  }

  void take(const replication& what) {
    const auto came = decode_entries(what.entries.view(), what.count);
    ++messages;
    last = came->empty() ? what.previous : position_of(came->back());
    caf::anon_send(leader, atom::stored_v,
                   replica_answer{replica_answer::kind::stored,
                                  name_of(there),
                                  what.leading,
                                  what.stream,
                                  last,
                                  {},
                                  what.leading});
  }

  partition_leader_actor leader;
  log_position last;
  bool is_starting = false;
  int calls = 0;
  std::size_t messages = 0;
};

struct parent_dummy : dummy {
  explicit parent_dummy(stage& on) {
    spawn<caf::reacts_to<atom::stored, partition_id, epoch>>(on.system, [this](auto) {
      return std::tuple{[this](atom::stored, partition_id, epoch) { has_leader = true; }};
    });
  }

  bool has_leader = false;
};

/// A producer's and a consumer's session in one. Its one mailbox shows the order of sending.
struct sessions_dummy : dummy {
  explicit sessions_dummy(stage& on) {
    spawn<caf::reacts_to<atom::open, partition_leader_actor>,
          caf::reacts_to<atom::join, partition_leader_actor>,
          caf::reacts_to<atom::settled, settle_outcomes>,
          caf::reacts_to<atom::published, publish_outcomes>, caf::reacts_to<atom::deliver, chunks>>(
        on.system, [this](auto self) {
          return std::tuple{
              [this, self](atom::open, const partition_leader_actor& at) {
                self->request(at, caf::infinite, atom::open_v, std::string{"till"},
                              std::uint64_t{1}, true, naming::chosen, std::string{})
                    .then([this](const opened_here& how) { opened = how.opened; });
              },
              [this, self](atom::join, const partition_leader_actor& at) {
                self->request(at, caf::infinite, atom::join_v, as<receiver_actor>(),
                              join_request{"billing", consumer_id{9}, "clerk", 10, 1u << 20})
                    .then([this](milliseconds) { has_joined = true; });
              },
              [this](atom::published, const publish_outcomes& outcomes) {
                for (const auto& each : outcomes) {
                  heard.push_back(each.why.code == ec::none ? "receipt" : each.why.detail);
                  verdicts.push_back(each.why);
                }
              },
              [this](atom::settled, const settle_outcomes&) { heard.push_back("settled"); },
              [this](atom::deliver, const chunks&) { heard.push_back("delivery"); }};
        });
  }

  std::optional<producer_epoch> opened;
  bool has_joined = false;
  words heard;
  std::vector<failure> verdicts; ///< of publishes
};

/// The leader of epoch 1 has the other replica in sync, and an open producer.
struct leader_stage : stage {
  leader_stage() {
    node->cluster.is_clustered = true;
    partition_leader_args args;
    args.node = node;
    args.parent = parent.as<partition_supervisor_actor>();
    args.partition = orders;
    args.topic = "orders";
    args.leading = epoch{1};
    args.self = name_of(here);
    args.record = {epoch{1}, here, {here, there}, {here.node, there.node}, {}};
    args.version = 1;
    args.peers = {{there.node, there.process, peer_state::up, replica.as<peer_actor>()}};
    coordinator.records[partition_key(orders)] = {args.version, to_text(args.record)};
    leader = keep(spawn_partition_leader(system, args));
    run();
    REQUIRE(parent.has_leader);
    send(sessions.handle, atom::open_v, leader);
    REQUIRE(sessions.opened);
  }

  void publish() {
    const batch_number previous{batches}, number{++batches};
    const auto batch = one_message();
    const auto opened = *sessions.opened;
    send(leader, atom::publish_v, sessions.as<publisher_actor>(),
         publish_request{batches, "till", opened, number, previous, hash_of(batch.view()), 1, 0,
                         encode_publish_body({"till", opened, number, previous, batch.view()})});
  }

  writer_dummy& writer = add<writer_dummy>(role::storage_writer);
  reader_dummy& reader = add<reader_dummy>(role::storage_reader);
  coordinator_dummy& coordinator = add<coordinator_dummy>(role::coordinator);
  replica_dummy& replica = add<replica_dummy>();
  parent_dummy& parent = add<parent_dummy>();
  sessions_dummy& sessions = add<sessions_dummy>();
  partition_leader_actor leader;
  std::uint64_t batches = 0;
};

/// Small batches have come back to back, and the consumer has acknowledged each.
struct stream_stage : leader_stage {
  stream_stage() {
    send(sessions.handle, atom::join_v, leader);
    for (unsigned each = 0; each < ack_rides::stream_batches; ++each) {
      publish();
      settle(1);
    }
    publish();
    REQUIRE(std::ranges::count(sessions.heard, "settled") == ack_rides::stream_batches);
    sessions.heard.clear();
  }

  /// The oldest messages that the consumer holds.
  void settle(std::uint64_t count, settle_kind kind = settle_kind::ack) {
    const offset_range range{message_offset{settled}, message_offset{settled + count}};
    settled += count;
    send(leader, atom::settle_v, settle_request{settled, consumer_id{9}, kind, {range}, {}, {}});
  }
  [[nodiscard]] long answers() const { return std::ranges::count(sessions.heard, "settled"); }

  std::uint64_t settled = 0;
};

constexpr auto look_interval = replication_pace{}.look_interval;

} // namespace

TEST_CASE("a leader gives no receipt before both disks have the entry") {
  leader_stage s;
  const bool is_own_disk_late = GENERATE(true, false);
  dummy& late = is_own_disk_late ? static_cast<dummy&>(s.writer) : s.replica;
  late.holds = true;
  s.publish();
  s.pass(s.node->cluster.replica_lag);
  CHECK(s.sessions.heard.empty());
  s.release(late);
  CHECK(s.sessions.heard == words{"receipt"});
}

TEST_CASE("a leader proposes a set without a replica that is silent for too long, not earlier") {
  leader_stage s;
  const milliseconds idle{GENERATE(0, 1'000, 60'000)};
  CAPTURE(idle.count());
  s.pass(idle);
  s.replica.holds = true;
  s.publish();
  s.pass(s.node->cluster.replica_lag);
  s.send(s.leader, atom::retain_v, retention_settings{}, std::uint32_t{0}); // it forces a look
  CHECK(s.coordinator.proposed.empty());
  s.pass(look_interval);
  REQUIRE_FALSE(s.coordinator.proposed.empty());
  CHECK(s.coordinator.only_proposal().in_sync == std::vector{here});
  CHECK(s.sessions.heard == words{"receipt"});
}

TEST_CASE("a leader counts a silent replica until the record without it is written") {
  leader_stage s;
  s.replica.holds = s.coordinator.holds = true;
  s.publish();
  s.pass(3 * s.node->cluster.replica_lag);
  CHECK(s.coordinator.only_proposal().in_sync == std::vector{here});
  CHECK(s.sessions.heard.empty());
  s.release(s.coordinator);
  CHECK(s.sessions.heard == words{"receipt"});
}

TEST_CASE("a replica whose node is still starting is called rarely, and holds up no commit") {
  leader_stage s;
  s.send(s.leader, atom::peer_v, peer_news{there.node, there.process, peer_state::gone, {}});
  s.replica.is_starting = true;
  s.replica.calls = 0;
  s.send(s.leader, atom::peer_v,
         peer_news{there.node, process_id{9}, peer_state::up, s.replica.as<peer_actor>()});
  s.pass(std::chrono::seconds{2});
  CHECK(s.coordinator.only_proposal().in_sync == std::vector{here});
  CHECK(s.replica.calls <= 5);
  s.publish();
  CHECK(s.sessions.heard == words{"receipt"});

  s.replica.is_starting = false;
  s.pass(replication_pace{}.try_again);
  REQUIRE(s.coordinator.proposed.size() == 2);
  CHECK(parse_partition_record(s.coordinator.proposed.back())->in_sync.size() == 2);
}

TEST_CASE("a member that commits wait for is called again soon, however often it has refused") {
  leader_stage s;
  s.replica.is_starting = true;
  s.send(s.leader, atom::peer_v,
         peer_news{there.node, process_id{9}, peer_state::up, s.replica.as<peer_actor>()});
  s.publish();
  s.pass(milliseconds{1'500});
  REQUIRE(s.sessions.heard.empty());
  s.replica.is_starting = false;
  s.pass(replication_pace{}.call_again);
  CHECK(s.sessions.heard == words{"receipt"});
}

TEST_CASE("a leader sends a producer's receipt before the deliveries of the same turn") {
  leader_stage s;
  s.send(s.sessions.handle, atom::join_v, s.leader);
  REQUIRE(s.sessions.has_joined);
  s.publish();
  CHECK(s.sessions.heard == words{"receipt", "delivery"});
}

TEST_CASE("in a stream an ack shares the write and the message of the next batch") {
  stream_stage s;
  s.asked.clear();
  const auto messages = s.replica.messages;
  s.settle(1);
  CHECK(s.asked.empty());
  dummy& late = GENERATE(true, false) ? static_cast<dummy&>(s.writer) : s.replica;
  late.holds = true;
  s.publish();
  CHECK(s.sessions.heard.empty());
  s.release(late);
  CHECK(s.sessions.heard == words{"receipt", "settled", "delivery"});
  CHECK(s.asked == words{"append"});
  CHECK(s.replica.messages == messages + 1);
}

TEST_CASE("an ack does not wait long for a batch that does not come") {
  stream_stage s;
  s.settle(1);
  s.pass(ack_rides::wait_max - milliseconds{1});
  CHECK(s.answers() == 0);
  s.pass(milliseconds{1});
  CHECK(s.answers() == 1);
}

TEST_CASE("an ack waits for no batch after a pause of the stream") {
  stream_stage s;
  s.pass(ack_rides::gap_max + milliseconds{1});
  if (GENERATE(true, false)) {
    s.publish(); // one batch makes no new stream
    s.settle(2);
  } else {
    s.settle(1);
  }
  CHECK(s.answers() == 1);
}

TEST_CASE("a consumer with more to do has its ack answered at once, unless it gathers acks") {
  stream_stage s;
  s.publish();
  s.publish();
  const std::uint64_t acked = GENERATE(1, 2);
  s.settle(acked);
  CHECK(s.answers() == (acked == 1 ? 1 : 0));
}

TEST_CASE("acks wait for no batch while messages wait for the consumer's credit") {
  stream_stage s;
  for (int each = 0; each < 12; ++each)
    s.publish();
  s.settle(2);
  CHECK(s.answers() == 1);
}

TEST_CASE("a nack takes the acks that wait along") {
  stream_stage s;
  s.publish();
  s.publish();
  s.settle(2);
  REQUIRE(s.answers() == 0);
  s.settle(1, settle_kind::nack);
  CHECK(s.answers() == 1); // one message with both outcomes
}

TEST_CASE("a leader that stops commits the acks that wait") {
  stream_stage s;
  s.settle(1);
  REQUIRE(s.answers() == 0);
  s.asked.clear();
  s.send(s.leader, atom::stop_v);
  CHECK(s.asked.at(0) == "append");
  CHECK(s.answers() == 1);
}

TEST_CASE("a leader that stops refuses new batches in words that show it, and commits the others") {
  leader_stage s;
  s.writer.holds = true;
  s.publish();
  s.send(s.leader, atom::stop_v);
  s.publish();
  REQUIRE(s.sessions.verdicts.size() == 1);
  CHECK(s.sessions.verdicts[0].effect == request_effect::not_applied);
  s.release(s.writer);
  CHECK(s.sessions.heard.back() == "receipt");
}

TEST_CASE("after many timers an idle leader has one at the most, and two without a coordinator") {
  leader_stage s;
  // A leader without a coordinator never stops looking, so a second chain of ticks would last.
  // One timer that a look has replaced may wait beside the pending one.
  const bool has_coordinator = GENERATE(true, false);
  s.node->coordinator_up = has_coordinator;
  for (int each = 0; each < 50; ++each) {
    s.publish(); // each commit arms a timer before the pending one
    s.pass(milliseconds{70});
  }
  REQUIRE(s.sessions.heard == words(50, "receipt"));
  s.pass(std::chrono::minutes{1});
  for (int each = 0; each < 20; ++each) {
    CHECK(s.timers_of(s.leader.address()) <= (has_coordinator ? 1 : 2));
    s.pass(milliseconds{170});
  }
  s.publish();
  CHECK(s.sessions.heard == words(51, "receipt"));
}

} // namespace waybill::test::alone
