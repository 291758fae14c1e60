// What a leader knows of one other replica, and how replicas are named in the coordinator's
// records.
#pragma once

#include "actors/context.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/partition/copy_carrier.hpp"
#include "actors/pass_on.hpp"
#include "actors/rules/replication/follower_stream.hpp"
#include "actors/rules/replication/in_sync_set.hpp"

#include <algorithm>

namespace waybill {

/// A node's name as rules know it: the same number in every process.
[[nodiscard]] inline std::uint64_t node_number(std::string_view name) { return hash_of(name).low; }
[[nodiscard]] inline replica_name name_of(const member_record& m) {
  return {node_number(m.node), m.copy};
}

/// Whether the node shall have a replica, or one of its is a member still.
[[nodiscard]] inline bool has_replica(const partition_record& r, std::string_view node) {
  return std::ranges::find(r.replicas, node) != r.replicas.end() ||
         std::ranges::find(r.in_sync, node, &member_record::node) != r.in_sync.end();
}

/// Entries as they were sent, for the next follower that wants the same.
struct encoded_piece {
  log_position after, last;
  std::uint32_t count = 0;
  shared_bytes bytes;
};

struct follower_place {
  std::string node;
  process_id process;              ///< of the node, as last seen
  peer_actor peer;                 ///< none: the node cannot be reached
  replica_follower_actor follower; ///< none: it does not follow yet
  replica_name name;               ///< copy 0: not known yet
  follower_stream stream{{}};
  std::uint64_t stream_number = 0; ///< answers to an earlier one mean nothing
  bool opening = false;            ///< it was asked to follow
  bool reading = false;            ///< what it lacks is being read
  copy_carrier_actor carrier;      ///< brings it a checkpoint
  bool is_gone = false;            ///< its process has ended
  bool is_let_go = false;          ///< it shall have no replica, and is no member any more
  bool begin_anew = false;         ///< its copy is to be begun anew when it is asked to follow
  std::vector<kept_promise<audit_answer>> audits; ///< of its copy; one that is gone answers nothing
  milliseconds absent_since{};                    ///< not following since then, if it does not
  log_index agreed; ///< where its books were last seen to be those of its leader
  std::unique_ptr<standing_alarm> differing; ///< they are not; none: they never were otherwise
};

} // namespace waybill
