// How a leader's log reaches its followers: who follows, what each lacks, and what is on their
// disks. A part of `leader`. Source: docs/internals/replication.md ("Follower").
#pragma once

#include "actors/rules/replication/leader_host.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace waybill {

class leader;

/// What a leader knows of one other replica.
struct follower_place {
  follower_place(std::string its_node, follower_stream::options sizes)
      : node{std::move(its_node)}, stream{sizes} {}

  std::string node;
  process_id process; ///< of the node, as last seen
  replica_name name;  ///< copy 0: not known yet
  follower_stream stream;
  std::uint64_t stream_number = 0; ///< answers to an earlier stream mean nothing
  milliseconds absent_since{};     ///< if it does not follow
  milliseconds refused_at{};       ///< when its last call failed
  milliseconds pause{}; ///< after that call, if commits do not wait for it; 0: none failed
  milliseconds weighs_filling_at{}; ///< not before, since that reads the whole checkpoint
  bool is_reached = false;          ///< its node answers
  bool is_gone = false;             ///< its process has ended
  bool is_let_go = false;           ///< it shall have no replica, and is no member any more
  bool is_called = false;           ///< its answer to a call is awaited
  bool follows = false;
  bool is_read_for = false;  ///< what it lacks is being read
  bool is_filled = false;    ///< a checkpoint is on its way to it
  bool begin_anew = false;   ///< the next call lets its copy go
  bool is_disk_full = false; ///< as its last answer said

  /// How long it has owed an answer, or has not followed.
  [[nodiscard]] milliseconds silent_for(milliseconds now) const {
    return follows ? stream.waiting(now) : now - absent_since;
  }
};

class follower_streams {
public:
  using places = std::map<std::string, follower_place>; ///< by node

  explicit follower_streams(leader& of);

  // ---- Events
  /// Nodes that shall have a replica follow, and so do members. All others are let go.
  void take_replicas(const partition_record& record);
  /// @returns whether the node has a replica, or had one
  bool hear(const peer_sight& peer);
  void answered(const replica_answer& answer);
  /// The follower is called anew.
  void lose(const std::string& node);
  void lose_all();
  void checkpoint_sent(const std::string& node, const failure& how);
  /// Sends each follower what it lacks, as far as its stream has room.
  void replicate();
  /// Repeats what has no answer, and tells idle followers the commit index.
  void look();

  // ---- Questions
  [[nodiscard]] const places& all() const noexcept { return places_; }
  /// Null: no replica of that name has answered a call.
  [[nodiscard]] const follower_place* find(const replica_name& name) const;
  [[nodiscard]] std::vector<replica_name> following() const;
  /// Whether every replica that the commit index waits for follows.
  [[nodiscard]] bool can_commit() const;
  /// A member whose disk is full, if the other members are too few to commit without it. Null:
  /// there is none. Such a member must keep room for the acknowledgements that free its disk.
  [[nodiscard]] const follower_place* needed_with_full_disk() const;
  /// Whether some replica that follows has a full disk, in the set or not.
  [[nodiscard]] bool has_full_disk() const;
  /// Whether all followers, or members that are half of the replicas, are silent for a session.
  [[nodiscard]] bool is_cut_off() const;
  /// When any follower has last answered.
  [[nodiscard]] milliseconds heard_at() const noexcept { return heard_at_; }

private:
  /// Entries as they were sent, for the next follower that lacks the same.
  struct encoded_piece {
    log_position after, last;
    std::uint32_t count = 0;
    shared_bytes bytes{};
  };

  void let_go(follower_place& f);
  void meet(follower_place& f, const peer_sight& peer);
  void call(follower_place& f);
  void called(follower_place& f, const result<replica_stand>& answer);
  void match(follower_place& f, const log_position& last, const log_position& known_committed);
  void replicate(follower_place& f);
  void read_for(follower_place& f, const log_position& after);
  void send(follower_place& f, const log_position& after, std::span<const entry> entries);
  /// The newest one, if it can replace a log that ends there.
  [[nodiscard]] std::optional<checkpoint> checkpoint_beyond(const log_position& last) const;
  [[nodiscard]] bool gains_room_by_checkpoint(const replica_stand& replica) const;
  [[nodiscard]] bool would_fill_with_history(follower_place& f, const log_position& last) const;
  void install(follower_place& f);
  void lose(follower_place& f);
  void ask_for_signs();
  [[nodiscard]] milliseconds next_call_at(const follower_place& f) const;
  [[nodiscard]] std::optional<milliseconds> next_look_at(const follower_place& f) const;

  leader& leader_;
  places places_; ///< a place is never erased, so answers may hold on to it
  std::map<std::string, peer_sight> peers_;
  std::optional<encoded_piece> last_sent_;
  milliseconds heard_at_{};
};

} // namespace waybill
