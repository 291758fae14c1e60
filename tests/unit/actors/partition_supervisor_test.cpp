// The partition supervisor with the actors that it needs, over files in memory.
#include "actors/partition/partition_supervisor.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "actors/coordination/embedded_coordinator.hpp"
#include "actors/coordination/known_topics.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/metadata/metadata_actor.hpp"
#include "actors/node/alarm_desk.hpp"
#include "actors/node/storage_reader.hpp"
#include "actors/node/storage_writer.hpp"
#include "actors/partition/led_partitions.hpp"
#include "actors/rules/alarms/alarm_book.hpp"
#include "actors/rules/replication/leader_log.hpp"
#include "actors/rules/replication/partition_record.hpp"
#include "storage/model/entries_codec.hpp"
#include "tests/support/fault_env.hpp"
#include "tests/unit/actors/local_system.hpp"

#include <catch2/catch.hpp>

#include <thread>

using namespace waybill;

namespace {

constexpr std::chrono::seconds patience{20};

/// Everyone whom a partition supervisor looks for; itself it has no role.
struct scene {
  /// @param copies of partitions that an earlier process has left
  explicit scene(const std::vector<partition_id>& copies = {}) {
    for (const auto& each : copies)
      REQUIRE(open_store()->begin_copy(each, copy_id{7}));
    node = std::make_shared<node_context>(limits{}, "node-1", process_id{1}, open_store());
    system.registry().put(
        role::alarm_desk,
        spawn_alarm_desk(system, {std::make_shared<alarm_book>(supervision_limits{}), {}, {}}));
    system.registry().put(role::storage_writer, spawn_storage_writer(system, node));
    system.registry().put(role::storage_reader, spawn_storage_reader(system, node));
    system.registry().put(role::coordinator, spawn_embedded_coordinator(system, node));
  }
  ~scene() {
    for (const auto each : {role::metadata, role::coordinator, role::storage_reader,
                            role::storage_writer, role::alarm_desk}) {
      caf::anon_send_exit(caf::actor_cast<caf::actor>(system.registry().get(each)),
                          caf::exit_reason::user_shutdown);
      system.registry().erase(each);
    }
  }

  /// With the metadata actor, which must know whether the node is clustered.
  partition_supervisor_actor start_supervisor() {
    system.registry().put(role::metadata, spawn_metadata_actor(system, node));
    return spawn_partition_supervisor(system, node);
  }

  std::shared_ptr<store> open_store() {
    store_options options;
    options.directory = "/data/node";
    options.env = &env;
    auto opened = store::open(options);
    REQUIRE(opened);
    return *std::move(opened);
  }

  test::fault_env env;
  test::local_config config;
  caf::actor_system system{config};
  context_ptr node;
};

/// Ends an actor with its scope: its system waits for it, also when a test fails.
struct scope_of {
  partition_supervisor_actor whose;
  ~scope_of() { caf::anon_send_exit(whose, caf::exit_reason::user_shutdown); }
};

/// A node of a cluster, with a replica of a partition that is in epoch 5.
struct replica_scene : scene {
  static constexpr partition_id orders{topic_id{77}, 0};
  caf::scoped_actor asker{system};
  coordinator_actor coordinator = find_role<coordinator_actor>(system, role::coordinator);

  replica_scene(milliseconds session_timeout, const member_record& leader,
                const std::vector<member_record>& in_sync, const std::vector<std::string>& replicas,
                std::uint32_t min_in_sync = 2)
      : scene{{orders}} {
    node->cluster = {.is_clustered = true, .session_timeout = session_timeout};
    write(partition_key(orders), to_text(partition_record{.current = epoch{5},
                                                          .leader = leader,
                                                          .in_sync = in_sync,
                                                          .replicas = replicas,
                                                          .committed = {}}));
    write(topic_key("orders"),
          to_text(topic_record{.id = orders.topic, .partitions = 1, .min_in_sync = min_in_sync}));
  }

