// Chooses what a restore means among the items of a topic's trash, and restores it.
#pragma once

#include "net/admin/disposal.hpp"

namespace waybill::admin {

struct restore_request {
  std::string topic;
  std::string group{}, item{}; ///< empty: any
  restore_choice how{};
  std::string to_topic{}; ///< if `how.to` names a queue, its topic
};

/// What became of one item, or would.
struct restore_outcome {
  trash_item_info item;
  restored_item restored{};
  std::optional<failure> refusal{}; ///< it stays in the trash
};
struct restore_report {
  std::string topic;
  bool dry_run = false;
  std::vector<restore_outcome> items{};
  std::uint64_t messages = 0, dead_letters = 0; ///< that came back
  std::uint64_t refused = 0;                    ///< items
  bool may_repeat = false, is_for_all_groups = false;
  std::vector<std::string> missing{}; ///< of all items that came back
};
WAYBILL_HAS_TABLE(restore_report);

/// Sentences on what a restore does beside bringing the messages back.
[[nodiscard]] std::vector<std::string> restore_warnings(const restore_report& report);

/// A topic's trash, and what would become of dead letters that were deleted now.
[[nodiscard]] json topic_trash_json(admin_api& client, const std::string& topic);

/// Without an item or a group: all items of the topic's partitions, or else the newest deleted
/// topic of that name. One item that is refused does not keep the others in the trash.
/// @throws client_error: nothing was restored; usage_error
[[nodiscard]] restore_report restore_from_trash(admin_api& client, const restore_request& request);

} // namespace waybill::admin
