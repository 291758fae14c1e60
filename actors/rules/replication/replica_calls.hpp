// What replicas say to each other and to their disks. Plain values.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using entries = std::vector<entry>;
using entry_list = std::shared_ptr<const entries>;
using snapshot_ptr = std::shared_ptr<const partition_snapshot>;
using letter_changes = std::vector<letter_change>;

/// Entries on their way from a leader to a follower.
struct replication {
  epoch leading;
  std::uint64_t stream =
      0; ///< comes back in the answer: what was sent before the logs were matched anew
  log_position previous;   ///< the leader's log before the first of them
  log_index committed;     ///< as the leader knows it
  std::uint32_t count = 0; ///< entries; none: to tell the rest
  shared_bytes entries;    ///< encoded, one after the other
};

/// What a follower writes: its leader's entries, and where its own log breaks off before them.
struct follower_write {
  partition_id partition;
  epoch sender; ///< the leader's: promised before, and no higher one since
  std::optional<log_index> drop_after{};
  waybill::entries what; ///< may be empty: then the answer says that all before it is synced
};

/// What a copy holds and is about to give up, because the partition's log is another one now.
struct lost_tail {
  partition_id partition;
  std::string topic;                ///< its name
  log_index from;                   ///< what lies before is in that log
  std::vector<epoch_begin> written; ///< by whom that log was written; none: nothing is in it
};

/// A replica that was made leader by force, and what is known to be gone with it.
struct forced_leader {
  epoch leading;
  log_index last;             ///< where its log ended
  log_position committed;     ///< as the record had it: the least that was committed
  bool has_committed = false; ///< its log has that entry
  message_offset next_offset; ///< behind its log's last message
};

/// Another node, as this node sees it.
enum class peer_state : std::uint8_t {
  up,   ///< the node answers
  lost, ///< the node is silent
  gone  ///< its process has ended: its port refuses, or the coordinator has ended its session
};

} // namespace waybill
