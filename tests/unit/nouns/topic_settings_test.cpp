// How a topic's settings change, what follows from them, and what becomes of release 0.3.0's.
#include "storage/model/topic_settings.hpp"

#include <catch2/catch.hpp>

namespace waybill::topic_settings_tests {

using namespace std::chrono_literals;
using namespace topic_keys;

topic_settings with(const topic_settings& before, setting_texts texts,
                    settings_source from = settings_source::native) {
  const auto after = changed_settings(before, {std::move(texts), from}, {});
  INFO((after ? "" : after.error().detail));
  REQUIRE(after);
  return *after;
}

ec refusal_of(const topic_settings& before, setting_texts texts) {
  const auto after = changed_settings(before, {std::move(texts)}, {});
  return after ? ec::none : after.error().code;
}

topic_settings stored_by_0_3(retention_settings retention, setting_texts configs) {
  return {retention, {.configs = std::move(configs)}};
}

TEST_CASE("a topic's setting works or is refused") {
  for (const auto& [key, text] : setting_texts{{"cleanup.polciy", "compact"},
                                               {"delete.retention.ms", "-1"},
                                               {"segment.ms", "abc"},
                                               {"min.cleanable.dirty.ratio", "50"},
                                               {"remote.storage.enable", "true"},
                                               {"unclean.leader.election.enable", "TRUE"}})
    CHECK(refusal_of(usual_settings(), {{key, text}}) == ec::bad_argument);
  CHECK(refusal_of(usual_settings(), {{age, "1000"}, {retention_ms, "-1"}}) == ec::bad_argument);
  CHECK(refusal_of(usual_settings(), {{age, "1000"}, {keep, "2000"}}) == ec::bad_argument);
  CHECK(refusal_of(usual_settings(), {{history, "1000"}, {trash, "0"}}) == ec::bad_argument);
  for (const auto& row : topic_setting_rows())
    CHECK(checked_setting(topic_setting_rows(), row.key, row.usual));
}

TEST_CASE("every topic has history, but for queues and those without a trash") {
  CHECK(retention_in_effect(usual_settings(), {}).history == 7 * 24h);
  CHECK(retention_in_effect(with(usual_settings(), {{history, "0"}}), {}).history == 0h);
  CHECK(retention_in_effect(with(usual_settings(), {{trash, "0"}}), {}).history == 0h);
  CHECK(retention_in_effect(usual_settings(), {.may_have_history = false}).history == 0h);
  CHECK(retention_in_effect(usual_settings(), {.has_usual_trash = false}).history == 0h);
}

TEST_CASE("compaction keeps the last values without a stored keep") {
  const auto aging = with(usual_settings(), {{compact, "true"}, {age, "4000"}});
  CHECK(aging.retention.keep == 0s);
  CHECK(retention_in_effect(aging, {}).keep == 4s);
  CHECK(retention_in_effect(with(aging, {{age, "0"}}), {}).keep == keep_for_ever);
  CHECK(retention_in_effect(with(usual_settings(), {{policy, "compact"}}), {}).keep ==
        keep_for_ever);
}

TEST_CASE("the last values stay when compaction is turned off, unless a keep is named") {
  const auto table = with(usual_settings(), {{compact, "true"}});
  CHECK(with(table, {{compact, "false"}}).retention.keep == keep_for_ever);
  CHECK(with(table, {{compact, "false"}, {topic_keys::keep, "0"}}).retention.keep == 0ms);
  using enum settings_source;
  for (const auto source : {native, kafka, kafka_replacing})
    CHECK(with(table, {{policy, "delete"}}, source).retention.keep == keep_for_ever);
}

TEST_CASE("Kafka's retention waits while the policy is compaction alone") {
  using enum settings_source;
  const auto table = with(usual_settings(), {{policy, "compact"}, {retention_ms, "5"}});
  CHECK(table.retention.is_off());
  CHECK(with(table, {{policy, "delete"}}, kafka).retention.age == 5ms);
  CHECK(with(table, {{policy, "compact,delete"}}).retention.age == 5ms);
  CHECK(with(table, {{policy, "delete"}, {age, "0"}}).retention.age == 0ms);
  CHECK(with(table, {{compact, "false"}}).retention.age == 0ms);
  const auto unlimited =
      with(with(table, {{retention_ms, "-1"}}, kafka), {{policy, "delete"}}, kafka);
  CHECK(unlimited.retention == retention_settings{keep_for_ever});
  CHECK(unlimited.kafka.configs == setting_texts{{policy, "delete"}});
}

TEST_CASE("before version 12, settings stay in a form under which 0.3.0 deletes nothing more") {
  const auto old = usual_settings(settings_form::of_0_3);
  CHECK(refusal_of(old, {{history, "0"}}) == ec::version_unsupported);
  CHECK(refusal_of(old, {{retention_ms, "0"}}) == ec::version_unsupported);
  const auto table = with(old, {{compact, "true"}});
  CHECK(table.retention.keep == keep_for_ever);
  CHECK(with(table, {{compact, "false"}}).retention.keep == keep_for_ever);
  CHECK(with(with(table, {{age, "4000"}}), {{age, "0"}}).retention.keep == keep_for_ever);
  const auto changed = with(with(old, {{retention_ms, "5000"}}), {{age, "9000"}});
  CHECK(convert_settings(changed).notes.empty());
  CHECK(convert_settings(changed).settings.retention == retention_settings{5s, 9s});
}

TEST_CASE("the conversion of 0.3.0's settings deletes nothing, and refuses nothing new") {
  const auto check = [](const topic_settings& stored, const retention_settings& retention,
                        const setting_texts& configs, std::size_t notes) {
    const auto made = convert_settings(stored);
    CHECK(made.settings.retention == retention);
    CHECK(made.settings.kafka.configs == configs);
    CHECK(made.notes.size() == notes);
    CHECK(convert_settings(made.settings).settings == made.settings);
  };
  check(stored_by_0_3({1h}, {}), {1h}, {}, 0);
  check(stored_by_0_3({1s, 1s}, {{retention_ms, "1000"}}), {1s, 1s}, {}, 0);
  check(stored_by_0_3({keep_for_ever}, {{policy, "compact"}}), {}, {{policy, "compact"}}, 0);
  check(stored_by_0_3({}, {{retention_ms, "-1"}}), {keep_for_ever}, {}, 1);
  check(stored_by_0_3({}, {{retention_ms, "1000"}, {retention_bytes, "9"}}), {1s}, {}, 1);
  check(stored_by_0_3({}, {{"max.message.bytes", "9"}, {"odd", "1"}, {history, "0"}}), {}, {}, 3);
  check(stored_by_0_3({keep_for_ever}, {{policy, "compact"}, {"max.compaction.lag.ms", "9"}}), {},
        {{policy, "compact"}}, 1);
  check(stored_by_0_3({keep_for_ever}, {{policy, "compact"}, {"segment.ms", "abc"}}),
        {keep_for_ever}, {{policy, "delete"}}, 2);
}

TEST_CASE("a period of history does not stay without effect when the trash is turned off") {
  const auto monthly = with(usual_settings(), {{history, "2592000000"}});
  CHECK_FALSE(changed_settings(monthly, {{{trash, "0"}}}, {}));
  CHECK_FALSE(changed_settings(monthly, {{{trash, "0"}, {history, "2592000000"}}}, {}));
  CHECK(changed_settings(monthly, {{{trash, "0"}, {history, "0"}}}, {}));
}

TEST_CASE("two topics' settings are compared by every row") {
  const auto one = with(usual_settings(), {{compact, "true"}, {history, "0"}});
  const auto other =
      with(usual_settings(), {{age, "1000"}, {"segment.ms", "5"}, {trash, "999999999"}});
  for (const auto& least : {deleting_least(one, other), deleting_least(other, one)}) {
    CHECK_FALSE(lets_more_go(one, least));
    CHECK_FALSE(lets_more_go(other, least));
    CHECK(least.retention.keep == keep_for_ever);
  }
  CHECK(with(one, change_between(one, other)) == other);
  CHECK(with(other, change_between(other, one)) == one);
}

} // namespace waybill::topic_settings_tests
