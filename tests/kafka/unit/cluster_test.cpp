// The table of brokers, and the settings of topics.
#include "net/kafka/rules/topic_configs.hpp"
#include "storage/kafka/broker_table.hpp"

#include <catch2/catch.hpp>

namespace waybill::kafka::cluster_tests {

using namespace std::chrono_literals;
using operation = config_change::operation;

broker_table table_of(std::string id, milliseconds created,
                      std::initializer_list<const char*> nodes) {
  broker_table table{std::move(id), wall_time{created}};
  for (const auto* const each : nodes)
    enter_broker(table, {.node = each});
  return table;
}

TEST_CASE("a broker keeps its id, which is the number in its name if that is free") {
  auto table = table_of("c", 1ms, {"node-2", "other-2", "plain", "waybill-0", "99999999999"});
  enter_broker(table, {0, "other-2", process_id{7}, "::1", 9'092, "a \"rack\"\n", 5});
  std::string names;
  for (const auto& each : table.brokers)
    names += std::to_string(each.id) + "=" + each.node + " ";
  CHECK(names == "0=waybill-0 1=plain 2=node-2 3=other-2 4=99999999999 ");
  CHECK(table.find("other-2")->port == 9'092);
  CHECK(parse_broker_table(table_text(table)) == table);
}

TEST_CASE("a table that the coordinator has lost comes back, also after a new node was faster") {
  const auto remembered = table_of("old", 1ms, {"a", "b"});
  CHECK(merge_tables(parse_broker_table(""), remembered) == remembered);
  const auto of_new_node = table_of("new", 2ms, {"c"});
  auto merged = merge_tables(of_new_node, remembered);
  enter_broker(merged, {.node = "a"});
  CHECK(merged == table_of("old", 1ms, {"c", "b", "a"}));
  CHECK(merge_tables(merged, of_new_node) == merged);
  CHECK(merge_tables(merged, remembered) == merged);
}

TEST_CASE("producer ids rise although the clock or the coordinator goes back") {
  const auto before = table_of("c", 1ms, {"a"});
  CHECK(next_producer_id(before, wall_time{10ms}) == 10'240);
  auto after = before;
  enter_broker(after, {.node = "a", .producer_ids_end = 90'000});
  enter_broker(after, {.node = "a"});
  CHECK(next_producer_id(merge_tables(before, after), wall_time{5ms}) == 90'000);
}

TEST_CASE("retention drops unread records only where a setting asks for it") {
  CHECK(retention_of({}, {}) == retention_settings{7 * 24h});
  CHECK(retention_of({}, {.retain_age = 1h}) == retention_settings{1h, 1h});
  CHECK(retention_of({{"retention.ms", "0"}, {"retention.bytes", "9"}}, {}) ==
        retention_settings{1ms, 1ms, 9});
  for (const auto* const each : {"-1", "9223372036854775807"})
    CHECK(retention_of({{"retention.ms", each}}, {.retain_age = 1h}) ==
          retention_settings{keep_for_ever});
  CHECK(retention_of({{"cleanup.policy", "compact"}, {"retention.ms", "5"}}, {}) ==
        retention_settings{keep_for_ever});
  CHECK(retention_of({{"cleanup.policy", "compact,delete"}, {"retention.ms", "5"}}, {}) ==
        retention_settings{5ms, 5ms});
}

TEST_CASE("a new topic with another's described retention of 0 drops no unread record") {
  config_map described{{"retention.ms", "0"}, {"retention.bytes", "9"}};
  CHECK(retention_at_creation(described, {.retain_age = 1h}) == retention_settings{0ms, 0ms, 9});
  CHECK_FALSE(described.contains("retention.ms"));
  config_map asked{{"retention.ms", "5"}};
  CHECK(retention_at_creation(asked, {}) == retention_settings{5ms, 5ms});
}

TEST_CASE("settings are checked, and lists change by their items") {
  config_map configs;
  const auto change = [&configs](config_change one) {
    return apply_changes(configs, {&one, 1}).code;
  };
  for (const auto* const name :
       {"retention.ms", "retention.bytes", "min.insync.replicas", "cleanup.policy",
        "compression.type", "message.timestamp.type", "no name"})
    CHECK(change({name, operation::set, "1x"}) == error::invalid_config);
  CHECK(change({"retention.ms", operation::append, "1"}) == error::invalid_config);
  CHECK(change({"cleanup.policy", operation::append, "compact"}) == error::none);
  CHECK(configs == config_map{{"cleanup.policy", "delete,compact"}});
  CHECK(change({"cleanup.policy", operation::subtract, "delete"}) == error::none);
  CHECK(is_kept_whole(configs));
  CHECK(change({"cleanup.policy", operation::remove}) == error::none);
  CHECK(configs.empty());
}

TEST_CASE("a topic is described by the retention that is in effect") {
  const auto all = describe_topic_configs({{"retention.ms", "5"}}, {1s, 2s}, 1, {});
  const auto found = std::ranges::find(all, "retention.ms", &described_config::name);
  REQUIRE(found != all.end());
  CHECK(found->value == "2000");
}

} // namespace waybill::kafka::cluster_tests