  static void fail(const caf::error& e) { FAIL(to_failure(e).detail); }
  void write(const std::string& key, const std::string& value) {
    asker->request(coordinator, patience, atom::put_v, key, std::uint64_t{0}, value)
        .receive([](const versioned_record&) {}, fail);
  }
  /// The node's replica has all that the recorded leader has committed: one entry. That one is on
  /// node-2, in the person of the test.
  void has_followed(const partition_supervisor_actor& supervisor) {
    const auto leader = caf::actor_cast<caf::strong_actor_ptr>(asker);
    following how;
    while (!how.follower)
      asker
          ->request(supervisor, patience, atom::follow_v,
                    follow_request{orders, epoch{5}, "node-2", leader})
          .receive([&](const following& now) { how = now; },
                   [](const caf::error&) { std::this_thread::yield(); }); // the copy begins
    leader_log log{orders, epoch{5}, {}};
    const entries first{log.append(entry_kind::epoch_start, 0, {}, {})};
    asker->send(caf::actor_cast<replica_follower_actor>(how.follower), atom::replicate_v,
                replication{epoch{5}, 1, {}, log_index{1}, 1, encode_entries(first)});
    const auto too_late = caf::after(patience) >> [] { FAIL("it does not follow"); };
    asker->receive([](atom::stored, const replica_answer&) {}, too_late);
    asker->send(supervisor, atom::leads_v, std::string{"node-2"},
                std::vector<led_partition>{{orders, epoch{5}, leader}});
    tells_what_is_committed([] { return log_index{1}; });
  }
  /// A copy's node asks its leader.
  void tells_what_is_committed(const std::function<caf::result<log_index>()>& answer) {
    asker->receive([&](atom::session) { return answer(); },
                   caf::after(patience) >> [] { FAIL("nobody asks what is committed"); });
  }
  versioned_record read(const std::string& key) {
    versioned_record found;
    asker->request(coordinator, patience, atom::get_v, key)
        .receive([&](const versioned_record& now) { found = now; }, fail);
    return found;
  }
  void lose(const std::string& key) {
    asker->request(coordinator, patience, atom::put_v, key, read(key).version, std::string{})
        .receive([](const versioned_record&) {}, fail);
  }
  /// The record once somebody has claimed an epoch behind that one.
  partition_record after_claim(epoch before = epoch{5}) {
    asker->send(coordinator, atom::follow_v, caf::actor_cast<record_follower_actor>(asker),
                partition_prefix(orders.topic));
    partition_record now;
    while (now.current <= before)
      asker->receive(
          [&](atom::changed, const std::string&, const versioned_list& records) {
            for (const auto& [key, found] : records)
              if (const auto record = parse_partition_record(found.value))
                now = *record;
          },
          [](atom::session, coordinator_session) {},
          caf::after(patience) >> [] { FAIL("nobody claimed"); });
    return now;
  }
  /// The record with this key, once there is one.
  std::string await(const std::string& key) {
    versioned_record found;
    const auto too_late = std::chrono::steady_clock::now() + patience;
    while (found.version == 0) {
      REQUIRE(std::chrono::steady_clock::now() < too_late);
      found = read(key);
    }
    return found.value;
  }
  /// These are in the cluster.
  void announce(const std::vector<std::string>& nodes) {
    for (const auto& each : nodes)
      asker
          ->request(coordinator, patience, atom::announce_v, node_key(each),
                    to_text(node_record{.process = {}, .actors = {}, .clients = {}, .rack = {}}))
          .receive([](done) {}, fail);
  }
  /// It is open, and has heard of so many nodes.
  void opens(const partition_supervisor_actor& supervisor, std::size_t nodes) {
    asker->request(supervisor, patience, atom::open_v).receive([](done) {}, fail);
    for (std::size_t heard = 0; heard < nodes;)
      asker->request(supervisor, patience, atom::nodes_v)
          .receive([&](const node_list& all) { heard = all.size(); }, fail);
  }
};

/// Another node with a replica, whose log ends at this entry. Tells the test who is asked to claim.
caf::behavior member_node(caf::event_based_actor* self, const caf::actor& test,
                          const member_record& who, const log_position& last) {
  return {[](atom::leads, const std::string&, const std::vector<led_partition>&) {},
          [](atom::changed, partition_id) {},
          [](atom::follow, const follow_request&) -> caf::result<following> {
            return to_error({ec::partition_offline, "it does not follow yet"});
          },
          [who, last](atom::log_end, partition_id) {
            return replica_end{waybill::name_of(who), last};
          },
          [self, test](atom::claim, partition_id, epoch now) {
            self->send(test, atom::claim_v, now);
            return done{};
          }};
}

} // namespace

