// Transactions across partitions in entries and checkpoints, as plain values.
// Source: docs/internals/transactions.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Its partitions are the *homes*, which decide transactions.
inline constexpr std::string_view transactions_topic = "waybill.transactions";

/// The receipt of a transaction's *anchor*: the prepared message whose decision all parts follow.
/// The ids of one home ascend.
struct transaction_id {
  log_position entry{};
  partition_id home{};
  message_offset anchor{};
  friend auto operator<=>(const transaction_id&, const transaction_id&) = default;
};

/// A transactional producer of Kafka's protocol.
struct transaction_producer {
  std::uint64_t id = 0; ///< 0: none
  producer_epoch epoch{};
  friend bool operator==(const transaction_producer&, const transaction_producer&) = default;
};

// ---- Parts --------------------------------------------------------------------------------------

/// Consecutive messages of one part.
struct part_range {
  offset_range messages{};
  log_position entry{}; ///< of the first message, like the time
  wall_time prepared{};
  friend bool operator==(const part_range&, const part_range&) = default;
};

/// Messages that a commit acknowledges. Until the part ends, no consumer gets them.
struct held_acks {
  std::string group{};
  std::vector<offset_range> messages{};
  friend bool operator==(const held_acks&, const held_acks&) = default;
};

/// The order in which a group's coordinators have admitted positions.
struct position_number {
  std::uint64_t fence = 0, counter = 0;
  friend auto operator<=>(const position_number&, const position_number&) = default;
};

/// The position that a commit gives to one of Kafka's groups.
struct held_position {
  std::string group{};
  message_offset offset{};
  std::string metadata{};
  std::int32_t leader_epoch = -1;
  position_number number{};
  friend bool operator==(const held_position&, const held_position&) = default;
};

/// One partition's share of a transaction.
struct transaction_part {
  transaction_id id{};
  transaction_producer producer{};
  std::string user{};
  wall_time opened{};
  epoch opened_in{};
  /// The entry with the partition's vote; 0: none yet. Without a producer, each entry is a vote.
  log_index sealed{};
  bool has_lost_group = false; ///< a group was deleted with its holds
  std::vector<part_range> ranges{};
  std::vector<held_acks> acks{};          ///< one for each group
  std::vector<held_position> positions{}; ///< likewise
  friend bool operator==(const transaction_part&, const transaction_part&) = default;
};

/// What a partition remembers of a producer, to refuse its late requests.
struct producer_progress {
  transaction_producer producer{};
  transaction_id highest{}; ///< neither this nor an earlier transaction is opened again
  std::string group{};      ///< of its last held position, like the number
  position_number number{};
  wall_time used{};
  friend bool operator==(const producer_progress&, const producer_progress&) = default;
};

/// A member has read the group's position under this fence, so earlier members hold none any more.
struct read_fence {
  std::string group{};
  std::uint64_t fence = 0;
  wall_time used{};
  friend bool operator==(const read_fence&, const read_fence&) = default;
};

struct parts_snapshot {
  std::vector<transaction_part> parts{}; ///< ascending, like the others
  std::vector<producer_progress> producers{};
  std::vector<read_fence> fences{};
  friend bool operator==(const parts_snapshot&, const parts_snapshot&) = default;
};

// ---- Homes --------------------------------------------------------------------------------------

/// A partition that may have a part.
struct listed_part {
  partition_id partition{};
  std::string topic{}; ///< for people
  friend bool operator==(const listed_part&, const listed_part&) = default;
};

/// Where one batch of a transaction is stored.
struct batch_receipt {
  message_offset first{};
  log_position entry{};
  std::uint32_t routed_by = 0; ///< its topic's partition count; 0: not known
  friend bool operator==(const batch_receipt&, const batch_receipt&) = default;
};

/// Numbers are on disk.
enum class name_kind : std::uint8_t {
  none = 0,
  producer = 1, ///< a transactional id of Kafka's protocol
  key = 2       ///< by which a repeated request finds its transaction
};

/// Tells the requests under one key apart.
struct request_number {
  std::uint64_t number = 0;  ///< a higher one is a new request
  std::uint64_t attempt = 0; ///< after a higher one, this one begins nothing
  std::uint64_t digest = 0;  ///< of the request's content
  friend bool operator==(const request_number&, const request_number&) = default;
};

