// Leads one partition in one epoch: promises the epoch, appends and commits entries, applies them,
// and writes checkpoints. Its parts keep the followers and the in-sync set. Pure: the product and
// the simulation run this class, each with its own hosts. Source: docs/internals/replication.md
// ("Leader").
#pragma once

#include "actors/rules/delivery/deliveries.hpp"
#include "actors/rules/replication/follower_streams.hpp"
#include "actors/rules/replication/in_sync_keeper.hpp"
#include "actors/rules/replication/leader_log.hpp"
#include "actors/rules/replication/record_recovery.hpp"
#include "actors/rules/replication/rollback_pager.hpp"
#include "actors/rules/replication/succession.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Gets what an entry has changed once it is committed, or why this leader will not commit it.
using on_commit = std::function<void(const result<applied_entry>&)>;

class leader {
public:
  struct hosts {
    disk_host& disk;
    record_host& coordinator;
    leader_host& own;
  };
  /// The hosts and `bounds` outlive the leader.
  /// @param turn is called after events that clients may have to hear of, while `is_serving`
  leader(leader_terms terms, const limits& bounds, hosts with, std::function<void()> turn);
  leader(const leader&) = delete;
  leader& operator=(const leader&) = delete;
  /// Observers hear of each event in the order of these calls. @pre it has not started
  void observe(leader_observer& observer) {
    observers_.push_back(&observer);
    if (observer.hears_batches())
      batch_observers_.push_back(&observer);
  }

  // ---- Events, from the host
  /// Promises the epoch, appends its start, and applies the log once that is committed.
  void start(const moment& now);
  void tick(const moment& now);
  void answered(const replica_answer& answer, const moment& now);
  void hear(const peer_sight& peer, const moment& now);
  /// The line to a follower has broken, or the follower has ended.
  void follower_lost(const std::string& node, const moment& now);
  /// @param how `damaged`: this node's copy could not be read
  void checkpoint_sent(const std::string& node, const failure& how, const moment& now);
  /// Somebody has changed the record, or wants what it says to happen soon.
  void record_changed(const moment& now);
  /// @param replicas that were asked for; 0: as many as the record names
  void set_replicas(std::uint32_t replicas, const moment& now);
  /// A copy's node has a new session with the coordinator, and asks whether the record is current.
  /// Answers the commit index once the record was read; 0: that is not known yet.
  /// @errors `partition_offline`: the record may be an old one
  void tell_committed(answer_to<log_index> answer, const moment& now);
  /// Commits what is appended, hands the partition over, writes a last checkpoint, and ends.
  void stop(const moment& now);
  /// Ends at once, and tells everybody who waits.
  void step_down(const failure& why);
  /// A read for a replica, a client or an audit has failed. A damaged copy ends this leader if
  /// another member could lead; else the leader goes on, and audits tell of the damage.
  void cannot_read(const failure& why);

  // ---- For the desks that serve clients
  /// @param messages how many the body carries @returns the entry's index @pre `has_begun`
  log_index append(entry_kind kind, std::uint32_t messages, shared_bytes body, on_commit then = {},
                   const own_entry& known = {});
  /// The entries that `appends` appends go to the disk, and to each follower, as one.
  template <class Appends>
  void append_together(Appends appends) {
    is_gathering_ = true;
    appends();
    is_gathering_ = false;
    write();
  }
  [[nodiscard]] bool is_coordinator_up() const { return coordinator_.is_up(); }
  /// Makes sure of a tick at that time of the steady clock.
  void wake_at(milliseconds when);
  /// The last step of each turn: a checkpoint if one is due, or the end of a leader that stops.
  void end_turn();
  [[nodiscard]] event_time& time() noexcept { return time_; }
  /// @pre `has_begun`, for these and for `log` and `commits`
  [[nodiscard]] replicated_state& state() { return *state_; }
  [[nodiscard]] deliveries& leases() { return *leases_; }
  [[nodiscard]] rollback_pager& rollbacks() noexcept { return rollbacks_; }

