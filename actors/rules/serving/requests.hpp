// What clients and people ask of a session or a partition's leader, and the answers. Plain values.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/delivery/transfers.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"
#include "storage/model/origin.hpp"
#include "storage/model/records.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace waybill {

struct publish_request {
  std::uint64_t question = 0; ///< comes back in the answer
  std::string producer;
  producer_epoch opened;
  batch_number number, previous;
  hash128 hash{};             ///< of the batch's bytes
  std::uint32_t messages = 0; ///< in the batch: it was checked
  std::uint32_t timed = 0;    ///< of them, those with a time
  shared_bytes body{};        ///< encoded publish_body
  /// An interceptor has refused it: it is taken for a repeat alone.
  failure refused{ec::none, {}};
  bool is_prepared = false;    ///< each message waits for a decision; the body names the owner
  bool is_divisible = false;   ///< the AMQP gateway sends it, and can leave messages out
  std::uint32_t routed_by = 0; ///< the partition count; 0: its sender cannot route it anew
};
struct publish_outcome {
  std::uint64_t question = 0;
  failure why{ec::none, {}}; ///< `none`: committed
  message_offset first;
  log_position entry;
  bool repeated = false;
  bool elsewhere = false;     ///< said by the session: the leader is on another node than itself
  std::uint32_t messages = 0; ///< said by the session: how many the committed batch holds
  /// The positions of the messages beyond a length limit, ascending. With `queue_full` the others
  /// would fit; in a committed batch these become dead letters.
  std::vector<std::uint32_t> excess{};
  message_offset log_start{}; ///< only for Kafka's clients
};

struct opened_here {
  producer_epoch opened;
  last_batch last;
  std::uint64_t since = 0;       ///< `producers::known_since`
  std::uint32_t first_count = 0; ///< `producers::first_count`
};

struct join_request {
  std::string group;
  consumer_id consumer;
  std::string name;
  std::uint32_t credit_messages = 0;
  std::uint64_t credit_bytes = 0;
  bool is_sole = false; ///< no other consumer of the group may have credit meanwhile
  /// A new group gets this filter, and an existing one must have it; empty: the group's.
  std::string filter{};
  milliseconds expires{};      ///< of a new group; 0: never
  bool starts_at_end = false;  ///< a new group starts at the first undecided message, or the end
  std::int32_t priority = 0;   ///< it gets messages only while no higher consumer has room
  bool needs_group = false;    ///< a missing group is not created: the answer is `unknown_group`
  milliseconds start_ago{};    ///< with `starts_at_end`: at the end as it was this long ago
  milliseconds lease_min{};    ///< the lease that the client was told when it subscribed
  std::uint32_t routed_by = 0; ///< as in `policy_update`
};
struct join_result {
  milliseconds lease{};
  bool created = false;      ///< this request has created the group
  milliseconds age{};        ///< the group is at least this old; at most its `expires`
  std::uint64_t history = 0; ///< with `created`: earlier messages that a seek would bring
};

// ---- Transactions

struct transaction_decision {
  message_offset offset;
  log_position entry; ///< of the prepared message's receipt
  bool commits = false;
};
inline constexpr std::size_t decisions_per_request_max = 1'000;
struct decide_request {
  std::string user{}; ///< only this user's transactions; empty: anybody's
  std::vector<transaction_decision> decisions{};
};
struct refused_decision {
  std::uint32_t index = 0; ///< in the request
  failure why{ec::none, {}};
};
/// All other decisions of the request are committed.
struct decide_result {
  std::vector<refused_decision> refused{}; ///< ascending
};

inline constexpr std::uint32_t undecided_per_list_max = 1'000;
struct undecided_request {
  std::string user{};   ///< only this user's transactions; empty: anybody's
  std::string group{};  ///< of producers; empty: all
  milliseconds older{}; ///< only those prepared at least this long ago
  message_offset from{};
  std::uint32_t most = 0; ///< 0 or above `undecided_per_list_max`: that many
};
struct listed_transaction {
  message_offset offset;
  log_position entry;
  std::string group, id, user;
  wall_time prepared{};
  milliseconds age{};
  bool is_part = false, is_in_doubt = false; ///< as in `undecided`, like the next
  std::uint64_t producer_id = 0;
};
struct undecided_list {
  std::vector<listed_transaction> transactions{}; ///< ascending
  message_offset next{};                          ///< where the next page begins
  bool more = false;
};

