// Consumers side by side at a whole node: those that work share what waits, and one that hangs
// takes nothing from the others.
#include "tests/node/limits_support.hpp"

#include <catch2/catch.hpp>

#include <atomic>
#include <latch>
#include <map>
#include <set>
#include <thread>

using namespace waybill;
using namespace waybill::test;

namespace {

/// `client::consume` with the library's defaults, on a thread of its own.
class worker {
public:
  worker(const std::string& server, std::function<void(const message&)> work)
      : client_{server, quiet()}, thread_{[this, work = std::move(work)] {
          client_.consume("orders", "billing", [&](const message& m) {
            work(m);
            ++done_;
          });
        }} {}
  ~worker() {
    client_.stop();
    thread_.join();
  }
  [[nodiscard]] int done() const { return done_; }

private:
  client client_;
  std::atomic<int> done_{0};
  std::thread thread_;
};

/// A lease of a second, and what fails comes again at once.
policy_change brisk() {
  policy_change policy;
  policy.lease = 1'000ms;
  policy.delay = 0ms;
  return policy;
}

/// Takes deliveries and answers none: what the node sees of a process that stands still.
struct hung_receiver final : wire::Receiver::Server {
  explicit hung_receiver(std::set<std::uint64_t>& t) : taken{t} {}
  kj::Promise<void> deliver(DeliverContext context) override {
    for (const auto chunk : context.getParams().getChunks())
      for (const auto each : chunk.getDeliveries())
        taken.insert(each.getOffset());
    return kj::NEVER_DONE;
  }
  kj::Promise<void> ended(EndedContext) override { return kj::READY_NOW; }
  std::set<std::uint64_t>& taken;
};

} // namespace

TEST_CASE("a second consumer finds work although the first came before it") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  house.send_at_once("orders", 300);
  const auto takes_a_while = [](const message&) { std::this_thread::sleep_for(10ms); };
  worker first{house.node().server(), takes_a_while};
  REQUIRE(comes_true(patience, [&] { return first.done() >= 20; }));
  worker second{house.node().server(), takes_a_while};
  CHECK(comes_true(patience, [&] { return first.done() + second.done() >= 300; }));
  CHECK(first.done() > 75);
  CHECK(second.done() > 75);
  house.finish();
}

TEST_CASE("what waits behind long work goes to a consumer that has none") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  house.send_at_once("orders", 10);
  std::latch over{1};
  std::atomic<int> begun{0};
  {
    worker first{house.node().server(), [&](const message&) {
                   ++begun;
                   over.wait();
                 }};
    REQUIRE(comes_true(patience, [&] { return begun == 1; }));
    worker second{house.node().server(), [](const message&) {}};
    CHECK(comes_true(patience, [&] { return second.done() == 9; }));
    over.count_down();
    CHECK(comes_true(patience, [&] { return first.done() == 1; }));
  }
  house.finish();
}

TEST_CASE("what is given back again and again costs its consumer no credit") {
  small_house house{{}};
  house.admin().create_topic("orders", 4);
  house.send("orders", 1);
  client c{house.node().server(), quiet()};
  auto from = c.subscribe("orders", "billing", {.credit_messages = 2});
  for (int i = 0; i < 10; ++i) {
    const auto m = from.next(patience);
    REQUIRE(m);
    from.give_back(*m);
  }
  house.send("orders", 20);
  for (int i = 0; i < 21; ++i) {
    const auto m = from.next(patience);
    REQUIRE(m);
    from.ack(*m);
  }
  from.close();
  house.finish();
}

TEST_CASE("giving back an expired delivery does not repeat the attempt that followed it") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  house.admin().set_group("orders", "billing", brisk());
  house.send("orders", 1);
  client c{house.node().server(), quiet()};
  auto from = c.subscribe("orders", "billing");
  const auto expired = from.next(patience);
  const auto retried = from.next(patience);
  REQUIRE((expired && retried));
  from.give_back(*expired);
  const auto next = from.next(patience);
  REQUIRE(next);
  CHECK(next->attempt() > retried->attempt());
  from.ack(*next);
  from.close();
  house.finish();
}

TEST_CASE("the contract refuses a subscription that is on request and exclusive") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  rpc_peer peer{house.port()};
  std::set<std::uint64_t> taken;
  auto request = peer.session().subscribeRequest();
  request.setTopic("orders");
  request.setGroup("billing");
  request.setCreditMessages(1);
  request.setCreditBytes(1 << 20);
  request.setReceiver(kj::heap<hung_receiver>(taken));
  request.setOnRequest(true);
  request.setExclusive(true);
  const auto answer = request.send().wait(peer.scope());
  REQUIRE(answer.getOutcome().isError());
  CHECK(answer.getOutcome().getError().getCode() == wire::ErrorCode::BAD_ARGUMENT);
}

TEST_CASE("a consumer that hangs gets nothing more once a lease has run out") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  house.admin().set_group("orders", "billing", brisk());
  rpc_peer hung{house.port()};
  std::set<std::uint64_t> taken;
  auto request = hung.session().subscribeRequest();
  request.setTopic("orders");
  request.setGroup("billing");
  request.setConsumer("hung");
  request.setCreditMessages(50);
  request.setCreditBytes(1 << 20);
  request.setReceiver(kj::heap<hung_receiver>(taken));
  const auto subscription = request.send().wait(hung.scope());
  REQUIRE(subscription.getOutcome().isOk());
  house.send_at_once("orders", 100);
  REQUIRE(hung.until(patience, [&] { return taken.size() > 0; }));

  std::atomic<int> late{0};
  worker alive{house.node().server(), [&](const message& m) { late += m.attempt() > 1; }};
  CHECK(comes_true(patience, [&] { return alive.done() == 100; })); // its own, after a lease
  const auto before = late.load();
  house.send_at_once("orders", 400);
  CHECK(comes_true(patience, [&] { return alive.done() == 500; }));
  CHECK(late == before);
  house.expect_alarm("consumer-silent");

  // As soon as it says anything, it takes part again.
  auto word = subscription.getOutcome().getOk().getSubscription().extendRequest();
  word.setPartition(0);
  CHECK(word.send().wait(hung.scope()).getOutcome().isOk());
  CHECK(comes_true(patience, [&] {
    for (const auto& each : house.admin().alarms().raised)
      if (each.name == "consumer-silent")
        return false;
    return true;
  }));
  house.finish();
}

TEST_CASE("a consumer that lives gets messages also after it let a lease run out") {
  small_house house{{}};
  house.admin().create_topic("orders", 1);
  house.admin().set_group("orders", "billing", brisk());
  house.send("orders", 1);
  rpc_peer peer{house.port()};
  peer_consumer from{peer, "orders", "billing"};
  from.await(3); // the same message, and nobody settles it
  CHECK(from.got().back().attempt == 3);
  CHECK(from.ack(0) == ec::none);
  from.close();
  house.finish();
}
