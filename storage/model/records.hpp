// The contents of entries that change a partition's state, and of its checkpoints, as plain values.
// records_codec.hpp turns them into Cap'n Proto (storage/format.capnp) and back. The rules
// (actors/rules) work with these values and know nothing of bytes.
#pragma once

#include "storage/model/compaction.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/growth.hpp"
#include "storage/model/history.hpp"
#include "storage/model/history_records.hpp"
#include "storage/model/origin.hpp"
#include "storage/model/tally.hpp"
#include "storage/model/transactions.hpp"
#include "storage/model/trash.hpp"
#include "storage/model/types.hpp"
#include "storage/model/versioned_record.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// How a group redelivers. Every field can be set per group; defaults are limits' `delivery.*`.
struct group_policy {
  milliseconds lease{30'000};      ///< time in which a consumer must settle a message
  std::uint32_t attempts_max = 16; ///< failed deliveries that make a dead letter
  milliseconds delay{1'000};       ///< before the second delivery
  double factor = 2.0;             ///< by which the delay grows with each further attempt; >= 1
  milliseconds delay_max{300'000};
  double jitter = 0.1; ///< the delay is varied by up to this share, 0 .. 1
  /// One message of each key at a time, in order, and a key's messages to one consumer.
  bool ordered = false;
  std::string filter{};   ///< the group gets only messages that match; empty: all
  milliseconds expires{}; ///< the group is removed after so long without a consumer; 0: never
  /// Limits on the messages that wait, and on the bytes of their bodies, in each partition.
  std::optional<std::uint64_t> max_length{}, max_bytes{};
  overflow_mode overflow = overflow_mode::refuse;
  std::uint32_t priorities = 0; ///< the highest priority that counts; 0: none do
  bool single_active = false;   ///< only one consumer at a time gets messages
  /// After `attempts_max`, a message is retried about once a second until it has failed so long.
  milliseconds fail_for{};
  group_kind kind = group_kind::leases;
  /// The filter was set under cluster version 11, where `KEYS` is the key and a null header `NULL`.
  bool has_strict_filter = false;
  /// What it settles stays for a later group, as if it had not read.
  bool claims_nothing = false;
  friend bool operator==(const group_policy&, const group_policy&) = default;
};

/// Why a delivery did not settle its message; numbers are on disk.
enum class failed_because : std::uint8_t {
  nack = 1,           ///< the consumer said so
  lease_expired = 2,  ///< no answer in time
  disconnected = 3,   ///< the consumer vanished while it held the message
  leader_changed = 4, ///< a counted delivery was out when its leader ended
  expired = 5,        ///< the message expired: a dead letter, whatever attempts are left
  filter = 6,         ///< the group's filter cannot evaluate a header: likewise
  overflow = 7        ///< the message exceeded the group's length limit: likewise
};

/// Delivery number `attempt` (>= 2) of a message is about to be sent: committed before it is.
struct attempt_started {
  message_offset offset;
  std::uint32_t attempt = 0;
  friend bool operator==(const attempt_started&, const attempt_started&) = default;
};

/// Delivery number `attempt` failed; the message waits until `not_before`.
struct attempt_failed {
  message_offset offset;
  std::uint32_t attempt = 0;
  failed_because why = failed_because::nack;
  std::string reason;   ///< the consumer's words, bounded by `delivery.reason-bytes-max`
  std::string consumer; ///< its name
  wall_time first_delivered{};
  wall_time not_before{};
  friend bool operator==(const attempt_failed&, const attempt_failed&) = default;
};

/// A message that the group gave up on. The record settles the message and carries all that a
/// person needs.
struct dead_letter {
  message_offset offset;
  std::uint32_t attempts = 0;
  failed_because why = failed_because::nack;
  std::string reason;
  std::string consumer; ///< the last consumer that held the message
  wall_time first_delivered{};
  wall_time published{};
  wall_time died{};
  /// A serialised `Message` of storage/format.capnp. Empty in what the rules propose; the shell
  /// fills it in before the entry is appended; never empty on disk.
  std::string message;
  entry_origin origin{}; ///< filled in with `message`; not known in letters of commit 1880a80
  friend bool operator==(const dead_letter&, const dead_letter&) = default;
};

/// What one entry changes for one group; applied in this order.
struct group_changes {
  std::string group;
  std::vector<offset_range> acked;
  std::vector<attempt_started> started;
  std::vector<attempt_failed> failed;
  std::vector<dead_letter> dead;
  std::vector<offset_range> filtered{};  ///< settled because the group's filter does not match
  std::vector<offset_range> compacted{}; ///< settled because compaction had removed them
  friend bool operator==(const group_changes&, const group_changes&) = default;
};

/// Body of a `delivery` entry.
struct delivery_record {
  std::vector<group_changes> groups;
  discard_terms discard{}; ///< of the filtered messages; their authority is the group's filter
  friend bool operator==(const delivery_record&, const delivery_record&) = default;
};

enum class group_action : std::uint8_t {
  create = 1,
  update = 2,
  remove = 3,
  seek = 4,
  /// Messages that seeks skipped unread, and kept until then, cannot come back any more.
  let_go = 5,
  seen = 6,           ///< a person has seen that retention dropped messages unread
  purge = 7,          ///< settles messages that no consumer held
  close = 8,          ///< the partition takes no more messages, for good; names no group
  commit = 9,         ///< sets the position of a group of the kind `offsets`
  restore = 10,       ///< gives a trash item back to its group, as far as that needs no new offsets
  release = 11,       ///< items, or a part of one, leave the trash; names no group
  purge_backlog = 12, ///< purges what before `start` waits for a later group; names no group
  reopen = 13         ///< undoes `close`; names no group
};

/// From whom a purge hides its messages, where history or `--keep` still has them. Numbers are on
/// disk.
enum class purge_scope : std::uint8_t { unrecorded = 0, group = 1, topic = 2 };

/// Body of a `group` entry.
struct group_record {
  group_action action = group_action::create;
  std::string group;
  group_policy policy; ///< for create and update
  /// For create: the group's first offset. For seek and commit: the offset from which the group
  /// reads (again).
  message_offset start;
  /// For seek: skipped unread messages come back if the group seeks back by this time; the clock's
  /// epoch: never. For let_go: messages kept until this time or earlier are let go.
  wall_time kept_until{};
  std::uint64_t seen = 0;             ///< for seen: how many of `group_counts::dropped_unread`
  std::vector<offset_range> purged{}; ///< for purge, and what a commit acknowledges: ascending
  std::string metadata{};             ///< for commit
  std::uint64_t fence = 0; ///< for commit: it has no effect after one with a higher fence
  /// A create with a cause keeps the messages before `start` for later groups. Restore and release
  /// have only the time, and the user as the authority.
  discard_terms discard{};
  std::vector<offset_range> unfetched{}; ///< for commit: the part of `purged` that it discards
  /// For release, where only `purged` leaves them, if set. For restore, one, which `purged` spans.
  std::vector<std::uint64_t> items{};
  trash_exit exit = trash_exit::expired;       ///< for release
  std::int32_t leader_epoch = -1;              ///< for commit
  purge_scope scope = purge_scope::unrecorded; ///< for purge and purge_backlog
  friend bool operator==(const group_record&, const group_record&) = default;
};

/// Where a producer's name comes from; numbers are on disk.
enum class naming : std::uint8_t {
  untold = 0, ///< the client does not say
  chosen = 1, ///< a program may open the name again and ask what was sent under it
  drawn = 2   ///< random, for this producer alone: never opened again
};

/// Numbers are on disk.
enum class producer_action : std::uint8_t {
  open_and_forget = 0, ///< before cluster version 12: chosen names are forgotten too
  open = 1,
  release = 2 ///< the name is forgotten, with those of `grown_producer`
};

/// Body of a `producer` entry: from here on only this opening may publish.
struct producer_record {
  std::string producer;
  producer_epoch opened;
  std::uint64_t instance = 0; ///< random, of the client process that holds it
  naming named = naming::untold;
  /// The user who opened the producer and now owns its name; empty: an administrator.
  std::string user{};
  producer_action action = producer_action::open_and_forget;
  friend bool operator==(const producer_record&, const producer_record&) = default;
};

/// Body of a `redrive` entry. With a batch, the dead letters' messages return under new offsets,
/// for this group alone. Without a batch, the dead letters are purged.
struct redrive_record {
  std::string group;
  /// Removed; the i-th message of `batch` is the i-th of these.
  std::vector<message_offset> dead_letters;
  std::string batch;       ///< a serialised `Batch`; empty: purged
  discard_terms discard{}; ///< of a purge
  friend bool operator==(const redrive_record&, const redrive_record&) = default;
};

/// What a `retention` entry does with the partition's history. Numbers are on disk.
enum class history_action : std::uint8_t {
  none = 0,
  keep = 1, ///< history begins, or moves, as close to `history_from` as the messages still allow
  end = 2,
  cut = 3 ///< history before `history_from` gives way to space; the record's other fields are void
};

/// Body of a `retention` entry: a topic's settings, turned into offsets. Both offsets only grow.
struct retention_record {
  /// Messages below this offset go, read or not. `dropped_unread` counts a group's unsettled ones.
  message_offset dropped_below;
  /// Messages from this offset on stay after every group has settled them; none: they may go at
  /// once. Keeping begins at the next offset, whatever this field says: messages settled earlier
  /// may be gone.
  std::optional<message_offset> kept_from;
  discard_terms discard{};
  bool keeps_unread = false;  ///< keeping also covers the earlier messages that are still needed
  bool keeps_history = false; ///< with `keeps_unread`: and those of the history
  history_action history = history_action::none;
  message_offset history_from{};
  wall_time cut_before{}; ///< for a cut: when the last message that it takes was published
  friend bool operator==(const retention_record&, const retention_record&) = default;
};

/// How long a topic's messages stay, beside "until every group has settled them"; 0: off. The log
/// holds no change of these settings, only its effect, as a `retention_record`.
struct retention_settings {
  milliseconds keep{};     ///< messages stay this long, even if every group has settled them
  milliseconds age{};      ///< messages go after this long, read or not
  std::uint64_t bytes = 0; ///< messages go once their partition has this many newer bytes
  std::optional<milliseconds> trash{}; ///< discarded messages stay so long; none: `trash.keep`
  // Only a leader's settings have these two.
  std::uint64_t revision = 0; ///< of the topic's record; 0: it has none
  bool is_in_doubt = false;   ///< they may be outdated, so no message goes because of them
  milliseconds history{};     ///< settled messages stay this long, as far as the disk allows
  /// Only in a leader's settings: the topic holds a queue that is not shared with Kafka's clients.
  bool is_private_queue = false;
  [[nodiscard]] bool is_off() const { return keep.count() == 0 && age.count() == 0 && bytes == 0; }
  friend bool operator==(const retention_settings&, const retention_settings&) = default;
};

/// What a leader has to know of its topic's growth and compaction.
struct topic_layout {
  count_history counts{};
  milliseconds grace{}; ///< of the last growth
  std::optional<compaction_settings> compaction{};
};

/// Dead letters on their way to a partition of any topic, as messages for all of its groups. Holds
/// everything needed to repeat the same batch. See actors/rules/delivery/transfers.hpp.
struct transfer_state {
  std::vector<message_offset> dead_letters; ///< ascending; the i-th is the batch's i-th message
  partition_id target;
  std::string topic;                  ///< the target's name
  producer_epoch opened;              ///< the one opening at the target that may send the batch
  batch_number number;                ///< the batch is sent under this number
  batch_number previous;              ///< the target's last batch number at the opening
  hash128 hash;                       ///< of the batch's bytes
  std::optional<std::string> doubt{}; ///< why the batch's arrival is unknown; none: on its way
  friend bool operator==(const transfer_state&, const transfer_state&) = default;
};

enum class transfer_action : std::uint8_t {
  begin = 1,   ///< from here on the dead letters are locked, and the batch may be sent
  done = 2,    ///< the batch has arrived: the dead letters are removed
  abandon = 3, ///< the batch did not arrive, or a person gave up: the dead letters are unlocked
  doubt = 4    ///< arrival is unknown: the dead letters stay locked until a person decides
};

/// Body of a `transfer` entry.
struct transfer_record {
  transfer_action action = transfer_action::begin;
  std::string group;
  log_index begun;      ///< the index of the entry that began it; 0 in that entry
  transfer_state what;  ///< for begin
  message_offset first; ///< for done: the first message's offset in the target
  log_position entry;   ///< for done: the entry there
  std::string reason;   ///< for abandon and doubt
  friend bool operator==(const transfer_record&, const transfer_record&) = default;
};

/// A message of a group that has failed before, or waits, or was counted as out.
struct attempts_state {
  std::uint32_t failed = 0;  ///< deliveries that failed, and are recorded
  std::uint32_t started = 0; ///< the highest delivery recorded as begun; > failed: it was out
  failed_because why = failed_because::nack;
  std::string reason;
  std::string consumer;
  wall_time first_delivered{};
  wall_time not_before{};
  /// Counts towards `group_policy::fail_for`: the time from its first failure until `not_before`.
  milliseconds failing_for{};
  friend bool operator==(const attempts_state&, const attempts_state&) = default;
};

/// The group's side of the books: how many messages, and which; each is counted where it happens.
struct group_counts {
  tally arrived; ///< committed since the group's start (or live at its creation)
  tally acked;
  tally dead;                ///< became a dead letter (what is held now: the dead-letter store)
  tally redriven;            ///< dead letters that were sent back
  tally purged;              ///< dead letters that were removed for good
  tally for_others;          ///< arrived by a redrive of another group: settled on arrival
  std::uint64_t expired = 0; ///< of `dead`: those whose own time ran out
  tally skipped;             ///< settled by a seek forwards
  tally reopened;            ///< no longer settled after a seek backwards; beside `arrived`
  tally dropped_unread;      ///< settled because the topic's retention took them
  std::uint64_t dropped_seen = 0; ///< of `dropped_unread`: those that a person has seen
  tally filtered{};               ///< settled because the group's filter does not match them
  tally rolled_back{}; ///< settled by a decision; those that retention took are `dropped_unread`
  std::uint64_t overflowed = 0; ///< of `dead`: those that exceeded the group's length limit
  tally compacted{};            ///< compaction had removed them before the group came to need them
  friend bool operator==(const group_counts&, const group_counts&) = default;
};

/// Where the consumers of a group of the kind `offsets` continue.
struct group_position {
  std::optional<message_offset> offset{}; ///< none: nothing is committed yet
  std::string metadata{};
  std::uint64_t fence = 0;        ///< the highest that a commit has had
  std::int32_t leader_epoch = -1; ///< as the client has named it
  friend bool operator==(const group_position&, const group_position&) = default;
};

/// The replicated delivery state of one group in one partition.
struct group_snapshot {
  std::string group;
  group_policy policy;
  message_offset start;
  message_offset floor;              ///< everything below is settled
  std::vector<offset_range> settled; ///< above the floor, ascending, disjoint, not adjacent
  std::map<message_offset, attempts_state> attempts;
  std::map<message_offset, wall_time> dead_letters; ///< held now, with when they died
  group_counts counts;
  std::map<log_index, transfer_state> transfers; ///< by the entry that began them
  /// Messages that a seek settled, kept until the key's time. They come back if the group seeks
  /// back.
  std::map<wall_time, std::vector<offset_range>> skipped{};
  group_position position{};
  std::vector<offset_range> purged{}; ///< no seek of this group brings these back
  friend bool operator==(const group_snapshot&, const group_snapshot&) = default;
};

/// A batch that a producer sent, as remembered for its repeats.
struct remembered_batch {
  batch_number number;
  hash128 hash; ///< of the batch's bytes
  log_position entry;
  message_offset first_offset;
  std::uint32_t message_count = 0;
  friend bool operator==(const remembered_batch&, const remembered_batch&) = default;
};

struct producer_snapshot {
  std::string producer;
  producer_epoch opened;
  std::uint64_t instance = 0;
  wall_time last_used{};
  batch_number last;                     ///< the highest number taken
  std::vector<remembered_batch> batches; ///< the newest ones, ascending
  naming named = naming::untold;
  std::string user{};           ///< the name's owner; empty: none
  std::uint64_t since = 0;      ///< as `producers::known_since`
  std::uint32_t partitions = 0; ///< as `producers::first_count`
  friend bool operator==(const producer_snapshot&, const producer_snapshot&) = default;
};

/// A request over HTTP that came with a key, as remembered for its repeats.
struct remembered_request {
  hash128 key;
  std::uint64_t digest = 0; ///< of all its messages, in whatever partition
  wall_time stamped{};
  log_position entry{}; ///< of its batch; index 0: the key is only claimed here
  message_offset first_offset{};
  friend bool operator==(const remembered_request&, const remembered_request&) = default;
};

/// Messages that a redrive sent to one group alone.
struct addressed_range {
  offset_range offsets;
  std::string group;
  friend bool operator==(const addressed_range&, const addressed_range&) = default;
};

/// The times that a message came with; the epoch of the clock stands for none.
struct message_times {
  wall_time not_before{}; ///< not delivered before
  wall_time expires{};    ///< not delivered from here on: a dead letter instead
  /// Set if the message expires in the order of the log. It then belongs to an `expiry_run`.
  milliseconds queue_ttl{};
  milliseconds delay{}, time_to_live{}; ///< set if the two times were given as durations
  friend bool operator==(const message_times&, const message_times&) = default;
};
using timed_messages = std::map<message_offset, message_times>;

/// Neighbours with their queue's time to live, and when the last of them expires.
struct expiry_run {
  offset_range offsets;
  wall_time expires{};
  milliseconds time_to_live{}; ///< the longest of theirs; 0: release 0.3.0 has stored the run
  friend bool operator==(const expiry_run&, const expiry_run&) = default;
};

/// A place in a log, with the encoded bytes published before it and the time of the last of those
/// entries.
struct retention_mark {
  message_offset offset;
  std::uint64_t bytes_before = 0;
  wall_time stamped_before{};
  /// No record up to the next mark has a later timestamp of its own. The clock's epoch: none of
  /// them came from a Kafka client.
  wall_time highest_time{};
  milliseconds ahead_max{}; ///< by which one of these timestamps is later than its entry's
  friend bool operator==(const retention_mark&, const retention_mark&) = default;
};

/// Where an epoch began to write: its first entry, and the offset of its first message.
struct epoch_begin {
  epoch written;
  log_index first;
  message_offset first_offset;
  std::uint64_t mark = 0; ///< as in `entry_origin`
  friend bool operator==(const epoch_begin&, const epoch_begin&) = default;
};

/// What a trash item is, without its offsets.
struct trash_label {
  std::uint64_t id = 0;
  std::string group{}; ///< empty: no group had the messages
  discard_terms terms{};
  std::uint64_t bridged =
      0; ///< about so many of its messages only fill the gaps between the others
  std::optional<group_policy> policy{}; ///< of a removed group, like the log's end at that time
  message_offset log_end{};
  std::vector<offset_range> purged{}; ///< that no seek of the removed group brought back
  /// From `log_end` on, what the group did not get when it was created again.
  std::vector<offset_range> passed_over{};
  friend bool operator==(const trash_label&, const trash_label&) = default;
};
struct trash_item {
  trash_label label;
  std::vector<offset_range> messages, dead_letters; ///< ascending
  std::uint64_t pinned_bytes = 0; ///< as estimated by the replica that made the checkpoint
  friend bool operator==(const trash_item&, const trash_item&) = default;
};
struct trash_snapshot {
  std::vector<trash_item> items{}; ///< ascending by id
  std::vector<ended_item> ended{}; ///< the newest ones, oldest first
  std::uint64_t last_id = 0;
  message_offset seekable_from{}; ///< no seek and no new group gets earlier messages of the trash
  friend bool operator==(const trash_snapshot&, const trash_snapshot&) = default;
};

/// All of a partition's replicated state after `at`; what a checkpoint holds.
struct partition_snapshot {
  log_position at;
  message_offset next_offset;
  wall_time last_stamp{};
  tally confirmed; ///< messages committed since the partition began
  std::vector<producer_snapshot> producers;
  std::vector<group_snapshot> groups;
  std::vector<addressed_range> addressed; ///< those that may still be live
  /// Messages that every group had settled when a group last came or went. A later group gets only
  /// those from `kept_from` on, because the rest may be dropped. Ascending, disjoint, not adjacent.
  std::vector<offset_range> settled_by_all;
  timed_messages timed;                    ///< messages that some group may still get
  std::optional<message_offset> kept_from; ///< as in `retention_record`
  retention_mark published;                ///< the log's end
  std::vector<retention_mark> marks;       ///< a few earlier places, ascending
  std::vector<epoch_begin> epochs;         ///< the newest epochs that wrote something, ascending
  /// False: the partition was created before tallies had sums, so only their counts are valid.
  bool has_sums = true;
  bool is_closed = false;                     ///< by `group_action::close`
  std::vector<remembered_request> requests{}; ///< the oldest first
  transactions_snapshot transactions{};
  std::vector<expiry_run> expiries{}; ///< that some group may still need, ascending
  /// Kafka's idempotent producers. `instance` is the id, and a batch's number its first sequence.
  std::vector<producer_snapshot> sequences{};
  std::uint64_t forgotten_ids_end = 0; ///< only producers with a lower id may have been forgotten
  message_offset dropped_below{};      ///< the highest of all `retention_record`s
  trash_snapshot trash{};
  /// Messages that groups started behind, and that none has received: they wait for one.
  std::vector<offset_range> unclaimed{};
  std::vector<offset_range> unkept{}; ///< from `kept_from` on, but released before keeping began
  growth_state growth{};
  compaction_state compaction{};
  history_snapshot history{};
  space_snapshot space{}; ///< only in a checkpoint
  friend bool operator==(const partition_snapshot&, const partition_snapshot&) = default;
};

} // namespace waybill