TEST_CASE("how many partitions each node leads is known without a look at all of them") {
  const auto number = [](std::uint32_t each) { return partition_id{topic_id{77}, each}; };
  led_partitions all;
  CHECK(all.count_of("node-1") == 0);
  all.insert_or_assign(number(0), {"node-1", epoch{1}, {}});
  all.insert_or_assign(number(1), {"node-1", epoch{1}, {}});
  all.insert_or_assign(number(1), {"node-2", epoch{2}, {}});
  CHECK(all.find(number(1))->second.leading == epoch{2});
  CHECK(all.count_of("node-1") == 1);
  CHECK(all.count_of("node-2") == 1);
  all.erase(number(1));
  all.erase(number(1));
  CHECK(all.count_of("node-2") == 0);
  CHECK_FALSE(all.contains(number(1)));
}

TEST_CASE("partitions lead also while their supervisor has not got its role yet") {
  scene s;
  caf::scoped_actor asker{s.system};
  const auto supervisor = s.start_supervisor();
  asker->request(supervisor, patience, atom::open_v)
      .receive([](done) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });
  asker
      ->request(supervisor, patience, atom::create_v, std::string{"orders"},
                topic_wish{.partitions = 2})
      .receive([](done) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });
  asker->request(supervisor, patience, atom::list_v)
      .receive(
          [](const topic_list& topics) {
            REQUIRE(topics.size() == 1);
            for (const auto& each : topics.front()->partitions)
              CHECK(each.leader);
          },
          [](const caf::error& e) { FAIL(to_failure(e).detail); });
  asker->send_exit(supervisor, caf::exit_reason::user_shutdown);
}

TEST_CASE(
    "a copy of a topic that the coordinator does not know is kept, and an alarm tells of it") {
  const partition_id stranger{topic_id{77}, 0};
  scene s{{stranger}};
  caf::scoped_actor asker{s.system};
  const auto supervisor = s.start_supervisor();
  asker->request(supervisor, patience, atom::open_v)
      .receive([](done) {}, [](const caf::error& e) { FAIL(to_failure(e).detail); });
  asker->request(supervisor, patience, atom::list_v)
      .receive([](const topic_list& topics) { CHECK(topics.empty()); },
               [](const caf::error& e) { FAIL(to_failure(e).detail); });
  const auto desk = find_role<alarm_desk_actor>(s.system, role::alarm_desk);
  asker->request(desk, patience, atom::list_v)
      .receive(
          [](const std::vector<alarm_report>& raised) {
            REQUIRE(raised.size() == 1);
            CHECK(raised.front().name == "unknown-copy");
            CHECK(raised.front().subject == "77");
            CHECK(raised.front().level == alarm_level::critical);
          },
          [](const caf::error& e) { FAIL(to_failure(e).detail); });
  asker->send_exit(supervisor, caf::exit_reason::user_shutdown);
  asker->wait_for(supervisor);
  CHECK(s.node->data->recovered().contains(stranger));
}

TEST_CASE("a member claims for a silent leader also with a replica that is no member yet") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{100}, leader, {leader, here}, {"node-1", "node-2", "node-3"}};
  s.asker
      ->request(
          s.coordinator, patience, atom::announce_v, node_key("node-2"),
          to_text(node_record{.process = leader.process, .actors = {}, .clients = {}, .rack = {}}))
      .receive([](done) {}, s.fail);
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.has_followed(supervisor);
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-3", process_id{3}, peer_news::state::up,
                          caf::actor_cast<peer_actor>(s.asker)});
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", leader.process, peer_news::state::lost, {}});
  const auto now = s.after_claim();
  CHECK(now.leader.node == "node-1");
  CHECK(now.in_sync.size() == 2); // commits wait for the third replica
}

