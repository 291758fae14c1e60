// The two kinds of source. That in memory does what a leader and a session do for the other.
#include "net/amqp/message_source.hpp"

namespace waybill::amqp {

namespace {

using frontend::callback;
using frontend::delivery_buffer;

class session_source final : public message_source {
public:
  explicit session_source(std::unique_ptr<frontend::subscription> session)
      : session_{std::move(session)} {}

private:
  [[nodiscard]] bool is_open() const override { return session_->is_open(); }
  [[nodiscard]] delivery_buffer& buffer() override { return session_->buffer(); }
  void pop(const delivery_buffer::message_writer& write) override { session_->pop(write); }
  void settle(std::uint32_t partition, settle_request request,
              callback<result<settle_outcome>> then) override {
    session_->settle(partition, std::move(request), std::move(then));
  }
  void set_credit(std::uint32_t messages, std::uint64_t bytes, done_callback then) override {
    session_->set_credit(messages, bytes, std::move(then));
  }
  void pause(done_callback then) override { session_->pause(std::move(then)); }
  void take(callback<result<taken_message>> then) override { session_->take(std::move(then)); }
  void close(leaving how, done_callback then) override { session_->close(how, std::move(then)); }

  const std::unique_ptr<frontend::subscription> session_;
};

class memory_source final : public message_source {
public:
  memory_source(client_scope& client, queue_ptr record, frontend::subscription_listener& listener)
      : client_{client}, loop_{client.all.on()}, record_{std::move(record)}, listener_{listener},
        buffer_{client.deliveries}, granted_at_{client.user().reviews()} {}
  ~memory_source() override {
    *alive_ = nullptr;
    leave();
  }
  memory_source(const memory_source&) = delete;
  memory_source& operator=(const memory_source&) = delete;

  /// The caller has checked the grant.
  void open(const subscribe_call& request, callback<result<subscription_info>> then) {
    const auto joined = join(request);
    loop_.later([alive = alive_, joined, then = std::move(then)] {
      if (!*alive)
        return;
      if (!joined)
        return then(joined.error());
      then(subscription_info{nominal_lease, 1, {}});
      (*alive)->is_announced_ = true;
      (*alive)->take_news();
    });
  }

private:
  /// No lease ever ends here.
  static constexpr milliseconds nominal_lease{60'000};

  [[nodiscard]] result<void> join(const subscribe_call& request) {
    if (!request.settings.filter.empty())
      return failure{ec::bad_argument,
                     named(*record_) + " is exclusive and has no filter: consume it without one"};
    auto& all = client_.all.queues.memory();
    queue_ = record_->is_declared() ? all.find(*record_) : all.open(record_);
    if (!queue_)
      return failure{ec::unknown_topic, "no " + named(*record_)};
    memory_queue_state::consumer_options options{{}, request.settings.priority, request.is_sole};
    if (!request.is_paused)
      options.allowed = {request.credit_messages, request.credit_bytes};
    const auto joined = queue_->join(options, [&on = loop_, alive = alive_] {
      const auto work = [alive] {
        if (*alive)
          (*alive)->take_news();
      };
      if (on.is_current())
        on.later(work);
      else
        on.post(work);
    });
    if (!joined) {
      queue_ = nullptr;
      return joined.error();
    }
    number_ = *joined;
    return {};
  }

  void leave() {
    buffer_.clear();
    if (const auto left = std::exchange(queue_, nullptr)) {
      left->leave(number_);
      if (!record_->is_declared())
        client_.all.queues.memory().close(*record_);
    }
  }

  void end(const failure& why) {
    leave();
    listener_.ended(why);
  }

  [[nodiscard]] bool has_grant() {
    const auto& user = client_.user();
    return std::exchange(granted_at_, user.reviews()) == user.reviews() ||
           user.may(need{need::kind::consume, record_->topic, record_->group});
  }

  void take_news() {
    if (!queue_ || !is_announced_)
      return;
    if (!has_grant())
      return end({ec::not_allowed, "this user may not consume " + named(*record_) + " any more"});
    auto news = queue_->take_news(number_);
    if (news.is_closed)
      return end({ec::unknown_topic, named(*record_) + " was deleted"});
    for (auto& each : news.deliveries) {
      const chunk::message message{each.offset, 0, 1, static_cast<std::uint32_t>(each.batch.size()),
                                   each.is_first};
      buffer_.push({0, std::move(each.batch), {}, {message}, topic_id{record_->id.value}});
    }
    if (!news.deliveries.empty())
      listener_.delivered(news.deliveries.size());
  }

  /// What was delivered before comes before the answer, as from a leader.
  template <class T>
  void answer(callback<result<T>> then, result<T> outcome) {
    if (then)
      loop_.later([alive = alive_, then = std::move(then), outcome = std::move(outcome)] {
        if (*alive)
          (*alive)->take_news();
        then(outcome);
      });
  }
  [[nodiscard]] failure over() const { return {ec::unknown_topic, "no " + named(*record_)}; }

  [[nodiscard]] bool is_open() const override { return queue_ != nullptr; }
  [[nodiscard]] delivery_buffer& buffer() override { return buffer_; }

  void pop(const delivery_buffer::message_writer& write) override {
    client_.user().charge_delivered(buffer_.entries().front().what.batch.size());
    buffer_.pop(write);
  }

  void settle(std::uint32_t /*partition*/, settle_request request,
              callback<result<settle_outcome>> then) override {
    using settlement = memory_queue_state::settlement;
    if (!queue_)
      return answer<settle_outcome>(std::move(then), over());
    if (request.kind != settle_kind::extend)
      queue_->settle(number_, request.ranges,
                     request.kind == settle_kind::ack    ? settlement::ack
                     : request.kind == settle_kind::bury ? settlement::reject
                                                         : settlement::requeue);
    answer<settle_outcome>(std::move(then), settle_outcome{});
  }

  void set_credit(std::uint32_t messages, std::uint64_t bytes, done_callback then) override {
    if (queue_)
      queue_->set_credit(number_, {messages, bytes});
    answer<void>(std::move(then), {});
  }
  void pause(done_callback then) override { set_credit(0, 0, std::move(then)); }

  void take(callback<result<taken_message>> then) override {
    if (!queue_)
      return answer<taken_message>(std::move(then), over());
    answer<taken_message>(std::move(then), queue_->take(number_));
  }

  void close(leaving /*how*/, done_callback then) override {
    leave();
    answer<void>(std::move(then), {});
  }

  client_scope& client_;
  loop& loop_;
  const queue_ptr record_;
  frontend::subscription_listener& listener_;
  const std::shared_ptr<memory_source*> alive_ = std::make_shared<memory_source*>(this);
  delivery_buffer buffer_;
  memory_queue_ptr queue_; ///< null: the source is not open
  memory_queue::consumer_number number_;
  std::uint64_t granted_at_; ///< the review of the user's grants
  bool is_announced_ = false;
};

} // namespace

std::unique_ptr<message_source> open_source(client_scope& client, const queue_ptr& queue,
                                            subscribe_call request,
                                            frontend::subscription_options options,
                                            frontend::subscription_listener& listener,
                                            callback<result<subscription_info>> then) {
  if (!queue->in_memory)
    return std::make_unique<session_source>(
        client.user().subscribe(std::move(request), std::move(options), listener, std::move(then)));
  auto made = std::make_unique<memory_source>(client, queue, listener);
  made->open(request, std::move(then));
  return made;
}

} // namespace waybill::amqp
