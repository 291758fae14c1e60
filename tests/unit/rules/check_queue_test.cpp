// The order in which passwords are checked, and the bounds of the wait.
#include "actors/rules/access/check_queue.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace std::chrono_literals;

TEST_CASE("equal logins share a check, also while it runs") {
  check_queue<int> queue{3};
  const auto client = ip_network::of_client("10.0.0.1");
  REQUIRE(queue.add("anna", client, 1, 0ms));
  REQUIRE(queue.add("anna", ip_network::of_client("10.0.0.2"), 2, 0ms));
  CHECK(queue.begin_next().first == "anna");
  REQUIRE(queue.add("anna", client, 3, 1ms));
  CHECK_FALSE(queue.has_next());
  CHECK_FALSE(queue.add("bert", client, 4, 1ms));
  CHECK(queue.expire(9ms).empty());
  CHECK(queue.finish("anna") == std::vector{1, 2, 3});
  CHECK(queue.add("bert", client, 4, 9ms));
}

TEST_CASE("a client with many passwords delays another by one check") {
  check_queue<int> queue{100};
  for (int guess = 0; guess < 50; ++guess)
    REQUIRE(queue.add(std::to_string(guess), ip_network::of_client("10.0.0.1"), guess, 0ms));
  REQUIRE(queue.add("anna", ip_network::of_client("10.0.0.2"), 99, 0ms));
  for (const auto* key : {"0", "anna", "1"})
    CHECK(queue.begin_next().first == key);
}

TEST_CASE("a login that has waited too long leaves, and later ones keep its place") {
  check_queue<int> queue{100};
  const auto client = ip_network::of_client("10.0.0.1");
  REQUIRE(queue.add("bert", client, 1, 0ms));
  REQUIRE(queue.add("anna", client, 2, 0ms));
  REQUIRE(queue.add("carl", client, 3, 5ms));
  REQUIRE(queue.add("anna", client, 4, 5ms));
  CHECK(queue.expire(5ms) == std::vector{1, 2});
  CHECK(queue.begin_next().second == 4);
  CHECK(queue.expire(6ms) == std::vector{3});
  CHECK_FALSE(queue.has_next());
}
