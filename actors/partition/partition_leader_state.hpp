// What a partition leader keeps and does; the behaviour's table of contents is in
// partition_leader.cpp.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/leader_tally.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/partition/delivery_pump.hpp"
#include "actors/partition/follower_place.hpp"
#include "actors/partition/partition_leader.hpp"
#include "actors/pass_on.hpp"
#include "actors/rules/alarms/group_watch.hpp"
#include "actors/rules/alarms/silence_watch.hpp"
#include "actors/rules/books/history.hpp"
#include "actors/rules/replication/commit_wait.hpp"
#include "actors/rules/replication/leader_log.hpp"
#include "actors/rules/replication/replicated_state.hpp"

#include <deque>
#include <functional>
#include <random>
#include <set>
#include <span>

namespace waybill {

/// What of one group fills.
struct group_gauges {
  group_gauges(const alarm_way& to, const delivery_limits& limits, const std::string& whose);
  void rose(const group_fill& now);
  void look(const group_fill& now, milliseconds at);
  /// Somebody looks at the dead letters.
  void looked(const group_fill& now);
  /// When to look again, if nothing makes one look before.
  [[nodiscard]] std::optional<milliseconds> next() const;
  limit_gauge ranges, waiting, behind, consumers;
  standing_alarm held_back, unread, in_doubt, stuck, growing, silent;
  stuck_watch settling;
  growth_watch letters;
  dropped_watch dropped;
  silence_watch answering;
  pace_watch pace;

private:
  void tell_stuck(const group_fill& now, milliseconds at);
  void tell_growing(const group_fill& now);
  void tell_silent(milliseconds at);
};

/// What of one partition fills, beside its groups.
struct partition_gauges {
  partition_gauges(const alarm_way& to, const limits& bounds, const std::string& whose);
  limit_gauge requests, groups, producers, timed;
  standing_alarm unclaimed; ///< retention takes what no group was there to read
};

/// One of the few hand-overs of a node that may be under way.
class hand_over_slot {
public:
  explicit hand_over_slot(context_ptr node) : node_{std::move(node)} { ++node_->handing_over; }
  ~hand_over_slot() { --node_->handing_over; }
  hand_over_slot(const hand_over_slot&) = delete;
  hand_over_slot& operator=(const hand_over_slot&) = delete;

private:
  context_ptr node_;
};

/// A call for a transfer: answered when it is known what became of each of its dead letters.
struct transfer_question {
  caf::typed_response_promise<redrive_result> answer;
  redrive_result result;
  std::size_t parcels = 0; ///< of which that is not known yet
};
using question_ptr = std::shared_ptr<transfer_question>;

/// Dead letters that are to go to one partition in one batch, until their transfer begins.
struct parcel {
  std::string group;
  partition_id target;
  std::string topic;
  std::vector<message_offset> letters;
  std::string batch;
  question_ptr asked_by;
};

struct partition_leader_state {
  static inline const char* name = "partition-leader";

  enum class phase : std::uint8_t { recovering, leading, stopping, ended };
  /// Who waits for an entry to be committed; told nothing, or why it will not be.
  using committed_callback = std::function<void(const failure*)>;
  struct waiting {
    /// With their questions; the first one sent the batch, the others repeat it.
    std::vector<std::pair<publisher_actor, std::uint64_t>> publishers{};
    bool is_answered = false; ///< its publishers were, before it is committed: see `answer_local`
    own_entry known{};
    committed_callback then{};
  };
  struct settle_waiting {
    receiver_actor receiver;
    settle_outcome outcome;
  };

  partition_leader_actor::stateful_pointer<partition_leader_state> self;
  partition_leader_args args;
  storage_writer_actor writer;
  phase now_is = phase::recovering;

  std::optional<leader_log> log;
  std::optional<commit_rule> commits;
  std::optional<replicated_state> state; ///< none: it has not begun
  std::optional<delivery_pump> pump;
  log_index start_index;    ///< of this epoch's start entry
  log_index local_answered; ///< up to here producers of a `local` topic have their receipts

