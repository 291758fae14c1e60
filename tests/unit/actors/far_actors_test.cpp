// Actors of two systems, and what goes between them handed over by hand: so a test sees each
// message, and may damage or lose it.
#include "actors/links/far_actors.hpp"
#include "actors/links/far_messages.hpp"
#include "actors/links/link_hub.hpp"
#include "tests/unit/actors/named_system.hpp"

#include <catch2/catch.hpp>

#include <condition_variable>
#include <deque>
#include <random>
#include <thread>

using namespace waybill;
using namespace waybill::test;

namespace {

std::string text_of(const link_message& what) {
  std::string text;
  while (text.size() < what.size())
    text += what.run(text.size());
  return text;
}

/// What comes to one side; it outlives the side, for actors that end say so.
struct inbox {
  void push(std::string message) {
    const std::lock_guard lock{guard};
    came.push_back(std::move(message));
    changed.notify_one();
  }
  void close() {
    const std::lock_guard lock{guard};
    is_closed = true;
    changed.notify_one();
  }
  /// None: it was closed.
  std::optional<std::string> next() {
    std::unique_lock lock{guard};
    changed.wait(lock, [this] { return is_closed || !came.empty(); });
    if (is_closed)
      return std::nullopt;
    auto first = std::move(came.front());
    came.pop_front();
    return first;
  }
  std::mutex guard;
  std::condition_variable changed;
  std::deque<std::string> came;
  bool is_closed = false;
};

struct told_words {
  std::mutex guard;
  std::vector<std::string> all;
};

/// One system, and the other's actors as it sees them. Messages that come are taken by one thread.
class side {
public:
  ~side() { stop(); }
  void meet(side& other, far_actors::options o = {}) {
    o.types = types_between_nodes(system);
    o.actors_max = o.actors_max ? o.actors_max : 1'000;
    o.message_bytes_max = 1u << 20;
    o.send = [to = other.inbox_](link_lane, link_message what) { to->push(text_of(what)); };
    o.refused = [to = refused_](std::string words) {
      const std::lock_guard lock{to->guard};
      to->all.push_back(std::move(words));
    };
    far = far_actors::make(system, far_actors::name_of(other.system), std::move(o));
    REQUIRE(far);
    taker_ = std::thread{[this] {
      while (!why)
        if (const auto next = inbox_->next())
          why = far->take(*next);
        else
          break;
      far->end();
    }};
  }
  void stop() {
    inbox_->close();
    if (taker_.joinable())
      taker_.join();
  }
  [[nodiscard]] std::vector<std::string> refused() {
    const std::lock_guard lock{refused_->guard};
    return refused_->all;
  }

  named_config config;
  caf::actor_system system{config};
  std::shared_ptr<far_actors> far;
  std::optional<std::string> why; ///< the line was cut; to be read after `stop`

private:
  const std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
  const std::shared_ptr<told_words> refused_ = std::make_shared<told_words>();
  std::thread taker_;
};

/// What a leader does with producers, no more.
using small_leader_actor =
    caf::typed_actor<caf::reacts_to<atom::publish, publisher_actor, publish_request>,
                     caf::replies_to<atom::describe>::with<partition_view>,
                     caf::reacts_to<atom::stop>>;

small_leader_actor::behavior_type small_leader(small_leader_actor::pointer self,
                                               const std::string& state) {
  return {
      [self](atom::publish, const publisher_actor& from, const publish_request& r) {
        publish_outcome told;
        told.question = r.question;
        told.why = {ec::number_reused, std::string{r.body.view()}};
        self->send(from, atom::published_v, publish_outcomes{told});
      },
      [state](atom::describe) {
        partition_view view;
        view.state = state;
        return view;
      },
      [self](atom::stop) { self->quit(); },
  };
}

/// What a question to a leader ends in; `none`: an answer.
ec describe(caf::scoped_actor& asker, const small_leader_actor& whom) {
  auto code = ec::none;
  asker->request(whom, link_patience, atom::describe_v)
      .receive([](const partition_view& view) { CHECK(view.state == "leading"); },
               [&code](const caf::error& why) { code = to_failure(why).code; });
  return code;
}

struct two_sides {
  two_sides() {
    near.meet(far);
    far.meet(near);
  }
  small_leader_actor give_leader() {
    const auto leader = near.system.spawn(small_leader, std::string{"leading"});
    near.far->give(caf::actor_cast<caf::strong_actor_ptr>(leader));
    return caf::actor_cast<small_leader_actor>(far.far->find(leader.id()));
  }
  ~two_sides() { stop(); }
  void stop() {
    near.stop();
    far.stop();
  }
  side near, far;
};

} // namespace

