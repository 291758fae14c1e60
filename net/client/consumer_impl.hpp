// A consumer's inside: a queue that the loop fills and callers empty, and the settling that callers
// gather and the loop sends.
//
// No message is lost: the node releases a message only for a committed ack, so any failure here
// ends in a redelivery. Queued messages keep their leases while callers take messages, and are
// otherwise given back uncounted. So a slow consumer does not turn unseen messages into dead
// letters. All leases end with their session, and the queue is emptied. Acks for held messages then
// go to the next subscription, which says whether they came too late. A partition's leases also end
// with its leader.
#pragma once

#include "net/client/batch.hpp"
#include "net/client/client.hpp"
#include "net/client/core.hpp"
#include "net/client/credit_pace.hpp"
#include "net/client/link.hpp"
#include "net/client/local_queue.hpp"
#include "net/client/transact.hpp"
#include "net/client/wire_values.hpp"
#include "storage/model/origin.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace waybill {

inline constexpr std::size_t ranges_of_a_call = 10'000; ///< the contract's bound

/// Constructs messages, whose fields are private.
struct consumer_impl {
  static message make(const std::string& topic, std::uint32_t partition, message_offset offset,
                      client_parts::read_message&& content, std::uint32_t attempt,
                      wall_time published);
  static void mark_first(message& m) { m.is_first_delivery_ = true; }
  /// @param log that of the message's own batch
  static void set_origin(message& m, const partition_id& of, const entry_origin& by,
                         const std::shared_ptr<const std::string>& log);
};

struct consumer::impl final : client_parts::link_user, std::enable_shared_from_this<impl> {
  using steady_time = client_parts::steady_time;
  using place = std::pair<std::uint32_t, message_offset>;

  impl(std::shared_ptr<client_parts::core> owner, std::shared_ptr<client_parts::lifeline> line,
       std::string topic_name, std::string group_name, consume_options chosen);
  // NOLINTNEXTLINE(modernize-use-equals-default): that would take on KJ's `noexcept(false)`
  ~impl() noexcept override {}
  /// Blocks until the node has taken the subscription, or the receiver of `begun` has interrupted
  /// it. @throws client_error
  static std::shared_ptr<impl> open(std::shared_ptr<client_parts::core> owner,
                                    std::shared_ptr<client_parts::lifeline> line,
                                    const std::string& topic, const std::string& group,
                                    consume_options options,
                                    const std::function<void(std::shared_ptr<impl>)>& begun = {});

  // ---- callers --------------------------------------------------------------------------------
  std::optional<message> next(milliseconds patience);
  std::optional<message> take(); ///< consumer_take.cpp
  void ack(const message& m);
  void ack_and_wait(const message& m);
  transaction_result ack_and_publish(std::span<const message> inputs,
                                     const std::vector<topic_message>& outputs,
                                     const transaction_options& options);
  void nack(const message& m, const std::string& reason, std::optional<milliseconds> delay);
  void bury(const message& m, const std::string& reason);
  void extend(const message& m, milliseconds lease);
  void give_back(const message& m);
  std::uint64_t flush();
  void close();
  void say(const std::string& line) const { core_->log(line); }
  /// For `consume`. After `interrupt`, `next` returns at once. A message keeps its lease between
  /// `begin_work` and `end_work`. `idle_since`: the start of the silence under a subscription.
  void interrupt();
  [[nodiscard]] bool is_interrupted() const;
  void begin_work(const message& m);
  void end_work(const message& m);
  [[nodiscard]] steady_time idle_since() const;
  [[nodiscard]] bool is_idle(milliseconds span); ///< consumer_idle.cpp
  [[nodiscard]] std::uint64_t history_left() const {
    const std::lock_guard lock{mutex_};
    return history_left_;
  }
  [[nodiscard]] std::uint64_t committed() const; ///< acks that took effect

