// Which copies lead when all records of them are lost.
#include "actors/rules/replication/adoption.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

constexpr topic_id orders{77};

stray_copy copy_at(std::uint64_t written, std::uint64_t index, std::uint32_t number = 0) {
  return {.partition = {orders, number},
          .copy = copy_id{100 * written + index},
          .last = {log_index{index}, epoch{written}, {}},
          .next_offset = message_offset{index},
          .promised = epoch{written + 1},
          .damage = {}};
}

adoption_question with_copies(std::map<std::string, std::vector<stray_copy>> copies) {
  return {
      .topics = {{orders, {.name = "orders", .partitions = 1, .replicas = 3, .min_in_sync = 2}}},
      .copies = std::move(copies),
      .live = {"a", "b", "c"}};
}

adopted_partition only_one(const adoption_question& q, const adopt_wish& wish = {}) {
  const auto plan = plan_adoption(q, wish);
  REQUIRE(plan.size() == 1);
  CHECK(plan.front().name == "orders");
  CHECK(plan.front().hindrance.empty());
  REQUIRE(plan.front().partitions.size() == 1);
  return plan.front().partitions.front();
}

} // namespace

TEST_CASE("the copy with the most leads: by its last entry's epoch, then by its length",
          "[adoption]") {
  const auto plan = only_one(
      with_copies({{"a", {copy_at(4, 90)}}, {"b", {copy_at(5, 50)}}, {"c", {copy_at(5, 51)}}}));
  CHECK(plan.leader == "c");
  CHECK(plan.copy == copy_id{551});
  CHECK(plan.next_offset == message_offset{51});
  CHECK(plan.promised == epoch{6});
  CHECK(plan.replicas == std::vector<std::string>{"c", "a", "b"});
  CHECK_FALSE(plan.may_lack);
}

TEST_CASE("a copy that is damaged does not lead", "[adoption]") {
  auto damaged = copy_at(9, 99);
  damaged.damage = "a hole";
  const auto plan = only_one(with_copies({{"a", {damaged}}, {"b", {copy_at(5, 50)}}}));
  CHECK(plan.leader == "b");
  CHECK(plan.found == 1);
  CHECK(plan.promised == epoch{10}); // whoever promised it must not refuse the next leader
  CHECK(plan_adoption(with_copies({{"a", {damaged}}}), {}).front().hindrance ==
        "none of its replicas is intact");
}

TEST_CASE("it is told when none of the copies that are there may have been in sync", "[adoption]") {
  CHECK_FALSE(only_one(with_copies({{"a", {copy_at(5, 50)}}, {"b", {copy_at(5, 50)}}})).may_lack);
  CHECK(only_one(with_copies({{"a", {copy_at(5, 50)}}})).may_lack);
  auto q = with_copies({{"a", {copy_at(5, 50)}}, {"b", {copy_at(5, 50)}}});
  q.topics[orders].is_local = true;
  CHECK(only_one(q).may_lack);
}

TEST_CASE("a replica that waits for an ordinary election competes, but starts no adoption",
          "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50)}}});
  q.leaderless["c"] = {copy_at(5, 60)};
  CHECK(only_one(q).replicas == std::vector<std::string>{"c", "a", "b"});
  CHECK(only_one(q).may_lack); // it may not have been a replica in the end
  q.leaderless["c"].front().last = {};
  CHECK(only_one(q).found == 1);
  q.topics[orders].is_known = true;
  q.leaderless["c"] = {copy_at(5, 60, 1)};
  CHECK(only_one(q).leader == "a");
  q.copies.clear();
  CHECK(plan_adoption(q, {}).empty());
}

TEST_CASE("a leader that still serves is not replaced", "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50)}}});
  q.topics[orders].partitions = 2;
  q.served = {{orders, 1}};
  CHECK(plan_adoption(q, {}).front().hindrance.empty());
  q.served = {{orders, 0}};
  CHECK_THAT(plan_adoption(q, {}).front().hindrance, Catch::Contains("0 still has a leader"));
}

TEST_CASE("of a topic that was deleted nothing is taken in", "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50)}}});
  q.topics[orders].was_deleted = true;
  const auto plan = plan_adoption(q, {});
  REQUIRE(plan.size() == 1);
  CHECK(plan.front().was_deleted);
  CHECK(plan.front().was == "orders");
  CHECK(plan.front().partitions.empty());
}

TEST_CASE("a plan has another number as soon as it shows something else", "[adoption]") {
  const auto q = with_copies({{"a", {copy_at(5, 50)}}, {"b", {copy_at(5, 50)}}});
  const auto plan = plan_adoption(q, {});
  const auto shown = number_of(plan, {"c"});
  CHECK(shown != 0);
  CHECK(shown == number_of(plan_adoption(q, {}), {"c"}));
  CHECK(shown != number_of(plan, {}));
  CHECK(shown != number_of(plan_adoption(q, {.names = {{"orders", "old"}}}), {"c"}));
  auto more = q; // the third one has answered
  more.copies["c"] = {copy_at(5, 51)};
  CHECK(shown != number_of(plan_adoption(more, {}), {"c"}));
}

TEST_CASE("equal copies take turns, and a partition of which there is none is told", "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50, 0), copy_at(5, 50, 1)}},
                        {"b", {copy_at(5, 50, 0), copy_at(5, 50, 1)}}});
  q.topics[orders].partitions = 3;
  const auto plan = plan_adoption(q, {});
  REQUIRE(plan.front().partitions.size() == 3);
  CHECK(plan.front().partitions[0].leader != plan.front().partitions[1].leader);
  CHECK(plan.front().partitions[2].leader.empty());
  CHECK(plan.front().partitions[2].may_lack);
}

TEST_CASE("a single node's topics get as many replicas as are wished for", "[adoption]") {
  auto q = with_copies({{"b", {copy_at(5, 50)}}});
  q.topics[orders] = {.name = "orders", .partitions = 1, .replicas = 1, .min_in_sync = 1};
  CHECK(only_one(q).replicas == std::vector<std::string>{"b"});
  CHECK(plan_adoption(q, {}).front().min_in_sync == 1);
  CHECK(only_one(q, {.replicas = 3}).replicas == std::vector<std::string>{"b", "a", "c"});
  CHECK(plan_adoption(q, {.replicas = 3}).front().min_in_sync == 2);
  q.is_clustered = false;
  CHECK(only_one(q, {.replicas = 3}).replicas == std::vector<std::string>{"b"});
}

TEST_CASE("a topic whose settings nobody knows needs two disks, if it had two", "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50)}}, {"b", {copy_at(5, 50)}}});
  q.topics.clear();
  CHECK(plan_adoption(q, {}).front().min_in_sync == 2);
  q.copies.erase("b");
  CHECK(plan_adoption(q, {}).front().min_in_sync == 1);
}

TEST_CASE("a name that is in use, or that nobody knows, needs another one", "[adoption]") {
  auto q = with_copies({{"a", {copy_at(5, 50)}}});
  q.names_in_use = {"orders"};
  CHECK(plan_adoption(q, {}).front().hindrance.find("--as orders=NAME") != std::string::npos);
  const auto renamed = plan_adoption(q, {.names = {{"orders", "old"}}}).front();
  CHECK(renamed.hindrance.empty());
  CHECK(renamed.name == "old");
  q.topics.clear();
  CHECK(plan_adoption(q, {}).front().hindrance.find("--as 77=NAME") != std::string::npos);
  CHECK(plan_adoption(q, {.names = {{"77", "found"}}}).front().hindrance.empty());
  CHECK(plan_adoption(q, {.topics = {"other"}}).empty());
}
