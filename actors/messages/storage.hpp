// The interfaces of a node's storage writer and storage readers.
#pragma once

#include "actors/messages/common.hpp"
#include "actors/rules/books/ledger.hpp"
#include "actors/rules/books/message_filter.hpp"
#include "actors/rules/books/receipts.hpp"
#include "actors/rules/books/story.hpp"
#include "actors/rules/replication/replica_calls.hpp"
#include "actors/rules/serving/requests.hpp"
#include "actors/rules/serving/trash_requests.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

using record_list = std::vector<std::pair<std::string, std::string>>;
using checkpoint_ptr = std::shared_ptr<const checkpoint>;
using books_ptr = std::shared_ptr<const audited_partition>;
using basis_ptr = std::shared_ptr<const audit_basis>;
using recovered_ptr = std::shared_ptr<const recovered_partition>;
using question_of_story = std::shared_ptr<const story_question>;
using story_ptr = std::shared_ptr<const message_story>;

/// The books; or, while they are drawn up, how far the log is read. Whoever wants them asks on.
struct audit_answer {
  std::uint64_t number = 0; ///< under which to ask on; 0: here they are
  log_index next, last;     ///< to be read
  books_ptr books{};
};

/// Whether disks still take messages; kept by the writer, read by leaders.
enum class disk_state : std::uint8_t { roomy, full };

/// A piece of a leader's checkpoint, for a replica that lacks what the leader has dropped.
struct install_piece {
  enum class kind : std::uint8_t {
    begin,   ///< `bytes`: the checkpoint; `dropped`: what is missing before it
    entries, ///< `bytes`: live entries up to it, `count` of them
    letters, ///< `bytes`: dead letters that it holds
    finish   ///< all of it is there: it is the copy from now on, under a new name
  };
  kind what = kind::begin;
  epoch leading;
  std::uint32_t count = 0;
  shared_bytes bytes{}, dropped{};
};

/// STORAGE WRITER: the one writer of a data directory, on a thread of its own.
using storage_writer_actor = caf::typed_actor<
    // From a leader: append these, of one partition and one epoch. Answers the last index once it
    // is synced. `not_leader`: a higher epoch was promised. `storage_failed`: step down, never
    // repeat.
    caf::replies_to<atom::append, entries>::with<log_index>,
    // From a follower. Answers where the log ends once all of it is synced; errors as above.
    caf::replies_to<atom::replicate, follower_write>::with<log_index>,
    // From a follower: the next piece of a copy that takes the place of its own. Answers once
    // synced.
    caf::replies_to<atom::install, partition_id, install_piece>::with<done>,
    // From a leader that begins its epoch, or a follower: promise it, synced. Fences appends of
    // lower epochs, also those that wait here. Answers where the log stands.
    caf::replies_to<atom::promise, partition_id, epoch>::with<recovered_ptr>,
    // Small records (empty: removed). Answers once they and all that came before are synced.
    caf::replies_to<atom::record, record_list>::with<done>,
    // From a leader. Answers once it is synced.
    caf::replies_to<atom::checkpoint, partition_id, checkpoint_ptr>::with<done>,
    // From a leader: dead letters come and go, in log order.
    caf::reacts_to<atom::letters, letter_changes>,
    // From a leader or a follower that starts from the checkpoint: so do the dead letters.
    caf::reacts_to<atom::letters, partition_id>,
    // From the partition supervisor: begin an empty copy, unless there is one. Answers its name.
    caf::replies_to<atom::copy, partition_id>::with<copy_id>,
    caf::replies_to<atom::end_copy, partition_id>::with<done>,
    // From a follower or the partition supervisor, just before that: list the messages that go,
    // with their receipts.
    caf::reacts_to<atom::lost, lost_tail>,
    // To itself, behind all that waits in the mailbox: write what has gathered.
    caf::reacts_to<atom::flush>,
    // To itself, now and then: drop what is dead; look at the free space.
    caf::reacts_to<atom::tidy>>;

/// WHOSE COPY IS AUDITED: a leader or a follower.
using audited_actor = caf::typed_actor<
    // From the storage reader that audits.
    caf::replies_to<atom::basis>::with<basis_ptr>>;

/// The newest messages with some key, of those that a partition's log still has.
struct found_messages {
  std::vector<message_offset> newest; ///< descending
  std::uint64_t others = 0;           ///< older ones
  log_index reached{};   ///< there was no time to look at entries before it; 0: all were looked at
  wall_time told_from{}; ///< when that one was written
};

