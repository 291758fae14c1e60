// The library's calls for transactions, tags, filters and broadcast, against a node.
#include "tests/node/hosted_node.hpp"

#include "net/client/client.hpp"

#include <catch2/catch.hpp>

#include <atomic>
#include <set>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

struct node_with_orders {
  fault_env env;
  hosted_node node{{.env = &env}};
  client depot = started();

  client started() {
    node.start();
    client made{node.server(), quiet()};
    made.create_topic("orders", 1);
    return made;
  }
};

std::string next_body(consumer& from) {
  const auto m = from.next(test::patience);
  REQUIRE(m);
  from.ack_and_wait(*m);
  return m->body();
}

ec code_thrown_by(const std::function<void()>& call) {
  try {
    call();
  } catch (const client_error& e) {
    return e.code();
  }
  return ec::none;
}

} // namespace

TEST_CASE_METHOD(node_with_orders,
                 "the first decision wins, and a commit that loses returns its message") {
  auto orders = depot.producer("orders");
  auto billing = depot.subscribe("orders", "billing");
  const auto lost = orders.prepare({"shop", "1"}, {.body = "lost"});
  const auto won = orders.prepare({"shop", "2"}, {.body = "won"});
  orders.send("plain");
  CHECK(next_body(billing) == "plain");

  depot.rollback(lost);
  try {
    orders.commit(lost);
    FAIL("a commit succeeded after a rollback");
  } catch (const decision_error& e) {
    CHECK(e.code() == ec::already_decided);
    CHECK(e.message.value().body == "lost");
  }
  auto forged = won;
  ++forged.entry.hash.low;
  CHECK_THROWS_AS(orders.rollback(forged), decision_error);
  forged.topic = "other";
  CHECK(code_thrown_by([&] { orders.commit(forged); }) == ec::bad_argument);
  CHECK(code_thrown_by([&] { orders.prepare({"shop", ""}, {}); }) == ec::bad_argument);
  CHECK(code_thrown_by([&] { orders.prepare({"shop", "3"}, {.delay = 1s}); }) == ec::bad_argument);

  orders.commit(won);
  orders.commit(won);
  CHECK(code_thrown_by([&] { depot.rollback(won); }) == ec::already_decided);
  CHECK(next_body(billing) == "won");
  CHECK(depot.audit("orders", 0).balances);
}

