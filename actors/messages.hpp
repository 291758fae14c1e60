// Who may say what to whom: every typed interface between actors, on one page, and what crosses
// over to a client's connection. Source: docs/design.md, section 3.
//
// Two ways to ask. Where many questions are under way (publishing, settling) both sides send plain
// messages and a number says which answer belongs to which question: the asker monitors the other
// side, for an actor that dies answers nothing. Where questions are rare, CAF's request with a
// time-out.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/process_figures.hpp"
#include "actors/rules/alarms/alarm_book.hpp"
#include "actors/rules/books/books_marks.hpp"
#include "actors/rules/books/ledger.hpp"
#include "actors/rules/books/message_filter.hpp"
#include "actors/rules/books/receipts.hpp"
#include "actors/rules/books/story.hpp"
#include "actors/rules/delivery/delivery.hpp"
#include "actors/rules/delivery/diagnosis.hpp"
#include "actors/rules/delivery/transfers.hpp"
#include "actors/rules/replication/adoption.hpp"
#include "actors/rules/replication/election.hpp"
#include "actors/rules/replication/replication.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"
#include "storage/store.hpp"

#include <caf/all.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

CAF_BEGIN_TYPE_ID_BLOCK(waybill, caf::first_custom_type_id)
CAF_ADD_ATOM(waybill, waybill::atom, append, "append")
CAF_ADD_ATOM(waybill, waybill::atom, promise, "promise")
CAF_ADD_ATOM(waybill, waybill::atom, record, "record")
CAF_ADD_ATOM(waybill, waybill::atom, checkpoint, "checkpoint")
CAF_ADD_ATOM(waybill, waybill::atom, letters, "letters")
CAF_ADD_ATOM(waybill, waybill::atom, copy, "copy")
CAF_ADD_ATOM(waybill, waybill::atom, end_copy, "end_copy")
CAF_ADD_ATOM(waybill, waybill::atom, flush, "flush")
CAF_ADD_ATOM(waybill, waybill::atom, tick, "tick")
CAF_ADD_ATOM(waybill, waybill::atom, tidy, "tidy")
CAF_ADD_ATOM(waybill, waybill::atom, stored, "stored")
CAF_ADD_ATOM(waybill, waybill::atom, read, "read")
CAF_ADD_ATOM(waybill, waybill::atom, replay, "replay")
CAF_ADD_ATOM(waybill, waybill::atom, audit, "audit")
CAF_ADD_ATOM(waybill, waybill::atom, basis, "basis")
CAF_ADD_ATOM(waybill, waybill::atom, verify, "verify")
CAF_ADD_ATOM(waybill, waybill::atom, get, "get")
CAF_ADD_ATOM(waybill, waybill::atom, put, "put")
CAF_ADD_ATOM(waybill, waybill::atom, list, "list")
CAF_ADD_ATOM(waybill, waybill::atom, open, "open")
CAF_ADD_ATOM(waybill, waybill::atom, publish, "publish")
CAF_ADD_ATOM(waybill, waybill::atom, published, "published")
CAF_ADD_ATOM(waybill, waybill::atom, join, "join")
CAF_ADD_ATOM(waybill, waybill::atom, leave, "leave")
CAF_ADD_ATOM(waybill, waybill::atom, credit, "credit")
CAF_ADD_ATOM(waybill, waybill::atom, settle, "settle")
CAF_ADD_ATOM(waybill, waybill::atom, settled, "settled")
CAF_ADD_ATOM(waybill, waybill::atom, deliver, "deliver")
CAF_ADD_ATOM(waybill, waybill::atom, ended, "ended")
CAF_ADD_ATOM(waybill, waybill::atom, group, "group")
CAF_ADD_ATOM(waybill, waybill::atom, seek, "seek")
CAF_ADD_ATOM(waybill, waybill::atom, find, "find")
CAF_ADD_ATOM(waybill, waybill::atom, describe, "describe")
CAF_ADD_ATOM(waybill, waybill::atom, redrive, "redrive")
CAF_ADD_ATOM(waybill, waybill::atom, purge, "purge")
CAF_ADD_ATOM(waybill, waybill::atom, retain, "retain")
CAF_ADD_ATOM(waybill, waybill::atom, transfer, "transfer")
CAF_ADD_ATOM(waybill, waybill::atom, transfers, "transfers")
CAF_ADD_ATOM(waybill, waybill::atom, carried, "carried")
CAF_ADD_ATOM(waybill, waybill::atom, release, "release")
CAF_ADD_ATOM(waybill, waybill::atom, resolve, "resolve")
CAF_ADD_ATOM(waybill, waybill::atom, create, "create")
CAF_ADD_ATOM(waybill, waybill::atom, remove, "remove")
CAF_ADD_ATOM(waybill, waybill::atom, login, "login")
CAF_ADD_ATOM(waybill, waybill::atom, subscribe, "subscribe")
CAF_ADD_ATOM(waybill, waybill::atom, admin, "admin")
CAF_ADD_ATOM(waybill, waybill::atom, close, "close")
CAF_ADD_ATOM(waybill, waybill::atom, vanished, "vanished")
CAF_ADD_ATOM(waybill, waybill::atom, alarm, "alarm")
CAF_ADD_ATOM(waybill, waybill::atom, follow, "follow")
CAF_ADD_ATOM(waybill, waybill::atom, looked, "looked")
CAF_ADD_ATOM(waybill, waybill::atom, intercept, "intercept")
CAF_ADD_ATOM(waybill, waybill::atom, letter, "letter")
CAF_ADD_ATOM(waybill, waybill::atom, failed, "failed")
CAF_ADD_ATOM(waybill, waybill::atom, changed, "changed")
CAF_ADD_ATOM(waybill, waybill::atom, session, "session")
CAF_ADD_ATOM(waybill, waybill::atom, announce, "announce")
CAF_ADD_ATOM(waybill, waybill::atom, replicate, "replicate")
CAF_ADD_ATOM(waybill, waybill::atom, install, "install")
CAF_ADD_ATOM(waybill, waybill::atom, hello, "hello")
CAF_ADD_ATOM(waybill, waybill::atom, ping, "ping")
CAF_ADD_ATOM(waybill, waybill::atom, peer, "peer")
CAF_ADD_ATOM(waybill, waybill::atom, leads, "leads")
CAF_ADD_ATOM(waybill, waybill::atom, claim, "claim")
CAF_ADD_ATOM(waybill, waybill::atom, stop, "stop")
CAF_ADD_ATOM(waybill, waybill::atom, nodes, "nodes")
CAF_ADD_ATOM(waybill, waybill::atom, move, "move")
CAF_ADD_ATOM(waybill, waybill::atom, force, "force")
CAF_ADD_ATOM(waybill, waybill::atom, adopt, "adopt")
CAF_ADD_ATOM(waybill, waybill::atom, mark, "mark")
CAF_ADD_ATOM(waybill, waybill::atom, lost, "lost")
CAF_ADD_ATOM(waybill, waybill::atom, trace, "trace")
CAF_ADD_ATOM(waybill, waybill::atom, explain, "explain")
CAF_ADD_ATOM(waybill, waybill::atom, log_end, "log_end")
// The block goes on at the end of this file, with the types that cross to other nodes.

