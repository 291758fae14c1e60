// What the command line takes for the target of an upgrade, whichever release lists the nodes.
#include "net/admin/upgrading.hpp"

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

} // namespace waybill