  std::map<std::string, follower_place> followers; ///< by node: of the other replicas
  recent_marks marks;                              ///< of our books, for theirs to be compared with
  std::optional<recorded_set> in_sync;    ///< the record as last seen, and what is proposed
  partition_record record;                ///< likewise, whole
  std::optional<encoded_piece> last_sent; ///< most followers get the same bytes
  std::optional<milliseconds>
      followers_due;       ///< when to look at them again, if nothing happens before
  milliseconds heard_at{}; ///< somebody else of the cluster answered
  milliseconds looked_at_record{};
  std::string proposed_record; ///< of the set that is proposed
  bool writing_set = false;
  /// The coordinator has lost the record, or has an older one, until it is written back.
  struct lost_record {
    std::uint64_t version = 0;        ///< what is there now; 0: nothing
    std::set<std::string> asked{};    ///< nodes, whether they follow still
    std::vector<replica_name> follow; ///< those that do, itself included
    bool is_asking = false, is_writing = false;
  };
  std::optional<lost_record> lost;
  std::optional<standing_alarm> under_replicated, set_at_minimum, waits_alarm;
  /// Whom its commits wait for, if they do; and that as a sentence.
  std::optional<commit_wait> held_up;
  std::string held_up_text;
  std::optional<milliseconds> small_since;        ///< the in-sync set lacks a replica since then
  bool handing_over = false, handed_over = false; ///< before it ends
  /// Who should lead instead, and since when it could.
  std::optional<std::pair<std::string, milliseconds>> successor;
  /// While the successor is asked to claim. In the state, which ends with the actor: what a request
  /// holds lives as long as anybody has the actor's handle.
  std::optional<hand_over_slot> offering;
  bool is_urged = false; ///< somebody wants it to be as recorded soon

  std::map<log_index, waiting> waits;
  std::multimap<proposal_number, settle_waiting> settles;
  /// A nack about which a policy is asked, and the delivery that it speaks of.
  struct judged_nack {
    settle_request said;
    std::shared_ptr<const void> lease;
  };
  std::map<std::uint64_t, judged_nack> judging; ///< by question
  std::uint64_t next_judging = 1;
  std::map<consumer_id, receiver_actor> consumers;
  std::map<caf::actor_addr, consumer_id> consumer_of;
  std::map<std::string, std::vector<committed_callback>> creating; ///< groups, by name
  std::set<std::pair<std::string, message_offset>> moving;         ///< dead letters being redriven
  std::vector<message_offset> last_removed; ///< dead letters, by the entry applied last
  struct under_way {
    courier_actor courier;
    question_ptr asked_by{};   ///< none: the transfer was begun before this leader
    failure why{ec::none, {}}; ///< why it ends, if not well
  };
  std::map<partition_id, std::deque<parcel>> parcels; ///< that wait for others to their target
  std::set<partition_id> opening;                     ///< targets
  std::map<log_index, under_way> couriers;            ///< by the entry that began the transfer
  std::set<question_ptr> questions;
  /// What the seek applied last has done; none: its group was gone.
  std::optional<seek_result> last_seek;
  std::optional<proposal> filling; ///< waits for its dead letters' messages
  std::set<message_offset> reading;
  std::map<publisher_actor, publish_outcomes> answers; ///< of the entries that commit together
  std::map<receiver_actor, settle_outcomes> settled;

  std::mt19937_64 random{std::random_device{}()}; ///< jitter only
  std::size_t proposals_waiting = 0;              ///< appended and not committed
  std::size_t timed_appended = 0; ///< messages with a time, appended and not committed
  std::optional<milliseconds> tick_armed;
  bool checkpointing = false;
  milliseconds looked_at_retention{};
  bool retention_waiting = false; ///< appended and not committed
  bool letting_go = false;        ///< of what seeks skipped: likewise
  std::optional<partition_gauges> gauges;
  std::optional<milliseconds> gauges_due; ///< when to look again, if nothing makes one look before
  std::map<std::string, group_gauges> gauges_of_groups;
  /// What it tells of itself to whoever looks at the node; none: it does not lead yet.
  struct told_figures {
    told_figures(const partition_leader_args& a, leader_tally t)
        : place{a.node->figures, a.partition, a.topic}, tally{std::move(t)} {}
    leader_place place;
    leader_tally tally;
    milliseconds next{};               ///< not told again before
    std::optional<milliseconds> due{}; ///< something has happened since
  };
  std::optional<told_figures> figures;
  std::optional<history> seen; ///< none: nothing is kept for traces
  bool wrote_last_history = false;
  caf::typed_response_promise<done> stopper;

