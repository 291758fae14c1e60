// The life of one message, put together from its partition's log: the log is the history. Most of
// it stands there anyway (who published it, acks, failed attempts, dead letters, seeks); who had it
// when, and when it was on whose disk, is in entries of its leaders' own (history.hpp). Pure.
// Source: docs/design.md, section 7 ("Trace").
#pragma once

#include "actors/rules/delivery/delivery.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// One thing that happened to a message. What of one group and moment stands in this order.
struct story_step {
  enum class kind : std::uint8_t {
    received = 1,     ///< its entry was appended: `who`: the producer
    came_back,        ///< instead: a redrive of `group`'s dead letter `id`
    stored,           ///< it was on the disk of `who`
    committed,        ///< confirmed, but of a `local` topic
    leader_changed,   ///< what the leader before had not written is not told: see `entry`
    group_created,    ///< after the message
    left_out,         ///< so much happened at once that not all of it is told
    begun,            ///< a delivery of which no more is told than that it was about to be made
    delivered,        ///< to `who`
    given_back,       ///< by `who`, uncounted
    failed,           ///< `why`, `reason`; not delivered again before `until`
    acked,            ///< by `who`
    skipped,          ///< by a seek
    dropped_unread,   ///< by the topic's retention
    dead,             ///< a dead letter: `why`, `reason`
    went_back,        ///< the group, to this message or before it, by a seek
    redriven,         ///< the dead letter went to its group again, as `id`
    purged,           ///< the dead letter was removed for good
    transfer_begun,   ///< the dead letter is on its way to the partition `id`
    transferred,      ///< it has arrived, as `id`
    transfer_ended,   ///< it did not go: it is an ordinary dead letter again; `reason`
    transfer_doubted, ///< nobody knows whether it has arrived; `reason`
    group_removed
  };
  wall_time at{};
  kind what = kind::received;
  std::string group{}; ///< empty: it concerns the message as such
  std::string who{};   ///< producer, node or consumer; empty: not told
  std::uint32_t attempt = 0;
  failed_because why = failed_because::nack;
  std::string reason{};
  wall_time until{};
  std::string id{};  ///< `topic/partition/offset`
  log_index entry{}; ///< that tells it; 0: the leader, which has not written it yet
  epoch written{};   ///< of that entry
};

struct message_story {
  message_offset offset;
  bool is_there = false; ///< else its entry was dropped, and what was told before `told_from`
  log_position entry;    ///< as all that follows: of one that is there
  std::string producer;  ///< empty: it came by a redrive
  batch_number number;   ///< the producer's, of the batch that it came in
  std::uint32_t place = 0, messages = 0; ///< in that batch
  std::uint32_t bytes = 0;               ///< of key, headers and body
  std::string key;
  std::string came_from;         ///< the dead letter that it was, by its headers
  std::vector<story_step> steps; ///< by time
  std::vector<standing> groups;  ///< now; not those that it was not for
  wall_time told_from{};         ///< the log tells nothing from before
  wall_time told_until{};        ///< there was no time to read on; none: all was read
};

/// What is asked, with what the leader alone knows.
struct story_question {
  partition_id partition;
  std::string topic;
  message_offset offset;
  log_index last; ///< committed and applied: how far the log is read
  std::vector<standing> groups;
  std::vector<history_record> unwritten;
};

class storyteller {
public:
  explicit storyteller(story_question asked);
  /// The next committed entry, from the message's own on; where that was dropped, from the first
  /// one behind. @errors `damaged`
  [[nodiscard]] result<void> entry(const struct entry& e);
  /// Nothing can come any more: every group that exists has settled the message for good, and when
  /// that was, is told. Groups that were removed by now may have more to tell.
  [[nodiscard]] bool is_over() const;
  /// After all, once.
  [[nodiscard]] message_story close();

private:
  /// What is known of a group while reading.
  struct part {
    bool exists = false;    ///< at the question
    bool goes_back = false; ///< it has done so at some time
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
  [[nodiscard]] std::uint32_t attempt_held(const std::string& group) const;
  void settle(part& of, const group_changes& changes, const struct entry& e);
  story_step& tell(const struct entry& e, kind what, const std::string& group = {});
  [[nodiscard]] bool is_own(const struct entry& e) const;
  [[nodiscard]] bool is_for(const std::string& group) const;
  void name_takers();
  void forget_asides();

  story_question asked_;
  message_story story_;
  std::map<std::string, part> parts_;
  std::set<std::string> reached_; ///< nodes that are known to have had it; empty: it was committed
  std::string only_;              ///< the group that a redrive meant it for; empty: all
  wall_time told_{};              ///< what happened last
  bool is_written_ = false;       ///< whatever a leader saw until then was read, or is lost
};

} // namespace waybill