// ---- Consumers and groups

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
    bool is_first = false;   ///< as in `delivery_order`
  };
  std::vector<message> messages;
  topic_id topic{}; ///< of a delivery, like `origin`
  entry_origin origin{};
};
using chunks = std::vector<chunk>;

/// The answer to a take. The message itself is delivered before it, like any other.
struct taken_message {
  std::optional<message_offset> offset; ///< none: no message was ready
  std::uint64_t ready = 0;              ///< what is left
  std::uint32_t partition = 0;
};

/// Whether a look at a group counts as a use of its partition.
struct count_wish {
  std::string group;
  bool is_use = false;
};

/// When a partition is to be closed; all conditions must hold.
struct close_wish {
  bool if_empty = true; ///< no group has an unsettled message
  /// No consumer has credit, and there has been no other use for so long.
  std::optional<milliseconds> if_unused_for{};
  bool if_no_letters = false; ///< no group holds a dead letter
  bool if_one_group = false;  ///< a second group counts as use
  /// For `if_empty`: messages do not count that consumers hold whose names begin with this.
  std::string own_consumers{};
  std::uint64_t own_letters = 0; ///< with `own_consumers`: so many dead letters do not count either
};
enum class close_verdict : std::uint8_t { closed, not_empty, in_use };
struct close_result {
  close_verdict verdict = close_verdict::closed;
};

enum class settle_kind : std::uint8_t {
  ack,
  nack,
  extend,
  give_back,
  bury, ///< a nack after which the message is a dead letter at once
  lend, ///< the leases go to a borrower, and run anew: see `consumer_desk`
  hold  ///< the leases end, and the commit of a transaction acknowledges the messages
};
struct settle_request {
  std::uint64_t question = 0;
  consumer_id consumer;
  settle_kind kind = settle_kind::ack;
  std::vector<offset_range> ranges;   ///< one message for a nack or bury
  std::optional<milliseconds> span{}; ///< nack: its delay; extend, lend: the lease
  std::string reason{};
  consumer_id borrower{};    ///< for lend: drawn at random, and told to the client alone
  std::uint32_t attempt = 0; ///< for give_back: of the deliveries that are meant; 0: any
  std::optional<transaction_id> transaction{}; ///< for hold
};
struct settle_outcome {
  std::uint64_t question = 0;
  failure why{ec::none, {}};
  std::vector<offset_range> lost;
  log_index held{}; ///< the entry of a hold
};

/// What a group's policy should become; absent: as it is, or the default of a new group.
struct policy_update {
  std::optional<milliseconds> lease, delay, delay_max;
  std::optional<std::uint32_t> attempts_max;
  std::optional<double> factor, jitter;
  std::optional<bool> ordered;
  std::optional<std::string> filter{};   ///< empty: none
  std::optional<milliseconds> expires{}; ///< 0: never
  /// `filter` and `expires` apply only to a new group. An existing group with another filter is
  /// refused, as at a join.
  bool keep_filter = false;
  std::optional<std::uint64_t> max_length{}, max_bytes{}; ///< `no_length_limit`: none
  std::optional<overflow_mode> overflow{};
  std::optional<std::uint32_t> priorities{}; ///< 0: none
  std::optional<bool> single_active{};
  std::optional<milliseconds> fail_for{}; ///< 0: none
  std::optional<group_kind> kind{};
  bool only_if_default = false; ///< a group whose policy somebody has set stays as it is
  std::uint32_t routed_by = 0;  ///< the partitions that get this request; 0: it is for this one
  std::map<std::string, std::string> further{}; ///< see `group_setting_rows`
};