  // ---- The beginning and the end (partition_leader.cpp)
  // -------------------------------------------
  void start();
  void begin(const recovered_partition& found);
  [[nodiscard]] partition_snapshot state_to_begin_from(const recovered_partition& found) const;
  void replay();
  void take_replayed(const entries& piece);
  void leads();
  caf::result<done> stop();
  void stop_if_idle();
  void step_down(const failure& why);
  [[nodiscard]] std::optional<failure> refusal() const;
  /// That there is no such group.
  [[nodiscard]] std::optional<failure> no_group(const std::string& group) const;
  /// Why this group may not be given more now than its consumers settle; none: it may.
  [[nodiscard]] std::optional<failure> refusal_of_change(const std::string& group) const;
  [[nodiscard]] double draw();
  [[nodiscard]] std::string subject() const; ///< for people

  // ---- The log (leader_commit.cpp)
  // ----------------------------------------------------------------
  log_index append(entry_kind kind, std::uint32_t messages, shared_bytes body, waiting who);
  void stored(log_index up_to);
  /// The commit index has moved.
  void committed();
  void commit();
  /// A topic that is `local`: its producers have their receipts when the leader's disk has the
  /// entry.
  void answer_local(log_index up_to);
  void answer_publishers(const entry& e, const waiting& who);
  /// The state changes by its rules; what is `applied_…` is done for clients afterwards.
  void apply(const entry& e, const waiting& who);
  void store_letters(letter_changes letters);
  void applied_messages(const entry& e, shared_bytes batch, const waiting& who);
  void applied_delivery(const delivery_record& record, proposal_number own);
  void applied_group(const group_record& record, const applied_entry& what);
  void applied_seek(const group_record& record, const std::optional<group_counts>& before);
  void checkpoint_if_due();
  void checkpoint();
  void arm_tick();
  void tick();

  // ---- Followers, and the in-sync set (leader_replicas.cpp, leader_in_sync.cpp)
  // ---------------------------------------------------------------------------------------------
  void begin_followers(std::vector<replica_name> members);
  void take_replicas();
  void let_go(follower_place& f);
  void peer(const peer_news& news);
  void meet(follower_place& f, const peer_news& news);
  void open_follower(const std::string& node);
  void follows(const std::string& node, const following& how);
  void match(follower_place& f, const log_position& last, const log_position& known_committed);
  [[nodiscard]] std::optional<log_position> position_at(log_index index) const;
  [[nodiscard]] std::vector<epoch_begin> epochs_of_log() const;
  void replicate();
  void replicate(follower_place& f);
  void read_for(follower_place& f, const log_position& after);
  void send(follower_place& f, const log_position& after, std::span<const entry> what);
  void stored(const replica_answer& answer);
  void follower_down(const caf::actor_addr& who);
  void carrier_down(const caf::down_msg& down);
  void cannot_read(const failure& why);
  void look_at_followers();
  void look_at_followers_soon();
  void look_at_followers_at(milliseconds when);
  /// Likewise, where the tick is armed anyway.
  void followers_are_due(milliseconds when);
  [[nodiscard]] std::optional<milliseconds> next_look_at(const follower_place& f,
                                                         milliseconds now) const;
  [[nodiscard]] bool can_commit() const;
  void look_whether_replaced(milliseconds now);
  void ask_for_signs(milliseconds now);
  [[nodiscard]] bool is_cut_off(milliseconds now) const;
  void tell_commit();
  void install(follower_place& f);
  [[nodiscard]] bool holds_leavers(milliseconds now) const;
  [[nodiscard]] set_question question_of_set() const;
  void look_at_set();
  void propose_set(const std::vector<replica_name>& next);
  void write_set();
  void read_record();
  void ask_for_record(
      std::function<void()> failed, std::function<void()> seen = [] {});
  void saw_record(const versioned_record& found);
  [[nodiscard]] wait_question question_of_wait(milliseconds now) const;
  void look_at_wait();
  /// For people, with what they can do; empty: it confirms.
  [[nodiscard]] std::string what_holds_up() const;
  [[nodiscard]] std::size_t replicas_wanted() const;
  void tell_of_set();
  void hand_over();
  void look_at_leadership();
  void offer_leadership(const std::string& to);

  // ---- A record that is lost (leader_record.cpp)
  // -----------------------------------------------------------------
  caf::result<log_index> coordinator_is_back();
  [[nodiscard]] bool is_seen_to(const recorded_set::record& found);
  void call_followers();
  void follows_still(follower_place& f);
  void write_back();

