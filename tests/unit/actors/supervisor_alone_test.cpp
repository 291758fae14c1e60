// A partition supervisor with its own children. The disk, the coordinator and the leader's node are
// dummies.
#include "actors/partition/partition_supervisor.hpp"
#include "actors/rules/replication/leader_log.hpp"
#include "tests/unit/actors/alone.hpp"

namespace waybill::test::alone {
namespace {

constexpr epoch recorded_epoch{5};

/// The other node and its leader, which has committed one entry. `open` makes it call the replica.
struct leading_node : dummy {
  explicit leading_node(stage& on) {
    spawn<caf::reacts_to<atom::open, peer_actor>,
          caf::reacts_to<atom::leads, std::string, std::vector<led_partition>>,
          caf::reacts_to<atom::stored, replica_answer>, caf::reacts_to<atom::mark, replica_mark>,
          caf::replies_to<atom::session>::with<log_index>>(on.system, [this](auto self) {
      return std::tuple{
          [this, self](atom::open, const peer_actor& replica) {
            self->request(
                    replica, caf::infinite, atom::follow_v,
                    follow_request{orders, recorded_epoch, there.node, as<caf::strong_actor_ptr>()})
                .then([](const following& how) { send_first_entry(how); });
          },
          [](atom::leads, const std::string&, const std::vector<led_partition>&) {},
          [this](atom::stored, const replica_answer& said) { stored = said.at.index; },
          [](atom::mark, const replica_mark&) {}, [](atom::session) { return log_index{1}; }};
    });
  }

  static void send_first_entry(const following& how) {
    leader_log log{orders, recorded_epoch, {}};
    const entries first{log.append(entry_kind::epoch_start, 0, {}, {})};
    caf::anon_send(caf::actor_cast<replica_follower_actor>(how.follower), atom::replicate_v,
                   replication{recorded_epoch, 1, {}, log_index{1}, 1, encode_entries(first)});
  }

  log_index stored;
};

/// An admin session. `create` makes it ask for a topic.
struct topic_creator : dummy {
  explicit topic_creator(stage& on) {
    spawn<caf::reacts_to<atom::create>>(on.system, [this](auto self) {
      return std::tuple{[this, self](atom::create) {
        self->request(supervisor, caf::infinite, atom::create_v, std::string{"returns"},
                      topic_wish{.replicas = 2})
            .then([this](done) { has_succeeded = true; });
      }};
    });
  }

  partition_supervisor_actor supervisor;
  bool has_succeeded = false;
};

/// A session. `resolve` makes it look the topic up.
struct topic_resolver : dummy {
  explicit topic_resolver(stage& on) {
    spawn<caf::reacts_to<atom::resolve, caf::actor>>(on.system, [this](auto self) {
      return std::tuple{[this, self](atom::resolve, const caf::actor& supervisor) {
        self->request(caf::actor_cast<partition_supervisor_actor>(supervisor), caf::infinite,
                      atom::resolve_v, std::string{"returns"})
            .then([this](const topic_ptr& topic) { found = topic->id; }, [](const caf::error&) {});
      }};
    });
  }

  topic_id found;
};

/// The node's replica is in sync, and has followed the other node's leader for a minute.
struct supervisor_stage : stage {
  supervisor_stage() {
    node->cluster.is_clustered = true;
    const partition_record record{
        recorded_epoch, there, {there, here}, {there.node, here.node}, {}};
    coordinator.records[partition_key(orders)] = {1, to_text(record)};
    coordinator.records[topic_key("orders")] = {
        1, to_text(topic_record{.id = orders.topic, .partitions = 1})};
    for (const auto& each : {here, there})
      coordinator.records[node_key(each.node)] = {1,
                                                  to_text(node_record{each.process, {}, {}, {}})};
    system.registry().put(role::metadata, coordinator.handle);
    supervisor = keep(spawn_partition_supervisor(system, node));
    hear(peer_state::up);
    send(other.handle, atom::open_v, caf::actor_cast<peer_actor>(supervisor));
    REQUIRE(other.stored == log_index{1});
    send(supervisor, atom::leads_v, there.node,
         std::vector<led_partition>{{orders, recorded_epoch, other.as<caf::strong_actor_ptr>()}});
    pass(std::chrono::minutes{1});
    REQUIRE(coordinator.proposed.empty());
    asked.clear();
  }

  void hear(peer_state now) {
    send(supervisor, atom::peer_v,
         peer_news{there.node, there.process, now,
                   now == peer_state::up ? other.as<peer_actor>() : peer_actor{}});
  }

