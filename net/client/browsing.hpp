// What a client asks with and is answered when it looks at messages without consuming them.
// Included by client.hpp, which has the calls.
#pragma once

#include "net/client/administration.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// A message as its partition's log has it; nobody was given it.
struct browsed_message {
  std::uint32_t partition = 0;
  message_offset offset;
  wall_time published{};
  std::string key{};
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};
  wall_time deliver_at{}, expires{}; ///< that it was published with; the clock's epoch: none
  bool settled = false;              ///< by every group: the log may let it go
};

/// Messages of a partition that the log does not have any more.
struct browse_gap {
  std::uint32_t partition = 0;
  offset_range messages;
  /// The topic has, or had, a retention, or no group: a group may not have settled them. Else every
  /// group had.
  bool maybe_unread = false;
};

/// Which messages, and what is to be told besides.
struct browse_options {
  enum class start : std::uint8_t {
    earliest,
    latest, ///< what comes from now on: with `follow`
    offset, ///< in each partition that is looked at
    time,   ///< the first that a node took then or later
    newest  ///< the last so many, of all partitions together
  };
  start from = start::earliest;
  message_offset offset{};
  wall_time at{};
  std::uint64_t newest = 10; ///< for `newest`: 1 at least
  /// These partitions begin there, wherever the others do: to go on from an earlier look.
  std::map<std::uint32_t, message_offset> places{};
  std::optional<std::uint32_t> partition{}; ///< none: all
  std::optional<std::string> key{};         ///< messages with exactly this one; none: all
  std::optional<std::uint64_t> most{};
  /// Goes on with what is published meanwhile, as it comes. Else all ends with what was committed
  /// when a partition was first asked.
  bool follow = false;
  /// Asked between two looks at a node, and several times a second while nothing comes; false ends
  /// it.
  std::function<bool()> goes_on{};
  /// Told of each partition that nobody serves now, and why; it is passed over. None: that throws.
  std::function<void(std::uint32_t partition, const std::string& why)> absent{};
  std::function<void(const browse_gap&)> gone{};
};

/// One look: where it begins, and how much it may show.
struct browse_question {
  enum class start : std::uint8_t {
    offset, ///< this message, and those behind it
    time,   ///< from the first one that the node took then or later
    before  ///< backwards, from the last one before this offset
  };
  start from = start::offset;
  message_offset offset{}; ///< for `offset` and `before`
  wall_time at{};
  std::optional<std::string> key{};
  std::uint32_t messages_max = 1'000;      ///< at most
  std::uint32_t bytes_max = 1'024 * 1'024; ///< to look at, at most; a whole message always
  bool only_places = false;                ///< messages have `offset` and `published` alone
  bool with_groups = false;
};
/// What lies in [first, next) was looked at, and nothing else: go on at `next`, or before `first`.
struct browsed_page {
  std::vector<browsed_message> messages{}; ///< ascending
  message_offset first, next;
  message_offset end; ///< behind the last message that is committed
  std::vector<browse_gap> gone{};
  std::vector<group_standing> groups{}; ///< to the first of `messages`, if that was asked
};

} // namespace waybill