  // ---- Retention (leader_retention.cpp)
  // -----------------------------------------------------------------
  void set_topic(const retention_settings& settings, std::uint32_t replicas);
  [[nodiscard]] std::optional<milliseconds> next_look_at_retention() const;
  void look_at_retention();
  void warn_of(message_offset endangered_below);
  void warn(const std::string& group, message_offset endangered_below);
  void warn_of_unclaimed(message_offset endangered_below);
  void applied_retention(const retention_record& record);
  [[nodiscard]] std::optional<milliseconds> next_let_go() const;
  void let_go_of_skipped();

  // ---- What it tells of itself (leader_figures.cpp)
  // -----------------------------------------------------------------
  void begin_figures();
  void tell_figures(const moment& now);
  [[nodiscard]] partition_figures figures_at(const moment& now);
  [[nodiscard]] group_figures figures_of(const group_view& view, const group_fill& fill,
                                         const moment& now);
  void count_delivered(consumer_id who, const chunks& what, const moment& now);
  void count_settled(const delivery_record& record);
  void count_buried(const letter_changes& letters);

  // ---- What fills (leader_alarms.cpp)
  // -----------------------------------------------------------------
  void begin_gauges();
  [[nodiscard]] group_gauges& gauges_of(const std::string& group);
  void group_rose(const std::string& group);
  void look_at_gauges();
  void looked_at_letters(const std::string& group);
  void look_at_silence_soon();
  void pending_rose(std::uint64_t bytes);
  void tell_listeners(const letter_changes& buried);

  // ---- Producers (leader_publish.cpp)
  // -------------------------------------------------------------
  void publish(const publisher_actor& from, const publish_request& what);
  [[nodiscard]] std::optional<failure> no_room() const;
  [[nodiscard]] std::optional<failure> no_room_for_timed(std::uint32_t more) const;
  [[nodiscard]] std::optional<failure> never_delivered(const publish_request& what) const;
  void answer(const publisher_actor& to, publish_outcome outcome);
  void send_answers();
  caf::result<opened_here> open(const std::string& producer, std::uint64_t instance, bool take_over,
                                naming named, const std::string& user);

  // ---- Groups and consumers (leader_deliver.cpp)
  // --------------------------------------------------
  caf::result<milliseconds> join(const receiver_actor& who, const join_request& what);
  void with_group(const std::string& group, const policy_update& change, committed_callback then);
  caf::result<done> leave(consumer_id who, leaving how);
  void settle(const settle_request& what);
  void tell_lapsed();
  void settled_by(const receiver_actor& receiver, std::uint64_t question, settling result);
  /// Whether a redelivery policy is asked first; `settle_failed` follows.
  [[nodiscard]] bool ask_policy(const settle_request& what);
  void settle_failed(std::uint64_t judged, const redelivery& answer);
  void settle_judged(const judged_nack& judged, const redelivery& answer);
  void settle_unjudged(consumer_id who);
  caf::result<done> set_group(const std::string& group, const policy_update& change);
  caf::result<done> remove_group(const std::string& group);
  caf::result<seek_result> seek(const std::string& group, const seek_target& target);
  void append_seek(const std::string& group, message_offset place, const seek_target& how,
                   caf::typed_response_promise<seek_result> answer);
  caf::result<done> saw_dropped(const std::string& group);

  caf::result<finding> explain(const std::string& group);

  // ---- Purges (leader_purge.cpp)
  // -----------------------------------------------------------------
  struct purge_under_way;
  caf::result<purge_result> purge(const purge_wish& wish);
  void purge_next(const std::shared_ptr<purge_under_way>& work);
  void purge_unclaimed(const std::shared_ptr<purge_under_way>& work);

  void forget_consumer(consumer_id who);
  void end_consumers();
  void propose();
  [[nodiscard]] bool fill_letters();
  void deliver();
  void read_wanted();
  void read(message_offset offset);
  [[nodiscard]] bool is_needed(message_offset offset) const;
  /// After any round of events: answers, proposals, deliveries, the next tick.
  void turn();

  // ---- Administration (leader_admin.cpp)
  // ----------------------------------------------------------
  partition_view describe();
  caf::result<redrive_result> redrive(const std::string& group,
                                      const std::vector<message_offset>& offsets);
  caf::result<redrive_result> purge(const std::string& group,
                                    const std::vector<message_offset>& offsets);
  void append_redrive(const std::string& group, const std::vector<dead_letter>& letters,
                      redrive_result result, caf::typed_response_promise<redrive_result> answer);
  caf::result<letter_list> letters(const std::string& group, message_offset from,
                                   std::uint32_t most);