namespace waybill {

// ---- Failures between actors
// ----------------------------------------------------------------------

/// A failure as CAF carries it, and back. Errors of CAF's own: nobody answered, in time or before
/// they ended, is `timed_out`; nobody was there to be asked (an empty handle) is `stopping`; both
/// may be repeated. All others are `internal`, with CAF's words.
[[nodiscard]] caf::error to_error(const failure& why);
[[nodiscard]] failure to_failure(const caf::error& why);

/// The answer that has nothing to tell but that it was done.
struct done {};

// ---- Alarms
// ---------------------------------------------------------------------------------------

/// A SINK OF ALARMS: told of each when it is raised and when it is over, one after the other; the
/// next one comes when it has answered.
using alarm_sink_actor = caf::typed_actor<caf::replies_to<atom::alarm, alarm_report>::with<done>>;
using alarm_news_ptr = std::shared_ptr<const alarm_news>;

// ---- Storage
// --------------------------------------------------------------------------------------

using entries = std::vector<entry>;
using record_list = std::vector<std::pair<std::string, std::string>>;
using checkpoint_ptr = std::shared_ptr<const checkpoint>;
using snapshot_ptr = std::shared_ptr<const partition_snapshot>;
using letter_changes = std::vector<std::variant<dead_letter_put, dead_letter_removed>>;
using entry_list = std::shared_ptr<const entries>;
using books_ptr = std::shared_ptr<const audited_partition>;
using basis_ptr = std::shared_ptr<const audit_basis>;
using letter_list = std::shared_ptr<const std::vector<dead_letter>>;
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

/// What a follower writes: its leader's entries, and where its own log breaks off before them.
struct follower_write {
  partition_id partition;
  epoch sender; ///< the leader's: promised before, and no higher one since
  std::optional<log_index> drop_after{};
  waybill::entries what; ///< may be empty: then the answer says that all before it is synced
};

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

/// What a copy holds and is about to give up, because the partition's log is another one now.
struct lost_tail {
  partition_id partition;
  std::string topic;                ///< its name
  log_index from;                   ///< what lies before is in that log
  std::vector<epoch_begin> written; ///< by whom that log was written; none: nothing is in it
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

/// Messages of one entry on their way to one consumer.
struct chunk {
  std::uint32_t partition = 0;
  shared_bytes batch; ///< a serialised Batch; perhaps compressed, for who accepts that
  wall_time published{};
  struct message {
    message_offset offset;
    std::uint32_t position = 0; ///< in `batch`
    std::uint32_t attempt = 1;
    std::uint32_t bytes = 0; ///< as counted against credit
  };
  std::vector<message> messages;
};
using chunks = std::vector<chunk>;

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
};
using browsed_ptr = std::shared_ptr<const browsed_messages>;

/// STORAGE READER: reads what is not in memory any more, on a thread of its own.
using storage_reader_actor = caf::typed_actor<
    // From a leader: the entry with this message and those behind it, up to so many bytes.
    caf::replies_to<atom::read, partition_id, message_offset, std::uint64_t>::with<entry_list>,
    // From a leader: the offset of the first message stamped then or later, or the next offset.
    caf::replies_to<atom::find, partition_id, std::int64_t>::with<message_offset>,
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
    // From a leader, in the role `auditor`: the life of one message, read from the log.
    caf::replies_to<atom::trace, question_of_story>::with<story_ptr>,
    // Likewise: messages with this key up to that entry, so many at the most.
    caf::replies_to<atom::trace, partition_id, log_index, std::string,
                    std::uint32_t>::with<found_messages>,
    // From a leader, in the role `onlooker`: messages for somebody who only looks; the end of what
    // is committed.
    caf::replies_to<atom::read, partition_id, message_offset, browse_wish>::with<browsed_ptr>>;

// ---- Coordinator
// ----------------------------------------------------------------------------------

/// A record of the cluster's facts. Version 0: there is none.
struct versioned_record {
  std::uint64_t version = 0;
  std::string value;
};
using versioned_list = std::vector<std::pair<std::string, versioned_record>>;

/// Whether the coordinator answers now. Without it what leads goes on leading; nobody is elected.
enum class coordinator_session : std::uint8_t { up, down };

/// Who follows the coordinator's records.
using record_follower_actor = caf::typed_actor<
    // Records that are new, changed, or gone (version 0) since the last such message for this
    // prefix; the first has all there are, and comes also if that is none.
    caf::reacts_to<atom::changed, std::string, versioned_list>,
    // At once, and whenever it changes.
    caf::reacts_to<atom::session, coordinator_session>>;

/// COORDINATOR: where the cluster's facts are kept. An error of `put` and `announce` means that
/// nobody knows whether the record was written, or still will be.
using coordinator_actor = caf::typed_actor<
    caf::replies_to<atom::get, std::string>::with<versioned_record>,
    // Compare-and-set: writes only over the version named (0: only if there is none; an empty value
    // removes). Answers the record as it is afterwards: the caller compares versions and values.
    caf::replies_to<atom::put, std::string, std::uint64_t, std::string>::with<versioned_record>,
    // All records whose key begins so.
    caf::replies_to<atom::list, std::string>::with<versioned_list>,
    // Tells this actor from now on of the records whose key begins so, until it ends.
    caf::reacts_to<atom::follow, record_follower_actor, std::string>,
    // A record that is there as long as this process lives and has a session: key, value. Written
    // anew after a session was lost. Answers once it is there.
    caf::replies_to<atom::announce, std::string, std::string>::with<done>>;

// ---- Replication
// ----------------------------------------------------------------------------------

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

/// What a follower's books amount to, for its leader to compare.
struct replica_mark {
  replica_name who;
  epoch leading; ///< that it follows
  books_mark books;
};

/// What a leader says to the node of a replica.
struct follow_request {
  partition_id partition;
  epoch leading;
  std::string node;             ///< the leader's
  caf::strong_actor_ptr leader; ///< a `partition_leader_actor`
  /// Its copy knows as committed what was given up when a leader was made by force: it is to begin
  /// another one.
  bool begin_anew = false;
  std::vector<epoch_begin> written{}; ///< then: by whom the leader's log was
  epoch forced{}; ///< the newest one whose leader a person made; what is older may be given up
};

/// Where the replica stands, with that epoch promised on its disk.
struct following {
  replica_name who;
  caf::strong_actor_ptr follower; ///< a `replica_follower_actor`
  log_position last;
  log_position committed; ///< known to be
};

/// REPLICA FOLLOWER: keeps this node's copy of a partition equal to its leader's log.
using replica_follower_actor = audited_actor::extend<
    // From a leader, by way of the partition supervisor.
    caf::replies_to<atom::follow, follow_request>::with<following>,
    // From the leader, in its order; answered by `stored` to the leader.
    caf::reacts_to<atom::replicate, replication>,
    // From a copy carrier of the leader's node, one after the other. After the last it ends, for
    // its copy has another name.
    caf::replies_to<atom::install, install_piece>::with<done>,
    // From the leader: what only this node's store can tell. An audit by its number, as above.
    caf::replies_to<atom::audit, std::uint64_t>::with<audit_answer>,
    caf::replies_to<atom::verify, message_offset, log_position>::with<verify_result>,
    // From the partition supervisor: `stored`, with this number, once the disk has its leader's log
    // up to that entry.
    caf::reacts_to<atom::stored, log_index, std::uint64_t>,
    // To itself: checkpoints.
    caf::reacts_to<atom::tick>,
    // From the partition supervisor: ends, and hands over what its log amounts to, as far as it has
    // applied it.
    caf::replies_to<atom::stop>::with<snapshot_ptr>>;

// ---- Partition leader
// -----------------------------------------------------------------------------

struct publish_request {
  std::uint64_t question = 0; ///< comes back in the answer
  std::string producer;
  producer_epoch opened;
  batch_number number, previous;
  hash128 hash;               ///< of the batch's bytes
  std::uint32_t messages = 0; ///< in the batch: it was checked
  std::uint32_t timed = 0;    ///< of them, those with a time
  shared_bytes body;          ///< encoded publish_body
  /// An interceptor has refused it: it is taken for a repeat alone.
  failure refused{ec::none, {}};
};
struct publish_outcome {
  std::uint64_t question = 0;
  failure why{ec::none, {}}; ///< `none`: committed
  message_offset first;
  log_position entry;
  bool repeated = false;
  bool elsewhere = false; ///< said by the session: the leader is on another node than itself
};
using publish_outcomes = std::vector<publish_outcome>;

/// Where a leader's answers to publishes go: a producer session.
using publisher_actor = caf::typed_actor<caf::reacts_to<atom::published, publish_outcomes>>;

struct opened_here {
  producer_epoch opened;
  last_batch last;
};

struct join_request {
  std::string group;
  consumer_id consumer;
  std::string name;
  std::uint32_t credit_messages = 0;
  std::uint64_t credit_bytes = 0;
};

enum class settle_kind : std::uint8_t {
  ack,
  nack,
  extend,
  give_back,
  bury ///< a nack after which the message is a dead letter at once
};
struct settle_request {
  std::uint64_t question = 0;
  consumer_id consumer;
  settle_kind kind = settle_kind::ack;
  std::vector<offset_range> ranges;   ///< one message for a nack or bury
  std::optional<milliseconds> span{}; ///< nack: its delay; extend: the lease
  std::string reason{};
};
struct settle_outcome {
  std::uint64_t question = 0;
  failure why{ec::none, {}};
  std::vector<offset_range> lost;
};
using settle_outcomes = std::vector<settle_outcome>;

/// Where a leader's deliveries go: a consumer session.
using receiver_actor =
    caf::typed_actor<caf::reacts_to<atom::deliver, chunks>,
                     caf::reacts_to<atom::settled, settle_outcomes>,
                     // The leader ended the subscription (its group was removed).
                     caf::reacts_to<atom::ended, std::uint32_t, caf::error>>;

struct partition_view {
  std::uint32_t number = 0;
  std::string state;  ///< "leading", "recovering", "offline"
  std::string detail; ///< offline: why; leading: it confirms nothing now, and whom it waits for
  epoch leading;
  message_offset first, next;
  log_position commit;
  std::uint64_t held = 0; ///< messages still in the log
  std::vector<group_view> groups;
  std::string leader;               ///< its node
  std::vector<std::string> in_sync; ///< nodes of the in-sync set
  std::vector<std::string>
      replicas; ///< nodes that should have a replica, the preferred leader first
  std::uint32_t min_in_sync = 1;
  /// So old a message will be when the time comes that it waits for: of those that wait, the most.
  milliseconds longest_wait{};
};
/// Where a group goes on reading.
struct seek_target {
  enum class kind : std::uint8_t { earliest, latest, offset, time };
  kind where = kind::earliest;
  message_offset offset;  ///< for `offset`
  wall_time at{};         ///< for `time`: the first message stamped so or later
  bool only_look = false; ///< nothing changes: the answer says what would
  bool for_good = false;  ///< what is skipped never comes back, nor what was skipped there before
};
struct seek_result {
  message_offset offset;
  std::uint64_t skipped = 0, reopened = 0; ///< messages
  /// What is skipped comes back when the group seeks back until then; the clock's epoch: never.
  wall_time back_until{};
};
/// What a purge takes from a partition.
struct purge_wish {
  std::string group;      ///< from this one alone; empty: from all
  message_offset before;  ///< what lies from there on stays
  bool only_look = false; ///< nothing changes: the answer says what would
};
struct purged_group {
  std::string group;          ///< empty: the partition has none, and they were nobody's
  std::uint64_t messages = 0; ///< that it had not settled
  std::uint64_t skipped = 0;  ///< that seeks had skipped, and that were to come back
  std::uint64_t in_hand = 0;  ///< that stay with consumers
};
struct purge_result {
  message_offset before; ///< as it was asked for, or the log's end
  std::vector<purged_group> groups;
};
struct redrive_result {
  std::vector<message_offset> removed;
  std::vector<message_offset> offsets; ///< the new ones, in the same order; empty for a purge
  /// Of a transfer: the target's partitions that these offsets are in.
  std::vector<std::uint32_t> partitions{};
  /// Dead letters that stay ones, and why.
  std::vector<std::pair<message_offset, failure>> left{};
};
/// Where dead letters are to go; without a partition each by its key, as a publish does.
struct transfer_wish {
  std::string topic;
  std::optional<std::uint32_t> partition;
};
/// A dead letter on its way, for people.
struct letter_transfer {
  std::string to;                   ///< `topic/partition`
  std::optional<std::string> doubt; ///< why nobody knows whether it arrived
};
using letter_transfers = std::map<message_offset, letter_transfer>;
using transfers_ptr = std::shared_ptr<const letter_transfers>;
/// What became of a transfer's batch: arrived there, or never will, or nobody knows.
struct carried {
  transfer_step next = transfer_step::doubt; ///< not `repeat`
  failure why{ec::none, {}};
  message_offset first;
  log_position entry;
};

/// What a group's policy should become; absent: as it is, or the default of a new group.
struct policy_update {
  std::optional<milliseconds> lease, delay, delay_max;
  std::optional<std::uint32_t> attempts_max;
  std::optional<double> factor, jitter;
  std::optional<bool> ordered;
};

/// What a topic's retention should become; absent: as it is, or off.
struct retention_update {
  std::optional<milliseconds> keep, age;
  std::optional<std::uint64_t> bytes;
};

/// One partition that a node leads. No leader: it leads it no longer.
struct led_partition {
  partition_id partition;
  epoch leading;
  caf::strong_actor_ptr leader; ///< a `partition_leader_actor`
};

/// A replica that was made leader by force, and what is known to be gone with it.
struct forced_leader {
  epoch leading;
  log_index last;             ///< where its log ended
  log_position committed;     ///< as the record had it: the least that was committed
  bool has_committed = false; ///< its log has that entry
  message_offset next_offset; ///< behind its log's last message
};

/// Copies of one node that nobody serves.
struct stray_copies {
  std::vector<stray_copy> copies;
  std::vector<std::string> topics; ///< what their node knows of their topics: `known_topic`
};
/// What was taken in again, or would be.
struct adoption {
  std::vector<adopted_topic> topics;
  std::vector<std::string> silent; ///< nodes that did not say what they have
  std::uint64_t plan = 0;          ///< its number, for a person's yes
  bool is_other = false;           ///< than the one that was shown: nothing was done
};
using adoption_ptr = std::shared_ptr<const adoption>;

/// What nodes ask of each other about partitions: a part of the PARTITION SUPERVISOR's interface.
using peer_actor = caf::typed_actor<
    // From another node's partition supervisor: what it leads, or leads no longer.
    caf::reacts_to<atom::leads, std::string, std::vector<led_partition>>,
    // From a leader: this node has a replica, which is to follow it. Answers once the epoch is
    // promised.
    caf::replies_to<atom::follow, follow_request>::with<following>,
    // From a leader that is about to end, or from its node when it has: this node's replica is to
    // claim the epoch after this one.
    // Answers when it has, or why not.
    caf::replies_to<atom::claim, partition_id, epoch>::with<done>,
    // From a member that would claim and is not sure of its log: where does this node's end? A
    // damaged copy is told without its number: it does not count.
    caf::replies_to<atom::log_end, partition_id>::with<replica_end>,
    // From another node: the partition's record has changed in what concerns this one. It is read:
    // a copy begins, or ends.
    caf::reacts_to<atom::changed, partition_id>,
    // From another node's partition supervisor, for a person: this node's replica is to lead
    // although it is not in sync. Answers when its claim has won.
    caf::replies_to<atom::force, partition_id>::with<forced_leader>,
    // Likewise: which copies does this node have that nobody serves?
    caf::replies_to<atom::adopt>::with<stray_copies>,
    // Likewise, while nobody leads: what this node's store says of a receipt. `unknown_partition`:
    // it has no copy.
    caf::replies_to<atom::verify, partition_id, message_offset, log_position>::with<verify_result>>;

/// Another node, as this one sees it.
struct peer_news {
  enum class state : std::uint8_t {
    up,   ///< it answers: `partitions` is there
    lost, ///< nothing is heard of it
    gone  ///< its process has ended: its port refuses, or the coordinator has ended its session
  };
  std::string node;
  process_id process;
  state now = state::lost;
  peer_actor partitions;
};

/// PARTITION LEADER: leads one partition in one epoch, then ends.
using partition_leader_actor = audited_actor::extend<
    // From a producer session; answered by `published` once committed, or refused.
    caf::reacts_to<atom::publish, publisher_actor, publish_request>,
    // From a producer session: open this producer (instance; 1: take over; for which user). Answers
    // once committed.
    caf::replies_to<atom::open, std::string, std::uint64_t, bool, naming,
                    std::string>::with<opened_here>,
    // From a consumer session; the group is created if it does not exist. Answers the group's
    // lease.
    caf::replies_to<atom::join, receiver_actor, join_request>::with<milliseconds>,
    // From a consumer session: answers once what it gave back is free (`closed`), or counted.
    caf::replies_to<atom::leave, consumer_id, leaving>::with<done>,
    // From a consumer session: its credit here. Answers once no more than that will be out.
    caf::replies_to<atom::credit, consumer_id, std::uint32_t, std::uint64_t>::with<done>,
    // From a consumer session; answered by `settled`.
    caf::reacts_to<atom::settle, settle_request>,
    // From an admin session: create or change a group. Answers once committed.
    caf::replies_to<atom::group, std::string, policy_update>::with<done>,
    caf::replies_to<atom::remove, std::string>::with<done>,
    // From an admin session: from there on the group reads. Answers once committed.
    caf::replies_to<atom::seek, std::string, seek_target>::with<seek_result>,
    // From an admin session: why does the group not settle its messages here?
    caf::replies_to<atom::explain, std::string>::with<finding>,
    // From an admin session: what nobody has in hand of its messages goes.
    caf::replies_to<atom::purge, purge_wish>::with<purge_result>,
    // From an admin session: a person knows what retention has dropped unread of this group.
    // Answers once committed.
    caf::replies_to<atom::alarm, std::string>::with<done>,
    caf::replies_to<atom::describe>::with<partition_view>,
    // From an admin session: somebody has looked at the dead letters of this group.
    caf::reacts_to<atom::looked, std::string>,
    // Dead letters back to their group, or gone for good. Answers once committed.
    caf::replies_to<atom::redrive, std::string, std::vector<message_offset>>::with<redrive_result>,
    caf::replies_to<atom::purge, std::string, std::vector<message_offset>>::with<redrive_result>,
    // Dead letters to another partition. Answers when it is known what became of each.
    caf::replies_to<atom::transfer, std::string, std::vector<message_offset>,
                    transfer_wish>::with<redrive_result>,
    // The transfers that these are in are given up: all of their dead letters, the ones answered,
    // are ordinary ones again, whether they arrived or not. Answers once committed.
    caf::replies_to<atom::release, std::string, std::vector<message_offset>>::with<redrive_result>,
    // From an admin session: the group's dead letters that are on their way.
    caf::replies_to<atom::transfers, std::string>::with<transfers_ptr>,
    // From its courier: what became of the transfer that this entry began.
    caf::reacts_to<atom::carried, log_index, carried>,
    // From an admin session: the books of the replica on that node (empty: the leader's own), or
    // how far they are. The number of an audit that was begun; 0: begin one.
    caf::replies_to<atom::audit, std::string, std::uint64_t>::with<audit_answer>,
    // From an admin session: what only this node's store can tell.
    caf::replies_to<atom::letters, std::string, message_offset, std::uint32_t>::with<letter_list>,
    // From an admin session: asks every replica that can be reached.
    caf::replies_to<atom::verify, message_offset, log_position>::with<verify_result>,
    // Likewise: what happened to a message; the newest messages with a key, so many at the most, in
    // entries before that one, or in all (0).
    caf::replies_to<atom::trace, message_offset>::with<story_ptr>,
    caf::replies_to<atom::trace, std::string, log_index, std::uint32_t>::with<found_messages>,
    // Likewise: messages as they lie there, and what groups have settled of them.
    caf::replies_to<atom::read, browse_wish>::with<browsed_ptr>,
    // From a follower.
    caf::reacts_to<atom::stored, replica_answer>,
    // Likewise, now and then.
    caf::reacts_to<atom::mark, replica_mark>,
    // From the partition supervisor: a node with a replica can be reached, or cannot.
    caf::reacts_to<atom::peer, peer_news>,
    // From a partition supervisor: somebody has changed who shall have replicas, or wants it to be
    // so soon. The record is read.
    caf::reacts_to<atom::changed>,
    // From a partition supervisor with a copy: the coordinator answers it anew, and may have lost
    // the record. That is read; if it is none from before, answers the commit index. 0: this leader
    // does not know it yet.
    caf::replies_to<atom::session>::with<log_index>,
    // From the partition supervisor: the topic's settings are others now; the last is how many
    // replicas were asked for.
    caf::reacts_to<atom::retain, retention_settings, std::uint32_t>,
    // To itself: leases, delays, checkpoints.
    caf::reacts_to<atom::tick>,
    // From the partition supervisor: settle what is in flight, write a checkpoint, end.
    caf::replies_to<atom::stop>::with<done>>;

/// COURIER: sends one transfer's batch to its target until it is known what became of it, tells its
/// leader, and ends; or ends with its leader.
using courier_actor = publisher_actor::extend<
    // To itself: go on where something was missing.
    caf::reacts_to<atom::tick>>;

// ---- Partition supervisor
// ---------------------------------------------------------------------------

struct topic_view {
  std::string name;
  topic_id id;
  wall_time created{};
  retention_settings retention;
  std::uint32_t min_in_sync = 1;
  durability confirms = durability::replicated;
  std::uint32_t replicas = 0; ///< that were asked for; 0: nobody knows
  struct place {
    partition_leader_actor leader; ///< none: `why` says why
    failure why{ec::none, {}};
    /// Its copy cannot be served until somebody has acted and the node was started again.
    bool out_of_service = false;
    std::string node{};    ///< the leader's
    std::string clients{}; ///< HOST:PORT: where that node has clients connect; empty: not known
  };
  std::vector<place> partitions;
};
using topic_ptr = std::shared_ptr<const topic_view>;
using topic_list = std::vector<topic_ptr>;

/// What a topic is made with.
struct topic_wish {
  std::uint32_t partitions = 1;
  std::uint32_t replicas = 0;    ///< 0: as the cluster does
  std::uint32_t min_in_sync = 0; ///< likewise
  durability confirms = durability::replicated;
  bool allow_single_replica = false; ///< in a cluster, one replica must be asked for by name
  retention_update retention{};
};

/// What of a topic should become another; absent, or 0 replicas: it stays.
struct topic_update {
  retention_update retention{};
  std::uint32_t replicas = 0;
  bool allow_single_replica = false; ///< as in `topic_wish`
};

/// A node of the cluster, as this one sees it.
struct node_view {
  std::string name;
  node_record record;     ///< empty: the coordinator does not know it now
  bool reachable = false; ///< it answers this node
};
using node_list = std::vector<node_view>;

/// Who shall have a partition's replicas.
struct move_wish {
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<std::string> nodes; ///< the preferred leader first
};

/// PARTITION SUPERVISOR: topics, the leaders of their partitions, and this node's replicas.
using partition_supervisor_actor = peer_actor::extend_with<record_follower_actor>::extend<
    // From sessions: a topic and its leaders as they are now. `unknown_topic`.
    caf::replies_to<atom::resolve, std::string>::with<topic_ptr>,
    caf::replies_to<atom::list>::with<topic_list>,
    // Answers when every partition leads.
    caf::replies_to<atom::create, std::string, topic_wish>::with<done>,
    caf::replies_to<atom::retain, std::string, topic_update>::with<done>,
    caf::replies_to<atom::remove, std::string>::with<done>,
    caf::replies_to<atom::nodes>::with<node_list>,
    // Answers when it is recorded; replicas catch up and come and go after that.
    caf::replies_to<atom::move, move_wish>::with<done>,
    // Make the replica on that node the leader, whatever is lost.
    caf::replies_to<atom::force, std::string, std::uint32_t, std::string>::with<forced_leader>,
    // Take in the copies of all nodes that can be reached, and that nobody serves. Answers when the
    // coordinator has their records.
    caf::replies_to<atom::adopt, adopt_wish>::with<adoption_ptr>,
    // From an admin session, while nobody leads: what all stores that can be reached say of a
    // receipt.
    caf::replies_to<atom::verify, std::string, std::uint32_t, message_offset,
                    log_position>::with<verify_result>,
    // From a leader: it leads now, in this epoch.
    caf::reacts_to<atom::stored, partition_id, epoch>,
    // From a follower: this copy has what was asked for under this number.
    caf::reacts_to<atom::stored, partition_id, copy_id, std::uint64_t>,
    // From a leader that has not begun yet: whom it waits for.
    caf::reacts_to<atom::announce, partition_id, std::string>,
    // From a node link.
    caf::reacts_to<atom::peer, peer_news>,
    // To itself: look who leads this partition, and claim it if it is this node's turn.
    caf::reacts_to<atom::open, partition_id>,
    // To itself: follow the coordinator again.
    caf::reacts_to<atom::tick>,
    // To itself: see whose books are to be checked.
    caf::reacts_to<atom::audit>,
    // From the node supervisor: answers when every partition leads or is offline for good.
    caf::replies_to<atom::open>::with<done>, caf::replies_to<atom::stop>::with<done>>;

// ---- Sessions, and the connection that they serve
// -----------------------------------------------------

using call_id = tagged<struct call_tag>; ///< one call on one connection; its maker's number
using subscription_id = tagged<struct subscription_tag>; ///< one subscription on one connection

/// PRODUCER SESSION: one open producer of one client.
using producer_session_actor = publisher_actor::extend<
    // From the connection. `call`, partition, number, previous, the batch.
    caf::reacts_to<atom::publish, call_id, std::uint32_t, batch_number, batch_number, shared_bytes>,
    caf::reacts_to<atom::close, call_id>, caf::reacts_to<atom::vanished>,
    caf::reacts_to<atom::tick>>;

/// CONSUMER SESSION: one subscription of one client.
using consumer_session_actor = receiver_actor::extend<
    // From the connection: partition, and what to do; `question` is unused here.
    caf::reacts_to<atom::settle, call_id, std::uint32_t, settle_request>,
    caf::reacts_to<atom::credit, call_id, std::uint32_t, std::uint64_t>,
    caf::reacts_to<atom::close, call_id>, caf::reacts_to<atom::vanished>,
    caf::reacts_to<atom::tick>>;

struct create_topic_call {
  std::string name;
  topic_wish wish;
};
struct set_topic_call {
  std::string name;
  topic_update change;
};
struct list_topics_call {};
struct describe_topic_call {
  std::string name;
};
struct delete_topic_call {
  std::string name;
};
struct find_leaders_call {
  std::string topic;
};
struct list_groups_call {
  std::string topic;
};
struct set_group_call {
  std::string topic, group;
  policy_update change;
};
struct delete_group_call {
  std::string topic, group;
};
struct seek_group_call {
  std::string topic, group;
  std::uint32_t partition = 0;
  seek_target target;
};
struct explain_group_call {
  std::string topic, group;
};
struct purge_topic_call {
  std::string topic;
  std::uint32_t partition = 0;
  purge_wish wish;
};
/// A person knows what retention has dropped unread.
struct saw_dropped_call {
  std::string topic, group;
};
struct list_letters_call {
  std::string topic, group;
  std::uint32_t partition = 0;
  message_offset from;
  std::uint32_t most = 0;
};
enum class letters_action : std::uint8_t { redrive, purge, transfer, release };
struct redrive_call {
  std::string topic, group;
  std::uint32_t partition = 0;
  std::vector<message_offset> offsets;
  letters_action what = letters_action::redrive;
  transfer_wish to{}; ///< for a transfer
};
struct audit_call {
  std::string topic;
  std::uint32_t partition = 0;
  std::string node{};       ///< whose replica; empty: the leader's
  std::uint64_t number = 0; ///< of an audit that was begun; 0: begin one
};
struct verify_call {
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
  log_position entry;
};
struct list_alarms_call {
  wall_time started{};     ///< of the process that `after` is a number of
  std::uint64_t after = 0; ///< known already
  milliseconds patience{}; ///< for news; none: all at once
};
struct node_stats_call {
  bool reset_memory_peak = false; ///< once the answer is made
};
struct list_nodes_call {};
struct move_partition_call {
  move_wish wish;
};
struct force_leader_call {
  std::string topic;
  std::uint32_t partition = 0;
  std::string node;
};
struct adopt_call {
  adopt_wish wish;
};
struct trace_call {
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
};
struct find_messages_call {
  std::string topic, key;
  std::uint32_t partition = 0;
  std::uint32_t most = 0;
  log_index before; ///< 0: from the newest on
};
struct browse_call {
  std::string topic;
  std::uint32_t partition = 0;
  browse_wish wish;
};
using admin_call =
    std::variant<create_topic_call, set_topic_call, list_topics_call, describe_topic_call,
                 delete_topic_call, find_leaders_call, list_groups_call, set_group_call,
                 delete_group_call, seek_group_call, purge_topic_call, explain_group_call,
                 saw_dropped_call, list_letters_call, redrive_call, audit_call, verify_call,
                 list_alarms_call, node_stats_call, list_nodes_call, move_partition_call,
                 force_leader_call, adopt_call, trace_call, find_messages_call, browse_call>;

/// ADMIN SESSION: what one connection asks beside publishing and consuming.
using admin_session_actor = caf::typed_actor<caf::reacts_to<atom::admin, call_id, admin_call>,
                                             caf::reacts_to<atom::vanished>>;

struct opened_producer {
  producer_session_actor session;
  struct place {
    last_batch last;
    failure why{ec::none, {}}; ///< else: out of service, and `last` is not known
  };
  std::vector<place> partitions;
};
struct subscribed {
  consumer_session_actor session;
  milliseconds lease{};
  std::uint32_t partitions = 0;
};
struct logged_in {
  admin_session_actor session;
};
struct topic_details {
  std::string name;
  topic_id id;
  wall_time created{};
  retention_settings retention;
  durability confirms = durability::replicated;
  std::vector<partition_view> partitions;
  std::uint32_t replicas = 0; ///< that were asked for; 0: nobody knows
};
struct group_details {
  std::string name;
  group_policy policy;
  struct part {
    std::uint32_t partition = 0;
    group_view view;
  };
  std::vector<part> partitions;
};
struct letters_page {
  letter_list letters;
  message_offset next;
  bool more = false;
  transfers_ptr transfers{}; ///< none: not known, nobody leads the partition
};
using findings = std::vector<finding>; ///< by partition
/// What the node's process has used since it started, and what its store has done.
struct node_figures {
  process_figures used;
  wall_time started{};
  std::uint64_t syncs = 0; ///< `fdatasync` and `fsync`, of all files and directories
};
struct alarms_answer {
  wall_time started{}; ///< the node's process: numbers of news are its
  alarm_news_ptr news;
};
using figures_ptr = std::shared_ptr<const node_figures>; ///< large, and rarely asked for
using client_answer =
    std::variant<failure, done, logged_in, opened_producer, publish_outcome, subscribed,
                 settle_outcome, std::vector<topic_details>, std::vector<group_details>,
                 letters_page, redrive_result, seek_result, purge_result, findings, audit_answer,
                 verify_result, alarms_answer, figures_ptr, node_list, forced_leader, adoption_ptr,
                 topic_ptr, story_ptr, found_messages, browsed_ptr>;

/// A client's connection, as sessions see it. Implemented in net/rpc; every call from any thread;
/// none blocks; after the connection is gone they do nothing.
class client_port {
public:
  virtual ~client_port() = default;
  /// Exactly one answer to each call.
  virtual void answer(call_id call, client_answer what) = 0;
  virtual void deliver(subscription_id to, chunks what) = 0;
  /// The consumer is done with these, whatever is still on its way to it. Before the answer to the
  /// call that said so: who has that never sees them again.
  virtual void settled(subscription_id to, std::uint32_t partition,
                       std::vector<offset_range> messages) = 0;
  /// What was delivered of this partition, and not settled, is leased no longer.
  virtual void leases_ended(subscription_id to, std::uint32_t partition) = 0;
  /// The session behind a producer, a subscription or the login itself has failed or was ended: all
  /// of its calls that wait are answered with this, and so are later ones.
  virtual void session_ended(caf::actor_addr session, failure why) = 0;
};
using port_ptr = std::shared_ptr<client_port>;

struct open_producer_call {
  std::string topic, name;
  std::uint64_t instance = 0;
  bool take_over = false;
  topic_id id{};                           ///< the topic must have it; 0: whichever has the name
  std::vector<std::uint32_t> partitions{}; ///< of these alone; none: of all
  naming named = naming::untold;
  std::string user{}; ///< whose the name is to be; empty: an administrator asks
};
struct subscribe_call {
  subscription_id subscription; ///< chosen by the connection
  std::string topic, group, consumer;
  std::uint32_t credit_messages = 0;
  std::uint64_t credit_bytes = 0;
  bool accepts_compressed = false; ///< else the node decompresses for it
};

/// SESSION SUPERVISOR: spawns and watches sessions; the way in for connections.
using session_supervisor_actor = caf::typed_actor<
    // Each answers the port: `logged_in`, `opened_producer`, `subscribed`, or a failure.
    caf::reacts_to<atom::login, port_ptr, call_id>,
    caf::reacts_to<atom::open, port_ptr, call_id, open_producer_call>,
    caf::reacts_to<atom::subscribe, port_ptr, call_id, subscribe_call>,
    // To itself: it has been stopping for long enough.
    caf::reacts_to<atom::tick>,
    // No new sessions; the open ones end: subscriptions give back, producers answer `stopping`.
    caf::replies_to<atom::stop>::with<done>>;

// ---- Links between nodes
// -----------------------------------------------------------------------------

/// What nodes say of themselves when they meet.
struct node_greeting {
  std::uint32_t protocol = 0;
  std::string node;
  process_id process;
  peer_actor partitions;
};

/// LINK SUPERVISOR: a node's door to the others, and its links to them; known by
/// `node.actor-listen`.
using link_supervisor_actor = record_follower_actor::extend<
    // From another node's link. Answers with its own greeting, or `version_unsupported`.
    caf::replies_to<atom::hello, node_greeting>::with<node_greeting>,
    // Likewise, now and then: a sign of life. Answers its clock.
    caf::replies_to<atom::ping>::with<std::int64_t>,
    // From a link: what has become of its node.
    caf::reacts_to<atom::peer, peer_news>,
    // To itself.
    caf::reacts_to<atom::tick>>;

// ---- Node
// -------------------------------------------------------------------------------------------

/// ALARM DESK: collects alarms and hands them to sinks; the same alarm twice is told once.
using alarm_desk_actor = caf::typed_actor<
    caf::reacts_to<atom::alarm, alarm_report>,
    // The alarms that are raised now.
    caf::replies_to<atom::list>::with<std::vector<alarm_report>>,
    // From an admin session: the news behind this number. Where there is none it is waited for, so
    // long at the most. `overloaded`: too many wait.
    caf::replies_to<atom::follow, std::uint64_t, milliseconds>::with<alarm_news_ptr>,
    // To itself: what is over by time.
    caf::reacts_to<atom::tick>>;

/// NODE SUPERVISOR: the root. Starts everything in order, restarts what fails, stops in order.
using node_supervisor_actor = caf::typed_actor<
    // Answers when every topic's partitions have been started.
    caf::replies_to<atom::open>::with<done>,
    // To itself: start this child again, by its role.
    caf::reacts_to<atom::create, caf::atom_value>,
    // Answers when everything has ended cleanly.
    caf::replies_to<atom::stop>::with<done>>;

} // namespace waybill

