// What a topic's settings mean, and what a change of them will do, in sentences. The command line
// prints them, and the console shows them.
#pragma once

#include "net/admin/topics.hpp"

namespace waybill::admin {

/// When messages go, and how long they can be replayed or restored.
[[nodiscard]] std::vector<std::string> retention_notes(const topic_info& topic);
/// Whether the topic is compacted, how far, and what that waits for; empty: it never was.
[[nodiscard]] std::vector<std::string> compaction_notes(const topic_info& topic);
/// The answer of `topic describe`: the topic with those notes.
[[nodiscard]] json description_json(const topic_info& topic);

struct changed_setting {
  std::string setting; ///< its argument's name, or else Kafka's
  std::string from, to;
};
struct topic_preview {
  std::vector<changed_setting> changes{}; ///< also those that follow from the given ones
  std::vector<std::string> warnings{};    ///< about what is deleted, or cannot be undone
};
struct change_report {
  topic_info topic; ///< afterwards
  topic_preview preview;
  bool dry_run = false;
};
/// A dry run checks the growth at the node, and the settings by the node's rules.
/// @throws client_error
[[nodiscard]] change_report change_and_report(admin_api& cluster, const std::string& name,
                                              const topic_change& change);
/// The answer of `topic set`.
[[nodiscard]] json changed_json(const change_report& report);

} // namespace waybill::admin
