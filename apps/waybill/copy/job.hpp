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
#pragma once

#include "net/client/client.hpp"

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

/// The target has all messages of a source partition that lie before `next`.
struct copied_mark {
  message_offset next;
  /// Of the last message that was read. A message before `next` with a later time is another one
  /// than was copied: the source has lost the end of its log.
  wall_time published{};
};

/// Whether the same work may succeed later.
[[nodiscard]] inline bool is_passing(ec code) {
  return retry_can_help(code) || code == ec::too_old_to_know || code == ec::out_of_order;
}

/// The failure when a partition's offsets name other messages than those that were copied.
[[nodiscard]] inline client_error diverged(const job& j, std::uint32_t partition) {
  return client_error{
      {ec::number_reused,
       partition_text(j.from.name, partition) +
           " has lost messages that were already copied, for example after a restore or a forced "
           "leader, so its offsets no longer show what " +
           j.to.name +
           " has. Nothing more is acknowledged. Continue with a new --group, which may " +
           "copy some messages twice, and then delete group " + j.group + "."}};
}

} // namespace waybill::cli::copying
