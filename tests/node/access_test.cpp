// Users at a whole node: what they are refused, and what ends when a grant goes.
#include "net/waybill.capnp.h"
#include "tests/node/hosted_node.hpp"

#include <capnp/dynamic.h>
#include <capnp/ez-rpc.h>
#include <catch2/catch.hpp>

#include <atomic>
#include <set>
#include <thread>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;
using Catch::Contains;

namespace {

constexpr milliseconds long_enough{30'000};
const std::string good_password = "a few words in a row";

/// A node with two topics, and its own system user.
struct closed_house {
  explicit closed_house(hosting how = {}) : node{with_env(std::move(how))} {
    node.start();
    owner.emplace(node.server(), quiet());
    for (const auto* topic : {"orders", "returns"})
      owner->create_topic(topic, 1);
  }
  hosting with_env(hosting how) {
    how.env = &env;
    how.flags.emplace_back("--net.login-timeout=5m"); // a busy machine hashes passwords slowly
    return how;
  }
  std::string token_of(const std::string& name, std::vector<std::string> grants) {
    return owner->add_user(name, {.grant = std::move(grants), .token = token_wish{"first"}}).token;
  }
  client with(std::string secret, std::string name = {}) {
    auto options = quiet();
    options.user = std::move(name);
    options.secret = std::move(secret);
    return client{node.server(), options};
  }
  client user(const std::string& name, std::vector<std::string> grants) {
    return with(token_of(name, std::move(grants)));
  }
  bool has_alarm(const std::string& name) {
    return std::ranges::count(owner->alarms().raised, name, &alarm_info::name) > 0;
  }
  /// The lines of the access log's topic, one behind the other.
  std::string logged() {
    std::string all;
    if (std::ranges::count(owner->list_topics(), "waybill.access", &topic_info::name) > 0)
      owner->browse("waybill.access", {}, [&all](const browsed_message& each) {
        all += each.body + "\n";
        return true;
      });
    return all;
  }

  fault_env env;
  hosted_node node;
  std::optional<client> owner;
};

capnp::RemotePromise<wire::Depot::LoginResults>
log_in(capnp::EzRpcClient& over, const std::string& user, const std::string& secret) {
  auto request = over.getMain<wire::Depot>().loginRequest();
  request.setUser(user);
  request.setSecret(secret);
  request.setVersion(wire::PROTOCOL_VERSION);
  return request.send();
}

} // namespace

TEST_CASE(
    "a user without grants is refused every call of the contract that tells or does anything") {
  closed_house h;
  h.owner->set_group("orders", "billing", {});
  capnp::EzRpcClient rpc{"127.0.0.1", h.node.port()};
  capnp::DynamicCapability::Client session = log_in(rpc, "", h.token_of("nobody", {}))
                                                 .wait(rpc.getWaitScope())
                                                 .getOutcome()
                                                 .getOk()
                                                 .getSession();
  std::set<std::string> answered;
  std::string answers;
  for (const auto method : capnp::Schema::from<wire::Session>().getMethods()) {
    auto request = session.newRequest(method);
    for (const auto field : method.getParamType().getFields())
      if (field.getType().isText())
        request.set(field, field.getProto().getName() == "group" ? "billing" : "orders");
    if (method.getProto().getName() == "declareAmqp" ||
        method.getProto().getName() == "declareAmqpWith" ||
        method.getProto().getName() == "deleteAmqp") {
      // Each item is checked, so the call needs one.
      auto definitions = request.init("definitions").as<wire::AmqpDefinitions>();
      auto exchange = definitions.initExchanges(1)[0];
      exchange.setName(kj::StringPtr{"orders"}.asBytes());
      exchange.setType("direct");
    }
    if (method.getProto().getName() == "transact")
      request.init("transaction").as<wire::Transaction>().initBatches(1)[0].setTopic("orders");
    const auto response = request.send().wait(rpc.getWaitScope());
    const std::string name = method.getProto().getName().cStr(), told = kj::str(response).cStr();
    if (told.find("code = notAllowed") == std::string::npos) {
      answered.insert(name);
      answers += name + ": " + told + "\n";
    }
    if (name.starts_with("listTopics") || name == "listUsers")
      CHECK_THAT(told, !Contains("orders") && !Contains("returns"));
    if (name == "auditEdges")
      CHECK_THAT(told, !Contains("waybill-1"));
  }
  INFO(answers);
  CHECK(answered == std::set<std::string>{"auditEdges", "close", "findNodes", "listTopics",
                                          "listTopicsWithTrash", "listUsers", "ping"});
}

TEST_CASE("a user gets what its grants name, and sees no other topic or group") {
  closed_house h;
  h.owner->set_group("orders", "audit", {});
  auto shop = h.user("shop", {"publish orders", "consume orders/billing"});
  shop.producer("orders").send({.body = "two boxes"});
  CHECK_THROWS_WITH(shop.producer("returns"), Contains("waybill user set shop --publish returns"));
  CHECK_THROWS_WITH(shop.subscribe("orders", "audit"), Contains("--consume orders/audit"));
  const auto joined = shop.subscribe("orders", "billing");
  CHECK(shop.list_topics().size() == 1);
  REQUIRE(shop.list_groups("orders").size() == 1);
  CHECK(shop.list_groups("orders").front().name == "billing");
  const auto page = shop.browse_page("orders", 0, {.with_groups = true});
  REQUIRE(page.groups.size() == 1);
  CHECK(page.groups.front().group == "billing");
  CHECK(h.node.has_said(R"("what":"browse orders")"));
  CHECK(shop.list_users().users.size() == 1);
  CHECK_NOTHROW(shop.purge_dead_letters("orders", "billing", 0, std::array{message_offset{0}}));
  CHECK_THROWS_WITH(shop.purge_dead_letters("orders", "audit", 0, std::array{message_offset{0}}),
                    Contains("may not"));

  CHECK(h.node.has_said(R"-(orders audit, 1 dead letters (partition 0)","done":false)-"));

  auto keeper = h.user("keeper", {"manage *", "publish *"});
  const auto letters = [&keeper](bool with_bodies) {
    keeper.list_dead_letters("orders", "billing", 0, {}, with_bodies,
                             [](const auto&) { return true; });
  };
  CHECK_NOTHROW(letters(false));
  CHECK_THROWS_WITH(letters(true), Contains("--consume orders/billing"));
  CHECK_THROWS_WITH(keeper.create_topic("waybill.x", 1), Contains("may not manage waybill.x"));
  CHECK_THROWS_WITH(keeper.transfer_dead_letters("orders", "billing", 0,
                                                 std::array{message_offset{0}}, "waybill.access"),
                    Contains("may not publish to waybill.access"));
  CHECK_THROWS_WITH(keeper.set_user("keeper", {.grant = {"administer"}}),
                    Contains("may not administer"));
  CHECK_THROWS_WITH(keeper.set_user("keeper", {.token = token_wish{"more", 1h}}),
                    Contains("may not administer"));
}

TEST_CASE("a consumer whose grant goes is ended, and what it held goes to others uncounted") {
  closed_house h;
  h.owner->producer("orders").send({.body = "two boxes"});
  auto shop = h.user("shop", {"consume orders/billing"});
  auto held = shop.subscribe("orders", "billing");
  REQUIRE(held.next(long_enough));
  h.owner->set_user("shop", {.withdraw = {"consume orders/billing"}});
  CHECK_THROWS_WITH(held.next(long_enough),
                    Contains("shop may not consume orders as group billing"));
  auto other = h.owner->subscribe("orders", "billing");
  const auto again = other.next(10s); // long before its lease would end
  REQUIRE(again);
  CHECK(again->attempt() == 1);
}

TEST_CASE("a producer whose grant goes has receipts for all that was taken, and for nothing else") {
  closed_house h;
  auto shop = h.user("shop", {"publish orders"});
  auto orders = shop.producer("orders");
  std::vector<std::future<receipt>> sent;
  std::jthread taking{[&h] { h.owner->set_user("shop", {.withdraw = {"publish orders"}}); }};
  std::uint64_t confirmed = 0;
  std::string why;
  for (const auto until = std::chrono::steady_clock::now() + long_enough; why.empty();) {
    REQUIRE(std::chrono::steady_clock::now() < until);
    while (sent.size() < 20)
      sent.push_back(orders.send_async({.body = "two boxes"}));
    for (auto& each : std::exchange(sent, {}))
      try {
        each.get();
        ++confirmed;
      } catch (const client_error& e) {
        why = e.what();
      }
  }
  CHECK_THAT(why, Contains("shop may not publish to orders"));
  CHECK(h.owner->describe_topic("orders").partitions.front().next_offset.value == confirmed);
}

TEST_CASE("a producer's name is its first user's, also after a restart") {
  closed_house h;
  auto shop = h.user("shop", {"publish orders"});
  auto rival = h.user("rival", {"publish orders"});
  auto till = shop.producer("orders", {.name = "till"});
  for (int life = 0; life < 2; ++life) {
    CHECK_THROWS_WITH(rival.producer("orders", {.name = "till"}),
                      Contains("belongs to another user"));
    CHECK_NOTHROW(till.send({.body = "not fenced"}));
    h.node.end();
    h.node.start();
  }
  CHECK_NOTHROW(h.owner->producer("orders", {.name = "till"}));
  CHECK_THROWS_WITH(rival.producer("orders", {.name = "till"}),
                    Contains("belongs to another user"));
  CHECK_NOTHROW(shop.producer("orders", {.name = "till"}));
}

TEST_CASE(
    "a token that is revoked or ends takes its connections along, and a power cut revives none") {
  closed_house h;
  const auto first = h.token_of("shop", {"consume orders/billing"});
  const auto brief = h.owner->set_user("shop", {.token = token_wish{"brief", 3s}}).token;
  auto by_brief = h.with(brief), by_first = h.with(first);
  auto waits_briefly = by_brief.subscribe("orders", "billing"),
       waits = by_first.subscribe("orders", "billing");
  CHECK_THROWS_WITH(waits_briefly.next(long_enough), Contains("user or secret is wrong"));
  h.owner->set_user("shop", {.revoke = "first"});
  CHECK_THROWS_WITH(waits.next(long_enough), Contains("user or secret is wrong"));
  h.node.cut_power(drawn_seed());
  h.node.start();
  CHECK_THROWS_WITH(h.with(first).list_topics(), Contains("user or secret is wrong"));
  CHECK_FALSE(h.has_alarm("anonymous-allowed")); // a new directory has no such user
}

TEST_CASE(
    "a wrong password, an unknown user and one without a password get the same answer, late") {
  closed_house h;
  h.owner->add_user("anna", {.password = good_password});
  h.owner->add_user("shop", {});
  CHECK_THROWS_WITH(h.owner->set_user("anna", {.password = "too short"}),
                    Contains("15 characters"));
  for (const auto* name : {"anna", "bert", "shop"}) {
    capnp::EzRpcClient rpc{"127.0.0.1", h.node.port()};
    const auto began = std::chrono::steady_clock::now();
    const auto told = log_in(rpc, name, "not the right password").wait(rpc.getWaitScope());
    CHECK(told.getOutcome().getError().getDetail() == "user or secret is wrong");
    CHECK(std::chrono::steady_clock::now() - began >= 950ms);
  }
  CHECK(h.node.has_said("the password of anna is wrong"));
  CHECK_FALSE(h.node.has_said("bert"));
  auto anna = h.with(good_password, "anna");
  CHECK_FALSE(anna.set_user("anna", {.token = token_wish{"day", 12h}}).token.empty());
  CHECK_THROWS_WITH(anna.set_user("anna", {.token = token_wish{"ever"}}),
                    Contains("may not administer"));
}

TEST_CASE("many logins with the right password at once all get in, while messages flow") {
  closed_house h;
  h.owner->add_user("anna", {.password = good_password});
  auto orders = h.owner->producer("orders");
  std::vector<std::unique_ptr<capnp::EzRpcClient>> all;
  std::vector<capnp::RemotePromise<wire::Depot::LoginResults>> answers;
  while (all.size() < 60) {
    all.push_back(std::make_unique<capnp::EzRpcClient>("127.0.0.1", h.node.port()));
    answers.push_back(log_in(*all.back(), "anna", good_password));
  }
  std::map<std::string, int> told;
  for (auto i = answers.size(); i-- > 0;) {
    const auto answer = answers[i].wait(all[i]->getWaitScope());
    ++told[answer.getOutcome().isOk() ? "in"
                                      : kj::str(answer.getOutcome().getError().getCode()).cStr()];
    orders.send({.body = "two boxes"});
  }
  CHECK(told == std::map<std::string, int>{{"in", 60}});
}

TEST_CASE("of many guesses at once a few are checked, and many refusals are an alarm") {
  closed_house h;
  h.owner->add_user("anna", {.password = good_password});
  const auto refused_as_wrong = [&h](std::size_t count, const auto& secret_of) {
    std::vector<std::unique_ptr<capnp::EzRpcClient>> all;
    std::vector<capnp::RemotePromise<wire::Depot::LoginResults>> answers;
    while (all.size() < count) {
      all.push_back(std::make_unique<capnp::EzRpcClient>("127.0.0.1", h.node.port()));
      answers.push_back(log_in(*all.back(), "anna", secret_of(all.size())));
    }
    std::size_t wrong = 0;
    for (std::size_t i = 0; i < count; ++i)
      wrong += answers[i].wait(all[i]->getWaitScope()).getOutcome().getError().getDetail() ==
               "user or secret is wrong";
    return wrong;
  };
  const auto checked = refused_as_wrong(30, [](auto n) { return "guess " + std::to_string(n); });
  CHECK(checked >= 5);
  CHECK(checked < 10); // a slow machine may let a wait run out

  CHECK_FALSE(h.has_alarm("logins-refused"));
  const auto token = h.token_of("shop", {});
  for (std::size_t first = 10'000'000; first < 10'000'100; first += 50)
    CHECK(refused_as_wrong(50, [&](auto n) {
            return std::string{token}.replace(3, 8, std::to_string(first + n));
          }) == 50);
  CHECK(comes_true(long_enough, [&] { return h.has_alarm("logins-refused"); }));
}

TEST_CASE("a change whose client has left before the answer is in the access log") {
  closed_house h;
  {
    capnp::EzRpcClient rpc{"127.0.0.1", h.node.port()};
    auto session = log_in(rpc, "", "").wait(rpc.getWaitScope()).getOutcome().getOk().getSession();
    auto request = session.changeUserRequest();
    auto change = request.initChange();
    change.setName("anna");
    change.setKind(wire::UserChange::Kind::ADD);
    change.getPassword().setValue(good_password); // its hash takes a while
    const auto unanswered = request.send();
    session.listTopicsRequest().send().wait(rpc.getWaitScope()); // so the node has read both
  }
  CHECK(comes_true(long_enough, [&] { return h.owner->list_users().users.size() == 1; }));
  CHECK(comes_true(long_enough, [&] { return h.node.has_said("user add anna --password"); }));
}

TEST_CASE("a directory that was begun on a full disk does not pass for one from before users") {
  fault_env env;
  const auto free = std::make_shared<std::atomic<std::uint64_t>>(0);
  hosted_node node{{.env = &env, .disk_free = [free] { return free->load(); }}};
  node.start();
  *free = 100ull << 30;
  client{node.server(), quiet()}.create_topic("orders", 1);
  node.end();
  node.start();
  CHECK(client(node.server(), quiet()).list_users().users.empty());
}

TEST_CASE("what users do is in the access log's topic; what a full disk keeps out is counted") {
  const auto free = std::make_shared<std::atomic<std::uint64_t>>(100ull << 30);
  closed_house h{{.disk_free = [free] { return free->load(); }}};
  CHECK(h.node.has_said(R"("what":"topic create orders","done":true)"));
  CHECK(h.owner->list_topics().size() == 2); // there is none without users
  auto keeper = h.user("keeper", {"manage *"});
  keeper.delete_topic("returns");
  const std::string line =
      R"("user":"keeper","by":"token","from":"127.0.0.1","what":"topic delete returns")";
  CHECK(comes_true(long_enough, [&] { return h.logged().find(line) != std::string::npos; }));

  *free = 512u << 20;
  REQUIRE(comes_true(long_enough, [&] { return h.has_alarm("disk-full"); }));
  keeper.delete_topic("orders");
  CHECK(comes_true(long_enough, [&] { return h.has_alarm("access-log-behind"); }));
  CHECK(comes_true(long_enough,
                   [&] { return h.node.has_said("missing from the topic waybill.access: 1 "); }));
  *free = 100ull << 30;
  CHECK(comes_true(long_enough, [&] { return !h.has_alarm("access-log-behind"); }));
  const auto all = h.logged();
  CHECK(all.find("topic delete orders") != std::string::npos);
  CHECK(all.find("topic delete orders") == all.rfind("topic delete orders"));
  CHECK_THAT(all, !Contains("wb_"));
}
