// The leader's half of one group in one partition: who consumes, who holds what until when, what is
// ready again, what waits, and what is being settled. Gone with the leader. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/burial_queue.hpp"
#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/delivery/drop_head.hpp"
#include "actors/rules/delivery/expiry_watch.hpp"
#include "actors/rules/delivery/filter_verdicts.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/key_order.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/delivery/priority_levels.hpp"
#include "actors/rules/delivery/schedule.hpp"
#include "actors/rules/delivery/suspect_list.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "config/limits.hpp"
#include "storage/model/error.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

namespace waybill {

class expiry_runs;

/// Spreads one random number over many messages: the first gets the number itself.
class spread {
public:
  explicit spread(double random) : next_{random} {}
  double next();

private:
  double next_;
};

/// Where an unsettled message is, unless it is leased.
enum class message_state : std::uint8_t {
  none,         ///< settled, undecided, leased, behind its key, or yet to be found by the cursor
  ranked,       ///< ready for a first attempt, and its priority is known
  due,          ///< ready for a first delivery: its time has come, or a seek went back
  returned,     ///< may go out as it is: a first delivery, or an attempt that is recorded
  to_bury,      ///< to become a dead letter
  retry,        ///< ready, once its next attempt is recorded
  ranked_retry, ///< likewise, and its priority is known
  suspect,      ///< likewise, but perhaps what its consumers died of
  delayed,      ///< until a time of the steady clock
  reserved,     ///< its attempt is recorded, and meant for a consumer
  kept,         ///< first of its key: just promoted, or ready for a consumer that has no room
  any_waiting,  ///< only as the source of a move: any from `ranked` to `kept`
  starting,     ///< its attempt is proposed
  settling      ///< acked, failed or dead in a proposal that is not committed
};

/// An unsettled message has one lease, or one `message_state`, or waits behind another of its key.
/// The others are undecided, or lie at or above the cursor. The cursor passes what has failed or
/// came with a time, since that has a state already; in an ordered group it also finds what has
/// failed, since an earlier message of its key comes first. `check_invariants` has the details.
///
/// Every call takes the replicated half it belongs to (`g`), and what it wants committed goes into
/// a gathering. Nothing happens before `begin`, which comes once all earlier epochs' entries are
/// applied.
class dispatch {
public:
  /// `timed`: the partition's messages that came with times. All but `limits` outlive this.
  dispatch(const delivery_limits& limits, const timed_messages& timed,
           const arrival_times& arrivals, const transaction_table& transactions,
           const message_offset& horizon)
      : limits_{limits}, timed_{&timed}, arrivals_{&arrivals}, transactions_{&transactions},
        filter_{transactions, horizon}, expiry_{timed, arrivals}, keys_{limits.keys_max} {}

  /// Takes over from `g`: what an earlier leader had out counts as failed.
  void begin(const group& g, gathering& out, const moment& now, spread random);
  [[nodiscard]] bool begun() const noexcept { return begun_; }
  /// An earlier leader may have delivered the messages before `end`.
  void inherit(message_offset end) noexcept { inherited_end_ = end; }

  // ---- consumers
  [[nodiscard]] result<void> join(const group& g, consumer_id who, std::string name,
                                  std::uint32_t messages, std::uint64_t bytes);
  void set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes);
  void leave(const group& g, gathering& out, consumer_id who, leaving how, const moment& now,
             spread random);
  /// @pre the consumer has joined, for these four
  void set_priority(consumer_id who, std::int32_t priority);
  void set_lease_min(consumer_id who, milliseconds duration);
  void set_taking(consumer_id who, taking now);
  [[nodiscard]] bool may_get_soon(consumer_id who) const;
  [[nodiscard]] std::vector<consumer_id> consumers() const;
  [[nodiscard]] std::vector<silent_consumer> silent() const;
  [[nodiscard]] std::vector<lapsed_leases> take_lapsed();