  // ---- Questions
  [[nodiscard]] const event_time& time() const noexcept { return time_; }
  [[nodiscard]] const replicated_state& state() const { return *state_; }
  [[nodiscard]] const deliveries& leases() const { return *leases_; }
  [[nodiscard]] const leader_log& log() const { return *log_; }
  [[nodiscard]] const commit_rule& commits() const { return *commits_; }
  [[nodiscard]] const follower_streams& followers() const noexcept { return followers_; }
  [[nodiscard]] const in_sync_keeper& in_sync() const noexcept { return in_sync_; }
  [[nodiscard]] const leader_terms& terms() const noexcept { return terms_; }
  [[nodiscard]] const replication_pace& pace() const noexcept { return terms_.pace; }
  [[nodiscard]] epoch leading() const noexcept { return terms_.record.current; }
  /// The partition, for people.
  [[nodiscard]] std::string subject() const;
  /// The stamp that an entry would get now.
  [[nodiscard]] wall_time stamp() const;
  /// The end of the messages that this leader has had for so long, counted from its first call.
  /// It answers only while the stamps are ahead of the clock, and so tell no age; otherwise 0.
  [[nodiscard]] message_offset held_for(milliseconds duration) const;
  /// Index 0: the empty log's. None: the entry is beyond the log, dropped, or unreadable.
  [[nodiscard]] std::optional<log_position> position_at(log_index index) const;

  [[nodiscard]] bool has_begun() const noexcept { return commits_.has_value(); }
  [[nodiscard]] bool is_recovering() const noexcept { return phase_ == phase::recovering; }
  [[nodiscard]] bool is_leading() const noexcept { return phase_ == phase::leading; }
  [[nodiscard]] bool is_stopping() const noexcept { return phase_ == phase::stopping; }
  /// Calls that were taken are still answered.
  [[nodiscard]] bool is_serving() const noexcept { return is_leading() || is_stopping(); }
  [[nodiscard]] bool is_handing_over() const noexcept { return succession_.is_handing_over(); }
  [[nodiscard]] bool has_ended() const noexcept { return phase_ == phase::ended; }
  /// Set while this is an added partition that is not born yet. @pre `has_begun`
  [[nodiscard]] std::optional<partition_parent> awaited_parent() const {
    return state().growth().parent ? std::nullopt
                                   : parent_of(terms_.layout.counts, terms_.partition.number);
  }
  /// Why no new call is taken; none: the leader leads.
  [[nodiscard]] std::optional<failure> refusal() const;

private:
  friend class follower_streams;
  friend class in_sync_keeper;
  friend class record_recovery;
  friend class rollback_pager;
  friend class succession;
  friend struct planted_mistakes; // defined by the simulation alone

  enum class phase : std::uint8_t { recovering, leading, stopping, ended };
  struct waiting {
    own_entry known;
    on_commit then;
  };

  void begin(const recovered_partition& found);
  [[nodiscard]] std::optional<failure> loss_in(const recovered_partition& found) const;
  void write();
  void stored(const result<log_index>& up_to);
  /// The commit index has moved.
  void commit();
  void replay();
  void take_replayed(const entries& piece);
  void apply(const entry& e, const waiting& who);
  void checkpoint();
  void stop_if_idle();
  void step_down_for_another();
  void end(const failure& told, const failure& why);
  void look_at(milliseconds when);
  void look_soon() { look_at(time_.steady() + pace().call_again); }
  void look_at_replicas();
  [[nodiscard]] std::vector<epoch_begin> epochs_of_log() const;

  template <class Event, class... With>
  void tell(Event event, const With&... with) {
    for (auto* const each : observers_)
      (each->*event)(with...);
  }

  leader_terms terms_;
  const limits& bounds_;
  disk_host& disk_;
  record_host& coordinator_;
  leader_host& host_;
  std::function<void()> turn_;
  std::vector<leader_observer*> observers_, batch_observers_;
  event_time time_;
  phase phase_ = phase::recovering;

  std::optional<leader_log> log_;
  std::optional<commit_rule> commits_;
  std::optional<replicated_state> state_;
  std::optional<deliveries> leases_;
  std::deque<waiting> waits_; ///< one for each entry that is not committed
  entries unwritten_;         ///< appended, and not handed to the disk
  bool is_gathering_ = false;
  bool is_checkpointing_ = false;
  std::optional<milliseconds> wakes_at_, looks_at_;

  follower_streams followers_{*this};
  in_sync_keeper in_sync_{*this};
  record_recovery recovery_{*this};
  succession succession_{*this};
  rollback_pager rollbacks_{*this};
};

} // namespace waybill