  // ---- the client's own connection's ------------------------------------------------------------
  void session_up() override;
  void session_down(const failure& why) override;
  void refused(const failure& why) override;

private:
  class receiver;
  /// The connection to the node that leads all of the topic.
  struct way final : client_parts::link_user {
    way(std::weak_ptr<impl> whose, client_parts::link& to, std::string where, std::uint64_t topic)
        : owner{std::move(whose)}, net{to}, address{std::move(where)}, topic_id{topic} {}
    void session_up() override;
    void session_down(const failure& why) override;
    void refused(const failure& why) override;
    std::weak_ptr<impl> owner;
    client_parts::link& net; ///< lives as long as this way is its user
    const std::string address;
    const std::uint64_t topic_id;
  };
  using queued = client_parts::queued_message;
  struct waiter {
    message_offset offset;
    std::shared_ptr<std::promise<result<void>>> answer;
  };
  struct ack_bundle { ///< acks of one partition that go as one call
    std::vector<offset_range> ranges;
    std::map<std::uint64_t, std::uint64_t> rounds; ///< how many acks of each round of `flush`
    std::vector<waiter> waiters;
    std::uint64_t acks = 0;
    std::uint32_t tries = 0;
  };
  enum class settling { nack, bury, extend, give_back };
  struct settle_order { ///< all but acks: sent at once, and not waited for
    settling kind = settling::give_back;
    std::uint32_t partition = 0;
    std::vector<offset_range> ranges;
    std::string reason;
    std::int64_t delay_ms = -1;
    std::uint64_t lease_ms = 0;
    std::uint32_t attempt = 0; ///< of the deliveries that are given back
    std::uint32_t tries = 0;
  };
  /// By partition and attempt; attempt 0: any.
  using order_ranges = std::map<std::pair<std::uint32_t, std::uint32_t>, std::vector<offset_range>>;

  // consumer.cpp: callers
  std::optional<message> pop(steady_time now);
  void add_ack(const message& m, std::shared_ptr<std::promise<result<void>>> answer);
  void order(settle_order o);
  void forget(const message& m);  ///< the caller holds the lock
  void release(const message& m); ///< likewise, but a copy in the queue stays
  void wait_for_acks(std::unique_lock<std::mutex>& lock, steady_time until);
  [[nodiscard]] failure late(const std::string& what) const;

  // consumer_idle.cpp: the loop
  void ask_leaders();
  void leaders_told(steady_time asked, wire::TopicOutcome::Reader outcome);
  void leaders_known(steady_time asked, std::vector<std::uint64_t> epochs,
                     const std::string& missing);

  // consumer_take.cpp
  std::optional<message> await_taken(std::unique_lock<std::mutex>& lock);
  void send_take(std::uint64_t generation);
  void take_answered(wire::TakeOutcome::Reader outcome);
  void take_failed(const client_parts::wire_failure& how);
  void stop_awaiting(); ///< the caller holds the lock

  // consumer_transact.cpp
  void transaction_ended(std::span<const message> inputs,
                         const client_parts::transaction_acks& acks, transaction_state state);
  [[nodiscard]] result<client_parts::transaction_acks::route> transaction_route(); ///< the loop

  // consumer_ways.cpp: the loop
  void join(client_parts::link& net);
  [[nodiscard]] client_parts::link* over() const;
  void begin_session();
  void find_way();
  [[nodiscard]] bool go_to_leader(wire::LeadersOutcome::Reader found);
  void way_up(const way& w);
  void way_down(const way& w);
  void leave_way();

  // consumer_subscription.cpp: the loop
  void subscribe_now();
  template <class Request>
  void send_subscription(Request request, client_parts::link& net);
  void group_created(const std::vector<std::uint32_t>& partitions);
  void subscribe_later();
  void subscribed(wire::SubscribeOutcome::Reader outcome);
  void subscription_refused(const failure& why, bool retry);
  [[nodiscard]] bool may_be_own_shadow(const failure& why) const;
  void subscription_gone();
  void delivered(std::uint64_t generation, capnp::List<wire::Chunk>::Reader chunks);
  void take_chunk(wire::Chunk::Reader chunk, std::vector<queued>& into);
  void enqueue(std::vector<queued> fresh);
  void ended(std::uint64_t generation, const client_parts::wire_failure& why);
  void leases_ended(std::uint64_t generation, std::uint32_t partition);
  void subscribe_anew();
  void end_for_good(const failure& why);
  void end_subscription(const std::shared_ptr<std::promise<void>>& gone);
  void finish();

  // consumer_settling.cpp: the loop
  void send_acks();
  std::optional<std::pair<std::uint32_t, ack_bundle>> take_bundle();
  void send_bundle(std::uint32_t partition, ack_bundle bundle);
  void ack_answered(std::uint32_t partition, ack_bundle& bundle,
                    wire::SettleOutcome::Reader outcome);
  void forget_settled(std::uint32_t partition, const std::vector<offset_range>& acked,
                      const std::vector<offset_range>& lost);
  void note_committed(std::uint32_t partition, const std::vector<offset_range>& acked,
                      const std::vector<offset_range>& lost);
  void ack_again(std::uint32_t partition, ack_bundle bundle, bool is_counted);
  void settle_acks(ack_bundle& bundle, const std::vector<offset_range>& lost, const failure& why);
  void send_order(settle_order o);
  void order_failed(settle_order o, const failure& why, bool retry);
  void renewed(const settle_order& o, steady_time sent, const std::vector<offset_range>& lost);
  void keep_leases();
  void send_orders(order_ranges& all, settling kind);
  static void add_delivery(order_ranges& to, const message& m);
  void tick();