/// Where a group goes on reading.
struct seek_target {
  enum class kind : std::uint8_t { earliest, latest, offset, time };
  kind where = kind::earliest;
  message_offset offset;  ///< for `offset`
  wall_time at{};         ///< for `time`: the first message stamped so or later
  bool only_look = false; ///< nothing changes: the answer says what would
  bool for_good = false;  ///< what is skipped never comes back, nor what was skipped there before
  std::string user{};     ///< who asks; empty: no login was needed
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
  discard_options discard{};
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

using letter_list = std::shared_ptr<const std::vector<dead_letter>>;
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
struct letters_page {
  letter_list letters;
  message_offset next;
  bool more = false;
  transfers_ptr transfers{}; ///< none: not known, nobody leads the partition
};
/// What became of a transfer's batch: arrived there, or never will, or nobody knows.
struct carried {
  transfer_step next = transfer_step::doubt; ///< not `repeat`
  failure why{ec::none, {}};
  message_offset first;
  log_position entry;
};

// ---- Reading by offset, as Kafka's clients do

inline constexpr std::size_t commit_metadata_bytes_max = 4'096;

/// `attach` and `commit` create the group, or turn it to the kind `offsets`.
/// @errors `bad_argument`: it cannot have that kind now, or `remove` has found the other kind;
/// `fenced`: a higher fence is stored; `limit_reached`: too many groups, or too much metadata
struct offset_request {
  enum class kind : std::uint8_t {
    read,
    attach, ///< from now on the partition keeps messages for the group
    commit,
    detach, ///< removes the group if it has no position
    remove, ///< succeeds if there is no such group
    ensure  ///< as attach; an existing group gets a position; `bad_argument` for a native one
  };
  kind what = kind::read;
  std::string group{};
  message_offset offset{}; ///< of a commit, like the next two
  std::string metadata{};
  std::uint64_t fence = 0;        ///< also of a stable read
  discard_options discard{};      ///< for what a commit skips, or a removal discards
  std::int32_t leader_epoch = -1; ///< of a commit
  /// Of a read: `overloaded` while a transaction holds a position of the group. Afterwards none
  /// with a lower fence can hold one.
  bool is_stable = false;
  std::uint32_t routed_by = 0; ///< of an attach, as in `policy_update`
  /// Of a commit: the log that its offset refers to, as the topic's id plus the partition's forced
  /// epoch. `overloaded` if the partition has another log. 0: any.
  std::uint64_t log = 0;
};
/// The position after the request. A group that does not exist has none.
using offset_result = group_position;

struct offset_query {
  enum class kind : std::uint8_t {
    earliest,
    latest,
    time,
    highest_time,
    epoch_end, ///< where `leader_epoch` ended
    usage      ///< the log's size and its producers
  };
  kind what = kind::earliest;
  std::int64_t timestamp = 0;     ///< for `time`, in milliseconds
  bool ignores_times = false;     ///< the topic's setting; the session fills it in
  std::int32_t leader_epoch = -1; ///< for `epoch_end`, as Kafka's clients count
  bool includes_parts = false;    ///< for `latest`: it lies behind running transactions
};
/// An idempotent producer of Kafka's protocol.
struct producer_view {
  std::uint64_t id = 0;
  producer_epoch epoch{};
  std::uint32_t last_sequence = 0;
  wall_time last_used{};
};
struct found_offset {
  std::optional<message_offset> offset{}; ///< none: no record has such a time
  std::int64_t timestamp = -1;
  std::int32_t leader_epoch = -1;
  std::uint64_t bytes = 0; ///< for `usage`, like the next
  std::vector<producer_view> producers{};
};

/// What a storage reader needs to answer a query by time.
struct time_search {
  struct stretch {
    offset_range offsets{};
    wall_time highest_time{}; ///< no record in it has a later timestamp
    milliseconds ahead_max{}; ///< as in `retention_mark`
  };
  offset_query query{};
  std::vector<stretch> stretches{}; ///< ascending
};

struct fetch_request {
  message_offset from{};
  std::uint64_t bytes_max = 0; ///< of entries; the first one always comes, unless this is 0
  bool ignores_times = false;
  /// Is called once, on the leader's thread, when the high watermark rises or the leader ends.
  std::weak_ptr<const std::function<void()>> wake{};
};
struct fetch_result {
  message_offset log_start{}, high_watermark{};
  bool is_out_of_range = false;
  std::vector<entry> entries{};
  std::vector<offset_range> visible{}; ///< their messages that may be returned, unless expired
  message_offset next{};               ///< no other message before this one is visible
  wall_time now{};                     ///< by the leader's clock
  /// As `high_watermark`, but behind the parts of running transactions.
  message_offset end_with_parts{};
  std::vector<offset_range> revived{}; ///< of `visible`: they are returned even if expired
};
struct fetched_partition {
  failure why{ec::none, {}};
  bool is_out_of_range = false;
  std::int64_t log_start = -1, high_watermark = -1; ///< -1: not known
  std::vector<shared_bytes> batches{};              ///< in Kafka's format
  std::uint64_t records = 0;
  std::shared_ptr<void> memory{}; ///< counts the batches: keep it until they are written
  std::int64_t last_stable = -1;  ///< where reading stops: at most `high_watermark`
};
/// What a client has really been sent, for traces.
struct fetch_report {
  std::string client{};
  std::vector<offset_range> offsets{};
};

// ---- Sessions

using call_id = tagged<struct call_tag>; ///< one call on one connection; its maker's number
using subscription_id = tagged<struct subscription_tag>; ///< one subscription on one connection

struct open_producer_call {
  std::string topic, name;
  std::uint64_t instance = 0;
  bool take_over = false;
  topic_id id{};                           ///< the topic must have it; 0: whichever has the name
  std::vector<std::uint32_t> partitions{}; ///< of these alone; none: of all
  naming named = naming::untold;
  std::string user{}; ///< whose the name is to be; empty: an administrator asks
  /// How long partitions that are open wait for the others. None: the session decides.
  std::optional<std::chrono::milliseconds> wait_max{};
  std::string transaction_owner{}; ///< of what it prepares: the user who has logged in
  std::string sender{};      ///< the only AMQP `user_id` that its messages may have; empty: any
  bool is_for_parts = false; ///< it writes parts of transactions only, which need no opening
  bool knows_growth = true;  ///< else the answer ends at `producer_info::pinned`
};
struct routed_batch {
  std::uint32_t partition = 0;
  batch_number number{}, previous{};
  shared_bytes bytes{};
  bool is_prepared = false;
  std::uint32_t routed_by = 0; ///< as in `publish_request`
};

/// What a consumer says of its group. A group that it creates gets these settings.
struct group_settings {
  std::string filter{};      ///< an existing group must have the same; empty: the group's
  milliseconds expires{};    ///< without a consumer; 0: never, or an hour for a broadcast
  bool is_broadcast = false; ///< the group is of one instance, and starts at the end
  std::int32_t priority = 0; ///< of the consumer itself, as in `join_request`
  [[nodiscard]] bool any() const { return !filter.empty() || expires.count() != 0 || is_broadcast; }
};
struct subscribe_call {
  subscription_id subscription; ///< chosen by the connection
  std::string topic, group, consumer;
  std::uint32_t credit_messages = 0;
  std::uint64_t credit_bytes = 0;
  bool accepts_compressed = false; ///< else the node decompresses for it
  bool is_paused = false;          ///< from the start: messages come by `take` alone
  bool is_sole = false;            ///< as in `join_request`
  std::uint32_t first_asked = 0;   ///< the first take begins at this partition, modulo their number
  group_settings settings{};
};

/// The answer that has nothing to tell but that it was done.
struct done {};

struct producer_info {
  struct partition {
    last_batch last;
    failure why{ec::none, {}}; ///< else: out of service, and `last` is not known
    std::uint64_t since = 0;
    std::uint32_t first_count = 0; ///< as in `opened_here`
  };
  std::vector<partition> partitions;
  topic_id topic{};
  key_partitioner partitioner = key_partitioner::fnv1a;
  std::uint32_t pinned = 0;      ///< the partition count at the name's first opening; 0: not known
  std::uint32_t first_count = 0; ///< the topic's
};
struct subscription_info {
  milliseconds lease{};
  std::uint32_t partitions = 0;
  topic_id topic{};
  /// The partitions in which this call created the group. Known only if it has group settings.
  std::vector<std::uint32_t> created{};
  std::uint64_t history = 0; ///< the sum of `join_result::history`
};
struct admin_answer {
  std::shared_ptr<void> value;     ///< of the type that the request names
  std::uint64_t shipped_bytes = 0; ///< count against the user's `deliver-bytes`
};
using session_answer = std::variant<failure, done, producer_info, subscription_info,
                                    publish_outcome, settle_outcome, taken_message, admin_answer>;

} // namespace waybill