  // ---- The books and receipts of all replicas (leader_books.cpp)
  // -----------------------------------------------------------------------------------------------
  [[nodiscard]] basis_ptr basis() const;
  caf::result<audit_answer> audit(const std::string& on, std::uint64_t number);
  caf::result<audit_answer> audit_own(std::uint64_t number);
  [[nodiscard]] books_ptr compared(const std::string& on, audited_partition theirs);
  void differs(follower_place& f, const std::string& what);
  void marked(const replica_mark& what);
  caf::result<verify_result> verify(message_offset offset, const log_position& at);

  /// Hands a question on to this node's auditor, or its reader, and the answer back.
  template <class Answer, class... Question>
  caf::result<Answer> ask_reader(caf::atom_value which, caf::typed_response_promise<Answer> promise,
                                 Question&&... question) {
    const auto reader = find_role<storage_reader_actor>(self->system(), which);
    const kept_promise<Answer> kept{promise};
    self->request(reader, args.node->bounds.storage.request_timeout,
                  std::forward<Question>(question)...)
        .then([kept](const Answer& answer) { kept.deliver(answer); },
              [this, kept](const caf::error& why) {
                kept.deliver(why);
                cannot_read(to_failure(why));
              });
    return promise;
  }

  // ---- Traces (leader_history.cpp)
  // --------------------------------------------------------------------
  [[nodiscard]] std::optional<milliseconds> next_history() const;
  void write_history();
  void saw_given_back(consumer_id who, std::span<const offset_range> asked,
                      std::span<const offset_range> lost);
  caf::result<story_ptr> trace(message_offset offset);
  caf::result<found_messages> trace(const std::string& key, log_index before, std::uint32_t most);

  // ---- Looking (leader_browse.cpp)
  // --------------------------------------------------------------------
  caf::result<browsed_ptr> browse(const browse_wish& wish);
  [[nodiscard]] browsed_messages with_groups(browsed_messages found, const browse_wish& wish) const;

  // ---- Dead letters in hand (leader_letters.cpp)
  // ----------------------------------------------------
  /// Those that nothing is under way for; they are `moving` from here on. The others are `left`.
  [[nodiscard]] std::vector<message_offset>
  take_free(const std::string& group, std::vector<message_offset> offsets, redrive_result& into);
  void read_taken(const std::string& group, const std::vector<message_offset>& taken,
                  std::function<void(const letter_list&)> then,
                  std::function<void(const failure&)> failed);
  void let_go(const std::string& group, const std::vector<message_offset>& taken);

  // ---- Transfers (leader_transfer.cpp)
  // -------------------------------------------------------------
  caf::result<redrive_result> transfer(const std::string& group,
                                       const std::vector<message_offset>& offsets,
                                       const transfer_wish& wish);
  [[nodiscard]] std::optional<failure> no_room_for_transfer() const;
  void find_target(const std::string& group, const letter_list& letters, const transfer_wish& wish,
                   const question_ptr& asked_by);
  void make_parcels(const std::string& group, const std::vector<dead_letter>& letters,
                    const topic_view& to, const transfer_wish& wish, const question_ptr& asked_by);
  void enter_parcel(const std::string& group, const std::vector<dead_letter>& letters,
                    const topic_view& to, std::uint32_t number, const question_ptr& asked_by);
  void next_parcel(partition_id target);
  void open_target(const parcel& p, const topic_view& found);
  void begin_transfer(const parcel& p, const opened_here& opened);
  void transfer_begun(const parcel& p, const transfer_state& what);
  void leave(const parcel& p, const failure& why);
  void fail(const parcel& p, const failure& why);
  void answer_if_whole(const question_ptr& asked_by);
  void carry(const std::string& group, log_index begun, const transfer_state& what,
             std::string batch, question_ptr asked_by);
  void carry_on();
  void carried_out(log_index begun, const carried& what);
  void applied_transfer(const transfer_record& record,
                        const std::map<log_index, transfer_state>& before);
  void transfer_ended(const transfer_record& how, const transfer_state& was);
  void transfer_gone(const std::string& group, log_index begun, const transfer_state& was);
  void courier_down(const caf::down_msg& down);
  void end_transfers(const failure& why);
  caf::result<redrive_result> release(const std::string& group,
                                      const std::vector<message_offset>& offsets);
  [[nodiscard]] transfers_ptr transfers(const std::string& group) const;
};

} // namespace waybill
