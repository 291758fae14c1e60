// The topics of a time between two of a backup's catalogs: which were in use, under which names,
// and which were in the trash. In doubt a topic is in use. Source: docs/backup.md.
#pragma once

#include "actors/coordination/known_topics.hpp"
#include "apps/waybill/restore/catalog_as_of.hpp"

#include <set>

namespace waybill::cli::restoring {

struct topic_changes {
  /// In use at that time, and created, deleted or restored between the catalogs. Each has its name
  /// of that time, and its later record.
  std::map<topic_id, known_topic> moved;
  std::set<topic_id> displaced; ///< put in the trash, because another topic has their name
  bool has_new_topics = false;
  bool needs_later_version = false;
};

/// @param found the earlier catalog, whose topics become those of `until`
[[nodiscard]] topic_changes date_topics(wall_time until, dated_catalog& found,
                                        const catalog_records& after);

/// Whether the change that made this revision came by that time.
[[nodiscard]] inline bool is_due_by(wall_time until, std::uint64_t revision) {
  return revision != 0 && revision <= static_cast<std::uint64_t>(until.time_since_epoch().count());
}

} // namespace waybill::cli::restoring