TEST_CASE("people are told which nodes to start when nobody can lead a partition") {
  const member_record first{"node-2", copy_id{8}, process_id{2}};
  const member_record second{"node-3", copy_id{9}, process_id{3}};
  replica_scene s{milliseconds{100}, first, {first, second}, {"node-2", "node-3", "node-1"}};
  s.announce({"node-1"});
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.opens(supervisor, 1);
  const auto desk = find_role<alarm_desk_actor>(s.system, role::alarm_desk);
  const auto too_late = std::chrono::steady_clock::now() + patience;
  std::string told;
  while (told.empty()) {
    REQUIRE(std::chrono::steady_clock::now() < too_late);
    s.asker->request(desk, patience, atom::list_v)
        .receive(
            [&](const std::vector<alarm_report>& raised) {
              for (const auto& each : raised)
                if (each.name == "partition-offline")
                  told = each.detail;
            },
            s.fail);
  }
  CHECK(told.ends_with("start node node-2 or node node-3"));
}

TEST_CASE("a node counts its copies by whether they have a leader") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{patience}, leader, {leader, here}, {"node-2", "node-1"}};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  const auto& figures = *s.node->figures;
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.has_followed(supervisor);
  CHECK(figures.following.load() == 1);
  CHECK(figures.offline.load() == 0);
  s.asker->send(supervisor, atom::leads_v, std::string{"node-2"},
                std::vector<led_partition>{{s.orders, epoch{5}, nullptr}});
  s.asker->request(supervisor, patience, atom::list_v).receive([](const topic_list&) {}, s.fail);
  CHECK(figures.following.load() == 0);
  CHECK(figures.offline.load() == 1);
}

// Its news come on two ways: what it leads from itself, and that its old line has ended from this
// node's links, which may be busy.
TEST_CASE("a node that connects anew is known to lead, also when its old line ends late") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{patience}, leader, {leader, here}, {"node-2", "node-1"}};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  const auto& figures = *s.node->figures;
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.has_followed(supervisor);
  const auto other = caf::actor_cast<peer_actor>(s.asker);
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", leader.process, peer_news::state::lost, {}});
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", leader.process, peer_news::state::up, other});
  s.asker->request(supervisor, patience, atom::list_v).receive([](const topic_list&) {}, s.fail);
  CHECK(figures.following.load() == 1);
  CHECK(figures.offline.load() == 0);
}

TEST_CASE("a leader that was started again claims only if no member has more than its disk") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record other{"node-2", copy_id{8}, process_id{2}};
  const bool has_more = GENERATE(true, false);
  const bool comes_late = GENERATE(true, false); // later than anybody waits for an answer
  const auto timeout = comes_late ? milliseconds{200} : milliseconds{patience};
  replica_scene s{timeout, here, {here, other}, {"node-1", "node-2"}};
  const auto member =
      s.system.spawn(member_node, caf::actor{s.asker}, other,
                     has_more ? log_position{log_index{100}, epoch{5}, {}} : log_position{});
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  if (comes_late)
    s.asker->receive([](atom::claim, epoch) { FAIL("there is nobody to ask yet"); },
                     caf::after(3 * timeout) >> [] {});
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", other.process, peer_news::state::up,
                          caf::actor_cast<peer_actor>(member)});
  if (has_more) {
    s.asker->receive([](atom::claim, epoch now) { CHECK(now == epoch{5}); },
                     caf::after(patience) >> [] { FAIL("nobody was asked to claim"); });
    s.asker->request(s.coordinator, patience, atom::get_v, partition_key(s.orders))
        .receive(
            [](const versioned_record& now) {
              CHECK(parse_partition_record(now.value)->current == epoch{5});
            },
            s.fail);
  } else {
    CHECK(s.after_claim().leader.node == "node-1");
  }
  caf::anon_send_exit(member, caf::exit_reason::user_shutdown);
}