  // ---- settling
  [[nodiscard]] settling ack(const group& g, gathering& out, consumer_id who,
                             std::span<const offset_range> ranges);
  /// Ends the leases for a transaction. The caller appends the hold of those that were not lost.
  [[nodiscard]] settling hold(consumer_id who, std::span<const offset_range> ranges);
  [[nodiscard]] bool has_holds() const noexcept { return !in_transaction_.empty(); }
  [[nodiscard]] settling nack(const group& g, gathering& out, consumer_id who,
                              message_offset offset, std::optional<milliseconds> delay,
                              std::string reason, const moment& now, double random,
                              after_failure then);
  void worked(consumer_id who, wall_time now);
  /// None: this consumer does not hold it. The group's name is not in it.
  [[nodiscard]] std::optional<held_message> held(consumer_id who, message_offset offset) const;
  /// @pre it has joined
  [[nodiscard]] std::vector<offset_range> held_by(consumer_id who) const;
  [[nodiscard]] settling extend(const group& g, consumer_id who,
                                std::span<const offset_range> ranges, milliseconds lease,
                                const moment& now);
  /// As `extend`; the leases go to `to`, which joins under the name of `who`, without credit.
  /// @pre `who` has joined, and `to` has not @errors as `join`
  [[nodiscard]] result<settling> lend(const group& g, consumer_id who,
                                      std::span<const offset_range> ranges, consumer_id to,
                                      milliseconds lease, const moment& now);
  [[nodiscard]] settling give_back(const group& g, consumer_id who,
                                   std::span<const offset_range> ranges, std::uint32_t attempt);

  // ---- time
  void tick(const group& g, gathering& out, const moment& now, spread random);
  [[nodiscard]] std::optional<milliseconds> next_tick() const;

  /// Messages that one `bury_waiting` buries.
  static constexpr std::size_t bury_most = 16;

  // ---- what was committed; `g` has it already
  /// A message that came with times.
  void arrived(const group& g, message_offset offset, const moment& now);
  /// What comes from `next` on is the group's, though its start may have lain behind it.
  void begins_by(message_offset next) noexcept { cursor_ = std::min(cursor_, next); }
  /// These are no longer settled.
  void reopened(const group& g, offset_range range, const moment& now);
  enum class origin : std::uint8_t { own_proposal, elsewhere };
  void settled(offset_range range);
  void started(const group& g, message_offset offset, const moment& now);
  void failed(const group& g, message_offset offset, origin from, const moment& now);
  void policy_changed(const group& g, message_offset next);
  /// These prepared messages are committed.
  void committed(const group& g, offset_range range, const moment& now);
  /// As in `groups_listener`.
  void released(const group& g, gathering& out, offset_range range, const moment& now);

  // ---- the filter
  /// As `deliveries::examine`.
  std::size_t examine(const group& g, gathering& out, const examination& with, std::size_t most,
                      std::set<message_offset>& wanted);
  [[nodiscard]] const filter_verdicts& filter() const noexcept { return filter_; }
  /// Gaps in the settled messages that no consumer has caused. Each kind has its own bound.
  [[nodiscard]] std::uint64_t excused_gaps() const {
    return timed_->size() + undecided().range_count() + transactions_->rolled_back().range_count() +
           filter_.ahead().range_count();
  }

  /// As `deliveries::rank`.
  bool rank(const group& g, message_offset next, const moment& now, const priority_lookup& look,
            std::size_t most, std::set<message_offset>& wanted);

  // ---- what goes out
  /// While a purge of this leader is on its way to the disk; `resume` when one is applied.
  void pause() noexcept { ++pauses_; }
  void resume() noexcept { pauses_ -= pauses_ > 0 ? 1 : 0; }
  void set_gate(gate_state now) noexcept { gate_ = now; }
  /// Begins the next attempt of what is due, as far as consumers have room; and gives up on what
  /// has failed more often than a changed policy allows.
  void prepare(const group& g, gathering& out, const moment& now);
  /// Gives up on some of the messages that have expired, or whose burial was postponed.
  void bury_waiting(const group& g, gathering& out, const moment& now);
  /// Takes the dead letters out of a proposal, and leaves their failed attempts in it.
  void postpone_burials(const group& g, group_changes& proposed);
  /// Appends at most `most` orders, by priority and offset. Messages that were not found go to
  /// `wanted`.
  void deliver(const group& g, message_offset next, const moment& now, const message_lookup& look,
               std::size_t most, std::vector<delivery_order>& orders,
               std::set<message_offset>& wanted);

