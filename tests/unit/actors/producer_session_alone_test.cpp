// A producer session alone. Its leaders and the partition supervisor are dummies.
#include "actors/session/producer_session.hpp"
#include "actors/topic_leaders.hpp"
#include "tests/unit/actors/alone.hpp"

namespace waybill::test::alone {
namespace {

/// A leader, as a producer session sees it.
struct confirming_leader : dummy {
  explicit confirming_leader(stage& on) {
    spawn<caf::replies_to<atom::open, std::string, std::uint64_t, bool, naming,
                          std::string>::with<opened_here>,
          caf::reacts_to<atom::publish, publisher_actor, publish_request>>(
        on.system, [this](auto self) {
          return std::tuple{
              [this, self](atom::open, const std::string&, std::uint64_t, bool, naming,
                           const std::string&) {
                ++openings;
                return answer<opened_here>(self, [] { return opened_here{}; });
              },
              [this](atom::publish, const publisher_actor& from, const publish_request& request) {
                batches.push_back(request.number.value);
                auto& receipt = receipts.emplace_back();
                receipt.question = request.question;
                receipt.first = message_offset{100 + request.number.value};
                in_turn([from, receipt] {
                  caf::anon_send(from, atom::published_v, publish_outcomes{receipt});
                });
              }};
        });
  }

  int openings = 0;
  numbers batches;
  publish_outcomes receipts;
};

/// Call 0 is the opening. Each batch has the number of its call.
struct producer_stage : stage {
  producer_stage() { directory.leaders = {&first}; }

  void open() {
    session = keep(spawn_producer_session(system, {node, port, call_id{0}, {"orders", "till", 1}}));
    run();
  }
  void publish(std::uint64_t call) {
    send(session, atom::publish_v, call_id{call}, std::uint32_t{0}, batch_number{call},
         batch_number{call - 1}, one_message());
  }

  directory_dummy& directory = add<directory_dummy>(role::partition_supervisor);
  confirming_leader& first = add<confirming_leader>();
  confirming_leader& second = add<confirming_leader>();
  std::shared_ptr<recording_port> port = std::make_shared<recording_port>();
  producer_session_actor session;
};

} // namespace

TEST_CASE("a producer session answers each call once and in order, and its closing last") {
  producer_stage s;
  s.open();
  s.first.holds = true;
  s.publish(1);
  s.publish(2);
  s.send(s.session, atom::published_v, publish_outcomes{s.first.receipts.at(0)});
  s.send(s.session, atom::close_v, call_id{3});
  s.pass(std::chrono::minutes{5});
  CHECK(s.first.batches == numbers{1, 2});
  CHECK(s.port->answered == numbers{0, 1});

  s.release(s.first); // the first receipt comes a second time
  CHECK(s.port->answered == numbers{0, 1, 2, 3});
  CHECK(s.port->answer_of<publish_outcome>(1).first.value == 101);
  CHECK(s.port->answer_of<publish_outcome>(2).first.value == 102);
  CHECK(std::holds_alternative<done>(s.port->answers.at(3)));
}

TEST_CASE("a producer session refuses open and new calls when its leader ends") {
  producer_stage s;
  s.open();
  s.first.holds = true;
  s.publish(1);
  s.publish(2);
  s.end(s.first);
  s.publish(3);
  s.send(s.session, atom::published_v, s.first.receipts); // late receipts answer nothing
  CHECK(s.port->answered == numbers{0, 1, 2, 3});
  CHECK(s.port->answer_of<failure>(1).code == ec::not_leader);
  CHECK(s.port->answer_of<failure>(2).code == ec::not_leader);
  CHECK(s.port->answer_of<failure>(3).code == ec::partition_offline);
}

TEST_CASE("a batch that is open when its topic is deleted may have been stored") {
  producer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.open();
  const auto why = stage::exit_reason(s.session);
  s.first.holds = GENERATE(false, true);
  s.publish(1);
  ++s.directory.topic.value;
  s.end(s.second);
  s.pass(look_up_again);
  CHECK(why->code == ec::unknown_topic);
  CHECK(why->effect == (s.first.holds ? request_effect::unknown : request_effect::not_applied));
}

TEST_CASE("a producer session looks for a lost leader at its interval, until it has one") {
  producer_stage s;
  s.open();
  s.directory.leaders = {nullptr};
  s.end(s.first);
  for (const int before : {1, 2, 3}) {
    if (before == 3)
      s.directory.leaders = {&s.second};
    s.pass(look_up_again - instant);
    CHECK(s.directory.look_ups == before);
    s.pass(instant);
    CHECK(s.directory.look_ups == before + 1);
  }
  s.publish(1);
  CHECK(s.port->answer_of<publish_outcome>(1).why.code == ec::none);
  CHECK(s.second.batches == numbers{1});
  CHECK(s.second.openings == 0); // the opening is in the log
  CHECK(s.timers_of(s.session.address()) == 0);
}

TEST_CASE("a producer opens without a silent partition after three seconds, and not before") {
  producer_stage s;
  s.directory.leaders = {&s.first, &s.second};
  s.second.holds = true;
  s.open();
  s.pass(std::chrono::seconds{3} - instant);
  CHECK(s.port->answered.empty());
  s.pass(instant);
  const auto opened = s.port->answer_of<producer_info>(0);
  CHECK(opened.partitions.at(0).why.code == ec::none);
  CHECK(opened.partitions.at(1).why.code == ec::not_leader);
  s.release(s.second);
  CHECK(s.port->answered == numbers{0});
}

} // namespace waybill::test::alone
