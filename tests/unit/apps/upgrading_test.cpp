// The client's steps of `finalize`: its target, whichever release lists the nodes, and its audit.
#include "net/admin/upgrading.hpp"

#include "net/client/client.hpp"
#include "net/model/calls.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

node_info node_of_release(const std::string& release) {
  return {.name = "of " + release,
          .clients = "localhost:7411",
          .actors = "localhost:7412",
          .rack = "",
          .release = release,
          .cluster_version = cluster_version_0_1};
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
      return {erased_answer<list_nodes_request>({node_of_release("0.3.0")})};
    if (request.call == &list_topics_request::call)
      return {erased_answer<list_topics_request>({orders()})};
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

} // namespace

TEST_CASE("in the list of a node of 0.2.0, releases are known by their names", "[upgrade]") {
  CHECK(target_of({node_of_release("")}) == 9);
  CHECK(target_of({node_of_release(""), node_of_release("0.2.0")}) == 10);
  const std::vector mixed{node_of_release("0.2.0"), node_of_release("0.3.0")};
  CHECK(target_of(mixed) == 11);
  const auto obstacle = finalize_obstacle(admin::running_versions(mixed), {});
  CHECK(obstacle.value_or(failure{}).detail.starts_with("node of 0.2.0 still runs"));
}

TEST_CASE("a later release tells its own highest version", "[upgrade]") {
  auto later = node_of_release("9.0.0");
  later.cluster_version_max = newest_cluster_version + 1;
  CHECK(target_of({later}) == newest_cluster_version + 1);
}

TEST_CASE("a node that is down is not taken for one of an older release", "[upgrade]") {
  auto down = node_of_release("");
  down.cluster_version = 0;
  CHECK_FALSE(finalize_obstacle(admin::running_versions({down, node_of_release("0.3.0")}), {}));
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