  // consumer_credit.cpp
  void ran_dry(steady_time now);
  void tell_credit();
  void send_credit();
  void look_at_pace(steady_time now);

  const std::shared_ptr<client_parts::core> core_;
  std::shared_ptr<client_parts::lifeline> line_;
  const std::string topic_;
  const std::string group_;
  const consume_options options_;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  client_parts::local_queue queue_;
  std::map<place, steady_time> worked_on_;
  client_parts::credit_pace pace_;
  bool is_telling_credit_ = false; ///< a call is due, or under way
  std::uint32_t told_credit_ = 0;
  /// Bytes of each message that callers have taken and not settled.
  std::map<place, std::size_t> in_hand_;
  std::uint64_t in_hand_bytes_ = 0;
  std::uint64_t taken_ = 0; ///< since `pace_` was last asked
  steady_time popped_at_{};
  std::optional<steady_time> dry_since_;                 ///< a caller waits, and nothing has come
  std::map<std::uint32_t, std::deque<ack_bundle>> acks_; ///< to be sent, by partition
  bool acks_posted_ = false;
  std::uint64_t round_ = 0;
  std::map<std::uint64_t, std::uint64_t> unsettled_; ///< acks without an answer, by round
  std::uint64_t committed_ = 0;
  std::uint64_t lost_ = 0;
  std::uint32_t takers_ = 0;   ///< callers within `next`
  steady_time last_taken_{};   ///< when `next` was last called
  steady_time last_message_{}; ///< when `next` last had a message
  std::optional<steady_time> subscribed_at_;
  steady_time gone_at_{};                  ///< since when there is no subscription
  failure gone_why_{ec::none, {}};         ///< why, if known
  std::optional<steady_time> alone_since_; ///< no node at all is there
  bool is_given_up_ = false;               ///< the caller was told so, and waits for nothing more
  struct {                                 ///< the partitions' leaders, as `is_idle` knows them
    bool is_asking = false;
    steady_time asked{};                 ///< the last question that was answered
    std::optional<steady_time> complete; ///< since then all leaders are there, unchanged
    std::optional<steady_time> lacking;  ///< since then a leader is missing
    std::string missing;                 ///< which leader, and why
    std::vector<std::uint64_t> epochs;   ///< of the leaders
  } leaders_;
  struct {                          ///< the calls of `Subscription.take`, one at a time
    std::uint64_t asked = 0;        ///< the number of the last call
    std::uint64_t found_none = 0;   ///< the last call that found no message
    std::uint64_t refused = 0;      ///< the last call that was refused for good
    bool is_asking = false;         ///< the last call has no answer yet
    bool awaits_message = false;    ///< the last call may still bring a message
    steady_time again_at{};         ///< after a refusal that may pass
    std::optional<failure> refusal; ///< of the last call that has its answer
  } takes_;
  std::uint64_t generation_ = 0; ///< of subscriptions
  milliseconds lease_{0};
  std::uint64_t history_left_ = 0;
  bool is_interrupted_ = false;
  bool is_closed_ = false;
  bool is_ready_ = false;
  std::optional<failure> last_refusal_; ///< of a subscription
  std::optional<failure> final_;

  // The loop's.
  static constexpr milliseconds pause_first = client_parts::look_again;
  std::shared_ptr<way> to_leader_; ///< none: over the client's own connection
  std::optional<wire::Subscription::Client> subscription_;
  call_stream::remote streamed_;    ///< the same subscription
  std::uint32_t partitions_ = 0;    ///< of the topic
  bool is_asking_ = false;          ///< `subscribe` is not answered yet
  std::vector<settle_order> early_; ///< orders for messages delivered before that answer
  std::uint64_t session_ = 0;
  std::uint64_t asked_ = 0;
  std::multimap<std::uint32_t, steady_time> acking_; ///< calls by partition, and since when
  bool acks_stall_ = false; ///< this session's connection is gone, but the link has not said so yet
  std::optional<steady_time> acks_at_;
  std::optional<steady_time> acks_late_at_; ///< from then on, unanswered acks hold up no other acks
  std::optional<steady_time> subscribe_at_;
  std::optional<steady_time> keep_at_;
  std::optional<steady_time> looks_at_pace_at_;
  milliseconds pause_ = pause_first;
  bool told_excess_ = false;
  bool told_lost_ = false;
  bool is_finished_ = false;
  std::unique_ptr<client_parts::waker> waker_;
};

} // namespace waybill