  // ---- length limits, and a queue's time to live (dispatch_limits.cpp)
  /// Expires the runs that are due, in the order of the log. Call at each tick, and when messages
  /// have come.
  void expire_in_order(const group& g, const expiry_runs& runs, const moment& now);
  /// These four are as in `deliveries`.
  [[nodiscard]] group_length backlog(const group& g, message_offset next,
                                     const body_sizes& sizes) const;
  std::uint64_t drop_oldest(const group& g, message_offset next, const body_sizes& sizes);
  void overflow(const group& g, offset_range range);
  void bury_loaded(const group& g, gathering& out, const moment& now, const message_lookup& look,
                   std::set<message_offset>& wanted);
  /// Beyond the length limit, and not in a proposal yet.
  [[nodiscard]] std::uint64_t overflowed_count() const noexcept {
    return burials_.overflowed_count();
  }

  // ---- for people and for the books
  /// Out, on its way out, or in a proposal that is not committed.
  [[nodiscard]] std::uint64_t out_count() const;
  [[nodiscard]] std::uint64_t delayed_count() const noexcept { return delayed_.size(); }
  /// Whether a message has expired, was given up, or is being settled: it may become a dead letter.
  [[nodiscard]] bool has_pending_letters() const {
    return !expiry_.overdue().empty() || !burials_.waiting().empty() || !settling_.empty();
  }
  [[nodiscard]] std::vector<offset_range> out_ranges() const;
  [[nodiscard]] std::vector<offset_range> delayed_ranges() const;
  [[nodiscard]] bool is_out(message_offset offset) const;
  [[nodiscard]] bool is_delayed(message_offset offset) const { return delayed_.contains(offset); }
  [[nodiscard]] std::uint32_t consumer_count() const noexcept {
    return static_cast<std::uint32_t>(consumers_.size());
  }
  /// The number of `consumer_views`: takes over HTTP that have one name count once.
  [[nodiscard]] std::uint32_t shown_consumer_count() const;
  /// Consumers with credit.
  [[nodiscard]] std::uint32_t receiving_count() const;
  [[nodiscard]] bool held_back(const group& g) const;
  /// Those by which it is, by name.
  [[nodiscard]] std::vector<std::string> passed_limits(const group& g) const;
  [[nodiscard]] std::vector<consumer_view> consumer_views(const moment& now) const;
  /// Those that hold messages or are silent. It walks no leases, so `since` is that of `first`, and
  /// `until` is not set.
  [[nodiscard]] std::vector<consumer_view> holder_views() const;
  [[nodiscard]] std::optional<std::pair<message_offset, wall_time>>
  next_delayed(const moment& now) const;
  /// Behind another of their key.
  [[nodiscard]] std::uint64_t behind_count() const noexcept { return keys_.behind_count(); }
  /// As in `deliveries` (dispatch_invariants.cpp).
  [[nodiscard]] std::optional<std::string> check_invariants(const group& g,
                                                            message_offset next) const;

private:
  friend struct planted_mistakes; // of the simulation
  friend class dispatch_checker;
  /// Assumed for a dead letter whose message nobody has looked up.
  static constexpr std::uint64_t size_unknown = 64 << 10;

  /// Neighbours that went out together: [first, its key in `consumer::leases`).
  struct lease {
    message_offset first;
    std::uint32_t attempt = 1;
    milliseconds until{}; ///< on the steady clock
    wall_time delivered{};
    /// Bytes of [base, base + i), shared by all that is left of what went out together.
    std::shared_ptr<const std::vector<std::uint64_t>> sums;
    message_offset base;
    [[nodiscard]] std::uint64_t bytes(offset_range of) const {
      return (*sums)[of.end.value - base.value] - (*sums)[of.first.value - base.value];
    }
  };
  struct consumer {
    std::string name;
    std::uint64_t credit_messages = 0;
    std::uint64_t credit_bytes = 0;
    std::uint64_t held = 0;                 ///< messages out
    std::uint64_t bytes = 0;                ///< of those
    std::uint64_t reserved = 0;             ///< attempts begun for it that are not out yet
    wall_time settled{};                    ///< it settled something then, last
    std::map<message_offset, lease> leases; ///< by end
    taking takes = taking::no;
    std::int32_t priority = 0;
    milliseconds lease_min{};
    std::uint64_t place_in_line = 0; ///< to become the single active consumer; the lowest is next
    /// It has failed these without a delay. They keep their room until that is committed, so that
    /// no later message passes them.
    offset_set requeued{};