TEST_CASE("a member asks the others first when the record may be back from a backup") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  const member_record third{"node-3", copy_id{9}, process_id{3}};
  const bool has_more = GENERATE(true, false);
  replica_scene s{milliseconds{200}, leader, {leader, here, third}, {"node-2", "node-1", "node-3"}};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.has_followed(supervisor);
  s.asker->send(supervisor, atom::session_v, coordinator_session::up);
  s.tells_what_is_committed([] {
    return to_error({ec::partition_offline, "it is being written back"});
  });
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-3", third.process, peer_news::state::up,
                          caf::actor_cast<peer_actor>(s.asker)});
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", leader.process, peer_news::state::gone, {}});
  const log_position last = has_more ? log_position{log_index{100}, epoch{5}, {}} : log_position{};
  for (int asked = 0; asked < 3 && (has_more || asked == 0); ++asked)
    s.asker->receive(
        [&](atom::log_end, partition_id) {
          return replica_end{name_of(third), last};
        },
        caf::after(patience) >> [] { FAIL("nobody asks where its log ends"); });
  if (has_more)
    CHECK(parse_partition_record(s.read(partition_key(s.orders)).value)->current == epoch{5});
  else
    CHECK(s.after_claim().leader.node == "node-1");
}

TEST_CASE("a member leads although it lost the coordinator together with its leader") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  const member_record third{"node-3", copy_id{9}, process_id{3}}; // catches up, and is no member
  replica_scene s{milliseconds{200}, leader, {leader, here}, {"node-2", "node-1", "node-3"}};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.has_followed(supervisor);
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-3", third.process, peer_news::state::up,
                          caf::actor_cast<peer_actor>(s.asker)});
  s.asker->send(supervisor, atom::session_v, coordinator_session::up);
  s.tells_what_is_committed([] { return to_error({ec::partition_offline, "its machine dies"}); });
  s.asker->send(supervisor, atom::peer_v,
                peer_news{"node-2", leader.process, peer_news::state::gone, {}});
  s.asker->receive(
      [&](atom::log_end, partition_id) {
        return replica_end{name_of(third), {}};
      },
      caf::after(patience) >> [] { FAIL("nobody asks where its log ends"); });
  CHECK(s.after_claim().leader.node == "node-1");
}

TEST_CASE("a topic's replicas become as many as are asked for, and never fewer than confirm") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{patience}, leader, {leader, here}, {"node-2", "node-1"}};
  s.announce({"node-1", "node-2", "node-3"});
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.opens(supervisor, 3);
  const auto ask_for = [&](std::uint32_t replicas) {
    failure why{ec::none, {}};
    s.asker
        ->request(supervisor, patience, atom::retain_v, std::string{"orders"},
                  topic_update{.replicas = replicas})
        .receive([](done) {}, [&](const caf::error& e) { why = to_failure(e); });
    return why;
  };
  const auto replicas = [&] {
    return parse_partition_record(s.await(partition_key(s.orders)))->replicas;
  };
  CHECK(ask_for(3).code == ec::none);
  CHECK(replicas() == std::vector<std::string>{"node-2", "node-1", "node-3"});
  CHECK(parse_topic_record(s.await(topic_key("orders")))->replicas == 3);
  CHECK(ask_for(4).code == ec::limit_reached);
  const auto too_few = ask_for(1);
  CHECK(too_few.code == ec::bad_argument);
  CHECK_THAT(too_few.detail, Catch::Contains("it needs at least that many, not 1"));
  CHECK(ask_for(2).code == ec::none);
  CHECK(replicas() == std::vector<std::string>{"node-2", "node-1"});
}

TEST_CASE("a topic of before that loses a replica remembers how many it had") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{patience}, leader, {leader, here}, {"node-2", "node-1", "node-3"}};
  s.announce({"node-1", "node-2", "node-3"});
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.opens(supervisor, 3);
  REQUIRE(parse_topic_record(s.await(topic_key("orders")))->replicas == 0);
  s.asker->request(supervisor, patience, atom::move_v, move_wish{"orders", 0, {"node-2", "node-1"}})
      .receive([](done) {}, s.fail);
  CHECK(parse_partition_record(s.await(partition_key(s.orders)))->replicas.size() == 2);
  CHECK(parse_topic_record(s.await(topic_key("orders")))->replicas == 3);
}

