// The loop's half of a consumer: subscribes in each session, and takes deliveries.
#include "net/client/consumer_impl.hpp"

#include "net/client/wire_values.hpp"
#include "storage/model/backoff.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::steady_clock;
using client_parts::wire_failure;

namespace {

constexpr backoff resubscribe_pauses{client_parts::look_again, milliseconds{2'000}};
constexpr milliseconds subscribe_timeout{10'000};
constexpr std::uint64_t lease_ms_max = 365ull * 24 * 3'600'000;

std::size_t bytes_of(const client_parts::read_message& m) {
  auto bytes = m.key.size() + m.body.size();
  for (const auto& [name, value] : m.content_headers)
    bytes += name.size() + value.size();
  return bytes;
}

std::vector<std::uint32_t> created_in(wire::SubscribeOutcome::Reader outcome) {
  std::vector<std::uint32_t> partitions;
  if (outcome.isOk())
    for (const auto each : outcome.getOk().getCreated())
      partitions.push_back(each);
  return partitions;
}

wire_failure unknown_answer() {
  return {{ec::internal, "the node sent a type of response that this library does not know"},
          false};
}

} // namespace

/// The capability that the node calls. The connection may keep it alive beyond the consumer.
class consumer::impl::receiver final : public wire::Receiver::Server {
public:
  receiver(std::weak_ptr<impl> owner, std::uint64_t generation, std::shared_ptr<call_stream> calls)
      : owner_{std::move(owner)}, generation_{generation},
        target_{std::move(calls), std::bind_front(&receiver::take_frame, this)} {}

  [[nodiscard]] std::uint64_t stream_target() const { return target_.id(); }

  kj::Promise<void> deliver(DeliverContext context) override {
    if (const auto self = owner_.lock())
      self->delivered(generation_, context.getParams().getChunks());
    context.releaseParams();
    return kj::READY_NOW;
  }

  kj::Promise<void> ended(EndedContext context) override {
    if (const auto self = owner_.lock())
      self->ended(generation_, client_parts::to_failure(context.getParams().getError()));
    return kj::READY_NOW;
  }

  kj::Promise<void> leasesEnded(LeasesEndedContext context) override {
    if (const auto self = owner_.lock())
      self->leases_ended(generation_, context.getParams().getPartition());
    return kj::READY_NOW;
  }

  kj::Promise<void> groupCreated(GroupCreatedContext context) override {
    if (const auto self = owner_.lock())
      self->group_created({context.getParams().getPartition()});
    return kj::READY_NOW;
  }

private:
  void take_frame(wire::StreamFrame::Reader frame,
                  const std::shared_ptr<call_stream::responder>& to) {
    KJ_REQUIRE(frame.isDeliver(), "a receiver does not take this StreamFrame");
    if (const auto self = owner_.lock())
      self->delivered(generation_, frame.getDeliver());
    to->answer([](wire::StreamFrame::Builder made) { made.setDelivered(); });
  }

  std::weak_ptr<impl> owner_;
  std::uint64_t generation_;
  call_stream::target target_;
};

// ---- sessions ---------------------------------------------------------------------------------

void consumer::impl::session_up() {
  {
    const std::lock_guard lock{mutex_};
    alone_since_.reset();
    is_given_up_ = false;
  }
  if (is_finished_ || (to_leader_ && to_leader_->net.is_up()))
    return;
  begin_session();
  find_way();
}

void consumer::impl::session_down(const failure& why) {
  {
    const std::lock_guard lock{mutex_};
    gone_why_ = why;
    alone_since_ = steady_clock::now();
  }
  if (!is_finished_ && !to_leader_)
    subscription_gone();
}

void consumer::impl::refused(const failure& why) { end_for_good(why); }

/// The subscription's leases have ended: queued messages will be delivered again.
void consumer::impl::subscription_gone() {
  subscription_.reset();
  is_asking_ = false;
  early_.clear();
  subscribe_at_.reset();
  keep_at_.reset();
  ++asked_;
  const std::lock_guard lock{mutex_};
  ++generation_;
  if (subscribed_at_)
    gone_at_ = steady_clock::now();
  subscribed_at_.reset();
  is_telling_credit_ = false;
  queue_.clear();
  takes_.is_asking = false;
  stop_awaiting();
}

void consumer::impl::subscribe_now() {
  auto* net = over();
  if (!net || is_finished_)
    return;
  subscription_gone();
  // A broadcast always has an expiry.
  if (options_.filter.empty() && !options_.expires && options_.priority == 0)
    return send_subscription(net->session().subscribeRequest(), *net);
  auto request = net->session().subscribeWithRequest();
  request.setFilter(capnp::Text::Reader{options_.filter.c_str(), options_.filter.size()});
  request.setBroadcast(options_.broadcast);
  request.setPriority(options_.priority);
  request.setExpiresMs(
      static_cast<std::uint64_t>(options_.expires.value_or(milliseconds{0}).count()));
  send_subscription(kj::mv(request), *net);
}

template <class Request>
void consumer::impl::send_subscription(Request request, client_parts::link& net) {
  std::uint64_t generation = 0;
  std::uint32_t credit = 0;
  {
    const std::lock_guard lock{mutex_};
    if (is_closed_ && unsettled_.empty())
      return; // a closed consumer still subscribes while acks are unanswered
    generation = generation_;
    credit = told_credit_ = pace_.asked();
  }
  request.setTopic(topic_);
  request.setGroup(group_);
  request.setConsumer(options_.name);
  request.setCreditMessages(credit);
  request.setCreditBytes(options_.credit_bytes);
  streamed_ = {net.calls()};
  auto made = kj::heap<receiver>(weak_from_this(), generation, net.calls());
  request.setStreamTarget(made->stream_target());
  request.setReceiver(kj::mv(made));
  request.setAcceptsCompressed(true);
  request.setOnRequest(options_.on_request);
  request.setExclusive(options_.exclusive);
  is_asking_ = true;
  told_lost_ = false;
  const auto id = ++asked_;
  net.tasks().add(net.timer()
                      .timeoutAfter(client_parts::to_kj(subscribe_timeout), request.send())
                      .then(
                          [self = shared_from_this(), id](auto&& response) {
                            if (auto* heard = self->over())
                              heard->heard();
                            self->group_created(created_in(response.getOutcome()));
                            if (id == self->asked_ && !self->is_finished_)
                              self->subscribed(response.getOutcome());
                          },
                          [self = shared_from_this(), id](kj::Exception&& e) {
                            const auto why = client_parts::to_failure(e);
                            if (id == self->asked_ && !self->is_finished_ && self->over())
                              self->subscription_refused(why, why.code != ec::version_unsupported);
                          }));
}

/// Also for a subscription that has ended since: the next one finds the group, and tells nothing.
void consumer::impl::group_created(const std::vector<std::uint32_t>& partitions) {
  if (partitions.empty() || is_finished_)
    return;
  if (!options_.group_created) {
    if (is_ready_ && is_asking_) // this consumer has been subscribed before
      core_->log("group '" + group_ + "' of '" + topic_ +
                 "' had expired or was deleted, and is created anew: it may have missed messages");
    return;
  }
  try {
    options_.group_created(partitions);
  } catch (const std::exception& e) {
    core_->log(std::string{"a callback of the program threw: "} + e.what());
  } catch (...) {
    core_->log("a callback of the program threw");
  }
}

void consumer::impl::subscribe_later() {
  subscribe_at_ = steady_clock::now() + pause_;
  pause_ = resubscribe_pauses.after(pause_);
  waker_->at(*subscribe_at_);
}

void consumer::impl::subscribed(wire::SubscribeOutcome::Reader outcome) {
  is_asking_ = false;
  if (outcome.which() == wire::SubscribeOutcome::ERROR) {
    const auto refusal = client_parts::to_failure(outcome.getError());
    if (auto* net = over(); net && refusal.why.code == ec::unreachable)
      net->try_others(refusal.why.detail);
    subscription_refused(refusal.why, refusal.retry || retry_can_help(refusal.why.code) ||
                                          may_be_own_shadow(refusal.why));
    return;
  }
  if (outcome.which() != wire::SubscribeOutcome::OK) {
    subscription_refused(unknown_answer().why, false);
    return;
  }
  const auto ok = outcome.getOk();
  if (ok.getStreamTarget() == 0)
    return subscription_refused(client_parts::node_too_old(), false);
  subscription_ = ok.getSubscription();
  streamed_.id = ok.getStreamTarget();
  partitions_ = ok.getPartitions();
  core_->known.saw_topic(topic_, ok.getTopicId());
  pause_ = pause_first;
  bool is_more = false;
  {
    const std::lock_guard lock{mutex_};
    is_more = pace_.reads(partitions_) || told_credit_ != pace_.asked();
    lease_ = milliseconds{std::clamp<std::uint64_t>(ok.getLeaseMs(), 1, lease_ms_max)};
    history_left_ = std::max(history_left_, ok.getHistory());
    subscribed_at_ = steady_clock::now();
    is_ready_ = true;
    changed_.notify_all();
  }
  if (is_more)
    tell_credit();
  tick(); // starts the keeping of leases
  send_acks();
  for (auto& each : std::exchange(early_, {}))
    send_order(std::move(each));
}

/// A leader may keep an exclusive consumer's last subscription until it notices the lost
/// connection.
bool consumer::impl::may_be_own_shadow(const failure& why) const {
  const std::lock_guard lock{mutex_};
  return options_.exclusive && is_ready_ && why.code == ec::not_allowed &&
         steady_clock::now() - gone_at_ < core_->options.call_timeout;
}

void consumer::impl::subscription_refused(const failure& why, bool retry) {
  {
    const std::lock_guard lock{mutex_};
    last_refusal_ = gone_why_ = why;
  }
  if (client_parts::is_searching(why))
    pause_ = pause_first;
  if (retry)
    subscribe_later();
  else
    end_for_good(why);
}

void consumer::impl::ended(std::uint64_t generation, const wire_failure& why) {
  {
    const std::lock_guard lock{mutex_};
    if (generation != generation_ || is_closed_)
      return;
  }
  if (is_finished_)
    return;
  core_->log("the node ended the subscription of group '" + group_ + "' to '" + topic_ +
             "': " + why.why.detail);
  if (!why.retry && !retry_can_help(why.why.code)) {
    end_for_good(why.why);
    return;
  }
  subscription_gone();
  if (auto* net = over(); net && why.why.code == ec::unreachable)
    net->try_others(why.why.detail);
  subscribe_later();
}

/// Other consumers get these messages now: work on them here would be in vain, or out of order.
void consumer::impl::leases_ended(std::uint64_t generation, std::uint32_t partition) {
  {
    const std::lock_guard lock{mutex_};
    if (generation != generation_)
      return;
    queue_.forget(partition);
    stop_awaiting();
  }
  if (partitions_ == 1)
    subscribe_anew();
}

/// The new leader may be on another node. Subscribing anew costs nothing, because all leases are
/// void.
void consumer::impl::subscribe_anew() {
  auto* net = core_->net();
  if (!subscription_ || !net || is_finished_)
    return;
  const auto go_on = [self = shared_from_this(), id = asked_] {
    if (id == self->asked_ && !self->is_finished_)
      self->find_way();
  };
  net->tasks().add(subscription_->closeRequest().send().ignoreResult().then(
      [go_on] { go_on(); }, [go_on](kj::Exception&&) { go_on(); }));
}

void consumer::impl::end_for_good(const failure& why) {
  if (is_finished_)
    return;
  subscription_gone();
  leave_way();
  if (auto* net = core_->net())
    net->remove(*this); // the consumer needs no session any more
  std::map<std::uint32_t, std::deque<ack_bundle>> left;
  {
    const std::lock_guard lock{mutex_};
    if (!final_)
      final_ = why;
    left.swap(acks_);
    changed_.notify_all();
  }
  for (auto& [partition, bundles] : left)
    for (auto& each : bundles)
      settle_acks(each, each.ranges, why);
}

void consumer::impl::end_subscription(const std::shared_ptr<std::promise<void>>& gone) {
  if (!over() || !subscription_ || is_finished_) {
    gone->set_value(); // the node has ended its leases already
    return;
  }
  core_->net()->tasks().add(subscription_->closeRequest().send().ignoreResult().then(
      [gone] { gone->set_value(); }, [gone](kj::Exception&&) { gone->set_value(); }));
}

void consumer::impl::finish() {
  if (std::exchange(is_finished_, true))
    return;
  if (auto* net = core_->net())
    net->remove(*this);
  subscription_gone();
  leave_way();
  std::map<std::uint32_t, std::deque<ack_bundle>> left;
  {
    const std::lock_guard lock{mutex_};
    is_closed_ = true;
    left.swap(acks_);
  }
  for (auto& [partition, bundles] : left)
    for (auto& each : bundles)
      settle_acks(each, each.ranges, {ec::stopping, "the consumer was closed"});
  waker_.reset();
}

// ---- deliveries -------------------------------------------------------------------------------

void consumer::impl::delivered(std::uint64_t generation, capnp::List<wire::Chunk>::Reader chunks) {
  auto* net = over();
  if (!net || is_finished_)
    return;
  net->heard();
  {
    const std::lock_guard lock{mutex_};
    if (generation != generation_ || is_closed_)
      return; // the subscription has ended, and so have its leases
  }
  std::vector<queued> fresh;
  for (const auto chunk : chunks)
    take_chunk(chunk, fresh);
  enqueue(std::move(fresh));
}

void consumer::impl::take_chunk(wire::Chunk::Reader chunk, std::vector<queued>& into) {
  const auto deliveries = chunk.getDeliveries();
  std::vector<std::uint32_t> positions;
  positions.reserve(deliveries.size());
  for (const auto each : deliveries)
    positions.push_back(each.getPosition());
  const auto published = client_parts::to_time(chunk.getPublished());
  auto contents = client_parts::read_batch(chunk.getBatch(), positions, published);
  if (!contents) {
    core_->log(partition_text(topic_, chunk.getPartition()) + ": " + contents.error().detail);
    // Counted, so that an unreadable message ends as a dead letter.
    for (const auto each : deliveries)
      send_order(
          {.kind = settling::nack,
           .partition = chunk.getPartition(),
           .ranges = {{message_offset{each.getOffset()}, message_offset{each.getOffset() + 1}}},
           .reason = contents.error().detail});
    return;
  }
  const auto now = steady_clock::now();
  partitions_ = std::max(partitions_, chunk.getPartition() + 1); // the topic may have grown
  const partition_id source{topic_id{chunk.getTopicId()}, chunk.getPartition()};
  const entry_origin origin{epoch{chunk.getEpoch()}, chunk.getEpochMark(), chunk.getRedriven()};
  const auto log = std::make_shared<const std::string>(log_name(source, origin));
  for (unsigned i = 0; i < deliveries.size(); ++i) {
    auto& content = (*contents)[i];
    const auto bytes = bytes_of(content);
    into.push_back({consumer_impl::make(
                        topic_, chunk.getPartition(), message_offset{deliveries[i].getOffset()},
                        std::move(content), std::max(deliveries[i].getAttempt(), 1u), published),
                    bytes, now});
    consumer_impl::set_origin(into.back().content, source, origin, log);
    if (deliveries[i].getFirst())
      consumer_impl::mark_first(into.back().content);
  }
}

/// Queues up to the credit. Any excess is the node's mistake and goes back, so that memory stays
/// bounded.
void consumer::impl::enqueue(std::vector<queued> fresh) {
  order_ranges excess;
  {
    const std::lock_guard lock{mutex_};
    for (auto& each : fresh) {
      // Bytes are counted by the node, perhaps by another measure: room for twice as many.
      const bool has_room =
          queue_.empty() || (queue_.size() < options_.credit_messages &&
                             queue_.bytes() + each.bytes <= 2 * options_.credit_bytes);
      if (has_room)
        queue_.push(std::move(each));
      else
        add_delivery(excess, each.content);
    }
    if (!looks_at_pace_at_ && !queue_.empty()) {
      looks_at_pace_at_ = steady_clock::now() + client_parts::credit_pace::span;
      waker_->at(*looks_at_pace_at_);
    }
    stop_awaiting(); // wakes all callers
  }
  if (excess.empty())
    return;
  if (!std::exchange(told_excess_, true))
    core_->log("the node delivered more messages of '" + topic_ + "' than the credit of group '" +
               group_ + "' allows: the excess is returned");
  send_orders(excess, settling::give_back);
}

} // namespace waybill
