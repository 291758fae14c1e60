// A producer's inside. Two halves: callers fill batches under a lock; the loop numbers, sends,
// repeats and settles them.
//
// Why no message is doubled or lost:
// - A batch gets its number at its first send and keeps number and bytes for ever. The node takes a
//   number once, and only after the one named as `previous`. So a batch sent again, late, twice or
//   over another connection is taken at most once, and in order.
// - `previous` is not part of a batch's identity: it names the partition's last batch when this
//   batch is taken. Each opening tells it anew (`last`), and each confirm raises it.
// - A batch that is given up may be in the log, or still under way. So the producer is opened again
//   in that partition before it sends more. `last` says whether the batch was taken, and the next
//   batch names that number. If the old batch is taken after that answer, the next batch is refused
//   as `out_of_order`, and the opening is repeated. If the old batch arrives after the next, its
//   number is too low to be taken as new. That number is never given to another batch.
// - Only the first opening asks to take over; later openings ask to go on. A producer whose name
//   was opened elsewhere since must end, not win the name back.
// - A node that has forgotten the producer cannot recognise a repeat. Batches that the node may
//   have taken are handed back as `too_old_to_know`, and never sent as new.
//
// Ways. Every node takes batches for every partition, so each partition begins on the client's own
// connection. A confirm says when another node leads the partition. The producer then finds that
// node, connects, and opens itself there for that partition alone. The partition keeps its old way
// until the opening is answered. Then all unconfirmed batches go again over the new way: an
// ordinary repeat, whichever copy arrives first. When a way is lost, its partitions go on over the
// client's connection.
//
// Decisions about prepared messages have no numbers: the node treats a repeat like the first.
#pragma once

#include "net/client/batch.hpp"
#include "net/client/client.hpp"
#include "net/client/core.hpp"
#include "net/client/kept_messages.hpp"
#include "net/client/link.hpp"
#include "net/client/waiting.hpp"
#include "storage/model/backoff.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

namespace waybill {

struct producer::impl final : std::enable_shared_from_this<impl> {
  using batch_handle = std::shared_ptr<client_parts::outgoing_batch>;
  using steady_time = client_parts::steady_time;
  enum class haste { may_linger, no_lingering };

  impl(std::shared_ptr<client_parts::core> owner, std::shared_ptr<client_parts::lifeline> line,
       std::string topic_name, producer_options chosen);
  /// Blocks until the node has opened the producer. @throws client_error
  static std::shared_ptr<impl> open(std::shared_ptr<client_parts::core> owner,
                                    std::shared_ptr<client_parts::lifeline> line,
                                    const std::string& topic, producer_options options);

  // ---- callers --------------------------------------------------------------------------------
  /// @param name if given, the message is prepared, and the name is moved from
  void submit(outgoing_message&& m, client_parts::message_done&& done, haste how,
              transaction_name* name = nullptr);
  std::future<receipt> submit(outgoing_message m, haste how, transaction_name* name = nullptr);
  /// Gets the message too, if it was kept.
  using decision_done = std::function<void(result<void>, std::optional<outgoing_message>)>;
  void decide(const receipt& prepared, transaction_outcome outcome, decision_done done);
  std::future<void> decide(const receipt& prepared, transaction_outcome outcome);
  void must_not_block(const char* call) const { core_->must_not_be_on_loop(call); }
  void submit_numbered(std::uint32_t partition, batch_number number,
                       std::vector<outgoing_message> messages, client_parts::batch_done done);
  void flush();
  enum class left_behind { handed_back, nobody_asks };
  std::vector<leftover> close(milliseconds patience, left_behind what);
  [[nodiscard]] std::vector<last_batch> last_batches() const { return first_last_; }
  [[nodiscard]] std::vector<std::uint64_t> known_since() const { return first_since_; }
  [[nodiscard]] std::uint64_t first_topic_id() const { return first_topic_id_; }
  [[nodiscard]] key_partitioner partitioner() const { return partitioner_; }
  [[nodiscard]] std::uint32_t first_partitions() const { return first_count_; }
  [[nodiscard]] std::uint32_t pinned_partitions() const { return pinned_count_; }
  [[nodiscard]] std::uint32_t partitions() const {
    return static_cast<std::uint32_t>(first_last_.size());
  }

private:
  /// A connection that this producer uses.
  struct way final : client_parts::link_user {
    way(std::weak_ptr<impl> whose, client_parts::link& over)
        : owner{std::move(whose)}, net{&over} {}
    void session_up() override;
    void session_down(const failure& why) override;
    void refused(const failure& why) override;
    [[nodiscard]] bool is_waiting() const override { return calls > 0 || decision_calls > 0; }
    [[nodiscard]] bool is_up() const { return net && net->is_up(); }
    void heard() const {
      if (net)
        net->heard();
    }
    std::weak_ptr<impl> owner;
    client_parts::link* net; ///< null: the way was given up
    std::size_t calls = 0;   ///< batches without an answer
    std::size_t decision_calls = 0;
    std::string address{}; ///< of a single node
  };
  using way_handle = std::shared_ptr<way>;