TEST_CASE("a topic is made while a node is away, which gets its replicas when it is back") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record leader{"node-2", copy_id{8}, process_id{2}};
  const bool is_awaited = GENERATE(true, false);
  replica_scene s{milliseconds{patience},
                  leader,
                  {leader, here},
                  is_awaited ? std::vector<std::string>{"node-2", "node-1", "node-3"}
                             : std::vector<std::string>{"node-2", "node-1"}};
  s.announce({"node-1", "node-2"});
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.opens(supervisor, 2);
  s.has_followed(supervisor); // it has read who has replicas
  const topic_wish wish{.replicas = 3, .min_in_sync = 2};
  if (!is_awaited) {
    s.asker->request(supervisor, patience, atom::create_v, std::string{"fresh"}, wish)
        .receive([](done) { FAIL("there is nobody who could have the third"); },
                 [](const caf::error& e) { CHECK(to_failure(e).code == ec::limit_reached); });
    return;
  }
  s.asker->send(supervisor, atom::create_v, std::string{"fresh"}, wish);
  const auto made = parse_topic_record(s.await(topic_key("fresh")));
  CHECK(made->replicas == 3);
  const auto replicas = parse_partition_record(s.await(partition_key({made->id, 0})))->replicas;
  REQUIRE(replicas.size() == 3);
  CHECK(replicas.back() == "node-3"); // who is there begins to lead
}

// ---- Records that the coordinator has lost

TEST_CASE("what the coordinator has lost is written back by who leads it, in a later epoch") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  const auto before = s.after_claim();
  s.lose(partition_key(s.orders));
  s.lose(topic_key("orders"));
  s.asker->send(supervisor, atom::session_v, coordinator_session::up);
  const auto after = s.after_claim(before.current);
  CHECK(after.leader.node == "node-1");
  CHECK(after.in_sync.size() == 1);
  versioned_record topic;
  while (topic.version == 0)
    topic = s.read(topic_key("orders"));
  CHECK(parse_topic_record(topic.value)->id == s.orders.topic);
}

TEST_CASE("a copy ends whose topic was deleted, though its node has heard of nothing but the end") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  (void)s.after_claim();
  s.write(deleted_key(s.orders.topic), "orders");
  s.lose(partition_key(s.orders));
  s.lose(topic_key("orders"));
  const auto end = std::chrono::steady_clock::now() + patience;
  while (s.node->data->current(s.orders) && std::chrono::steady_clock::now() < end)
    std::this_thread::yield();
  CHECK_FALSE(s.node->data->current(s.orders));
  CHECK(s.read(topic_key("orders")).version == 0);
}

TEST_CASE("only the record of a deletion tells a courier that its target is deleted") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  const auto outcome_for = [&](topic_id id) {
    auto code = ec::none;
    s.asker->request(supervisor, patience, atom::resolve_v, exact_topic{id})
        .receive([](const topic_ptr&) {},
                 [&](const caf::error& why) { code = to_failure(why).code; });
    return code;
  };
  CHECK(outcome_for(s.orders.topic) == ec::none);
  CHECK(outcome_for(topic_id{78}) == ec::partition_offline);
  s.write(deleted_key(topic_id{78}), "bills");
  CHECK(outcome_for(topic_id{78}) == ec::unknown_topic);
}

TEST_CASE("a node finishes a move to the trash that another has left unfinished") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const auto in_trash = trash_topic_name(s.orders.topic);
  auto record = *parse_topic_record(s.read(topic_key("orders")).value);
  record.deletion = topic_deletion{.name = "orders", .at = s.node->started};
  record.next_name = in_trash;
  s.lose(topic_key("orders"));
  s.write(topic_key("orders"), to_text(record));
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  const auto end = std::chrono::steady_clock::now() + patience;
  while (s.read(topic_key("orders")).version != 0 && std::chrono::steady_clock::now() < end)
    std::this_thread::yield();
  CHECK(s.read(topic_key("orders")).version == 0);
  const auto moved = parse_topic_record(s.read(topic_key(in_trash)).value);
  REQUIRE(moved);
  CHECK(moved->renames == 1);
  CHECK(s.node->data->current(s.orders));
}

