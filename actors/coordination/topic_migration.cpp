// Does what `waybill topic set --no-compact` does.
#include "actors/coordination/topic_migration.hpp"

#include "storage/model/compaction.hpp"

#include <utility>

namespace waybill {

bool migrate_topic(topic_record& topic) {
  if (!is_compacted(topic.kafka))
    return false;
  auto& configs = topic.kafka.configs;
  if (std::exchange(configs["cleanup.policy"], "delete").find("delete") == std::string::npos)
    for (const auto* const suspended : {"retention.ms", "retention.bytes"})
      configs.erase(suspended);
  return true;
}

std::optional<std::string> migrated_topic(std::string_view text) {
  auto topic = parse_topic_record(text);
  return topic && migrate_topic(*topic) ? std::optional{to_text(*topic)} : std::nullopt;
}

std::string topic_migration_text(const std::string& name) {
  return "topic " + name +
         " had cleanup.policy=compact, which earlier releases did not carry out, so it now has "
         "`delete` with the same retention; to compact it, run `waybill topic set " +
         name + " --compact`";
}

} // namespace waybill
