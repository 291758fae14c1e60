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

topic_settings created(std::vector<config_change> changes,
                       settings_form form = settings_form::current, const limits& bounds = {}) {
  const auto plan = plan_creation(changes, form, bounds);
  INFO(plan.outcome.message);
  REQUIRE(plan.outcome.is_ok());
  return plan.settings;
}

config_change setting(std::string_view name, std::string_view value) {
  return {name, operation::set, value};
}

TEST_CASE("retention drops unread records only where a setting asks for it") {
  CHECK(created({}).retention == retention_settings{});
  CHECK(created({}, settings_form::of_0_3).retention == retention_settings{7 * 24h});
  limits aging;
  aging.kafka.retain_age = 1h;
  CHECK(created({}, settings_form::current, aging).retention == retention_settings{0h, 1h});
  CHECK(created({}, settings_form::of_0_3, aging).retention == retention_settings{1h, 1h});
  CHECK(created({setting("retention.ms", "0"), setting("retention.bytes", "9")}).retention ==
        retention_settings{1ms, 1ms, 9});
  for (const auto* const each : {"-1", "9223372036854775807"})
    CHECK(created({setting("retention.ms", each)}, settings_form::current, aging).retention ==
          retention_settings{keep_for_ever});
  CHECK(created({setting("cleanup.policy", "compact"), setting("retention.ms", "5")})
            .retention.is_off());
  CHECK(created({setting("cleanup.policy", "compact,delete"), setting("retention.ms", "5")})
            .retention == retention_settings{5ms, 5ms});
}

TEST_CASE("settings are checked, and lists change by their items") {
  auto now = usual_settings();
  const auto change = [&now](config_change one) {
    const auto plan = plan_alteration(now, {}, alteration::incremental, {&one, 1});
    now = plan.outcome.is_ok() ? plan.settings : now;
    return plan.outcome.code;
  };
  for (const auto* const name :
       {"retention.ms", "retention.bytes", "min.insync.replicas", "cleanup.policy",
        "compression.type", "message.timestamp.type", "no name", "unknown"})
    CHECK(change(setting(name, "1x")) == error::invalid_config);
  CHECK(change({"retention.ms", operation::append, "1"}) == error::invalid_config);
  CHECK(change({"cleanup.policy", operation::append, "compact"}) == error::none);
  CHECK(now.kafka.configs == setting_texts{{"cleanup.policy", "delete,compact"}});
  CHECK(change({"cleanup.policy", operation::subtract, "delete"}) == error::none);
  CHECK(is_kept_whole(now.kafka));
  CHECK(change({"cleanup.policy", operation::subtract, "compact"}) == error::invalid_config);
  CHECK(change({"cleanup.policy", operation::remove}) == error::none);
  CHECK(now.kafka.configs.empty());
}

TEST_CASE("a whole description gives any topic the behaviour of the described one") {
  std::vector<topic_settings> all;
  for (const auto& texts : std::vector<setting_texts>{
           {},
           {{topic_keys::history, "0"}},
           {{topic_keys::trash, "0"}},
           {{topic_keys::keep, "1000"}},
           {{topic_keys::keep, "1000"}, {topic_keys::age, "2000"}, {topic_keys::bytes, "9"}},
           {{topic_keys::age, "2000"}},
           {{"retention.ms", "5"}},
           {{"retention.ms", "-1"}},
           {{"cleanup.policy", "compact"}, {"retention.ms", "5"}},
           {{"cleanup.policy", "compact,delete"}},
           {{"cleanup.policy", "compact,delete"}, {"retention.ms", "-1"}}})
    all.push_back(*changed_settings(usual_settings(), {texts}, {}));
  const topic_traits traits{.min_in_sync = 1};
  const auto values_of = [&traits](const topic_settings& settings) {
    setting_texts values;
    for (const auto& each : describe_topic_configs(settings, traits, {}))
      values[each.name] = each.value;
    return values;
  };
  for (const auto& source : all) {
    const auto described = values_of(source);
    std::vector<config_change> changes;
    changes.reserve(described.size());
    for (const auto& [name, value] : described)
      changes.push_back(setting(name, value));
    const auto wanted = retention_in_effect(source, traits);
    CHECK(retention_in_effect(created(changes), traits) == wanted);
    for (const auto& target : all)
      for (const auto how : {alteration::replacing, alteration::incremental}) {
        const auto plan = plan_alteration(target, traits, how, changes);
        INFO(plan.outcome.message);
        REQUIRE(plan.outcome.is_ok());
        CHECK(retention_in_effect(plan.settings, traits) == wanted);
        CHECK(values_of(plan.settings) == described);
      }
  }
}

} // namespace waybill::kafka::cluster_tests
