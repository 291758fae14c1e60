// The mistakes that no host can make, since they lie inside the rules. The rules name this struct
// as a friend and have no switch for them, so only a program that links the simulation can make
// them.
#pragma once

#include "actors/rules/replication/follower.hpp"
#include "actors/rules/serving/served_partition.hpp"

#include <vector>

namespace waybill {

struct planted_mistakes {
  /// The follower takes the message as if the entry before it matched.
  static void ignore_previous(follower& of, replication& message);
  /// The leader takes it that this replica has stored the log up to there.
  static void believe(leader& of, const replica_name& who, log_index stored);
  /// Members that have stored less than the majority count as if they had as much.
  static void commit_at_majority(leader& of);
  /// Of a proposed set, the added replicas count, or they do not.
  static void count_added(leader& of);
  static void uncount_added(leader& of);
  /// The replicas that a proposed set removes count no more.
  static void uncount_removed(leader& of);
  /// The proposed set is forgotten, as if the coordinator had refused it.
  static void forget_proposal(leader& of);
  /// An entry of its own settles the message of a dead letter that is being proposed.
  static void settle_apart(served_partition& of, message_offset letter);
  /// A message that is decided already gets the outcome of this decision.
  static void overrule(const replicated_state& of, const transaction_decision& last);
  /// Every unknown Kafka producer counts as a forgotten one.
  static void trust_unknown_producers(sequence_table& of) { of.forgotten_ids_end_ = UINT64_MAX; }
  /// The leader takes it that an entry which releases items is still under way.
  static void never_release(served_partition& of) { of.trash(moment{}).is_releasing_ = true; }
  /// The settled messages count as settled long ago.
  static void backdate_settlements(const replicated_state& of);
  /// If the entry that was just applied is a seek, it also reopens rolled-back messages.
  /// @param listener null at a follower
  static void reopen_rollbacks(const replicated_state& of, const entry& e,
                               groups_listener* listener);

  // ---- Of a group's dispatcher, in delivery_mistakes.cpp
  /// Leased messages are also ready.
  static void keep_leased_ready(deliveries& of);
  /// Nothing waits for its time any more.
  static void forget_delayed(deliveries& of);

  // ---- Of transactions across partitions, in transaction_mistakes.cpp
  static void forget_holds(served_partition& of);
  /// A transaction that is decided gets the outcome of this request.
  static void overrule(served_partition& of, const transaction_request& last);
  /// The part can open although its producer has had this or a later one.
  static void forget_highest(served_partition& of, const transaction_request& opening);
  /// All who wait for the parts to end go on.
  static void end_waits(served_partition& of);
  /// The name of a transaction that has just timed out gets its epoch back.
  static void lower_epoch(served_partition& of, const transaction_id& id);
  /// The part loses the positions that a later fence has overtaken.
  static void drop_fenced_positions(served_partition& of, const transaction_id& id);

private:
  static transaction_table& table_of(served_partition& of);
};

} // namespace waybill