/// One look at a partition's messages, without a group: what lies in [first, next) was looked at,
/// and nothing else.
struct browsed_messages {
  chunks found{}; ///< ascending; nothing was delivered: `attempt` is 0
  message_offset first, next;
  message_offset end;               ///< behind the last message that is committed
  std::vector<offset_range> gone{}; ///< from the log
  std::string only_for{}; ///< the first one that was found came by a redrive, for this group alone
  /// As the leader knows it: what of it every group has settled, also of what is gone.
  std::vector<offset_range> settled{};
  std::vector<standing> groups{}; ///< to the first one that was found, if that was asked
  /// Messages may have gone that some group had not settled, by the topic's retention.
  bool may_be_unread = false;
  std::vector<outcome_range> transactions{}; ///< prepared messages of `found`: see `add_outcomes`
  std::vector<filter_error> filter_errors{};
  std::vector<log_position> entries{};      ///< one for each of `found`
  std::vector<discarded_range> discarded{}; ///< as the leader knows it
};
using browsed_ptr = std::shared_ptr<const browsed_messages>;

class compaction_pass;
struct compaction_job {
  partition_id partition;
  std::shared_ptr<compaction_pass> pass;
  wall_time now{};
};

/// STORAGE READER: reads what is not in memory any more, on a thread of its own.
using storage_reader_actor = caf::typed_actor<
    // From a leader: the entry with this message and those behind it, up to so many bytes.
    caf::replies_to<atom::read, partition_id, message_offset, std::uint64_t>::with<entry_list>,
    // From a leader: the offset of the first message stamped then or later, or the next offset.
    caf::replies_to<atom::find, partition_id, std::int64_t>::with<message_offset>,
    // In the role `fetcher`: as `read`, from the first such message that has not been dropped.
    caf::replies_to<atom::fetch, partition_id, message_offset, std::uint64_t>::with<entry_list>,
    // In the role `onlooker`: a record by its own timestamp.
    caf::replies_to<atom::find, partition_id, time_search>::with<found_offset>,
    // `entries_from` the piece at that index.
    caf::replies_to<atom::fetch, partition_id, log_index, message_offset,
                    std::uint64_t>::with<entry_list>,
    // In the role `compactor`.
    caf::replies_to<atom::tidy, compaction_job>::with<compaction_step>,
    // From a leader that begins: entries from an index on, up to so many bytes.
    caf::replies_to<atom::replay, partition_id, log_index, std::uint64_t>::with<entry_list>,
    // From a leader or a follower, an `audited_actor`, in the role `auditor`: its books, or within
    // a second how far they are. The number of an audit that was begun; 0: begin one.
    caf::replies_to<atom::audit, partition_id, caf::strong_actor_ptr,
                    std::uint64_t>::with<audit_answer>,
    // To itself: does anybody wait for the audit with this number?
    caf::reacts_to<atom::audit, std::uint64_t>,
    // From a partition supervisor, in the role `auditor`: what a copy that does not serve lacks;
    // its topic's name. Lists receipts, and answers which messages, and where the list is; empty:
    // none.
    caf::replies_to<atom::lost, partition_id, std::string>::with<std::string>,
    // To itself: the next step of that, and of a walk.
    caf::reacts_to<atom::lost>, caf::reacts_to<atom::tick>,
    // Likewise, in the role `auditor`: which lists of lost messages there are.
    caf::reacts_to<atom::looked>,
    caf::replies_to<atom::verify, partition_id, message_offset, log_position>::with<verify_result>,
    // From an admin session: a group's dead letters from an offset on; how many at most.
    caf::replies_to<atom::letters, partition_id, std::string, message_offset,
                    std::uint32_t>::with<letter_list>,
    // From a leader that redrives: these dead letters, those that are there, up to so many bytes.
    caf::replies_to<atom::redrive, partition_id, std::string, std::vector<message_offset>,
                    std::uint64_t>::with<letter_list>,
    // Likewise, of those in the trash.
    caf::replies_to<atom::purge, partition_id, std::string, std::vector<message_offset>,
                    std::uint64_t>::with<letter_list>,
    // From a leader, in the role `auditor`: the life of one message, read from the log.
    caf::replies_to<atom::trace, question_of_story>::with<story_ptr>,
    // Likewise: messages with this key up to that entry, so many at the most.
    caf::replies_to<atom::trace, partition_id, log_index, std::string,
                    std::uint32_t>::with<found_messages>,
    // From a leader, in the role `onlooker`: messages for somebody who only looks; the end of what
    // is committed.
    caf::replies_to<atom::read, partition_id, message_offset, browse_wish>::with<browsed_ptr>>;

} // namespace waybill
