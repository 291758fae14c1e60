// Whether a node can be stopped without a partition having to wait for it.
#include "actors/rules/replication/can_stop.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

using node_names = std::vector<std::string>;

/// The partitions that would wait without node "1".
node_names waiting(std::vector<replica_standing> all, const std::set<std::string>& away = {}) {
  node_names found;
  for (const auto& each : waiting_without("1", all, away))
    found.push_back(each.partition);
  return found;
}

} // namespace

TEST_CASE("a node can be stopped while as many others are in sync as it takes", "[can-stop]") {
  CHECK(waiting({}).empty());
  CHECK(waiting({{"orders/0", {"1", "2", "3"}, 2}}).empty());
  CHECK(waiting({{"orders/0", {"1", "2"}, 2}}) == node_names{"orders/0"});
  CHECK(waiting({{"orders/0", {"2", "1"}, 1}}).empty());
}

TEST_CASE("a partition that has no replica in sync on the node does not miss it", "[can-stop]") {
  CHECK(
      waiting({{"orders/0", {"2", "3"}, 2}, {"orders/1", {"2"}, 2}, {"orders/2", {}, 1}}).empty());
}

TEST_CASE("a replica that cannot be reached does not stand in for the node", "[can-stop]") {
  CHECK(waiting({{"orders/0", {"1", "2", "3"}, 2}}, {"3"}) == node_names{"orders/0"});
  CHECK(waiting({{"orders/0", {"1", "2", "3"}, 2}}, {"4"}).empty());
}

TEST_CASE("a stop is safe only on facts that are complete and current", "[can-stop]") {
  stop_facts facts{.running = running_nodes{{"1", {}}, {"2", {}}, {"3", {}}},
                   .standings = {{"orders/0", {"1", "2", "3"}, 2}}};
  CHECK(judge_stop("1", facts).can_stop);
  std::string reason;
  SECTION("ZooKeeper does not answer") {
    facts.running = failure{ec::timed_out, "an actor is late"};
    reason = "Unknown: ZooKeeper does not answer.";
  }
  SECTION("the node has no session") {
    facts.running = running_nodes{{"2", {}}, {"3", {}}};
    reason = "Unknown: node 1 has no session";
  }
  SECTION("another node has none, although it can be reached") {
    facts.running = running_nodes{{"1", {}}, {"2", {}}};
    reason = "Not now";
  }
  SECTION("a leader is silent") {
    facts.unreported = "orders/0";
    reason = "Unknown: no node can currently report";
  }
  const auto verdict = judge_stop("1", facts);
  CHECK_FALSE(verdict.can_stop);
  CHECK_FALSE(verdict.is_final);
  CHECK(verdict.text.starts_with(reason));
}

TEST_CASE("the only replica is missed by its partition", "[can-stop]") {
  const std::vector<replica_standing> single{{"orders/0", {"1"}, 1}, {"orders/1", {"2"}, 1}};
  const auto found = waiting_without("1", single, {});
  REQUIRE(found.size() == 1);
  CHECK(found[0].others.empty());
  CHECK(to_text("1", found).find("orders/0 (no other replica is in sync)\n") != std::string::npos);
}

TEST_CASE("nobody is told to wait for replicas that a partition shall not have", "[can-stop]") {
  std::vector<replica_standing> all{{"orders/0", {"1"}, 1, true}};
  CHECK(to_text("1", waiting_without("1", all, {})) ==
        "Not without downtime: node 1 has the only replica of 1 partition.\nIt is unavailable "
        "while the node is down.\norders/0 (it has no other replica)\n");
  all.push_back({"mails/7", {"1", "3"}, 2});
  const auto text = to_text("1", waiting_without("1", all, {}));
  CHECK(text.starts_with("Not now: without node 1, 2 partitions confirm nothing. Wait until"));
  CHECK(text.find("\norders/0 (it has no other replica)\n") != std::string::npos);
}

TEST_CASE("people are told what would wait, and for whom", "[can-stop]") {
  CHECK(to_text("1", {}) == "Node 1 can be stopped: every partition stays available without it.\n");
  const std::vector<replica_standing> two{{"orders/0", {"1", "2"}, 2}, {"mails/7", {"1", "3"}, 2}};
  const auto text = to_text("1", waiting_without("1", two, {}));
  CHECK(text.starts_with("Not now: without node 1, 2 partitions confirm nothing."));
  CHECK(text.find("\norders/0 (other replicas in sync: node 2; required: 2)\n") !=
        std::string::npos);
  CHECK(text.find("\nmails/7 (other replicas in sync: node 3; required: 2)\n") !=
        std::string::npos);

  const std::vector<replica_standing> many(250, {"orders/0", {"1"}, 1});
  const auto cut = to_text("1", waiting_without("1", many, {}));
  CHECK(cut.ends_with("and 150 more\n"));
}

TEST_CASE("a reserved stop holds other nodes back until its process ends, or it expires",
          "[can-stop]") {
  const wall_time now{std::chrono::hours{1}};
  const stop_reservation held{"2", process_id{7}, now + stop_reservation_duration};
  const running_nodes running{{"1", process_id{6}}, {"2", process_id{7}}};
  CHECK(must_wait_for(held, "1", running, now));
  CHECK(!must_wait_for(held, "2", running, now));
  CHECK(!must_wait_for(held, "1", running, held.expires));
  const running_nodes stopped{{"1", process_id{6}}};
  CHECK(!must_wait_for(held, "1", stopped, now));
  const running_nodes restarted{{"1", process_id{6}}, {"2", process_id{8}}};
  CHECK(!must_wait_for(held, "1", restarted, now));
}
