// The client's steps of `finalize`: its target, its audit, and the conversion of policies.
#include "net/admin/upgrading.hpp"

#include "net/client/client.hpp"
#include "net/model/amqp_definitions.hpp"
#include "net/model/calls.hpp"
#include "storage/amqp/field_table.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

node_info node_of_release(const std::string& release) {
  return {.name = "of " + release,
          .clients = "localhost:7411",
          .actors = "localhost:7412",
          .rack = "",
          .release = release,
          .cluster_version = cluster_version_0_3,
          .cluster_version_max = newest_cluster_version};
}

std::uint32_t target_of(const std::vector<node_info>& nodes) {
  return upgrade_target(admin::running_versions(nodes));
}

/// Has a topic of three partitions on node `a`, which answers no audit.
class silent_cluster final : public admin_api {
public:
  int audits = 0;
  bool notices_absence = false; ///< once an audit has failed

  model::call_outcome send(const model::any_request& request) override {
    using namespace model;
    if (request.call == &list_nodes_request::call)
      return {erased_answer<list_nodes_request>({node_of_release("0.4.0")})};
    if (request.call == &list_topics_request::call)
      return {erased_answer<list_topics_request>({orders()})};
    if (request.call == &list_amqp_definitions_request::call)
      return {erased_answer<list_amqp_definitions_request>({})};
    if (request.call == &finalize_request::call) {
      CHECK(static_cast<const finalize_request*>(request.value.get())->dry_run);
      if (notices_absence && audits > 0)
        return {failure{ec::not_allowed, "node a has replicas and is not running"}};
      return {erased_answer<finalize_request>({})};
    }
    audits += request.call == &audit_request::call ? 1 : 0;
    return {failure{ec::timed_out, "no answer"}};
  }
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override {
    return std::vector<std::shared_ptr<void>>(requests.size());
  }

private:
  static topic_info orders() {
    topic_info topic;
    topic.name = "orders";
    for (std::uint32_t number = 0; number < 3; ++number) {
      auto& partition = topic.partitions.emplace_back();
      partition.number = number;
      partition.leader = "a";
    }
    return topic;
  }
};

/// Has a policy with the old rules that will give a queue a limit.
class unconverted_cluster final : public admin_api {
public:
  int conversions = 0;
  std::uint32_t version = newest_cluster_version;

  model::call_outcome send(const model::any_request& request) override {
    using namespace model;
    auto node = node_of_release("0.4.0");
    node.cluster_version = version;
    const auto limit = amqp::table_builder{}.integer("max-length", 1).bytes();
    if (request.call == &list_nodes_request::call)
      return {erased_answer<list_nodes_request>({node})};
    if (request.call == &list_amqp_definitions_request::call)
      return {erased_answer<list_amqp_definitions_request>(
          {.queues = {{.name = "jobs"}}, .policies = {{"short", R"(\Ajobs)", "all", 0, limit}}})};
    if (request.call == &finalize_request::call)
      return {erased_answer<finalize_request>({})};
    REQUIRE(request.call == &declare_amqp_with_request::call);
    ++conversions;
    return {erased_answer<declare_amqp_with_request>({})};
  }
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override {
    return std::vector<std::shared_ptr<void>>(requests.size());
  }
};

} // namespace

TEST_CASE("policies are converted also if the version was raised before", "[upgrade]") {
  unconverted_cluster cluster;
  CHECK_THROWS_WITH(admin::finalize_cluster(cluster, {}, {}), Catch::Contains("queue 'jobs'"));
  CHECK(cluster.conversions == 0);
  CHECK(admin::finalize_cluster(cluster, {.allow_deletions = true}, {})["audit"].is_null());
  CHECK(cluster.conversions == 1);
}

TEST_CASE("a cluster below version 11 is not finalized, and is told the way forward", "[upgrade]") {
  unconverted_cluster cluster;
  cluster.version = GENERATE(9u, 10u);
  CHECK_THROWS_WITH(admin::finalize_cluster(cluster, {.allow_deletions = true}, {}),
                    Catch::Contains("release 0.3.0"));
  CHECK(cluster.conversions == 0);
}

TEST_CASE("a later release tells its own highest version", "[upgrade]") {
  auto later = node_of_release("9.0.0");
  later.cluster_version_max = newest_cluster_version + 1;
  CHECK(target_of({later}) == newest_cluster_version + 1);
}

TEST_CASE("a node that is down is not taken for one of an older release", "[upgrade]") {
  auto down = node_of_release("");
  down.cluster_version = down.cluster_version_max = 0;
  CHECK_FALSE(finalize_obstacle(admin::running_versions({down, node_of_release("0.4.0")}), {}));
}

TEST_CASE("policies are converted in an order in which no step deletes", "[upgrade]") {
  const auto table = [](std::string_view key) {
    return amqp::table_builder{}.integer(key, 1).bytes();
  };
  // Under the new rules all but the first match the queue.
  const model::amqp_definitions now{
      .queues = {{.name = "jobs"}},
      .policies = {{"old", "^jobs", "all", 0, table("delivery-limit")},
                   {"harsh", R"(\Ajobs)", "all", 1, table("max-length")},
                   {"mild", R"(jobs\z)", "all", 2, table("consumer-timeout")}}};
  const auto plan = admin::plan_policy_conversion(now);
  REQUIRE(plan.steps.size() == 3);
  CHECK(plan.steps.back().name == "harsh");
  REQUIRE(plan.changes.size() == 1);
  CHECK(plan.changes[0].policy_after == "mild");
  CHECK_FALSE(plan.changes[0].can_delete_more);
}

TEST_CASE("finalize ends at the first replica that cannot be audited, and names it", "[upgrade]") {
  silent_cluster cluster;
  cluster.notices_absence = GENERATE(false, true);
  const admin::audit_hooks hooks{[] { return false; }, [](const auto&, const auto&) {},
                                 [](const auto&) {}};
  CHECK_THROWS_WITH(admin::finalize_cluster(cluster, {}, hooks),
                    Catch::Contains(cluster.notices_absence
                                        ? "node a has replicas and is not running"
                                        : "orders/0 on node a could not be audited"));
  CHECK(cluster.audits == 1);
}

} // namespace waybill
