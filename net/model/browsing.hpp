// The arguments and answers of calls that look at messages without consuming them.
#pragma once

#include "net/model/audits.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// A group has lost a message unacknowledged.
struct message_discard {
  std::string group; ///< empty: no group had it
  std::string cause; ///< as of an item of the trash, or `dead-letter`
};

/// A message as its partition's log has it. Browsing is no delivery.
struct browsed_message {
  std::uint32_t partition = 0;
  message_offset offset;
  wall_time published{};
  std::string key{};
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};
  wall_time deliver_at{}, expires{}; ///< as published; the clock's epoch: none
  bool settled = false;              ///< by every group: the log may drop the message
  /// When the message was looked at. A plain message counts as committed.
  transaction_state transaction = transaction_state::committed;
  /// Why the filter cannot be evaluated for this message, which is shown for that reason.
  std::string filter_error{};
  log_position entry{}; ///< as in its receipt
  /// One for each group that is known to have lost it, and that the user may see. The node forgets
  /// most discards when they leave the trash.
  std::vector<message_discard> discarded{};
};

/// Messages of a partition that the log does not have any more.
struct browse_gap {
  std::uint32_t partition = 0;
  offset_range messages;
  /// True: a group may not have settled these messages, because the topic has or had a retention,
  /// or no group. False: every group had settled them.
  bool maybe_unread = false;
};

/// The messages to browse, and what else to report.
struct browse_options {
  enum class start : std::uint8_t {
    earliest,
    latest, ///< messages from now on: with `follow`
    offset, ///< in each partition that is looked at
    time,   ///< the first message that a node took then or later
    newest  ///< the last `newest` messages of all partitions together
  };
  start from = start::earliest;
  message_offset offset{};
  wall_time at{};
  std::uint64_t newest = 10; ///< for `newest`: 1 at least
  /// Start offsets that override `from` for these partitions: to continue an earlier look.
  std::map<std::uint32_t, message_offset> places{};
  std::optional<std::uint32_t> partition{}; ///< none: all
  std::optional<std::string> key{};         ///< only messages with exactly this key; none: all
  std::optional<std::uint64_t> most{};
  /// Goes on with new messages as they are published. Else each partition ends with the messages
  /// committed when it was first asked.
  bool follow = false;
  /// Called between two looks at a node, and several times a second while nothing comes. False ends
  /// the browsing.
  std::function<bool()> goes_on{};
  /// Called with the reason for each partition that is not served now; the partition is skipped. If
  /// unset, such a partition makes `browse` throw.
  std::function<void(std::uint32_t partition, const std::string& why)> absent{};
  std::function<void(const browse_gap&)> gone{};
  std::string filter{}; ///< only messages that match this expression (docs/filters.md); empty: all
  /// Shows no undecided message, and nothing behind it in its partition: `follow` goes on there
  /// once it is decided. Else each message is shown once, in the state that it has then.
  bool stop_at_undecided = false;
  /// Called once for each undecided message at which a partition stops.
  std::function<void(const browsed_message&)> stopped_at{};
};

/// One look: where it begins, and how much it may show.
struct browse_question {
  enum class start : std::uint8_t {
    offset, ///< this message and later ones
    time,   ///< from the first message that the node took then or later
    before  ///< backwards, from the last message before this offset
  };
  start from = start::offset;
  message_offset offset{}; ///< for `offset` and `before`
  wall_time at{};
  std::optional<std::string> key{};
  std::uint32_t messages_max = 1'000;      ///< at most
  std::uint32_t bytes_max = 1'024 * 1'024; ///< bytes to look at; always at least a whole message
  bool only_places = false;                ///< messages have `offset` and `published` alone
  bool with_groups = false;
  std::string filter{}; ///< as in `browse_options`
};
/// Exactly the offsets [first, next) were looked at: go on at `next`, or before `first`.
struct browsed_page {
  std::vector<browsed_message> messages{}; ///< ascending
  message_offset first, next;
  message_offset end; ///< after the last committed message
  std::vector<browse_gap> gone{};
  std::vector<group_standing> groups{}; ///< for the first of `messages`, if asked for
};

} // namespace waybill
