// A consumer session alone. Its leaders and the partition supervisor are dummies.
#include "actors/rules/delivery/credit_shares.hpp"
#include "actors/session/consumer_session.hpp"
#include "actors/topic_leaders.hpp"
#include "tests/unit/actors/alone.hpp"

namespace waybill::test::alone {
namespace {

/// A leader, as a consumer session sees it. The test can hold joins and settlements back.
struct delivering_leader : dummy {
  explicit delivering_leader(stage& on) {
    spawn<caf::replies_to<atom::join, receiver_actor, join_request>::with<milliseconds>,
          caf::replies_to<atom::subscribe, receiver_actor, join_request>::with<join_result>,
          caf::replies_to<atom::credit, consumer_id, std::uint32_t, std::uint64_t>::with<done>,
          caf::replies_to<atom::leave, consumer_id, leaving>::with<done>,
          caf::replies_to<atom::take, consumer_id>::with<taken_message>,
          caf::reacts_to<atom::settle, settle_request>>(on.system, [this](auto self) {
      return std::tuple{
          [this, self](atom::join, const receiver_actor& who, const join_request& request) {
            enter(who, request);
            return answer<milliseconds>(self, [] { return milliseconds{30'000}; });
          },
          [this, self](atom::subscribe, const receiver_actor& who, const join_request& request) {
            enter(who, request);
            return answer<join_result>(self, [this] {
              return join_result{milliseconds{30'000}, age == milliseconds{0}, age};
            });
          },
          [this, self](atom::credit, consumer_id, std::uint32_t messages, std::uint64_t bytes) {
            credit = {messages, bytes};
            return answer<done>(self, [] { return done{}; });
          },
          [this](atom::leave, consumer_id, leaving) {
            ++leavings;
            return done{};
          },
          [this](atom::take, consumer_id) {
            ++takes;
            return taken_message{ready, 0, 0};
          },
          [this](atom::settle, const settle_request& request) {
            in_turn([this, question = request.question] {
              caf::anon_send(session, atom::settled_v,
                             settle_outcomes{{question, {ec::none, {}}, {}}});
            });
          }};
    });
  }

  void enter(const receiver_actor& who, const join_request& request) {
    session = who;
    joins.push_back(request);
    credit = {request.credit_messages, request.credit_bytes};
  }

  receiver_actor session;
  std::vector<join_request> joins;
  milliseconds age = std::chrono::hours{1}; ///< of the group; 0: the subscription creates it
  int leavings = 0, takes = 0;
  credit_share credit;                 ///< as last told
  std::optional<message_offset> ready; ///< what every take finds
};

std::vector<offset_range> only(std::uint64_t offset) {
  return {{message_offset{offset}, message_offset{offset + 1}}};
}

/// Call 0 is the subscription. Each ack has the number of its message.
struct consumer_stage : stage {
  static constexpr std::uint32_t credit = 10;

  consumer_stage() { directory.leaders = {&first}; }

  void subscribe() {
    session = keep(spawn_consumer_session(system, {node, port, call_id{0}, call, consumer_id{9}}));
    run();
  }
  void deliver(std::uint64_t offset) {
    send(session, atom::deliver_v,
         chunks{{0, one_message(), {}, {{message_offset{offset}, 0, 1, 8}}}});
  }
  std::optional<message_offset> take(std::uint64_t number) {
    send(session, atom::take_v, call_id{number});
    return port->answer_of<taken_message>(number).offset;
  }
  void ack(std::uint64_t offset) {
    send(session, atom::settle_v, call_id{offset}, std::uint32_t{0},
         settle_request{0, {}, settle_kind::ack, only(offset)});
  }

  directory_dummy& directory = add<directory_dummy>(role::partition_supervisor);
  delivering_leader& first = add<delivering_leader>();
  delivering_leader& second = add<delivering_leader>();
  std::shared_ptr<recording_port> port = std::make_shared<recording_port>();
  subscribe_call call{subscription_id{1}, "orders", "billing", "clerk", credit, 1u << 20};
  consumer_session_actor session;
};

} // namespace

TEST_CASE("an ack that is open when its topic is deleted may have been applied") {
  consumer_stage s;
  s.subscribe();
  const auto why = stage::exit_reason(s.session);
  s.deliver(1);
  s.first.holds = GENERATE(false, true);
  s.ack(1);
  s.send(s.session, atom::ended_v, std::uint32_t{0}, to_error({ec::unknown_topic, "deleted"}));
  CHECK(why->code == ec::unknown_topic);
  CHECK(why->effect == (s.first.holds ? request_effect::unknown : request_effect::not_applied));
}

TEST_CASE("a subscription that one leader refuses may have created its group at another") {
  consumer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.second.holds = true;
  s.subscribe();
  s.send(s.session, atom::ended_v, std::uint32_t{1}, to_error({ec::unknown_topic, "deleted"}));
  CHECK(s.port->answer_of<failure>(0).effect == request_effect::unknown);
}

TEST_CASE("a consumer session joins the next leader with all of its credit, after a pause") {
  consumer_stage s;
  s.subscribe();
  s.deliver(1);
  s.directory.leaders = {&s.second};
  s.end(s.first);
  CHECK(s.port->without_leases == numbers{0});
  s.pass(look_up_again - instant);
  CHECK(s.second.joins.empty());
  s.pass(instant);
  REQUIRE(s.second.joins.size() == 1);
  CHECK(s.second.joins.front().consumer == s.first.joins.at(0).consumer);
  CHECK(s.second.joins.front().credit_messages == consumer_stage::credit);
  CHECK(s.port->answered == numbers{0});
  s.pass(std::chrono::minutes{1});
  CHECK(s.directory.look_ups == 2);
  CHECK(s.timers_of(s.session.address()) == 0);
}

TEST_CASE("a consumer session asks the next leader for the lease that its client was told") {
  consumer_stage s;
  s.subscribe();
  s.directory.leaders = {&s.second};
  s.end(s.first);
  s.pass(look_up_again);
  CHECK(s.first.joins.at(0).lease_min == milliseconds{0});
  CHECK(s.second.joins.at(0).lease_min == milliseconds{30'000});
}

TEST_CASE("acks that were under way when their leader ended are answered as lost") {
  consumer_stage s;
  s.subscribe();
  s.first.holds = true;
  for (const std::uint64_t each : {1, 2}) {
    s.deliver(each);
    s.ack(each);
  }
  CHECK(s.port->answered == numbers{0});
  s.end(s.first);
  CHECK(s.port->answered == numbers{0, 1, 2});
  for (const std::uint64_t each : {1, 2})
    CHECK(s.port->answer_of<settle_outcome>(each).lost == only(each));
}

TEST_CASE("an ack that is under way when its client vanishes is answered all the same") {
  consumer_stage s;
  s.subscribe();
  s.first.holds = true;
  s.deliver(1);
  s.ack(1);
  s.send(s.session, atom::vanished_v);
  CHECK(s.first.leavings == 1);
  CHECK(s.port->answer_of<failure>(1).code == ec::timed_out);
}

TEST_CASE("a consumer session doubles its pause between vain look-ups, up to a second") {
  consumer_stage s;
  s.subscribe();
  s.directory.leaders = {nullptr};
  s.end(s.first);
  for (const int pause : {50, 100, 200, 400, 800, 1'000, 1'000}) {
    CAPTURE(pause);
    const auto before = s.directory.look_ups;
    s.pass(milliseconds{pause} - instant);
    CHECK(s.directory.look_ups == before);
    s.pass(instant);
    CHECK(s.directory.look_ups == before + 1);
  }
}

TEST_CASE("a subscription waits a second for a silent leader, and its deliveries wait with it") {
  consumer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.second.holds = true;
  s.subscribe();
  s.deliver(1);
  s.pass(std::chrono::seconds{1} - instant);
  CHECK(s.port->answered.empty());
  CHECK(s.port->delivered.empty());
  s.pass(instant);
  CHECK(s.port->answer_of<subscription_info>(0).partitions == 2);
  CHECK(s.port->delivered == numbers{1});
}

TEST_CASE("a subscription to a new group waits until a silent leader's link times out") {
  consumer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.first.age = milliseconds{GENERATE(0, 300)};
  s.second.holds = true;
  s.subscribe();
  s.pass(std::chrono::seconds{1});
  s.pass(s.node->cluster.session_timeout / 2 - s.first.age - instant);
  CHECK(s.port->answered.empty());
  s.pass(instant);
  CHECK(s.port->answer_of<subscription_info>(0).partitions == 2);
}

TEST_CASE("a subscription waits for a silent leader if its group is new in any partition") {
  consumer_stage s;
  auto& silent = s.add<delivering_leader>();
  s.directory.leaders = {&s.first, &s.second, &silent};
  const milliseconds age{GENERATE(0, 300)};
  (GENERATE(false, true) ? s.first : s.second).age = age;
  silent.holds = true;
  s.subscribe();
  s.pass(std::chrono::seconds{1});
  s.pass(s.node->cluster.session_timeout / 2 - age - instant);
  CHECK(s.port->answered.empty());
  s.pass(instant);
  CHECK(s.port->answer_of<subscription_info>(0).partitions == 3);
}

TEST_CASE("a subscription to a new group gives a lost leader's node a second to notice the loss") {
  consumer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.first.age = {};
  s.second.holds = true;
  s.subscribe();
  s.pass(milliseconds{900});
  s.directory.leaders = {&s.first, nullptr};
  s.end(s.second);
  s.pass(std::chrono::seconds{1} - instant);
  CHECK(s.port->answered.empty());
  s.pass(instant);
  CHECK(s.port->answer_of<subscription_info>(0).partitions == 2);
}

TEST_CASE("a consumer session answers its closing only after the acks before it") {
  consumer_stage s;
  s.subscribe();
  s.first.holds = true;
  s.deliver(1);
  s.ack(1);
  s.send(s.session, atom::close_v, call_id{2});
  s.pass(std::chrono::minutes{5});
  CHECK(s.first.leavings == 1);
  CHECK(s.port->answered == numbers{0});
  s.release(s.first);
  CHECK(s.port->answered == numbers{0, 1, 2});
  CHECK(s.port->answer_of<settle_outcome>(1).lost.empty());
}

TEST_CASE("takes ask the partitions in turn, and find nothing only if every leader says so") {
  consumer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.call.is_paused = true;
  s.subscribe();
  CHECK_FALSE(s.take(1).has_value());
  CHECK(s.first.takes == 1);
  CHECK(s.second.takes == 1);
  s.first.ready = message_offset{10};
  s.second.ready = message_offset{20};
  CHECK(s.take(2) == message_offset{10});
  CHECK(s.take(3) == message_offset{20});
  s.directory.leaders = {nullptr, &s.second};
  s.end(s.first);
  CHECK(s.take(4) == message_offset{20});
  s.second.ready.reset();
  s.send(s.session, atom::take_v, call_id{5});
  CHECK(s.port->answer_of<failure>(5).code == ec::not_leader);
  s.pass(std::chrono::minutes{1});
  CHECK(s.second.credit == credit_share{});
}

TEST_CASE("a leader that lives on keeps no memory of a session that has ended") {
  consumer_stage s;
  s.subscribe();
  s.send(s.session, atom::close_v, call_id{1});
  // All handles together count as one weak reference. A monitor would be another.
  CHECK(caf::actor_cast<caf::actor_control_block*>(s.session)->weak_refs == 1);
}

TEST_CASE("a pause is answered when the leader knows, and holds until the next credit") {
  consumer_stage s;
  s.call.is_sole = true;
  s.subscribe();
  CHECK(s.first.joins.at(0).is_sole);
  s.first.holds = true;
  s.send(s.session, atom::pause_v, call_id{1});
  CHECK(s.first.credit == credit_share{});
  CHECK(s.port->answered == numbers{0});
  s.release(s.first);
  CHECK(s.port->answered == numbers{0, 1});
  s.directory.leaders = {&s.second};
  s.end(s.first);
  s.pass(std::chrono::seconds{1});
  CHECK_FALSE(s.second.joins.at(0).is_sole);
  CHECK(s.second.credit == credit_share{});
  s.send(s.session, atom::credit_v, call_id{2}, std::uint32_t{3}, std::uint64_t{100});
  CHECK(s.second.credit == credit_share{3, 100});
}

} // namespace waybill::test::alone