    /// How many more messages the consumer may get, whatever their size.
    [[nodiscard]] std::uint64_t room() const {
      if (takes == taking::one && reserved == 0)
        return 1;
      return credit_messages - std::min(credit_messages, held + reserved + requeued.count());
    }
    [[nodiscard]] milliseconds lease_under(const group_policy& policy) const {
      return std::max(policy.lease, lease_min);
    }
    [[nodiscard]] bool takes_any_size() const { return held == 0 || takes == taking::one; }
    /// Null: it does not hold the message.
    [[nodiscard]] const lease* lease_of(message_offset offset) const {
      const auto at = leases.upper_bound(offset);
      return at != leases.end() && at->second.first <= offset ? &at->second : nullptr;
    }
  };
  struct failing {
    failed_because why = failed_because::nack;
    std::string reason;
    std::string consumer;
    std::optional<milliseconds> delay = std::nullopt; ///< none: by policy
    after_failure then = after_failure::again;
  };
  struct destination {
    message_state state = message_state::none;
    consumer_id consumer{};     ///< of `starting`, `reserved` and `kept`
    std::uint32_t priority = 0; ///< of `ranked` and `ranked_retry`
    milliseconds until{};       ///< of `delayed`
  };
  struct run; // what is being put together for one consumer
  struct ranking;

  // States (dispatch_states.cpp).
  /// The one way between states. It takes the range out of `from`, puts all of it in `to`, and
  /// keeps what depends on either in step. Leases begin in `hand_over` and `put`, and end in
  /// `take`.
  /// @pre one message, if `to` has a time or begins an attempt @returns how many were in `from`
  std::uint64_t move(offset_range range, message_state from, const destination& to);
  std::uint64_t exit_state(offset_range range, message_state from);
  void enter_state(offset_range range, const destination& to);
  void reject(offset_range range, message_state to);
  void make_ready(const group& g, offset_range range);
  void place(const group& g, message_offset offset, const moment& now);
  [[nodiscard]] static message_state retry_state(const group& g, const attempts_state& attempts);
  [[nodiscard]] destination by_time(message_offset offset, const message_times& times,
                                    const moment& now) const;
  [[nodiscard]] bool is_leaving(message_offset offset) const {
    return settling_.contains(offset) || burials_.waiting().contains(offset);
  }

  template <class Act>
  void take(consumer_id who, consumer& from, offset_range range, Act act);
  template <class Act>
  settling take_all(consumer_id who, std::span<const offset_range> ranges, Act act);
  void end_leases(offset_range range);
  void put(consumer_id who, consumer& into, message_offset end, lease what);
  settling renew(const group& g, consumer_id who, std::span<const offset_range> ranges,
                 consumer_id to, milliseconds lease_time, const moment& now);
  proposal_number fail(const group& g, gathering& out, offset_range piece, const lease& of,
                       const failing& how, const moment& now, spread& random);
  void fail_recorded(const group& g, gathering& out, message_offset offset,
                     const attempts_state& state, const moment& now, spread& random);
  void give_up(const group& g, gathering& out, message_offset offset, const attempts_state& state,
               const moment& now, std::uint64_t bytes = size_unknown);
  void bury_first(const group& g, gathering& out, const moment& now, std::uint64_t bytes);
  void begin_attempt(const group& g, gathering& out, message_offset offset, message_state from,
                     consumer_id who);
  void place_anew(const group& g, message_offset offset, const moment& now);
  void place_passed(const group& g, offset_range range, const moment& now);
  void end_leases(const group& g, gathering& out, const moment& now, spread& random);
  void expire(const group& g, message_offset offset);
  void unreserve(consumer_id who);
  void falls_silent(consumer_id who, consumer& c, const moment& now);
  void hear(consumer_id who);
  [[nodiscard]] bool is_open(consumer_id who, const consumer& c) const {
    return c.room() > 0 && (c.takes_any_size() || c.bytes < c.credit_bytes) &&
           !silent_.contains(who) && !is_passive(who) && !awaited_.contains(who);
  }
  /// Keeps `open_` true for this consumer: call after every change of what it holds or may hold.
  void refresh(consumer_id who, const consumer& c);
  [[nodiscard]] static bool fits(const consumer& c, std::uint64_t size);
  [[nodiscard]] std::uint64_t settled_ranges_max() const {
    return limits_.settled_ranges_max + excused_gaps();
  }
  [[nodiscard]] message_offset fresh_limit(const group& g, message_offset next) const;
  [[nodiscard]] offset_range next_fresh(const group& g, message_offset limit);
  [[nodiscard]] std::optional<message_offset> next_ready(offset_range fresh,
                                                         message_offset limit) const;
  bool deliver_reserved(const message_lookup& look, std::size_t& room, run& making, const group& g,
                        std::set<message_offset>& wanted);
  void deliver_ready(const group& g, message_offset next, const message_lookup& look,
                     std::size_t room, run& making, std::set<message_offset>& wanted);
  [[nodiscard]] static std::uint32_t attempt_of(const group& g, message_offset offset);

