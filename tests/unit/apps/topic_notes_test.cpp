// What a topic's description says where only release 0.3.0 can have stored the settings.
#include "net/admin/topic_notes.hpp"

#include <catch2/catch.hpp>

TEST_CASE("an invalid setting of compaction is named, and the topic is not called compacted") {
  waybill::topic_info topic;
  topic.kafka.configs = {{"cleanup.policy", "compact"}, {"min.cleanable.dirty.ratio", "abc"}};
  const auto notes = waybill::admin::compaction_notes(topic);
  REQUIRE(notes.size() == 1);
  CHECK(notes.front().starts_with("It is not compacted, because"));
  CHECK(notes.front().contains("min.cleanable.dirty.ratio"));
}
