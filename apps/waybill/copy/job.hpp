// What the parts of `waybill copy` share.
//
// Why no message is lost or doubled:
// - A source partition is read from its log, in order. Deliveries would not do, since a message
//   that is delivered again comes after later ones.
// - Each source partition has its own producer at the target. A batch's number is the offset behind
//   its last message. So the target itself tells how far each of its partitions has come, and the
//   command keeps no state.
// - A group at the source holds the messages. Its consumer acknowledges a message only when the
//   target has confirmed everything up to it.
// - The numbers say what the target has only if the source's log is still the same, which the last
//   batch proves (`compare_last_batch`), and if no message has come back that the copy had passed
//   over (`may_have_reopened_holes`, `may_await_earlier_holes`).
#pragma once

#include "net/client/client.hpp"

#include <algorithm>
#include <stop_token>
#include <string>

namespace waybill::cli::copying {

struct job {
  client& source;
  client& target;
  topic_info from, to;
  std::string group;
  milliseconds delivery_timeout{};
  std::stop_token stop;
};

/// None: the source was created with that partition.
[[nodiscard]] inline std::optional<partition_parent> source_parent(const job& j,
                                                                   std::uint32_t partition) {
  auto counts = j.from.earlier_counts;
  counts.push_back(static_cast<std::uint32_t>(j.from.partitions.size()));
  return parent_of(counts, partition);
}

/// Part of all batch numbers from the moment when the copy has passed over messages, be it those
/// before its group's start. So the target remembers that it lacks some, even if the group is
/// deleted.
inline constexpr std::uint64_t holes_flag = std::uint64_t{1} << 52;

/// The offset behind the batch's last message.
[[nodiscard]] inline message_offset end_of(const last_batch& last) {
  return message_offset{last.number.value & ~holes_flag};
}

/// Whether the group has settled messages that no copy has read, and that may come back.
[[nodiscard]] inline bool has_discarded(const group_partition_info& group) {
  return group.skipped_ever + group.filtered + group.dropped_unread > 0;
}

/// What a run knows about the messages that it has passed over.
struct hole_state {
  bool is_flagged = false;    ///< with `holes_flag`
  bool had_discarded = false; ///< the group, at some time during the run
  std::uint64_t reopened = 0; ///< the group's count when the run began
  message_offset floor{};     ///< the group's, likewise
};

/// A new group has settled what the others had, without an ack or a discard.
[[nodiscard]] inline hole_state holes_of(const group_partition_info& group) {
  return {has_discarded(group) || group.floor.value > group.acked + group.rolled_back,
          has_discarded(group), group.reopened, group.floor};
}

/// Whether the group may be waiting for a message that this run has passed over: it has gone back
/// since, or it is another group of the same name.
[[nodiscard]] inline bool may_have_reopened_holes(const group_partition_info& group,
                                                  const hole_state& known) {
  return (known.is_flagged || has_discarded(group)) &&
         (group.reopened != known.reopened || group.floor < known.floor ||
          (known.had_discarded && !has_discarded(group)));
}

/// The same about earlier runs. A group that was created again has acknowledged nothing yet.
/// @param highest of the target's batch numbers
[[nodiscard]] inline bool may_await_earlier_holes(const group_partition_info& group,
                                                  batch_number highest) {
  if ((highest.value & holes_flag) != 0)
    return group.reopened > 0 || group.acked == 0;
  return group.reopened > 0 && has_discarded(group);
}

/// The target has all messages of a source partition that lie before `next`, and that the group had
/// not settled.
struct copied_mark {
  message_offset next;
  /// Of the last message that was read. A message before `next` with a later time is another one
  /// than was copied: the source has lost the end of its log.
  wall_time published{};
  hole_state holes{};
};

/// Of the job's group, where a leader has it. @throws client_error
[[nodiscard]] inline std::vector<group_partition_info> group_partitions(const job& j) {
  auto groups = j.source.list_groups(j.from.name);
  const auto ours = std::ranges::find(groups, j.group, &group_info::name);
  return ours == groups.end() ? std::vector<group_partition_info>{} : std::move(ours->partitions);
}

/// Whether the same work may succeed later.
[[nodiscard]] inline bool is_passing(ec code) {
  return retry_can_help(code) || code == ec::too_old_to_know || code == ec::out_of_order;
}

/// The failure when the batch numbers do not prove what the target has.
/// @param why follows the partition's name
[[nodiscard]] inline client_error unproved(const job& j, std::uint32_t partition,
                                           const std::string& why) {
  return client_error{{ec::number_reused,
                       partition_text(j.from.name, partition) + " " + why +
                           ", so its offsets no longer show what " + j.to.name +
                           " has. Nothing more is acknowledged. Continue with a new --group, which "
                           "may copy some messages twice, and then delete group " +
                           j.group + "."}};
}

/// If it has only grown, the command begins another run.
[[nodiscard]] inline client_error source_changed(const job& j) {
  return client_error{
      {ec::unknown_topic, "The source topic " + j.from.name +
                              " was deleted and recreated, or has grown, during the copy."}};
}

[[nodiscard]] inline client_error diverged(const job& j, std::uint32_t partition) {
  return unproved(j, partition,
                  "has lost messages that were already copied, for example after a restore or a "
                  "forced leader");
}

[[nodiscard]] inline client_error went_back(const job& j, std::uint32_t partition) {
  return unproved(j, partition,
                  "has messages that the copy had passed over, and the group has since been moved "
                  "back, restored or created again");
}

} // namespace waybill::cli::copying