struct registered_name {
  name_kind kind = name_kind::none;
  std::string name{};
  wall_time used{};
  std::optional<transaction_id> last{}; ///< none: it has begun none in its epoch
  /// Of `last`; `unknown`: an operator has committed it.
  transaction_state outcome = transaction_state::undecided;
  // Of a producer.
  std::string user{}; ///< empty: nobody owns it
  transaction_producer producer{};
  transaction_producer previous{}; ///< has asked for the current epoch or timed out; may ask for it
  std::chrono::milliseconds timeout{};
  // Of a key.
  request_number request{};
  std::vector<batch_receipt> receipts{};
  friend bool operator==(const registered_name&, const registered_name&) = default;
};

/// A transaction at its home, from its anchor until all its parts have ended.
struct home_transaction {
  transaction_id id{};
  name_kind named = name_kind::none;
  std::string name{}, user{};
  transaction_producer producer{};
  wall_time begun{};
  std::chrono::milliseconds timeout{};
  std::vector<listed_part> parts{};
  transaction_state outcome = transaction_state::undecided;
  /// The home may have lost its decision, so an operator decides. A commit leaves the doubt: no
  /// vote proves that all outputs are stored.
  bool is_in_doubt = false;
  friend bool operator==(const home_transaction&, const home_transaction&) = default;
};

/// The last event after which the home's log may have been shorter than before.
struct home_reset {
  epoch forced{};
  wall_time at{}; ///< the clock's epoch: the partition is no home
  bool may_lack_decisions = false;
  friend bool operator==(const home_reset&, const home_reset&) = default;
};

/// Of a node's data directory that a restore or a standby has written.
struct restored_directory {
  wall_time at{}; ///< when a node first started on it; the clock's epoch: it is no such directory
  bool is_at_cut = false;
};

struct home_snapshot {
  std::vector<home_transaction> transactions{}; ///< ascending
  std::vector<registered_name> names{};
  home_reset reset{};
  friend bool operator==(const home_snapshot&, const home_snapshot&) = default;
};

// ---- Entries ------------------------------------------------------------------------------------

/// Numbers are on disk.
enum class transaction_action : std::uint8_t {
  open = 1,          ///< a part for `producer`
  hold_acks = 2,     ///< opens the part if necessary
  hold_position = 3, ///< replaces the group's earlier one in the part
  seal = 4,          ///< with `commits` also if the part has lost a group
  /// Changes nothing. It names the decision for the acks and positions in the next entries.
  outcome = 5,
  end = 6,   ///< decides the part's messages, and releases its holds
  fence = 7, ///< stores that of `position` as a `read_fence`
  begin = 8, ///< completes the row that the anchor has made, and stores `name`
  join = 9,  ///< adds `parts`
  /// In the record that decides the anchor. The name gets `producer`, if that is set, and unless
  /// the client has decided, the `previous` of `name`.
  decide = 10,
  finish = 11,   ///< all parts have ended
  name = 12,     ///< stores `name`
  reset = 13,    ///< forgets all producers, and abandons the undecided transactions
  supersede = 14 ///< drops the group's held positions with a lower number than that of `position`
};

/// Who has decided a transaction; numbers are on disk.
enum class decision_cause : std::uint8_t {
  client = 0,
  timeout = 1,
  replaced = 2, ///< its name or key was used again
  refused = 3,  ///< a partition has refused its seal
  manual = 4
};

/// An entry of another partition.
struct named_entry {
  partition_id partition{};
  log_index index{};
  friend bool operator==(const named_entry&, const named_entry&) = default;
};

/// One change within a `decision` entry. Each action reads only the members that concern it.
struct transaction_step {
  transaction_action action = transaction_action::outcome;
  transaction_id id{};
  transaction_producer producer{};
  bool commits = false;
  decision_cause cause = decision_cause::client;
  std::string user{};
  std::vector<named_entry> after{}; ///< the step is never restored without these
  held_acks acks{};
  held_position position{};
  std::vector<listed_part> parts{};
  std::chrono::milliseconds timeout{};
  registered_name name{};
  std::vector<batch_receipt> receipts{}; ///< of a commit under a key
  home_reset reset{};
  friend bool operator==(const transaction_step&, const transaction_step&) = default;
};

} // namespace waybill
