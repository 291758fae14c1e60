// What leases must not cost: time for a change, and service during an outage of ZooKeeper.
#include "lease_world.hpp"

#include <catch2/catch.hpp>

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using waybill::simulation::lease_world;

namespace {

constexpr const char* story_user = "security/users/bob";

class leased_cluster : public lease_world {
public:
  explicit leased_cluster(std::size_t nodes = 3) {
    for (; nodes > 0; --nodes)
      start(add_node());
    run_for(session_timeout);
  }

  void begin_change(std::size_t node) {
    outcome.reset();
    write(node, story_user, R"({"serial":)" + std::to_string(++serial_) + "}");
    propagate(node, [this](bool holds) { outcome = holds; });
  }
  /// @returns how long the answer has taken
  milliseconds change(std::size_t node) {
    begin_change(node);
    milliseconds took{};
    for (run(); !outcome; took += 50ms)
      run_for(50ms);
    return took;
  }
  [[nodiscard]] bool has_change(std::size_t node) const {
    return waybill::metadata::serial_of(view_of(node).at(story_user)) == serial_;
  }
  void require_service_of(const std::vector<std::size_t>& nodes) {
    check = [this, nodes] {
      for (const auto node : nodes)
        if (!serves(node))
          FAIL("node " << node << " has no lease");
    };
  }

  std::optional<bool> outcome;

private:
  std::uint64_t serial_ = 0;
};

} // namespace

TEST_CASE(
    "a dead node delays a change by less than the session timeout, and later ones not at all") {
  leased_cluster cluster{GENERATE(2U, 3U, 5U)};
  CHECK(cluster.change(0) == 0ms);
  cluster.require_service_of({0});
  cluster.kill(1);
  CHECK(cluster.change(0) < lease_world::session_timeout);
  CHECK(cluster.outcome == true);
  cluster.run_for(2s);
  CHECK(cluster.change(0) == 0ms);
  CHECK(cluster.outcome == true);
}

TEST_CASE("nodes that were stopped delay no change, even if they are most") {
  leased_cluster cluster;
  cluster.stop(1);
  cluster.stop(2);
  CHECK(cluster.change(0) == 0ms);
  CHECK(cluster.outcome == true);
}

TEST_CASE("a node that has lost only ZooKeeper gets changes from its peers, and goes on serving") {
  leased_cluster cluster;
  cluster.require_service_of({0, 1, 2});
  cluster.cut_coordinator(2);
  CHECK(cluster.change(0) <= lease_world::silence_noticed + 100ms);
  cluster.run_for(10s);
  CHECK(cluster.change(1) <= 50ms);
  CHECK(cluster.outcome == true);
  CHECK(cluster.has_change(2));
}

TEST_CASE("a change reaches a node without a link to its writer by way of another") {
  leased_cluster cluster;
  cluster.require_service_of({0, 1, 2});
  cluster.cut_link({0, 2});
  CHECK(cluster.change(0) <= 400ms);
  CHECK(cluster.has_change(2));
}

TEST_CASE("nodes go on serving while ZooKeeper is down for all, also with a change under way") {
  leased_cluster cluster;
  const bool has_dead_node = GENERATE(false, true);
  if (has_dead_node)
    cluster.kill(2);
  cluster.require_service_of(has_dead_node ? std::vector<std::size_t>{0, 1}
                                           : std::vector<std::size_t>{0, 1, 2});
  cluster.begin_change(0);
  cluster.begin_change(1);
  for (std::size_t node = 0; node < cluster.size(); ++node)
    cluster.cut_coordinator(node);
  cluster.run_for(30s);
  CHECK(cluster.outcome == false);
}

TEST_CASE("a node that cannot reach most others serves, but confirms no change") {
  leased_cluster cluster;
  cluster.require_service_of({0, 1, 2});
  cluster.isolate(0);
  cluster.cut_coordinator(1);
  cluster.cut_coordinator(2);
  cluster.run_for(10s);
  cluster.change(0);
  CHECK(cluster.outcome == false);
}

TEST_CASE("a node that is cut off from all stops serving, until it has caught up") {
  leased_cluster cluster;
  cluster.isolate(2);
  cluster.cut_coordinator(2);
  cluster.change(0);
  CHECK(cluster.outcome == true);
  CHECK_FALSE(cluster.serves(2));
  cluster.heal(2);
  cluster.run_for(100ms);
  CHECK(cluster.serves(2));
  CHECK(cluster.has_change(2));
}
