// Each node carries out its own plan for `node.definitions`. A slow node does so after a faster one
// has finished and somebody has changed the result.
#include "tests/node/hosted_node.hpp"

#include "net/admin/definitions/apply.hpp"
#include "net/client/client.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

admin::definitions_plan plan_for_shop(admin_api& cluster, admin::plan_scope scope) {
  const auto wanted = admin::parse_definitions(
      R"({"topics": [{"topic": "orders"}],
          "groups": [{"topic": "orders", "group": "billing", "attempts": 3}]})");
  auto plan = admin::make_plan(cluster, wanted, scope);
  REQUIRE(plan.changes.size() == 1);
  return plan;
}

std::uint32_t attempts_of_billing(admin_api& cluster) {
  return cluster.list_groups("orders").at(0).policy.attempts_max.value_or(0);
}

} // namespace

TEST_CASE("a late plan for what is missing overwrites no change") {
  fault_env env;
  hosted_node node{{.env = &env}};
  node.start();
  client cluster{node.server(), quiet()};
  cluster.create_topic("orders", 2, {.keep = GENERATE(0ms, admin::keep_for_new_groups)});
  const auto late = plan_for_shop(cluster, admin::plan_scope::missing);
  policy_change later;
  later.attempts_max = 9;

  SECTION("of a group or a topic") {
    admin::apply_plan(cluster, late);
    REQUIRE(attempts_of_billing(cluster) == 3);
    REQUIRE(cluster.describe_topic("orders").retention.keep.value_or(0ms) == 0ms);
    cluster.set_group("orders", "billing", later);
    cluster.set_topic("orders", {.keep = 24h});
    admin::apply_plan(cluster, late);
    CHECK(attempts_of_billing(cluster) == 9);
    CHECK(cluster.describe_topic("orders").retention.keep == 24h);
  }
  SECTION("but configures a group that a consumer has just created") {
    const auto reader = cluster.subscribe("orders", "billing");
    REQUIRE(attempts_of_billing(cluster) != 3);
    admin::apply_plan(cluster, late);
    CHECK(attempts_of_billing(cluster) == 3);
  }
  SECTION("unlike `waybill apply`") {
    const auto asked = plan_for_shop(cluster, admin::plan_scope::everything);
    cluster.set_group("orders", "billing", later);
    admin::apply_plan(cluster, asked);
    CHECK(attempts_of_billing(cluster) == 3);
  }
}
