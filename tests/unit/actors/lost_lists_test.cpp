// Alarms of the lists of lost messages, over a data directory in memory.
#include "actors/node/lost_lists.hpp"

#include "actors/rules/books/lost_list.hpp"
#include "tests/support/fault_env.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

using words = std::vector<std::string>;

std::unique_ptr<store> open_store(test::fault_env& env) {
  store_options options;
  options.directory = "/data/node";
  options.env = &env;
  auto opened = store::open(options);
  REQUIRE(opened);
  return *std::move(opened);
}

struct lists_scene {
  test::fault_env env;
  std::unique_ptr<store> data = open_store(env);
  words told;
  lost_lists lists = begin();

  /// As a node that starts.
  lost_lists begin() {
    return {*data, "node-1", [this](const alarm_report& what) {
              told.push_back((what.raised ? "" : "over ") + what.subject + ": " + what.detail);
            }};
  }
  words look() {
    told.clear();
    lists.look();
    return told;
  }
  void lose(const std::string& topic, std::uint64_t first, std::uint64_t end) {
    lost_list list{topic, 0, lost_list::kind::given_up};
    REQUIRE(data->append_lost(
        list.file_name(), list.add({log_index{first + 1}, epoch{1}, {1, 1}}, {{first}, {end}})));
  }
};

} // namespace

TEST_CASE("an alarm stands for a list until it is removed, also for the next process", "[lost]") {
  lists_scene s;
  CHECK(s.look().empty());
  s.lose("orders", 5, 8);
  CHECK(s.look().empty()); // it may still grow
  const auto raised = s.look();
  REQUIRE(raised.size() == 1);
  CHECK_THAT(raised[0], Catch::StartsWith("orders#0: 3 messages, offsets 5 to 7, which node"));
  CHECK(s.look().empty());

  auto next = s.begin();
  next.look();
  next.look();
  CHECK(s.told == raised);

  s.data->remove_lost("orders-0");
  CHECK(s.look() == words{"over orders#0: its list was removed"});
  CHECK(s.lists.messages() == 0);
  CHECK(s.look().empty());
}

TEST_CASE("what is lost besides is news", "[lost]") {
  lists_scene s;
  s.lose("orders", 5, 8);
  s.look();
  s.look();
  s.lose("orders", 8, 9);
  s.lose("others", 0, 1);
  CHECK(s.look().empty());
  const auto told = s.look();
  REQUIRE(told.size() == 3);
  CHECK(told[0] == "over orders#0: its list has changed");
  CHECK_THAT(told[1], Catch::StartsWith("orders#0: 4 messages, offsets 5 to 8"));
  CHECK_THAT(told[2], Catch::StartsWith("others#0: 1 message, offset 0"));
  CHECK(s.lists.messages() == 5);
}

TEST_CASE("a file that is no list raises nothing, and one that cannot be read does", "[lost]") {
  lists_scene s;
  REQUIRE(
      s.data->append_lost("orders-0.done", "orders/0/1@1.2.00000000000000010000000000000001\n"));
  s.lose("orders", 5, 8);
  s.look();
  s.env.add({.where = {.pattern = "*lost-receipts*"}, .on = test::operation::read});
  const auto told = s.look();
  REQUIRE(told.size() == 1);
  CHECK_THAT(told[0], Catch::Contains("cannot be read"));
}
