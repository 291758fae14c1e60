// The reasons that a partition without a leader gives.
#include "actors/rules/replication/offline_reason.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

/// Nodes a and b were in sync at entry 10.
partition_record record_at_ten() {
  partition_record record;
  record.in_sync = {{"a", copy_id{1}, {}}, {"b", copy_id{2}, {}}};
  record.replicas = {"a", "b", "c"};
  record.committed.index = log_index{10};
  return record;
}

replica_end ending_at(const std::string& node, std::uint64_t index, copy_id copy = {}) {
  return {{node_number(node), copy}, {log_index{index}, epoch{index == 0 ? 0U : 1U}, {}}};
}

TEST_CASE("an offline partition names the nodes without which no leader begins", "[offline]") {
  const std::string ended = "the leader has ended; repeat";
  CHECK(with_awaited_nodes(ended, {{"a", "b"}, {"a", "b"}, 2, {"b", "c"}}) ==
        "the leader has ended; it waits for node a, which cannot be reached: start that node");
  CHECK_THAT(with_awaited_nodes(ended, {{"a", "b"}, {"a", "b", "c", "d"}, 2, {"c", "d"}}),
             Catch::Contains("node a or node b,"));
  CHECK(with_awaited_nodes(ended, {{"a", "b", "c"}, {"a", "b", "c"}, 2, {"b", "c"}}) == ended);
  CHECK(with_awaited_nodes("it is starting; try again", {{"a"}, {"a"}, 1, {}}) ==
        "it is starting; it waits for node a, which cannot be reached: start that node");
  CHECK(with_awaited_nodes("it is damaged", {{"a"}, {"a"}, 1, {}}) == "it is damaged");
}

TEST_CASE("after a restore the longest log is advised", "[offline]") {
  const auto why = older_than_record(
      "orders", 0, record_at_ten(),
      {{"a", ending_at("a", 4)}, {"b", ending_at("b", 6)}, {"c", ending_at("c", 5, copy_id{3})}});
  REQUIRE(why);
  CHECK_THAT(*why, Catch::Contains("every replica is older than ZooKeeper's record"));
  CHECK(advised_leader(*why) == "b");
}

TEST_CASE("force is not advised while waiting may help", "[offline]") {
  const auto record = record_at_ten();
  CHECK_FALSE(older_than_record("orders", 0, record, {{"a", ending_at("a", 4)}}));
  CHECK_FALSE(older_than_record("orders", 0, record,
                                {{"a", ending_at("a", 4)}, {"b", ending_at("b", 10, copy_id{2})}}));
  const auto why =
      older_than_record("orders", 0, record, {{"a", ending_at("a", 4)}, {"b", ending_at("b", 4)}});
  REQUIRE(why);
  CHECK_THAT(*why, Catch::Contains("Start node c"));
  CHECK(advised_leader(*why).empty());
}

TEST_CASE("a damaged replica is never advised", "[offline]") {
  const auto why = older_than_record(
      "orders", 0, record_at_ten(),
      {{"a", ending_at("a", 0)}, {"b", ending_at("b", 0)}, {"c", ending_at("c", 0)}});
  REQUIRE(why);
  CHECK(advised_leader(*why).empty());
}

} // namespace
} // namespace waybill::test