  /// Paces openings: one at a time, with a pause after a failure.
  struct opening_turn {
    std::uint64_t under_way = 0; ///< 0: none
    steady_time next{};          ///< not before
    milliseconds pause = client_parts::look_again;
    static constexpr backoff pauses{client_parts::look_again, milliseconds{2'000}};
    [[nodiscard]] bool may_begin(steady_time now) const { return under_way == 0 && next <= now; }
    void failed(steady_time now, const failure& why) {
      under_way = 0;
      next = now + pause;
      if (!client_parts::is_searching(why))
        pause = pauses.after(pause);
    }
  };

  struct lane { ///< one partition's
    // Under the lock.
    batch_handle open;                ///< being filled
    bool is_filling = false;          ///< the lane is in `filling_`
    bool in_a_hurry = false;          ///< a caller waits for `open`
    bool is_blocked = false;          ///< `queue` holds as many batches as may be under way
    bool has_no_leader = false;       ///< as far as is known
    std::deque<batch_handle> sealed;  ///< to be taken over by the loop, in order
    std::size_t sealed_messages = 0;  ///< of the last batch; the next is likely to hold as many
    std::size_t waiting_messages = 0; ///< not confirmed yet, those of `open` included
    batch_number given_last;          ///< the highest number that the caller gave
    std::uint32_t routed_by = 0;      ///< the partition count of all its batches
    // The loop's.
    std::deque<batch_handle> queue; ///< unconfirmed, in order
    std::size_t next = 0;           ///< queue[0 .. next) are under way in this opening
    batch_number last;              ///< the highest number ever given to a batch here
    batch_number known;             ///< the highest that the node has taken, as far as we know
    batch_number confirmed;
    steady_time retry_at{}; ///< nothing is sent before
    /// Why the partition is out of service. Nothing is sent then: the node's last batch is not
    /// known.
    std::optional<failure> out_of_service;
    way_handle over; ///< the way on which the producer is open for this lane
    std::optional<wire::Producer::Client> holder; ///< the opening on `over`; none: not open
    call_stream::remote streamed;                 ///< the same opening
    way_handle to_leader;                         ///< the way to the leader, as far as is known
    bool is_elsewhere = false;                    ///< the last confirm said that another node leads
    opening_turn opening;
    /// This producer opened the lane before, so it goes on and takes nothing over.
    bool was_open = false;
    batch_number earlier;    ///< the node's highest number at the lane's first opening
    std::uint64_t since = 0; ///< as the latest opening has told it
  };
  /// One send of a batch, until its answer.
  struct sent_batch {
    std::shared_ptr<impl> by;
    batch_handle batch;
    std::uint64_t send_id = 0;
    way_handle over;
    std::shared_ptr<std::uint64_t> load; ///< of that way's link, which counts `bytes`
    std::size_t bytes = 0;
    wire::Producer::Client holder;
  };

  /// A request to open the producer.
  struct opening {
    way_handle over;
    bool take_over = false;
    bool was_forgotten = false; ///< the node said that it forgot the producer
    /// Each lane's confirmed number at the time of asking. Empty: the first opening, of all
    /// partitions.
    std::map<std::uint32_t, batch_number> lanes{};
    std::uint64_t id = 0;
    std::shared_ptr<call_stream> calls{}; ///< of the session that was asked
  };
  struct pending_decision {
    receipt prepared;
    transaction_outcome outcome;
    decision_done done;
    steady_time deadline;
    std::uint64_t round; ///< of `flush`
  };
  using decision_list = std::vector<pending_decision>;
  struct decision_lane {                         ///< one partition's, while it has decisions
    std::deque<pending_decision> waiting;        ///< by deadline
    std::map<std::uint64_t, decision_list> sent; ///< by call
    steady_time retry_at{};                      ///< nothing is sent before
    std::optional<failure> trouble;              ///< of the last call
  };
  enum class remnants { go, stay };
  enum class numbering { undecided, ours, callers };

  // producer.cpp: callers, under the lock
  std::optional<failure> objection(const outgoing_message& m, std::size_t bytes) const;
  std::optional<failure> admit(std::unique_lock<std::mutex>& lock, const outgoing_message& m,
                               std::size_t bytes, const transaction_name* name);
  std::optional<failure> numbered_objection(std::uint32_t partition, batch_number number,
                                            const std::vector<outgoing_message>& messages,
                                            std::size_t& bytes, std::size_t& words) const;
  [[nodiscard]] std::size_t parked_messages() const;
  std::optional<failure> wait_for_room(std::unique_lock<std::mutex>& lock, std::size_t bytes,
                                       std::size_t messages);
  std::optional<failure> closed_failure() const;
  std::uint32_t choose_partition(const outgoing_message& m);
  void next_keyless();
  void set_leaderless(std::uint32_t partition, bool so);
  batch_handle start_batch(std::uint32_t partition);
  void keep_spare(std::vector<client_parts::pending_message> list);
  void put(const batch_handle& b, outgoing_message&& m, client_parts::message_done&& done,
           std::size_t bytes, std::size_t words);
  void seal(std::uint32_t partition);
  void seal_all(remnants small);
  void touch(std::uint32_t partition);
  void refuse(outgoing_message m, client_parts::message_done done, failure why);

  // producer_lanes.cpp: the loop
  void pump();
  void pump_soon();
  steady_time collect(steady_time now);
  /// When the open batch is sealed at the latest. Under the lock.
  [[nodiscard]] steady_time due_of(const lane& l) const;
  void collect_lane(lane& l, std::uint32_t partition, steady_time now, steady_time& wake);
  void expire(std::uint32_t partition, steady_time now);
  void send_all(steady_time now);
  void send(lane& l, std::size_t at, steady_time now);
  void call_ended(const sent_batch& sent, wire::PublishOutcome::Reader outcome,
                  const kj::Exception* failure);
  void number(lane& l, std::size_t at);
  void answered(const batch_handle& b, std::uint64_t send_id, wire::PublishOutcome::Reader outcome);
  void turned_down(const batch_handle& b, const failure& why, bool retry);
  void leave_node(lane& l, const way_handle& over, const failure& why);
  void rewind(lane& l, std::size_t from, steady_time when);
  void confirm(const batch_handle& b, wire::PublishOutcome::Ok::Reader ok);
  void retry_or_give_up(lane& l, const batch_handle& b, steady_time when);
  void give_up(lane& l, const batch_handle& b, failure why);
  void settle_late(const batch_handle& b, failure why);
  void settle_all_late(const client_parts::waiting_partitions& reasons);
  void compress(client_parts::outgoing_batch& b);
  static std::optional<std::size_t> place_of(const lane& l, const batch_handle& b);
  [[nodiscard]] failure expired_failure(const client_parts::outgoing_batch& b) const;
  [[nodiscard]] steady_time next_wake(steady_time linger_due, steady_time now) const;

  // producer_growth.cpp
  [[nodiscard]] std::uint32_t lane_of_key(std::string_view key) const;
  void add_lanes(std::uint32_t count);
  void pin_count(wire::OpenProducerOutcome::Ok::Reader ok);
  void follow_growth(const batch_handle& refused, const failure& why);
  void reroute(std::uint32_t partition);
  void divide(client_parts::outgoing_batch& whole);

  // producer_decisions.cpp: the loop
  [[nodiscard]] std::optional<failure> decision_objection(const receipt& prepared) const;
  void collect_decisions();
  void pump_all_decisions();
  void pump_decisions(std::uint32_t partition);
  void expire_decisions(std::uint32_t partition, steady_time now);
  [[nodiscard]] bool send_decisions(std::uint32_t partition, steady_time now);
  void call_decide(std::uint32_t partition, const way_handle& over, steady_time now);
  [[nodiscard]] decision_list take_sent(std::uint32_t partition, std::uint64_t call);
  void decisions_answered(decision_list sent, const way_handle& over,
                          wire::DecideOutcome::Reader outcome);
  void decisions_failed(decision_list sent, const failure& why);
  void settle_decisions(decision_list some, const result<void>& outcome);
  void end_decisions(const failure& why);

  // producer_ways.cpp: the loop
  void join(client_parts::link& net);
  void way_up(const way& w);
  void way_down(const way& w, const failure& why);
  void way_refused(const way& w, const failure& why);
  void leave(const way& w);
  void leave_all();
  void close(lane& l);
  void reopen(lane& l);
  void told_elsewhere(lane& l);
  [[nodiscard]] way_handle any_way() const;
  [[nodiscard]] way_handle way_for(const lane& l) const;
  void look_for_leader(lane& l);
  [[nodiscard]] way_handle next_way();
  void find_leaders();
  void found_leaders(wire::LeadersOutcome::Ok::Reader ok);
  [[nodiscard]] way_handle way_to(wire::LeadingNode::Reader node);

  // producer_opening.cpp: the loop
  void open_lanes(steady_time now);
  [[nodiscard]] bool is_too_late(std::uint32_t partition);
  void ask_to_open(opening what);
  void send_opening(const std::shared_ptr<const opening>& asked);
  [[nodiscard]] bool is_awaited(const opening& asked) const;
  void opened(const opening& asked, wire::OpenProducerOutcome::Reader outcome);
  void open_again(const opening& asked);
  void first_opened(const opening& asked, wire::OpenProducerOutcome::Ok::Reader ok);
  void not_open_at_first(std::uint32_t partition, const failure& why);
  void lanes_opened(const opening& asked, wire::OpenProducerOutcome::Ok::Reader ok);
  void not_opened(lane& l, const failure& why);
  void take_out_of_service(std::uint32_t partition, const failure& why);
  void resume_lane(std::uint32_t partition, batch_number told, batch_number confirmed,
                   bool was_forgotten);
  void open_refused(const opening& asked, const failure& why, bool retry);
  void fail_all(const failure& why);
  /// Under the lock: takes no more batches. @returns the failure of all the others
  failure stop_taking();
  void tell_given_up(std::size_t messages, const failure& why);
  std::vector<batch_handle> take_everything();
  void finish(std::vector<leftover>& into, left_behind what);
  template <class Callback>
  void guarded(const Callback& callback) const {
    try {
      callback();
    } catch (const std::exception& e) {
      core_->log(std::string{"a callback of the program threw: "} + e.what());
    } catch (...) {
      core_->log("a callback of the program threw");
    }
  }
  void release(const client_parts::outgoing_batch& b);
  void count_out(const client_parts::outgoing_batch& b);
  void settle_failed(const batch_handle& b, failure why, bool is_alarm);

  const std::shared_ptr<client_parts::core> core_;
  std::shared_ptr<client_parts::lifeline> line_;
  const std::string topic_;
  const wire::Naming naming_;
  producer_options options_;
  const std::uint64_t instance_;
  client_parts::kept_messages kept_{options_.waiting_bytes_max};

  std::mutex numbered_; ///< of `submit_numbered`; taken before `mutex_`
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<lane> lanes_;           ///< only the answer to an opening adds some
  std::vector<std::uint32_t> counts_; ///< that `lanes_` has had
  std::uint32_t first_count_ = 0;     ///< the topic's
  std::vector<last_batch> first_last_;
  std::vector<std::uint64_t> first_since_;
  std::uint64_t first_topic_id_ = 0;
  key_partitioner partitioner_ = key_partitioner::fnv1a;
  std::vector<std::uint32_t> touched_; ///< lanes with something new for the loop
  std::vector<std::uint32_t> filling_; ///< lanes that may have an open batch
  std::vector<std::vector<client_parts::pending_message>> spare_lists_; ///< empty, with capacity
  bool pump_posted_ = false;
  std::uint32_t pinned_count_ = 0; ///< 0: numbered batches might go to other partitions than before
  steady_time pumps_by_ = steady_time::max(); ///< the loop looks by then, without being woken
  numbering numbering_ = numbering::undecided;
  std::uint32_t keyless_ = 0; ///< the partition whose turn it is
  std::size_t waiting_bytes_ = 0;
  std::size_t waiting_messages_ = 0;
  std::uint64_t round_ = 0;
  std::map<std::uint64_t, std::size_t> unsettled_; ///< batches and decisions, by round
  decision_list new_decisions_;                    ///< to be taken over by the loop
  std::size_t waiting_decisions_ = 0;              ///< not settled yet
  bool takes_decisions_ = true; ///< also while closing: a confirm's callback may decide
  bool is_closing_ = false;
  std::optional<failure> final_; ///< nothing can be sent any more
  client_parts::node_limits limits_;
  bool is_ready_ = false;               ///< the first opening is done
  std::optional<failure> last_refusal_; ///< of an opening

  // The loop's.
  /// Batches that timed out and left their lanes, while the node is asked why.
  std::deque<std::pair<batch_handle, failure>> late_;
  bool is_asking_why_ = false;
  std::set<std::uint32_t> active_;
  std::set<std::uint32_t> leaderless_; ///< lanes with `has_no_leader`; changed under the lock
  std::uint32_t send_from_ = 0;
  bool pump_scheduled_ = false;
  bool has_made_room_ = false; ///< senders have not been told yet
  steady_time pump_rests_until_{};
  bool is_finished_ = false;
  std::uint64_t sends_ = 0;
  std::uint64_t given_up_ = 0; ///< messages
  std::uint64_t openings_ = 0;
  opening_turn first_opening_;               ///< of all partitions
  way_handle home_;                          ///< the client's own connection
  std::map<std::string, way_handle> direct_; ///< ways to single nodes, by name
  std::uint64_t topic_id_ = 0;               ///< 0: not known yet
  std::size_t finds_ = 0;                    ///< how often a node was asked for the leaders
  bool is_finding_ = false;                  ///< at this moment
  steady_time find_at_{};                    ///< not before
  milliseconds find_pause_{0};
  std::map<std::uint32_t, decision_lane> decision_lanes_;
  std::optional<std::uint64_t> confirming_round_; ///< of the batch whose callbacks are running
  std::unique_ptr<client_parts::waker> waker_;
  std::unique_ptr<client_parts::waker> decision_waker_;
  std::optional<batch_compressor> compressor_; ///< made for the first batch that needs it
};

} // namespace waybill