TEST_CASE("a member does not claim by a record that is older than its promise, until a person says "
          "so") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const auto writer = find_role<storage_writer_actor>(s.system, role::storage_writer);
  s.asker->request(writer, patience, atom::promise_v, s.orders, epoch{9})
      .receive([](const recovered_ptr&) {}, s.fail);
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  stray_copies strays;
  while (strays.copies.empty())
    s.asker->request(supervisor, patience, atom::adopt_v)
        .receive([&](const stray_copies& now) { strays = now; }, s.fail);
  CHECK(strays.copies.front().promised == epoch{9});
  CHECK(parse_partition_record(s.read(partition_key(s.orders)).value)->current == epoch{5});
  s.asker->request(supervisor, patience, atom::adopt_v, adopt_wish{})
      .receive(
          [](const adoption_ptr& told) {
            REQUIRE(told->topics.size() == 1);
            CHECK(told->topics.front().hindrance.empty());
          },
          s.fail);
  CHECK(s.after_claim(epoch{9}).leader.node == "node-1");
}

TEST_CASE("a copy that others have replaced ends, unless they may lack what it has") {
  const member_record other{"node-2", copy_id{8}, process_id{2}};
  const bool is_old = GENERATE(false, true); // the record, from before the copy's promise
  const bool is_forced = GENERATE(false, true);
  replica_scene s{milliseconds{1'000}, other, {other}, {"node-2"}, 1};
  if (is_forced)
    s.asker
        ->request(s.coordinator, patience, atom::put_v, partition_key(s.orders), std::uint64_t{1},
                  to_text(partition_record{.current = epoch{5},
                                           .leader = other,
                                           .in_sync = {other},
                                           .replicas = {"node-2"},
                                           .committed = {},
                                           .forced = epoch{5}}))
        .receive([](const versioned_record&) {}, s.fail);
  const auto version = s.read(partition_key(s.orders)).version;
  const auto writer = find_role<storage_writer_actor>(s.system, role::storage_writer);
  s.asker->request(writer, patience, atom::promise_v, s.orders, epoch{is_old ? 9u : 5u})
      .receive([](const recovered_ptr&) {}, s.fail);
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  if (!is_old && !is_forced) {
    const auto end = std::chrono::steady_clock::now() + patience;
    while (s.node->data->current(s.orders) && std::chrono::steady_clock::now() < end)
      std::this_thread::yield();
    CHECK_FALSE(s.node->data->current(s.orders));
    return;
  }
  for (int round = 0; round < 3; ++round) { // it has read the record, and would have ended the copy
    s.asker->send(supervisor, atom::changed_v, s.orders);
    s.asker->request(supervisor, patience, atom::adopt_v)
        .receive([](const stray_copies& now) { CHECK(now.copies.size() == 1); }, s.fail);
    CHECK(s.read(partition_key(s.orders)).version == version);
  }
  CHECK(s.node->data->current(s.orders));
}

TEST_CASE("what another node remembers as deleted is not taken in again: its copies end") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  s.lose(partition_key(s.orders));
  s.lose(topic_key("orders"));
  const known_topic deleted{"orders", {.id = s.orders.topic, .partitions = 1, .deleted = true}, 1};
  const auto other = s.system.spawn([text = to_text(deleted)]() -> caf::behavior {
    return {[](atom::leads, const std::string&, const std::vector<led_partition>&) {},
            [text](atom::adopt) {
              return stray_copies{{}, {text}};
            }};
  });
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.asker->send(
      supervisor, atom::peer_v,
      peer_news{"node-2", process_id{2}, peer_news::state::up, caf::actor_cast<peer_actor>(other)});
  s.asker->request(supervisor, patience, atom::adopt_v, adopt_wish{})
      .receive(
          [](const adoption_ptr& told) {
            REQUIRE(told->topics.size() == 1);
            CHECK(told->topics.front().was_deleted);
          },
          s.fail);
  const auto end = std::chrono::steady_clock::now() + patience;
  while (s.node->data->current(s.orders) && std::chrono::steady_clock::now() < end)
    std::this_thread::yield();
  CHECK_FALSE(s.node->data->current(s.orders));
  caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
}

TEST_CASE("an adoption heeds the leaders and replicas that another node has not given up") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const bool is_served = GENERATE(false, true);
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  s.lose(partition_key(s.orders));
  s.lose(topic_key("orders"));
  const known_topic orders{"orders", {.id = s.orders.topic, .partitions = 1}, 2};
  stray_copies report{{}, {to_text(orders)}};
  if (is_served)
    report.served = {s.orders};
  else
    report.leaderless = {{s.orders, copy_id{8}, {log_index{50}, epoch{5}, {}}, {}, epoch{5}, ""}};
  const auto other = s.system.spawn([report]() -> caf::behavior {
    return {[](atom::leads, const std::string&, const std::vector<led_partition>&) {},
            [report](atom::adopt) { return stray_copies{report}; }};
  });
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  s.asker->send(
      supervisor, atom::peer_v,
      peer_news{"node-2", process_id{2}, peer_news::state::up, caf::actor_cast<peer_actor>(other)});
  s.asker->request(supervisor, patience, atom::adopt_v, adopt_wish{})
      .receive([](const adoption_ptr&) {}, s.fail);
  const auto written = s.read(partition_key(s.orders));
  if (is_served)
    CHECK(written.version == 0);
  else
    CHECK(parse_partition_record(written.value)->leader.node == "node-2");
  caf::anon_send_exit(other, caf::exit_reason::user_shutdown);
}

