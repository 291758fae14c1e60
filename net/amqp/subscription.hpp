// One consumer session of a channel: a consumer, or the way by which `basic.get` takes messages of
// a queue. It sets the credit, gathers settlements, and extends the leases. On the loop.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "net/amqp/message_source.hpp"

namespace waybill::amqp {

struct subscription_terms {
  queue_ptr queue;
  std::string tag{}; ///< empty: for `basic.get`
  bool no_ack = false, exclusive = false;
  bool with_place = false; ///< deliveries say where their message stood first, for an inbox
  std::string filter{};    ///< empty: the group's
  std::int32_t priority = 0;
};

/// A message that the subscription holds.
struct held_delivery {
  std::uint32_t partition = 0;
  chunk::message what;
  bool has_key = false;
};

class subscription final : private frontend::subscription_listener {
public:
  /// @param news outlives this, and gets its number whenever a `flush` may have work to do
  subscription(channel_scope& scope, std::set<subscription_id>& news, subscription_terms terms);
  subscription(const subscription&) = delete;
  subscription& operator=(const subscription&) = delete;

  [[nodiscard]] const subscription_terms& terms() const { return terms_; }
  [[nodiscard]] subscription_id number() const { return id_; }
  [[nodiscard]] topic_id topic() const { return topic_; }
  /// @param prefetch 0: as many as the node allows
  [[nodiscard]] task<verdict> open(std::uint32_t prefetch);
  [[nodiscard]] bool is_open() const { return source_ && source_->is_open(); }
  /// The node has ended the session: why, once.
  [[nodiscard]] std::optional<failure> take_end() { return std::exchange(ended_, std::nullopt); }

  // ---- Messages
  [[nodiscard]] bool has_waiting() const { return source_ && !source_->buffer().empty(); }
  /// Hands the first waiting message to `write`; it is out with the client from then on.
  void pop(const std::function<void(const held_delivery&, const message_view&)>& write);
  /// @pre within `write` of `pop`, with its arguments
  [[nodiscard]] message_place place_of(const held_delivery& which,
                                       const message_view& stored) const;
  /// Asks the leaders for one message; it is waiting by the time of a `taken_message` that has one.
  [[nodiscard]] pending<result<taken_message>> take();
  /// Gives back what is waiting, uncounted.
  void give_back_waiting();
  /// Messages that are out with the client.
  [[nodiscard]] std::uint64_t out() const { return out_; }
  /// Acks, and what is given back, leave together at the next `flush`. For `settle_kind::hold`,
  /// nothing is sent: a transaction has acknowledged the message.
  void settle(const held_delivery& which, settle_kind how, std::string_view reason = {});
  /// @pre `is_open`
  void hold(std::uint32_t partition, const std::vector<offset_range>& messages,
            const transaction_id& id, const frontend::callback<result<settle_outcome>>& then);

  // ---- Credit. The channel can wait for each call that changes a group.
  void set_prefetch(std::uint32_t prefetch);
  /// The consumer's own bound, without the channel's shared one; 0: none.
  std::uint32_t own_prefetch = 0;
  /// Nothing more comes; what comes all the same is given back.
  void pause();
  /// The leaders send nothing more; what they have sent still goes to the client.
  void end_credit();
  /// The consumer stays, with credit for one message. Further ones that wait are given back.
  void throttle();
  void end_throttle();
  /// Frees the memory of what waits, by giving it back. One message stays leased without its bytes:
  /// it uses up a credit of one, so the consumer still counts and gets nothing.
  void suspend();
  /// Nothing is under way any more that could overtake what was given back.
  [[nodiscard]] bool may_resume() const { return leaders_awaited_.expired(); }
  void resume();
  [[nodiscard]] bool is_suspended() const { return is_suspended_; }
  /// Bytes that may come beyond what the client has. So a client that never reads costs no more.
  [[nodiscard]] std::uint64_t window_bytes() const;
  [[nodiscard]] bool is_paused() const { return is_paused_; }
  /// All that `flush` would send is acks, and no delivery waits for them.
  [[nodiscard]] bool may_defer_acks() const;
  void flush();
  void tick(milliseconds now);
  void close(leaving how);

private:
  struct credit {
    std::uint32_t messages = 0; ///< 0: the session is paused
    std::uint64_t bytes = 0;
  };
  void delivered(std::size_t new_chunks) override;
  void leases_ended(std::uint32_t partition) override;
  void ended(const failure& why) override;

  [[nodiscard]] pending<result<subscription_info>> subscribe();
  [[nodiscard]] std::string consumer_name() const;
  /// Counts a call for the channel, until the result is called with its outcome.
  [[nodiscard]] frontend::callback<result<void>>
  counted_call(open_calls channel_scope::*among = &channel_scope::unanswered);
  [[nodiscard]] credit wanted() const;
  void grant(credit next);
  void send(std::uint32_t partition, settle_request request);
  void extend_leases(const frontend::callback<result<settle_outcome>>& then);
  void note_news();
  void await_leaders();

  channel_scope& scope_;
  std::set<subscription_id>& news_;
  bridge& bridge_;
  const subscription_terms terms_;
  const subscription_id id_;
  topic_id topic_;
  std::unique_ptr<message_source> source_; ///< null before `open`
  std::optional<failure> ended_;
  std::map<std::pair<std::uint32_t, settle_kind>, offset_set> gathered_; ///< by partition
  std::set<std::uint32_t> partitions_;                                   ///< that may have leases
  std::optional<std::pair<std::uint32_t, message_offset>> placeholder_;  ///< of `suspend`
  std::weak_ptr<bool> leaders_awaited_;
  bool is_suspended_ = false;
  std::uint64_t out_ = 0, out_bytes_ = 0;
  message_load acked_;         ///< the acks among `gathered_`
  bool has_acked_key_ = false; ///< in an ordered group, the key's next message waits for that ack
  std::uint32_t prefetch_ = 0;
  std::uint32_t quiet_ticks_ = 0; ///< without a delivery, while it holds messages and has room
  credit granted_;
  bool is_paused_ = false, wants_credit_ = true, is_taking_ = false, is_throttled_ = false;
  milliseconds lease_{}, extends_at_{};
};

} // namespace waybill::amqp