  // The filter and prepared messages (dispatch_filter.cpp).
  [[nodiscard]] const offset_set& undecided() const { return transactions_->undecided_offsets(); }
  void restart_filter(const group& g, message_offset next);
  [[nodiscard]] offset_range expired_unexamined() const;
  message_offset examine_range(const group& g, gathering& out, const examination& with,
                               offset_range range, std::set<message_offset>& wanted);
  bool pass_gap(const group& g, gathering& out, const examination& with, message_offset first);
  [[nodiscard]] message_offset first_open(const group& g, message_offset from) const;

  [[nodiscard]] offset_set waiting_in(const group& g, offset_range range) const;
  [[nodiscard]] bool is_about_to_deliver() const;
  [[nodiscard]] std::uint64_t prefetch_left() const;
  void drop(offset_range range);

  // Which message is next (dispatch_priorities.cpp).
  void restart_ranking(const group& g);
  void fall_behind(const moment& now);
  void rank_first_deliveries(const group& g, message_offset next, ranking& with);
  [[nodiscard]] std::optional<message_offset>
  next_ranked(const group& g, std::optional<message_offset> unranked, message_offset limit) const;
  [[nodiscard]] bool has_retries() const { return !retries_.empty() || !ranked_retries_.empty(); }
  void begin_retries(const group& g, gathering& out);
  void begin_retries_among(const group& g, gathering& out, const offset_set& retries,
                           const offset_set& ready, std::uint64_t& room);
  [[nodiscard]] bool follows_a_retry(message_offset offset) const;
  [[nodiscard]] bool would_overtake(message_offset offset) const;

  // Which consumer is next (dispatch_turns.cpp).
  [[nodiscard]] consumer_id next_open() const;
  [[nodiscard]] std::optional<consumer_id> next_taker(std::uint64_t size) const;
  [[nodiscard]] std::optional<consumer_id> single_active() const;
  [[nodiscard]] bool is_passive(consumer_id who) const { return is_single_ && active_ != who; }
  void choose_active(const group& g);
  void end_requeuing(offset_range range);
  [[nodiscard]] static bool retries_in_order(const group_policy& policy);
  [[nodiscard]] bool waits_for_pause(message_offset offset) const;
  [[nodiscard]] bool suspect_would_overtake(message_offset offset) const;

  // Suspects (dispatch_suspects.cpp).
  [[nodiscard]] suspect_list::holding holding() const;
  [[nodiscard]] std::optional<message_offset> next_suspect(consumer_id who) const;
  void begin_suspects(const group& g, gathering& out, const moment& now);
  void begin_suspect(const group& g, gathering& out, message_offset offset, consumer_id who,
                     const moment& now);
  void end_probations(const moment& now);
  [[nodiscard]] std::vector<message_offset> spared_suspects(const group& g, consumer_id who) const;