TEST_CASE("a node reports its replica as leaderless until it knows a leader") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  const member_record there{"node-2", copy_id{8}, process_id{2}};
  replica_scene s{milliseconds{1'000}, there, {there}, {"node-2", "node-1"}, 1};
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  stray_copies report;
  const auto ask = [&] {
    s.asker->request(supervisor, patience, atom::adopt_v)
        .receive([&](const stray_copies& now) { report = now; }, s.fail);
  };
  const auto end = std::chrono::steady_clock::now() + patience;
  while (report.leaderless.empty() && std::chrono::steady_clock::now() < end)
    ask();
  REQUIRE(report.leaderless.size() == 1);
  CHECK(report.leaderless.front().copy == here.copy);
  CHECK(report.served.empty());
  const led_partition led{s.orders, epoch{5}, caf::actor_cast<caf::strong_actor_ptr>(s.asker)};
  s.asker->send(supervisor, atom::leads_v, there.node, std::vector{led});
  ask();
  CHECK(report.leaderless.empty());
  CHECK(report.served == std::vector{s.orders});
}

TEST_CASE(
    "a copy of which no record is left is taken in again with its topic's name and settings") {
  const member_record here{"node-1", copy_id{7}, process_id{9}};
  replica_scene s{milliseconds{1'000}, here, {here}, {"node-1"}, 1};
  const topic_record record{
      .id = s.orders.topic, .partitions = 1, .retention = {.keep = milliseconds{5'000}}};
  const auto writer = find_role<storage_writer_actor>(s.system, role::storage_writer);
  s.asker
      ->request(writer, patience, atom::record_v,
                record_list{{known_topic_key(record.id),
                             to_text(known_topic{"bills", record, 1, {"node-1", "node-7"}})}})
      .receive([](done) {}, s.fail);
  s.lose(partition_key(s.orders));
  s.lose(topic_key("orders"));
  const auto supervisor = s.start_supervisor();
  const scope_of supervisor_lives{supervisor};
  s.asker->request(supervisor, patience, atom::open_v).receive([](done) {}, s.fail);
  std::uint64_t shown = 0;
  s.asker->request(supervisor, patience, atom::adopt_v, adopt_wish{.only_tells = true})
      .receive(
          [&](const adoption_ptr& told) {
            REQUIRE(told->topics.size() == 1);
            CHECK(told->topics.front().name == "bills");
            CHECK_FALSE(told->topics.front().partitions.front().may_lack);
            CHECK(told->silent == std::vector<std::string>{"node-7"}); // no record names it
            shown = told->plan;
          },
          s.fail);
  const auto adopt = [&](std::uint64_t what) {
    bool is_other = false;
    s.asker->request(supervisor, patience, atom::adopt_v, adopt_wish{.shown = what})
        .receive([&](const adoption_ptr& told) { is_other = told->is_other; }, s.fail);
    return !is_other;
  };
  CHECK_FALSE(adopt(shown + 1)); // a person has seen something else
  CHECK(s.read(topic_key("bills")).version == 0);
  CHECK(adopt(shown));
  CHECK(s.after_claim().leader.copy == here.copy);
  CHECK(parse_topic_record(s.read(topic_key("bills")).value)->retention.keep ==
        milliseconds{5'000});
}
