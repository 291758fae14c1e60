// What a topic's record from before cluster version 11 becomes. Only one stored setting changes its
// meaning there: `cleanup.policy=compact`, which earlier releases did not carry out. No record gets
// a revision, because it may be outdated and must not win by that.
#pragma once

#include "actors/coordination/cluster_records.hpp"

namespace waybill {

/// Turns compaction off, and keeps the retention. @returns whether the record has changed
bool migrate_topic(topic_record& topic);
/// The same for a record's text. None: it needs no change, or is damaged and left to its operator.
[[nodiscard]] std::optional<std::string> migrated_topic(std::string_view text);
/// Tells the operator of that change.
[[nodiscard]] std::string topic_migration_text(const std::string& name);

} // namespace waybill
