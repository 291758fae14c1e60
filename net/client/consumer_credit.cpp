// A consumer's credit, by the rules of credit_pace.hpp. Messages not yet begun stay at the node or
// go back there, so that a second consumer finds work.
#include "net/client/consumer_impl.hpp"

#include "net/client/wire_values.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::credit_pace;

/// Under the lock: a caller waits, and the queue is empty.
void consumer::impl::ran_dry(steady_time now) {
  if (options_.on_request)
    return;
  // Acks under way count for a fast consumer. A slow consumer gets their answers quickly, unless a
  // partition waits for replicas. Such a partition must not keep the credit of other partitions.
  if (!dry_since_)
    dry_since_ = now;
  std::uint64_t unsettled = in_hand_.size();
  if (now - popped_at_ < credit_pace::span || now - *dry_since_ >= credit_pace::span)
    for (const auto& [round, acks] : unsettled_)
      unsettled += acks;
  // Large messages use up the byte credit first, which the partitions share.
  unsettled = std::max(unsettled, in_hand_bytes_ * pace_.asked() / options_.credit_bytes);
  if (is_telling_credit_ || !pace_.ran_dry(unsettled))
    return;
  is_telling_credit_ = true;
  core_->post([self = shared_from_this()] { self->send_credit(); });
}

/// One call at a time, so that its effect is seen before more is asked for.
void consumer::impl::tell_credit() {
  if (options_.on_request)
    return; // any credit would make the node push
  {
    const std::lock_guard lock{mutex_};
    if (std::exchange(is_telling_credit_, true))
      return; // the call under way looks again after its answer
  }
  send_credit();
}

void consumer::impl::send_credit() {
  if (is_finished_ || !subscription_) {
    const std::lock_guard lock{mutex_};
    is_telling_credit_ = false; // the next subscription begins with the new credit
    return;
  }
  auto request = subscription_->setCreditRequest();
  {
    const std::lock_guard lock{mutex_};
    told_credit_ = pace_.asked();
    request.setMessages(told_credit_);
  }
  request.setBytes(options_.credit_bytes);
  const auto answered = [self = shared_from_this(), id = asked_] {
    if (id != self->asked_)
      return; // an ended subscription's answer
    {
      const std::lock_guard lock{self->mutex_};
      self->is_telling_credit_ = self->told_credit_ != self->pace_.asked();
      if (!self->is_telling_credit_)
        return;
    }
    self->send_credit();
  };
  core_->net()->tasks().add(
      request.send().then([answered](auto&&) { answered(); },
                          [self = shared_from_this(), answered, id = asked_](kj::Exception&& e) {
                            if (client_parts::is_disconnect(e) || id != self->asked_)
                              return; // the next subscription begins with the new credit
                            self->core_->log("the node refused more credit for '" + self->topic_ +
                                             "': " + client_parts::to_failure(e).detail);
                            {
                              const std::lock_guard lock{self->mutex_};
                              self->pace_.refused();
                            }
                            answered();
                          }));
}

/// Gives back messages that wait for a long-busy worker, the newest first.
void consumer::impl::look_at_pace(steady_time now) {
  order_ranges back;
  credit_pace::advice what;
  {
    const std::lock_guard lock{mutex_};
    what = pace_.look(queue_.size(), std::exchange(taken_, 0), in_hand_.size());
    for (; what.back > 0; --what.back)
      add_delivery(back, queue_.pop_last().content);
    looks_at_pace_at_.reset();
    if (!queue_.empty())
      looks_at_pace_at_ = now + credit_pace::span;
  }
  if (what.asks_for_less)
    tell_credit();
  send_orders(back, settling::give_back);
}

} // namespace waybill