#include "actors/crossing.hpp"

// ---- What may be sent
// -----------------------------------------------------------------------------

// To other nodes as well. By these names nodes know the types.
CAF_ADD_TYPE_ID(waybill, (waybill::done))
CAF_ADD_TYPE_ID(waybill, (waybill::shared_bytes))
CAF_ADD_TYPE_ID(waybill, (waybill::milliseconds))
CAF_ADD_TYPE_ID(waybill, (waybill::message_offset))
CAF_ADD_TYPE_ID(waybill, (waybill::log_position))
CAF_ADD_TYPE_ID(waybill, (waybill::partition_id))
CAF_ADD_TYPE_ID(waybill, (waybill::epoch))
CAF_ADD_TYPE_ID(waybill, (waybill::consumer_id))
CAF_ADD_TYPE_ID(waybill, (waybill::publisher_actor))
CAF_ADD_TYPE_ID(waybill, (waybill::receiver_actor))
CAF_ADD_TYPE_ID(waybill, (waybill::publish_request))
CAF_ADD_TYPE_ID(waybill, (waybill::publish_outcomes))
CAF_ADD_TYPE_ID(waybill, (waybill::opened_here))
CAF_ADD_TYPE_ID(waybill, (waybill::join_request))
CAF_ADD_TYPE_ID(waybill, (waybill::leaving))
CAF_ADD_TYPE_ID(waybill, (waybill::settle_request))
CAF_ADD_TYPE_ID(waybill, (waybill::settle_outcomes))
CAF_ADD_TYPE_ID(waybill, (waybill::chunks))
CAF_ADD_TYPE_ID(waybill, (waybill::policy_update))
CAF_ADD_TYPE_ID(waybill, (waybill::seek_target))
CAF_ADD_TYPE_ID(waybill, (waybill::seek_result))
CAF_ADD_TYPE_ID(waybill, (waybill::partition_view))
CAF_ADD_TYPE_ID(waybill, (waybill::redrive_result))
CAF_ADD_TYPE_ID(waybill, (waybill::transfer_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::transfers_ptr))
CAF_ADD_TYPE_ID(waybill, (waybill::letter_list))
CAF_ADD_TYPE_ID(waybill, (waybill::audit_answer))
CAF_ADD_TYPE_ID(waybill, (waybill::verify_result))
CAF_ADD_TYPE_ID(waybill, (waybill::replication))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_answer))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_mark))
CAF_ADD_TYPE_ID(waybill, (waybill::follow_request))
CAF_ADD_TYPE_ID(waybill, (waybill::following))
CAF_ADD_TYPE_ID(waybill, (waybill::forced_leader))
CAF_ADD_TYPE_ID(waybill, (waybill::stray_copies))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_end))
CAF_ADD_TYPE_ID(waybill, (waybill::install_piece))
CAF_ADD_TYPE_ID(waybill, (waybill::node_greeting))
CAF_ADD_TYPE_ID(waybill, (std::vector<waybill::message_offset>))
CAF_ADD_TYPE_ID(waybill, (std::vector<waybill::led_partition>))
CAF_ADD_TYPE_ID(waybill, (waybill::story_ptr))
CAF_ADD_TYPE_ID(waybill, (waybill::found_messages))
CAF_ADD_TYPE_ID(waybill, (waybill::log_index))
CAF_ADD_TYPE_ID(waybill, (waybill::naming))
CAF_ADD_TYPE_ID(waybill, (waybill::purge_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::purge_result))
CAF_ADD_TYPE_ID(waybill, (waybill::finding))
CAF_ADD_TYPE_ID(waybill, (waybill::browse_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::browsed_ptr))
CAF_END_TYPE_ID_BLOCK(waybill)

