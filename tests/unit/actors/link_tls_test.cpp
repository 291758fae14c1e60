// Links between nodes over TLS: who is taken for which node.
#include "tests/support/certificates.hpp"
#include "tests/unit/actors/hosted_hub.hpp"
#include "tests/unit/actors/slow_line.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

struct secured_hub : hosted_hub {
  /// @param whose the node that `files` are of
  secured_hub(const std::string& name, const tls::key_files& files, const std::string& whose,
              link_hub_options o = {},
              std::shared_ptr<tls::key_ring> r = std::make_shared<tls::key_ring>())
      : hosted_hub{name, with(std::move(o), r)}, ring{std::move(r)} {
    ring->put(*tls::make_keys(files, whose, {}));
  }
  secured_hub(const std::string& name, const authority& by, link_hub_options o = {})
      : secured_hub{name, by.files_of(name), name, std::move(o)} {}

  result<far_door> call_over_tls(const std::string& address, const std::string& wanted) {
    auto line = dial(address, 5s).line;
    if (!line->secure(ring->now()->for_nodes, wanted, link_patience))
      return failure{ec::not_allowed, line->refusal()};
    return hub->greet(std::move(line), wanted, system.message_types<echo_actor>());
  }

  static link_hub_options with(link_hub_options o, std::shared_ptr<tls::key_ring> keys) {
    o.terms.keys = std::move(keys);
    return o;
  }
  const std::shared_ptr<tls::key_ring> ring;
};

} // namespace

TEST_CASE(
    "nodes of one CA reach each other over TLS, and the one that is dialled proves its name") {
  const authority ca{"Nodes"};
  secured_hub one{"depot-1", ca}, two{"depot-2", ca};
  const auto door = one.call_over_tls(two.address(), "depot-2");
  REQUIRE(door);
  const std::string large(20u << 20, 'x');
  CHECK((ask(one, *door, large, link_patience) == large));
  CHECK(ask(one, *door, "hello", link_patience) == "hello");
  CHECK_THAT(one.call_over_tls(two.address(), "depot-3").error().detail,
             Catch::Contains("the certificate of depot-2"));
  hosted_hub bare{"depot-4"};
  CHECK_THAT(one.call_over_tls(bare.address(), "depot-4").error().detail,
             Catch::Contains("it has no certificate"));
}

TEST_CASE("a user's certificate opens no link, nor does another node's") {
  const authority ca{"Nodes"}, users{"Users"};
  secured_hub three{"depot-3", ca};
  auto of_user = users.files_of("depot-1");
  of_user["ca.crt"] += ca.own.chain;
  secured_hub user{"depot-1", of_user, "depot-1"};
  const auto refused = user.call_over_tls(three.address(), "depot-3");
  REQUIRE_FALSE(refused);
  CHECK(three.is_told("is signed by \"Users\", which is not a CA that this side trusts"));

  secured_hub thief{"depot-2", ca.files_of("depot-9"), "depot-9"};
  secured_hub four{"depot-4", ca}; // a hub tells one refusal now and then
  CHECK_FALSE(thief.call_over_tls(four.address(), "depot-4"));
  CHECK(four.is_told("node depot-2 presented the certificate of depot-9"));
}

TEST_CASE("a link that stands ends when its node is banned, or its CA goes") {
  const authority ca{"Nodes"};
  const auto is_banned = std::make_shared<std::atomic<bool>>(false);
  secured_hub one{"depot-1", ca};
  secured_hub two{"depot-2", ca, {.terms = {.is_banned = [is_banned](const std::string& node) {
                                    return node == "depot-1" && *is_banned;
                                  }}}};
  REQUIRE(one.call_over_tls(two.address(), "depot-2"));
  SECTION("banned") {
    *is_banned = true;
    CHECK(two.is_told("node depot-1 is banned"));
  }
  SECTION("another CA") {
    two.ring->put(*tls::make_keys(authority{"Next"}.files_of("depot-2"), "depot-2", {}));
    CHECK(two.is_told("is no longer in ca.crt"));
  }
  CHECK_FALSE(one.call_over_tls(two.address(), "depot-2"));
}

/// WAYBILL_SLOW_MEGABYTES=32 makes it the largest entry there is.
TEST_CASE("what takes longer over a line of 1 MB/s than a node's patience arrives over TLS") {
  const std::string large(2u << 20, 'x');
  const authority ca{"Nodes"};
  secured_hub one{"depot-1", ca}, two{"depot-2", ca};
  const slow_line line{two.address(), 1'000};
  const auto door = one.call_over_tls(line.address(), "depot-2");
  REQUIRE(door);
  CHECK((ask(one, *door, large, 10min) == large));
  CHECK(ask(one, *door, "still there", link_patience) == "still there");
}
