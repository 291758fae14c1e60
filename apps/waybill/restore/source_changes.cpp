// A standby exists for the day on which its source is wrong, so it gives nothing up in a hurry.
#include "apps/waybill/restore/source_changes.hpp"

#include <algorithm>

namespace waybill::cli::restoring {

void keep_partition_counts(const definitions& own, const std::vector<source_topic>& listed,
                           definitions& source) {
  std::map<topic_id, std::size_t> served;
  for (const auto& each : listed)
    served[each.id] = each.partitions.size();
  for (auto& [id, theirs] : source.topics)
    if (const auto ours = own.topics.find(id);
        ours != own.topics.end() &&
        (source.is_recovering || served[id] != theirs.record.partitions))
      raise_counts(theirs.record, counts_of(ours->second.record));
}

result<definitions> follow_source(const definitions& own, definitions source, wall_time now,
                                  const std::function<bool(const known_topic&)>& is_worth_keeping) {
  const bool shares_topic = std::ranges::any_of(
      own.topics, [&source](const auto& each) { return source.topics.contains(each.first); });
  if (!shares_topic && own.topics_in_use() > 1) // empty ones have groups
    return failure{ec::not_allowed,
                   "the source has none of the standby's topics, so it may be another cluster, or "
                   "have lost its data; to follow it anyway, use an empty directory"};
  for (const auto& [id, each] : own.topics) {
    const auto expiry = own.deleted.find(id);
    const bool is_news = expiry == own.deleted.end();
    if (source.topics.contains(id) || (is_news ? !is_worth_keeping(each) : expiry->second <= now))
      continue;
    // Without a common topic nothing says that this is still the same cluster.
    const auto expires = shares_topic ? now + deleted_topic_retention : wall_time::max();
    source.deleted[id] = is_news ? expires : expiry->second;
    auto& kept = source.topics[id] = each;
    if (!is_news)
      continue;
    if (const auto deletion = std::exchange(kept.record.deletion, std::nullopt))
      kept.name = deletion->name;
    kept.name = name_when_deleted(kept);
    ++kept.record.renames; // over a standby that has stopped earlier
  }
  source.security.insert(own.security.begin(), own.security.end()); // a removal leaves a record
  return source;
}

} // namespace waybill::cli::restoring