  /// A link reports a node as lost after half of the session's time-out. This is the other half.
  [[nodiscard]] milliseconds rest_of_time_out() const { return node->cluster.session_timeout / 2; }

  writer_dummy& writer = add<writer_dummy>(role::storage_writer);
  reader_dummy& reader = add<reader_dummy>(role::storage_reader);
  coordinator_dummy& coordinator = add<coordinator_dummy>(role::coordinator);
  leading_node& other = add<leading_node>();
  partition_supervisor_actor supervisor;
};

} // namespace

TEST_CASE("a supervisor claims when a leader is silent for the session's time-out, not before") {
  supervisor_stage s;
  s.hear(peer_state::lost);
  s.pass(s.rest_of_time_out() - instant);
  s.send(s.supervisor, atom::open_v, orders); // it forces a look
  CHECK(s.coordinator.proposed.empty());
  s.pass(instant);
  const auto claim = s.coordinator.only_proposal();
  CHECK(claim.leader == here);
  CHECK(claim.current > recorded_epoch);
}

TEST_CASE("a supervisor does not claim from a leader that is heard again at the last moment") {
  supervisor_stage s;
  s.hear(peer_state::lost);
  s.pass(s.rest_of_time_out() - instant);
  s.hear(peer_state::up);
  s.pass(std::chrono::minutes{1});
  CHECK(s.asked.empty());
}

TEST_CASE("a supervisor claims at once when the leader's process is gone") {
  supervisor_stage s;
  s.hear(peer_state::gone);
  CHECK(s.coordinator.only_proposal().leader == here);
}

TEST_CASE("the promise on disk comes after the claim has won, and before the first entry") {
  supervisor_stage s;
  s.coordinator.holds = s.writer.holds = true;
  s.hear(peer_state::gone);
  s.pass(std::chrono::seconds{5});
  CHECK(s.asked == words{"put"});

  s.release(s.coordinator);
  s.pass(std::chrono::seconds{5});
  CHECK(s.asked == words{"put", "promise"});

  s.release(s.writer);
  CHECK(s.asked == words{"put", "promise", "append", "append"}); // the second begins history
  const auto claimed = s.coordinator.only_proposal().current;
  CHECK(s.node->data->promised(orders) == claimed);
  CHECK(s.node->data->current(orders)->last.written == claimed);
}

TEST_CASE("a topic's creation is answered if its leader is announced before its record") {
  supervisor_stage s;
  auto& creator = s.add<topic_creator>();
  creator.supervisor = s.supervisor;
  s.coordinator.holds = true;
  s.send(creator.handle, atom::create_v);
  s.send(s.coordinator.handle, atom::flush_v); // the partition's record; the topic's is held
  const auto topic = parse_topic_record(s.coordinator.proposed.back());
  REQUIRE(topic);
  const partition_id created{topic->id, 0};
  s.coordinator.records.erase(partition_key(created)); // the dummy disk has no second replica

  s.send(s.supervisor, atom::leads_v, there.node,
         std::vector<led_partition>{{created, epoch{1}, s.other.as<caf::strong_actor_ptr>()}});
  CHECK_FALSE(creator.has_succeeded);
  s.release(s.coordinator);
  CHECK(creator.has_succeeded);
}

TEST_CASE("the end of a deleted topic leaves a new topic of its name alone") {
  supervisor_stage s;
  const auto key = topic_key("returns");
  const auto tell = [&](const versioned_record& record) {
    s.send(s.supervisor, atom::changed_v, std::string{topic_prefix}, versioned_list{{key, record}});
  };
  const versioned_record deleted{
      1, to_text(topic_record{.id = topic_id{177}, .partitions = 1, .deleted = true})};
  const partition_id reused{topic_id{178}, 0};
  const versioned_record created{1, to_text(topic_record{.id = reused.topic, .partitions = 1})};
  s.coordinator.holds = true;

  SECTION("another node has removed the record, and created the new topic") {
    tell(deleted);
    s.coordinator.records[key] = created;
    s.release(s.coordinator);
    CHECK(s.coordinator.get(key).value == created.value);
  }
  SECTION("the news of the removal comes before the answer to it") {
    s.coordinator.records[key] = deleted;
    tell(deleted);
    s.send(s.coordinator.handle, atom::flush_v); // the deletion's evidence; the removal is held
    REQUIRE(s.coordinator.proposed == words{"returns", ""});
    tell({});
    tell(created);
    s.release(s.coordinator);
    auto& resolver = s.add<topic_resolver>();
    s.send(resolver.handle, atom::resolve_v, caf::actor_cast<caf::actor>(s.supervisor));
    CHECK(resolver.found == reused.topic);
  }
}

} // namespace waybill::test::alone
