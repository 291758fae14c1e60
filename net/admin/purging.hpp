// Empties a topic and keeps it. A look comes first, and no more is removed than that has found.
#pragma once

#include "net/admin/disposal.hpp"

namespace waybill::admin {

struct purge_wish {
  std::string topic, group; ///< no group: all
  bool dry_run = false;
  disposal how = disposal::to_trash;
};

/// All partitions together, by group.
struct purge_sums {
  std::vector<purged::part> groups;
  std::uint64_t messages = 0, skipped = 0;
  std::uint64_t undecided = 0; ///< at most so many of `messages` are undecided transactions
  std::uint64_t history = 0;   ///< settled messages that go too
  disposal_report report{};
  [[nodiscard]] bool is_empty() const { return messages + skipped + history == 0; }
  void add(const purged& partition);
};

/// @param agree hears what would go, unless the run is dry; it throws to keep everything
[[nodiscard]] purge_sums purge_topic(admin_api& depot, const purge_wish& s, const topic_info& topic,
                                     const std::function<void(const purge_sums&)>& agree);
[[nodiscard]] json purged_json(const purge_wish& s, const purge_sums& all);

} // namespace waybill::admin
