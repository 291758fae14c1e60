// The life of one message, put together from its partition's log. Ordinary entries tell most of it:
// the producer, acks, failed attempts, dead letters, seeks. The leaders' history entries
// (history.hpp) add which consumer had the message, and when it reached which disk. Pure.
// Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/books/receipts.hpp"
#include "actors/rules/delivery/delivery_types.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// One event in a message's life. Steps of the same group and moment are sorted by `kind`.
struct story_step {
  enum class kind : std::uint8_t {
    received = 1,     ///< the entry was appended; `who`: the producer
    came_back,        ///< instead of `received`: a redrive of `group`'s dead letter `id`
    stored,           ///< the entry reached the disk of `who`
    committed,        ///< also the confirm, except in a `local` topic
    leader_changed,   ///< the previous leader's unwritten events are lost: see `entry`
    group_created,    ///< after the message
    left_out,         ///< too much happened at once, and some events are missing
    begun,            ///< a delivery was about to be made; no more is known of it
    delivered,        ///< to `who`
    given_back,       ///< by `who`, uncounted
    failed,           ///< `why`, `reason`; not delivered again before `until`
    acked,            ///< by `who`
    skipped,          ///< by a seek
    dropped_unread,   ///< by the topic's retention
    dead,             ///< a dead letter: `why`, `reason`
    went_back,        ///< a seek took the group back to this message or before it
    redriven,         ///< the dead letter went to its group again, as `id`
    purged,           ///< the dead letter was removed for good
    transfer_begun,   ///< the dead letter is on its way to the partition `id`
    transferred,      ///< the dead letter has arrived, as `id`
    transfer_ended,   ///< the dead letter did not go, and is an ordinary one again; `reason`
    transfer_doubted, ///< nobody knows whether the dead letter has arrived; `reason`
    group_removed,
    filtered,    ///< the group's filter did not match
    prepared,    ///< follows `received`
    released,    ///< its transaction was committed
    rolled_back, ///< `reason`: `retention`, a home's cause, or empty for a client's decision
    trashed,     ///< it is in the trash now, `until`; `reason`: the cause, `who`: the authority
    restored,    ///< from the trash, by `who`
    held,        ///< its ack belongs to the transaction whose anchor is `id`
    joined       ///< of an anchor: the partition `id` takes part
  };
  wall_time at{};
  kind what = kind::received;
  std::string group{}; ///< empty: the step concerns no single group
  std::string who{};   ///< producer, node or consumer; empty: unknown
  std::uint32_t attempt = 0;
  failed_because why = failed_because::nack;
  std::string reason{};
  wall_time until{};
  std::string id{};  ///< `topic/partition/offset`
  log_index entry{}; ///< the entry that records the step; 0: the leader has not written it yet
  epoch written{};   ///< of that entry
};

struct message_story {
  message_offset offset;
  bool is_there = false; ///< false: its entry was dropped, as were the steps before `told_from`
  log_position entry;    ///< this field and the following: only if `is_there`
  std::string producer;  ///< empty: the message came by a redrive
  batch_number number;   ///< the producer's number for the message's batch
  std::uint32_t place = 0, messages = 0; ///< in that batch
  std::uint32_t bytes = 0;               ///< of key, headers and body
  std::string key;
  std::string came_from;         ///< the dead letter that the message was, according to its headers
  std::vector<story_step> steps; ///< by time
  std::vector<standing> groups;  ///< now; only groups that the message was meant for
  wall_time told_from{};         ///< the log has no steps before this time
  wall_time told_until{};        ///< reading ran out of time here; none: all was read
  message_outcome transaction = message_outcome::plain; ///< now
  std::string transaction_group{}, transaction_id{};    ///< only if `is_there`
};

/// The question, with the facts that only the leader knows.
struct story_question {
  partition_id partition;
  std::string topic;
  message_offset offset;
  log_index last; ///< committed and applied: how far the log is read
  std::vector<standing> groups;
  std::vector<history_record> unwritten;
  /// `outcome_of(state, message_outcome::unknown)`: tells which decision has won.
  message_outcome outcome = message_outcome::unknown;
  std::vector<trash_label> trash{}; ///< the items that have the message now
  bool is_deleted = false;          ///< from the topic: the story tells nothing of its content
};

class storyteller {
public:
  explicit storyteller(story_question asked);
  /// Takes the next committed entry. Begin at the message's own entry or, if that was dropped, at
  /// the first entry after it. @errors `damaged`
  [[nodiscard]] result<void> entry(const struct entry& e);
  /// Whether reading can stop: every existing group has settled the message for good, and the story
  /// says when. Groups that were removed since may still have further steps.
  [[nodiscard]] bool is_over() const;
  /// Call it once, last.
  [[nodiscard]] message_story close();

private:
  /// A group's state during the reading.
  struct part {
    bool exists = false;    ///< at the time of the question
    bool goes_back = false; ///< the group has gone back at some time
    bool is_settled = false;
    bool holds_letter = false;
    std::uint32_t failed = 0; ///< attempts
    struct transfer {
      std::string topic;
      std::uint32_t partition = 0;
      std::uint64_t place = 0; ///< of the message in the batch
    };
    std::map<log_index, transfer> transfers{}; ///< by the entry that began them
  };
  using kind = story_step::kind;
  [[nodiscard]] result<void> read_batch_of(const struct entry& e, const shared_bytes& batch);
  [[nodiscard]] result<void> read_published(const struct entry& e);
  void read(const delivery_record& r, const struct entry& e);
  void read(const group_record& r, const struct entry& e);
  void read(const redrive_record& r, const struct entry& e);
  void read(const retention_record& r, const struct entry& e);
  void read(const transfer_record& r, const struct entry& e);
  void read(const history_record& r, const struct entry& e);
  void read(const decision_record& r, const struct entry& e);
  [[nodiscard]] result<void> read_prepared(const struct entry& e, const publish_body& body);
  void read(const transaction_step& step, const struct entry& e);
  void roll_back(const struct entry& e, const std::string& reason);
  [[nodiscard]] std::uint32_t attempt_held(const std::string& group) const;
  void settle(part& of, const group_changes& changes, const struct entry& e);
  story_step& tell(const struct entry& e, kind what, const std::string& group = {});
  [[nodiscard]] bool is_own(const struct entry& e) const;
  [[nodiscard]] bool is_for(const std::string& group) const;
  void read_restore(const group_record& r, const struct entry& e);
  void tell_trash();
  void name_takers();
  void forget_asides();

  story_question asked_;
  message_story story_;
  std::map<std::string, part> parts_;
  /// Nodes known to have had the message; the empty name: it was committed.
  std::set<std::string> reached_;
  std::string only_;        ///< the group that a redrive meant the message for; empty: all
  wall_time told_{};        ///< the time of the last step
  bool is_written_ = false; ///< the leader's events up to `told_` were read, or are lost
  bool is_decided_ = false; ///< the step that ends the message's transaction was told
};

} // namespace waybill
