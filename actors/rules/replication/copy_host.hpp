// What a node's copy of a partition asks of its host, beside disk and record.
#pragma once

#include "actors/rules/replication/election.hpp"
#include "actors/rules/replication/hosts.hpp"

#include <string>

namespace waybill {

/// What a won claim hands to the leader that begins.
struct won_claim {
  replica_name self;
  partition_record record;
  std::uint64_t version = 0;
  log_position committed; ///< by the record before the claim
  snapshot_ptr applied;   ///< by the follower that has ended; perhaps null
};

/// What people may have to know of a copy.
enum class copy_trouble : std::uint8_t {
  out_of_service, ///< nothing goes on until a person has acted
  failed,         ///< its leader or its claim has: the host calls `copy_keeper::look` later
  given_up,       ///< it has lost something, and is begun anew by a leader
  lacks_a_word,   ///< it could lead, if another member told where its log ends
  lacks_a_record, ///< the coordinator has none, or an older one than the copy
  kept            ///< it has no replica any more, but may hold what a leader by force lacks
};

class copy_host {
public:
  /// The node stops, or the topic is deleted: nothing begins any more.
  [[nodiscard]] virtual bool is_wound_up() const = 0;
  [[nodiscard]] virtual bool is_out_of_service() const = 0;
  /// Whether this node knows of a leader that serves the partition.
  [[nodiscard]] virtual bool knows_leader() const = 0;

  // ---- The copy's follower and leader. The host reports each one's end to `copy_keeper`.
  virtual void begin_follower(const replica_name& self) = 0;
  /// As `follower::await`; `copy_keeper::has_caught_up` follows.
  virtual void await(log_index committed, std::uint64_t session) = 0;
  virtual void end_follower() = 0;
  /// Ends the follower without a report. Answers what it has applied, perhaps null.
  virtual void stop_follower(host_answer<snapshot_ptr> then) = 0;
  virtual void begin_leader(won_claim won) = 0;
  virtual void end_leader(const failure& why) = 0;

  // ---- Other replicas
  /// Asks this copy's leader, or else the known one, as `leader::tell_committed`.
  virtual void ask_committed(host_answer<log_index> then) = 0;
  virtual void ask_log_end(const std::string& node, host_answer<replica_end> then) = 0;
  /// @param in the epoch that the asker knows
  virtual void ask_to_claim(const std::string& node, epoch in) = 0;

  /// Calls `copy_keeper::look` after that time.
  virtual void wake_after(milliseconds span) = 0;
  /// The node has a copy from now on, with this record; null: it has none any more.
  virtual void keeps(const partition_record* record) = 0;
  virtual void tell(copy_trouble trouble, const failure& why) = 0;
  /// Comes before the claim by force is written, which forgets what was committed.
  virtual void forced(const forced_leader& how) = 0;

protected:
  ~copy_host() = default;
};

} // namespace waybill