  // Ordered groups (dispatch_ordered.cpp).
  [[nodiscard]] bool is_switching(const group& g) const { return ordered_ != g.policy().ordered; }
  void keep_order(const group& g, const moment& now);
  void begin_in_order(const group& g, const moment& now);
  [[nodiscard]] bool is_placed_by_key(const group& g, message_offset offset) const;
  void start_in_order(const group& g, gathering& out);
  void leave_keys(consumer_id who);
  void deliver_in_order(const group& g, message_offset next, const moment& now,
                        const message_lookup& look, std::size_t room, run& making,
                        std::set<message_offset>& wanted);
  [[nodiscard]] std::optional<message_offset> next_in_order(const group& g, message_offset limit);
  [[nodiscard]] bool take_turn(const group& g, message_offset offset, key_number key,
                               const moment& now);
  enum class takes : std::uint8_t { somebody, holder_later, nobody };
  [[nodiscard]] takes choose_taker(message_offset offset, key_number key, std::uint64_t size);
  void hand_over(run& making, consumer_id who, message_offset offset, std::uint32_t attempt,
                 std::uint64_t size);
  void close_run(run& making);

  delivery_limits limits_;
  const timed_messages* timed_;
  const arrival_times* arrivals_;
  const transaction_table* transactions_;
  gate_state gate_ = gate_state::open;
  bool begun_ = false;
  std::size_t pauses_ = 0; ///< of them: nothing goes out
  bool recheck_ = false;   ///< the policy changed: some may have failed too often by now
  std::map<consumer_id, consumer> consumers_;
  std::set<consumer_id> open_;                 ///< those that can take a message
  std::map<consumer_id, milliseconds> silent_; ///< since when (dispatch_silence.cpp)
  std::vector<lapsed_leases> lapsed_;          ///< that nobody was told of yet
  consumer_id last_served_;                    ///< the next one is served first
  std::uint64_t held_ = 0;                     ///< messages in leases, all consumers
  std::set<std::tuple<milliseconds, consumer_id, message_offset>> deadlines_; ///< by lease's end
  /// This leader has made no first delivery at or above it.
  message_offset cursor_;
  message_offset inherited_end_;
  offset_set seen_;            ///< unsettled, and were out before without a failed attempt
  bool lacks_message_ = false; ///< the last `deliver` waits for a read
  bool lacks_bytes_ = false;   ///< its next message has fitted no consumer's credit in bytes
  offset_set rejected_;        ///< leave without a delivery, and so the cursor passes them

  filter_verdicts filter_;
  expiry_watch expiry_;
  drop_head overflow_;
  bool ordered_ = false; ///< as the policy says, as soon as nothing is out the other way

  // The messages in each state, which `move` puts there.
  offset_set returned_, due_, retries_, settling_;
  priority_levels ranked_, ranked_retries_;
  schedule delayed_;
  burial_queue burials_;
  suspect_list suspects_;
  key_order keys_;
  std::map<message_offset, std::optional<consumer_id>> starting_; ///< none: its consumer has left
  std::map<message_offset, consumer_id> reserved_;
  /// Of `settling_`: their acks are held. Under a new leader they may lie beyond the cursor.
  offset_set in_transaction_;

  std::uint32_t priorities_ = 0;   ///< the highest level of `ranked_` and `ranked_retries_`
  bool is_ranking_behind_ = false; ///< the last `rank` has left ready messages unread
  std::optional<milliseconds> ranking_deadline_; ///< deliveries wait for `rank` until then
  bool awaits_earlier_ = false; ///< the last `deliver` stopped for a message that may come first

  bool has_consumer_priorities_ = false; ///< ever, under this leader
  bool is_single_ = false;               ///< only `active_` gets messages
  bool retries_in_order_ = false;        ///< nothing passes `paused_` or `suspects_`
  /// Of `delayed_`: they have failed beyond their attempts. Only the first is known to be there.
  offset_set paused_;
  std::optional<consumer_id> active_;
  std::uint64_t last_in_line_ = 0;
  offset_set requeuing_; ///< of `settling_`: failed, and due again as soon as that is committed
  std::map<message_offset, consumer_id> requeued_by_; ///< of `requeuing_`: the nacks
  std::map<consumer_id, offset_set> awaited_; ///< by a take: what was `requeuing_` when it came
};

} // namespace waybill