// Within a node alone: CAF leaves their contents out when it writes a message. Never one of the
// above, nor a member of one.
#define WAYBILL_LOCAL_MESSAGE(type) CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)
WAYBILL_LOCAL_MESSAGE(waybill::entries)
WAYBILL_LOCAL_MESSAGE(waybill::record_list)
WAYBILL_LOCAL_MESSAGE(waybill::checkpoint_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::letter_changes)
WAYBILL_LOCAL_MESSAGE(waybill::entry_list)
WAYBILL_LOCAL_MESSAGE(waybill::basis_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::recovered_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::versioned_record)
WAYBILL_LOCAL_MESSAGE(waybill::versioned_list)
WAYBILL_LOCAL_MESSAGE(waybill::carried)
WAYBILL_LOCAL_MESSAGE(waybill::retention_settings)
WAYBILL_LOCAL_MESSAGE(waybill::topic_update)
WAYBILL_LOCAL_MESSAGE(waybill::topic_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::topic_list)
WAYBILL_LOCAL_MESSAGE(waybill::admin_call)
WAYBILL_LOCAL_MESSAGE(waybill::port_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::open_producer_call)
WAYBILL_LOCAL_MESSAGE(waybill::subscribe_call)
WAYBILL_LOCAL_MESSAGE(waybill::follower_write)
WAYBILL_LOCAL_MESSAGE(waybill::lost_tail)
WAYBILL_LOCAL_MESSAGE(waybill::snapshot_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::coordinator_session)
WAYBILL_LOCAL_MESSAGE(waybill::topic_wish)
WAYBILL_LOCAL_MESSAGE(waybill::move_wish)
WAYBILL_LOCAL_MESSAGE(waybill::adopt_wish)
WAYBILL_LOCAL_MESSAGE(waybill::adoption_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::node_list)
WAYBILL_LOCAL_MESSAGE(waybill::peer_news)
WAYBILL_LOCAL_MESSAGE(waybill::alarm_report)
WAYBILL_LOCAL_MESSAGE(std::vector<waybill::alarm_report>)
WAYBILL_LOCAL_MESSAGE(waybill::alarm_news_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::question_of_story)
#undef WAYBILL_LOCAL_MESSAGE

CAF_ERROR_CODE_ENUM(waybill::ec, "waybill")