TEST_CASE_METHOD(node_with_orders,
                 "flush waits for the decisions that the callbacks of prepares make") {
  constexpr int count = 2'500; // more than one call takes
  std::atomic<int> decided = 0;
  const auto note = [&decided](const result<void>& r) { decided += r ? 1 : 0; };
  auto orders = depot.producer("orders", {.compression = compression::zstd});
  for (int i = 0; i < count; ++i) {
    if (i % 1'200 == 7)
      orders.send_async({.body = "plain"});
    orders.prepare_async({"shop", std::to_string(i)}, {.body = "prepared", .tag = "paid"},
                         [&, i](result<receipt> r, const outgoing_message&) {
                           if (r && i % 5 == 0)
                             orders.rollback_async(*r, note);
                           else if (r)
                             orders.commit_async(*r, note);
                         });
  }
  orders.flush();
  CHECK(decided == count);
  const auto books = depot.audit("orders", 0);
  CHECK(books.confirmed == count + 3);
  CHECK(books.transactions.committed == 2'000);
  CHECK(books.transactions.rolled_back == 500);
  CHECK(books.at.index.value < 200); // decisions share entries
}

TEST_CASE_METHOD(node_with_orders, "a decision waits for a node that is away, until its deadline") {
  auto orders = depot.producer("orders");
  auto hasty = depot.producer("orders", {.retry = {.delivery_timeout = 2s}});
  auto closed = depot.producer("orders");
  const auto prepared = orders.prepare({"shop", "1"}, {.body = "kept"});
  node.end();
  auto committing = orders.commit_async(prepared);
  auto abandoned = closed.rollback_async(prepared);
  closed.close(0ms);
  CHECK(code_thrown_by([&] { abandoned.get(); }) == ec::stopping);
  CHECK(code_thrown_by([&] { hasty.rollback(prepared); }) == ec::unreachable);
  node.start();
  committing.get();
  auto billing = depot.subscribe("orders", "billing");
  CHECK(next_body(billing) == "kept");
}

TEST_CASE_METHOD(node_with_orders, "a check-back decides only what its checker knows") {
  auto orders = depot.producer("orders");
  for (const auto* id : {"commit", "rollback", "throw"})
    orders.prepare_async({"shop", id}, {.body = id});
  for (int i = 0; i < 150; ++i) // more than a page
    orders.prepare_async({"shop", "unknown"}, {});
  orders.prepare({"other", "commit"}, {});
  const auto checker = [](const undecided& t) {
    if (t.id == "throw")
      throw std::runtime_error{"the database is away"};
    if (t.id == "unknown")
      return transaction_outcome::unknown;
    return t.id == "commit" ? transaction_outcome::commit : transaction_outcome::rollback;
  };
  CHECK(depot.check_back("orders", "shop", checker, {.older = 1h, .once = true}).unknown == 0);
  const auto counts = depot.check_back("orders", "shop", checker, {.older = 0s, .once = true});
  CHECK(std::tuple{counts.committed, counts.rolled_back, counts.unknown, counts.failed} ==
        std::tuple{1u, 1u, 150u, 1u});
  CHECK(depot.undecided("orders").size() == 152);

  int passes = 0;
  const auto third_time = [&](const undecided&) {
    if (++passes < 3)
      return transaction_outcome::unknown;
    depot.stop();
    return transaction_outcome::commit;
  };
  CHECK(depot.check_back("orders", "other", third_time, {.interval = 1ms, .older = 0s}).committed ==
        1);
  CHECK(depot.undecided("orders", {.group = "other"}).empty());
}

TEST_CASE_METHOD(node_with_orders,
                 "a consumer's filter becomes its group's, and no other replaces it") {
  auto paid = depot.subscribe("orders", "shipping", {.filter = tag_filter({"it's paid"})});
  auto orders = depot.producer("orders");
  orders.send({.headers = {{"tag", "it's paid"}}, .body = "replaced", .tag = "new"});
  orders.send({.body = "wanted", .tag = "it's paid"});
  const auto m = paid.next(test::patience);
  CHECK(m.value().body() == "wanted");
  CHECK(m.value().tag() == "it's paid");

  policy_change other;
  other.filter = tag_filter({"new"});
  CHECK(code_thrown_by([&] { depot.subscribe("orders", "shipping", {.filter = *other.filter}); }) ==
        ec::bad_argument);
  CHECK(code_thrown_by([&] { depot.ensure_group("orders", "shipping", other); }) ==
        ec::bad_argument);
  depot.set_group("orders", "shipping", other);
  CHECK(depot.list_groups("orders").at(0).policy.filter == other.filter);
}

TEST_CASE_METHOD(node_with_orders,
                 "each instance of a broadcast gets new messages, and learns of a gap") {
  auto orders = depot.producer("orders");
  orders.send("before");
  std::atomic<int> created = 0;
  const consume_options first{
      .broadcast = true, .instance = "a", .group_created = [&created](const auto&) { ++created; }};
  auto a = depot.subscribe("orders", "cache", first);
  auto b = depot.subscribe("orders", "cache", {.broadcast = true});
  CHECK_THROWS_WITH(depot.subscribe("orders", "cache", {.broadcast = true}),
                    Catch::Contains("--instance"));
  orders.send("after");
  CHECK(next_body(a) == "after");
  CHECK(next_body(b) == "after");
  std::set<std::string> names;
  for (const auto& each : depot.list_groups("orders")) {
    names.insert(each.name);
    CHECK(each.policy.expires == 1h);
  }
  CHECK(names == std::set<std::string>{"cache.a", broadcast_group("cache")});

  node.end();
  node.start();
  orders.send("restarted");
  CHECK(next_body(a) == "restarted");
  CHECK(created == 1);
  a.close();
  depot.delete_group("orders", "cache.a");
  a = depot.subscribe("orders", "cache", first);
  CHECK(created == 2);
}
