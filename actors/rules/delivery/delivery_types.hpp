// The plain values that the delivery rules take and answer.
#pragma once

#include "config/limits.hpp"
#include "storage/model/filter_verdict.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Now, on both clocks of a leader.
struct moment {
  milliseconds steady{}; ///< since an origin of this process; never falls. Leases run on it
  wall_time wall{};      ///< what is stamped into entries
  /// By how much `wall` is ahead of the clock, where it is a time of the log, which never falls.
  milliseconds ahead{};
  [[nodiscard]] wall_time clock() const { return wall - ahead; }
};

/// Number of a proposal, counted from 1 by the leader; not replicated.
using proposal_number = tagged<struct proposal_tag>;

/// Answer to a settling call: what it could not do, and what to wait for before it is answered.
struct settling {
  std::vector<offset_range> lost; ///< not held by this consumer: nothing was done about them
  proposal_number answered_by;    ///< answer when this proposal is committed; 0: at once
};

/// What becomes of a message that failed while attempts are left.
enum class after_failure : std::uint8_t {
  again, ///< it waits, and is delivered again
  bury   ///< it is a dead letter at once
};

/// A message that a consumer holds.
struct held_message {
  std::string group;
  std::string consumer; ///< its name
  std::uint32_t attempt = 1;
  /// Which delivery of it: one is the same as long as its consumer holds the message, and no other
  /// is equal to it as long as this is kept.
  std::shared_ptr<const void> lease{};
};

/// Send this message to this consumer; its lease has begun.
struct delivery_order {
  consumer_id consumer;
  message_offset offset;
  std::uint32_t attempt = 1;
  /// No consumer of the group can have had the message. A first attempt may lack this: the message
  /// was given back, a seek opened it again, or an earlier leader may have sent it.
  bool is_first = false;
  /// Equal orders send one message to one consumer, in one attempt.
  friend bool operator==(const delivery_order& a, const delivery_order& b) {
    return a.consumer == b.consumer && a.offset == b.offset && a.attempt == b.attempt;
  }
};

struct proposal {
  proposal_number number;
  delivery_record record; ///< dead letters without `message` and without `published`
};

/// What must be known of a message before it goes out.
struct message_facts {
  std::uint32_t bytes = 0; ///< as they count against credit
  std::uint64_t key = 0;   ///< a number for its key; 0: none, or the group is not ordered
};
enum class wants_key : std::uint8_t { no, yes };
/// None: the message is not in memory yet, and the group goes no further now.
using message_lookup = std::function<std::optional<message_facts>(message_offset, wants_key)>;

/// A group's filter, applied to one message. None: the message is not in memory yet.
using filter_lookup = std::function<std::optional<filter_verdict>(
    const std::string& group, const std::string& filter, message_offset)>;

/// The end of the offsets from this one on that compaction has removed; the offset itself if its
/// message is there. None: its piece is not in memory yet.
using gap_lookup = std::function<std::optional<message_offset>(message_offset)>;
/// Whether an ordered group may get the messages of an added partition.
enum class gate_state : std::uint8_t { open, closed, unknown };

/// A message's priority. None: the message is not in memory yet.
using priority_lookup = std::function<std::optional<std::uint32_t>(message_offset)>;

/// A proposal is closed beyond this size, the messages of its dead letters counted; a single change
/// that is larger comes alone.
inline constexpr std::uint64_t proposal_bytes_max = 1 << 20;

/// Whether a consumer gets one message beyond its credit.
enum class taking : std::uint8_t { no, one };

/// How a consumer ends.
enum class leaving : std::uint8_t {
  closed,  ///< gives back what it holds, uncounted
  vanished ///< every message it held counts a failed attempt
};

/// What a group looks like now, for people and for the books.
struct group_view {
  std::string group;
  group_policy policy;
  message_offset start, floor;
  std::uint64_t ready = 0, leased = 0, delayed = 0; ///< leased includes what is being settled
  group_counts counts;
  std::uint64_t dead_held = 0;
  std::uint32_t consumers = 0;
  std::uint64_t settled_ranges = 0;
  std::uint64_t behind = 0; ///< of `ready`: behind another of their key
  /// Too much is stuck (`delivery.settled-ranges-max`, `delivery.waiting-max` or
  /// `delivery.behind-max` is passed): only what is stuck goes out.
  bool held_back = false;
  std::uint64_t skipped = 0; ///< by seeks, unread: they come back when it seeks back
  wall_time skipped_until{}; ///< the first of them no more from then on
  /// About when the oldest message was published that is due and not settled; none: there is none.
  /// The leader fills it in.
  wall_time oldest{};
  std::uint64_t undecided = 0;  ///< prepared messages; neither ready, leased nor delayed
  std::uint64_t unexamined = 0; ///< of `ready`: the group's filter has not seen them
  std::optional<message_offset> committed{}; ///< of the kind `offsets`; none: no commit yet
};

