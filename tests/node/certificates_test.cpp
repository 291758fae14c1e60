// Certificates at a whole node: what each side says of a refusal, and files that change.
#include "tests/support/certificates.hpp"

#include "tests/node/hosted_node.hpp"
#include "tls/private_file.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

constexpr milliseconds in_time{30'000};

struct secured_house {
  secured_house() {
    put(nodes.files_of("waybill-1"));
    put({{"users-ca.crt", users.own.chain}, {"trusted.crt", nodes.own.chain}});
  }
  void put(const tls::key_files& files) const {
    for (const auto& [name, text] : files)
      REQUIRE(tls::write_file(path(name), text, tls::readers::owner));
  }
  void reload(const tls::key_files& files) {
    put(files);
    node.running().reload();
  }
  [[nodiscard]] std::string path(const std::string& name) const {
    return folder.path() + "/" + name;
  }
  client trusting(const std::string& file = "trusted.crt",
                  const std::optional<tls::key_pair>& own = {}) {
    auto options = quiet();
    options.ca_file = path(file);
    if (own) {
      options.certificate_file = path("user-" + std::to_string(++clients));
      REQUIRE(
          tls::write_file(options.certificate_file, own->chain + own->key, tls::readers::owner));
    }
    return client{node.server(), options};
  }
  bool says(const std::string& words) {
    return comes_true(in_time, [&] { return node.has_said(words); });
  }
  /// Its level; empty: it does not stand.
  std::string alarm(const std::string& name) {
    const auto all = client{node.server(), quiet()}.alarms().raised;
    const auto found = std::ranges::find(all, name, &alarm_info::name);
    return found == all.end() ? "" : found->level;
  }

  const authority nodes{"Nodes"}, users{"Users"};
  temporary_directory folder;
  fault_env env;
  hosted_node node{{.env = &env, .flags = {"--tls.directory=" + folder.path()}}};
  int clients = 0;
};

} // namespace

TEST_CASE("a client that wants TLS of a node without certificates is told so, and so is the node") {
  fault_env env;
  hosted_node node{{.env = &env}};
  node.start();
  auto options = quiet();
  options.tls = tls_use::always;
  CHECK_THROWS_WITH(client(node.server(), options).list_topics(),
                    Catch::Contains("does not use TLS: does it have certificates?"));
  CHECK(node.has_said("it requires TLS, and there are no certificates in"));
}

TEST_CASE("a user logs in by its certificate, and one that is refused hears why") {
  using Catch::Contains;
  secured_house h;
  h.node.start();
  h.trusting().add_user("shop", {.certify = {"shop.example.org", "waybill-1"}});
  CHECK(h.trusting("trusted.crt", h.users.sign({"shop.example.org"}))
            .list_users()
            .users.at(0)
            .visits.at(0)
            .by == "certificate");
  CHECK_THROWS_WITH(h.trusting("trusted.crt", h.users.sign({"other"})).list_topics(),
                    Contains("not that of any user"));
  CHECK_THROWS_WITH(h.trusting("trusted.crt", h.users.sign({"shop.example.org"}, between(-9h, -1h)))
                        .list_topics(),
                    Contains("refused this side's certificate, which has expired"));
  CHECK(h.says("its certificate (shop.example.org) expired on"));
  CHECK_THROWS_WITH(h.trusting("trusted.crt", h.nodes.sign({"waybill-1"})).list_topics(),
                    Contains("a CA that it does not trust"));
  CHECK_THROWS_WITH(h.trusting("users-ca.crt").list_topics(),
                    Contains("which is not a CA that this side trusts: --ca FILE"));
  h.trusting("trusted.crt", h.users.sign({"shop.example.org"}, between(-99h, 9h))).list_topics();
  CHECK(h.says("ALARM certificate-expires (user shop)"));
}

TEST_CASE("a node does not start with one CA for nodes and users") {
  secured_house h;
  h.put({{"users-ca.crt", h.nodes.own.chain}});
  CHECK_THAT(h.node.try_start().error().detail, Catch::Contains("give users their own CA"));
}

TEST_CASE("new connections get a new certificate, and who publishes meanwhile notices nothing") {
  secured_house h;
  h.node.start();
  auto early = h.trusting();
  early.create_topic("orders", 1);
  auto orders = early.producer("orders");
  const authority next{"Next"};
  h.reload(next.files_of("waybill-1"));
  std::uint64_t sent = 0;
  REQUIRE(comes_true(in_time, [&] {
    CHECK(orders.send({.body = std::string(200'000, 'x')}).offset.value == sent++);
    return h.node.has_said("new connections get the certificates");
  }));
  CHECK(orders.send({.body = "later"}).offset.value == sent);
  CHECK_NOTHROW(h.trusting("ca.crt").list_topics());
  CHECK_THROWS(h.trusting().list_topics());
}

TEST_CASE("files that are of no use are an alarm, and the node goes on with those it had") {
  secured_house h;
  h.node.start();
  const auto good = h.nodes.files_of("waybill-1");
  h.reload({{"node.key", good.at("node.key").substr(0, 80)}});
  CHECK(h.says("no complete, unencrypted private key"));
  const auto mend = [&] {
    CHECK_NOTHROW(h.trusting().list_topics());
    CHECK(comes_true(in_time, [&] { return h.alarm("certificate-unusable") == "warning"; }));
    h.reload(good);
    CHECK(comes_true(in_time, [&] { return h.alarm("certificate-unusable").empty(); }));
  };
  mend();
  h.reload(h.nodes.files_of("waybill-1", between(9h, 99h)));
  CHECK(h.says("which does not include the current time"));
  mend();
  for (const auto* name : {"node.key", "node.crt"})
    std::filesystem::remove(h.path(name));
  h.reload({});
  CHECK(h.says("certificate is missing"));
  mend();
}

TEST_CASE("a certificate that ends soon is an alarm until it is renewed") {
  secured_house h;
  h.node.start();
  for (const auto& step : {std::pair{59, "warning"}, {13, "critical"}, {365, ""}}) {
    h.reload(h.nodes.files_of("waybill-1",
                              between(std::chrono::days{-300}, std::chrono::days{step.first})));
    CHECK(comes_true(in_time, [&] { return h.alarm("certificate-expires") == step.second; }));
  }
}

TEST_CASE("when a CA of users goes, the connections end that it alone has vouched for") {
  secured_house h;
  const authority others{"Others"};
  h.put({{"users-ca.crt", h.users.own.chain + others.own.chain}});
  h.node.start();
  auto owner = h.trusting();
  owner.create_topic("orders", 1);
  owner.add_user("shop", {.grant = {"consume orders/*"}, .certify = {"shop"}});
  auto stays = h.trusting("trusted.crt", h.users.sign({"shop"})),
       goes = h.trusting("trusted.crt", others.sign({"shop"}));
  auto staying = stays.subscribe("orders", "one"), going = goes.subscribe("orders", "two");
  owner.producer("orders").send({.body = "two boxes"});
  const auto held = staying.next(in_time);
  REQUIRE((held && going.next(in_time)));
  h.reload({{"users-ca.crt", h.users.own.chain}});
  CHECK_THROWS_WITH(going.next(in_time), Catch::Contains("a CA that it does not trust"));
  CHECK(owner.list_users().users.at(0).visits.at(0).open == 1);
}