TEST_CASE("an actor that was given out answers, also with large messages, and its end is told") {
  two_sides all;
  const auto leader = all.give_leader();
  {
    caf::scoped_actor publisher{all.far.system};
    publisher->monitor(leader);
    CHECK(describe(publisher, leader) == ec::none);
    for (const std::size_t size : {0, 17, 4'095, 4'096, 300'000}) {
      publish_request request;
      request.question = size;
      request.body = shared_bytes{std::string(size, 'b')};
      publisher->send(leader, atom::publish_v,
                      caf::actor_cast<publisher_actor>(caf::actor{publisher}), request);
      publisher->receive(
          [&](atom::published, const publish_outcomes& told) {
            REQUIRE(told.size() == 1);
            CHECK(told.front().question == size);
            CHECK(told.front().why.detail == request.body.view());
          },
          caf::after(link_patience) >> [] { FAIL("no answer"); });
    }
    publisher->send(leader, atom::stop_v);
    publisher->receive([&](const caf::down_msg& down) { CHECK(down.source == leader.address()); },
                       caf::after(link_patience) >> [] { FAIL("nobody said that it has ended"); });
    CHECK(describe(publisher, leader) == ec::timed_out); // at once, and not after its link_patience
  }
  CHECK(all.near.refused().empty());
  CHECK(all.far.refused().empty());
  all.stop();
  CHECK_FALSE(all.near.why);
  CHECK_FALSE(all.far.why);
}

TEST_CASE("a value that is nearly all of a message is not copied, and a small one is") {
  two_sides all;
  publish_request sent, read;
  const bool is_large = GENERATE(true, false);
  sent.body = shared_bytes{std::string(is_large ? 100'000 : 10, 'b')};
  std::vector<char> bytes;
  REQUIRE_FALSE(caf::binary_serializer{all.near.system, bytes}(sent));
  const shared_bytes message{std::string{bytes.begin(), bytes.end()}};
  const auto text = message.view();
  caf::scoped_execution_unit context{&all.far.system};
  REQUIRE_FALSE(far_reader{&context, *all.far.far, text, message}(read));
  CHECK((read.body == sent.body));
  const auto* const at = read.body.view().data();
  CHECK((std::less<>{}(text.data(), at) && std::less<>{}(at, &text.back())) == is_large);
  CHECK(far_reader{&context, *all.far.far, text.substr(0, text.size() / 2), message}(read));
}

TEST_CASE("an actor that was never given out is reached neither by its number nor by a handle") {
  two_sides all;
  const auto leader = all.give_leader();
  const auto secret = all.near.system.spawn(small_leader, std::string{"leading"});
  const auto forged = caf::actor_cast<small_leader_actor>(all.far.far->find(secret.id()));
  caf::scoped_actor asker{all.far.system};
  CHECK(describe(asker, forged) == ec::timed_out);
  asker->send(leader, atom::publish_v, caf::actor_cast<publisher_actor>(forged), publish_request{});
  CHECK(describe(asker, leader) == ec::none); // it came behind that
  CHECK(all.near.refused().size() == 1);
  asker->send_exit(secret, caf::exit_reason::kill); // only so that it does not outlive the test
}

TEST_CASE("an exit message does not cross: the actor lives") {
  two_sides all;
  const auto leader = all.give_leader();
  caf::scoped_actor asker{all.far.system};
  asker->send_exit(leader, caf::exit_reason::kill);
  CHECK(describe(asker, leader) == ec::none);
  CHECK(all.near.refused().size() == 1);
}

TEST_CASE("a message that is too large is refused to who sends it, and nothing else is harmed") {
  two_sides all;
  const auto leader = all.give_leader();
  caf::scoped_actor asker{all.far.system};
  publish_request request;
  request.body = shared_bytes{std::string(2u << 20, 'b')};
  asker->send(leader, atom::publish_v, caf::actor_cast<publisher_actor>(caf::actor{asker}),
              request);
  CHECK(describe(asker, leader) == ec::none);
  REQUIRE(all.far.refused().size() == 1);
  CHECK(all.far.refused().front().find("links.message-bytes-max") != std::string::npos);
}

TEST_CASE("what is read for another node waits while much is on its way there") {
  std::atomic<std::uint64_t> waiting{0};
  side near, far;
  near.meet(far);
  far.meet(near, {.waiting = [&] { return waiting.load(); }, .waiting_bytes_max = 400});
  const auto leader = near.system.spawn(small_leader, std::string{"leading"});
  const auto here = caf::actor_cast<caf::strong_actor_ptr>(leader);
  near.far->give(here);
  const auto there = far.far->find(leader.id());
  auto first = room_on_line(there, 60);
  const auto second = room_on_line(there, 60);
  CHECK(first);
  CHECK(second);
  CHECK_FALSE(room_on_line(there, 1)); // the others have not sent theirs yet
  first.reset();
  CHECK(room_on_line(there, 1));
  waiting = 40;
  CHECK_FALSE(room_on_line(there, 1));
  CHECK(room_on_line(here, 1'000)); // within a node nothing waits for a line
  caf::anon_send(leader, atom::stop_v);
}

TEST_CASE("who makes too many of its actors known is cut off") {
  side near, far;
  near.meet(far, {.actors_max = 16});
  far.meet(near);
  const auto leader = near.system.spawn(small_leader, std::string{"leading"});
  near.far->give(caf::actor_cast<caf::strong_actor_ptr>(leader));
  const auto known = caf::actor_cast<small_leader_actor>(far.far->find(leader.id()));
  std::vector<std::unique_ptr<caf::scoped_actor>> askers;
  for (int i = 0; i < 17; ++i) {
    askers.push_back(std::make_unique<caf::scoped_actor>(far.system));
    (*askers.back())
        ->send(known, atom::publish_v, caf::actor_cast<publisher_actor>(caf::actor{*askers.back()}),
               publish_request{});
  }
  while (!near.far->has_ended())
    std::this_thread::yield();
  near.stop();
  far.stop();
  REQUIRE(near.why);
  CHECK(near.why->find("links.actors-max") != std::string::npos);
  caf::anon_send(leader, atom::stop_v);
}

TEST_CASE("every question is answered when the line breaks, wherever it does") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  for (int round = 0; round < 20; ++round) {
    two_sides all;
    const auto leader = all.give_leader();
    std::thread breaker{[&all, pause = random() % 2'000] {
      for (unsigned i = 0; i < pause; ++i)
        std::this_thread::yield();
      all.far.stop();
    }};
    caf::scoped_actor asker{all.far.system};
    asker->monitor(leader);
    while (describe(asker, leader) == ec::none) {
    }
    asker->receive([&](const caf::down_msg& down) { CHECK(down.source == leader.address()); },
                   caf::after(link_patience) >>
                       [] { FAIL("nobody said that it cannot be reached"); });
    breaker.join();
  }
}

TEST_CASE("an actor that outlives a line keeps nothing of it") {
  two_sides all;
  const auto leader = all.near.system.spawn(small_leader, std::string{"leading"});
  all.near.far->give(caf::actor_cast<caf::strong_actor_ptr>(leader));
  const auto known = caf::actor_cast<small_leader_actor>(all.far.far->find(leader.id()));
  {
    caf::scoped_actor asker{all.far.system};
    CHECK(describe(asker, known) == ec::none);
  }
  all.stop();
  const auto one = caf::actor_cast<caf::strong_actor_ptr>(leader);
  CHECK(one->get()->detach(all.near.far->watch()) == 0);
  caf::anon_send(leader, atom::stop_v);
}

TEST_CASE("damaged messages are refused, cut the line or are others, and the actors live") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  named_config near_config, far_config;
  caf::actor_system near{near_config}, far{far_config};
  const auto leader = near.spawn(small_leader, std::string{"leading"});
  std::vector<std::string> sent;
  const auto options = [&](auto send) {
    return far_actors::options{types_between_nodes(near), 1'000, 1u << 20, send,
                               [](std::string) {}};
  };
  const auto from = far_actors::make(
      far, far_actors::name_of(near),
      options([&](link_lane, link_message what) { sent.push_back(text_of(what)); }));
  {
    caf::scoped_actor asker{far};
    const auto known = caf::actor_cast<small_leader_actor>(from->find(leader.id()));
    publish_request request;
    request.producer = "somebody";
    request.body = shared_bytes{std::string(200, 'b')};
    asker->send(known, atom::publish_v, caf::actor_cast<publisher_actor>(caf::actor{asker}),
                request);
  }
  REQUIRE(sent.size() >= 2);
  for (int round = 0; round < 2'000; ++round) {
    const auto to =
        far_actors::make(near, far_actors::name_of(far), options([](link_lane, link_message) {}));
    to->give(caf::actor_cast<caf::strong_actor_ptr>(leader));
    for (auto bytes : sent) {
      if (round % 4 == 0)
        bytes.resize(random() % bytes.size());
      else
        for (int i = 0; i < 3; ++i)
          bytes[random() % bytes.size()] = static_cast<char>(random() % 2 ? random() : 0xff);
      static_cast<void>(to->take(bytes));
    }
    to->end();
  }
  from->end();
  caf::scoped_actor asker{near};
  CHECK(describe(asker, leader) == ec::none);
  asker->send(leader, atom::stop_v);
}
