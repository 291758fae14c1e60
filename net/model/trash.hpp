// The trash, as administrative calls take and return it. Source: docs/trash.md.
#pragma once

#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// Where a purge or a deletion puts what it removes.
enum class disposal : std::uint8_t { to_trash, permanent };

/// A deleted topic, or what one group has lost in one partition.
struct trash_item_info {
  std::string kind{};  ///< "topic", "queue", "group", "messages" or "dead-letters"
  std::string topic{}; ///< of a deleted topic: the name that it had
  /// Of a deleted topic, its id. Otherwise the item's number in its partition.
  std::uint64_t number = 0;
  std::optional<std::uint32_t> partition{}; ///< none: it is a deleted topic or queue
  std::string group{};                      ///< empty: all groups, or the topic had none
  std::string queue{}, vhost{};             ///< of a deleted queue, or if not named as its topic
  std::string cause{};
  std::string by{}; ///< the user or the setting; empty: the node, or a client without a login
  std::uint64_t messages = 0, dead_letters = 0;
  std::uint64_t bytes = 0; ///< an estimate
  wall_time discarded{}, kept_until{};
};
/// A sentence for people about `trash_item_info::cause`; empty for one that only a newer node
/// knows.
[[nodiscard]] std::string_view explain_trash_cause(std::string_view cause);
/// A partition whose items are not known now.
struct unlisted_partition {
  std::string topic;
  std::uint32_t partition = 0;
  std::string detail;
};
/// Messages that every group has started behind. They are not discarded, and wait for a group.
struct unclaimed_backlog {
  std::string topic;
  std::uint32_t partition = 0;
  std::uint64_t messages = 0;
};
/// What the trash would do with a topic, or with a part of it, that was discarded now.
struct trash_outlook {
  bool is_known = false; ///< false: no such topic, the list is of all topics, or the node is older
  std::chrono::milliseconds keep{}; ///< in effect; 0: the topic has no trash
  bool keeps_empty_groups = false;  ///< false until an upgrade from release 0.3.0 is finalized
  bool is_counted = false;          ///< every leader has answered; else what follows is a part
  std::uint64_t messages = 0, dead_letters = 0; ///< that the deleted topic would be listed with
  bool is_empty = false;                        ///< it has neither, no trash and no history
  bool is_too_large = false;                    ///< the whole topic exceeds `trash.bytes-max`
  std::string short_node{};                     ///< a leader's that is short of disk space
};
struct trash_listing {
  std::vector<trash_item_info> items{}; ///< the newest first
  std::vector<unlisted_partition> missing{};
  bool is_cut = false; ///< there are more than 10,000 items, and the oldest are left out
  std::vector<unclaimed_backlog> unclaimed{};
  trash_outlook outlook{};
};

struct restore_choice {
  /// Of a deleted topic, the name that it is to get. Of other items, the topic to which their
  /// messages are published. Empty: where they were.
  std::string to{};
  bool dry_run = false;
};
struct restored_item {
  std::string topic{}; ///< that has the messages now
  std::uint64_t messages = 0, dead_letters = 0;
  bool may_repeat = false; ///< some of the messages may have been acknowledged before
  /// They return as new messages of their partition, which every group gets: they had no group, or
  /// one of Kafka's.
  bool is_for_all_groups = false;
  /// What has not come back with it, such as a queue's binding, and why: a sentence each.
  std::vector<std::string> missing{};
};

struct emptied_trash {
  std::uint64_t items = 0;
  std::uint64_t messages = 0; ///< with dead letters
};

} // namespace waybill