/// What a seek does, or would do.
struct seek_effect {
  std::uint64_t skipped = 0, reopened = 0; ///< messages
  std::uint64_t skipped_ranges = 0;        ///< that the group then keeps, of all its seeks
  std::uint64_t undecided = 0;             ///< of `skipped`
};

/// What a purge takes from a group: all that no consumer has in hand, or is about to get.
struct purge_effect {
  /// To be appended, and then told by `appended`.
  group_record record;
  std::uint64_t messages = 0;  ///< that the group has not settled
  std::uint64_t skipped = 0;   ///< that seeks had skipped, and that were to come back
  std::uint64_t in_hand = 0;   ///< that stay
  bool is_whole = true;        ///< else the record has only a part of it: purge once more
  std::uint64_t undecided = 0; ///< of `messages`
};
/// That one record settles.
inline constexpr std::size_t purged_ranges_max = 10'000;

/// A consumer of a group, and what it has in hand.
struct consumer_view {
  std::string name;
  std::uint64_t held = 0; ///< messages; of what follows, the next three are 0 without any
  message_offset first{}; ///< the lowest of them
  wall_time since{};      ///< when it got the one that it has had longest
  wall_time until{};      ///< when the first of its leases ends
  wall_time settled{};    ///< when it last settled something; none: never
  bool is_silent = false; ///< as in `silent_consumer`
};

/// A lease of it ran out, and it has said nothing since: it gets nothing until it does.
struct silent_consumer {
  std::string name;
  milliseconds since{}; ///< on the steady clock
  friend bool operator==(const silent_consumer&, const silent_consumer&) = default;
};

/// Leases that ran out.
struct lapsed_leases {
  consumer_id consumer;
  offset_range messages;
  friend bool operator==(const lapsed_leases&, const lapsed_leases&) = default;
};

/// What a group has before it, as a queue would say it.
struct group_count {
  std::uint64_t ready = 0;     ///< with nobody, and due
  std::uint64_t unsettled = 0; ///< with those that are out, or wait for a time
  std::uint64_t dead_held = 0;
  std::uint32_t receiving = 0; ///< consumers with credit
  /// How long the partition has had no such consumer and no other use, under this leader.
  milliseconds unused_for{};
  bool is_closed = false; ///< the partition takes no more messages
};

/// What counts against a group's length limit: unsettled messages that no consumer holds.
struct group_length {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;  ///< of their bodies; 0 without a limit in bytes
  std::uint64_t credit = 0; ///< further messages that consumers would take at once
};

/// How close a group is to its length limit.
enum class length_state : std::uint8_t {
  below,
  near, ///< at four fifths or more
  full  ///< a message did not fit, and the group has stayed near its limit since
};

/// How full a group is, for alarms; cheap to ask for.
struct group_fill {
  std::uint64_t settled_ranges = 0;
  std::uint64_t waiting = 0; ///< messages that have failed before
  std::uint64_t behind = 0;  ///< messages behind another of their key
  std::uint64_t consumers = 0;
  bool held_back = false;      ///< as in `group_view`
  std::uint64_t settled = 0;   ///< by any way, ever; reopened ones count once more
  std::uint64_t unsettled = 0; ///< now
  std::uint64_t due = 0;       ///< of these: ready, or with a consumer
  std::uint64_t leased = 0;    ///< of these: with a consumer
  std::uint64_t dead_held = 0;
  std::uint64_t in_doubt = 0; ///< transfers
  std::vector<silent_consumer> silent;
};

/// Which messages of a group are not simply ready or settled; for the audit.
struct out_view {
  std::string group;
  std::vector<offset_range> leased;  ///< out with a consumer, or in a proposal not yet committed
  std::vector<offset_range> delayed; ///< waiting for their time
  std::vector<offset_range> undecided{}; ///< prepared, and not settled
};

/// How a group stands to one message.
struct standing {
  enum class place : std::uint8_t {
    ready = 1,
    out,     ///< with a consumer, on its way to one, or in a proposal not yet committed
    delayed, ///< waiting for its time
    dead_letter,
    settled,
    undecided ///< prepared, and waiting for a decision
  };
  std::string group;
  place now = place::ready;
  bool goes_back = false; ///< seeks of this group have opened something again
};

} // namespace waybill
