// The callers' half of a consumer, and its public face.
#include "net/client/consumer_impl.hpp"

#include "net/client/waiting.hpp"
#include "net/client/wire_values.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::core;
using client_parts::lifeline;
using client_parts::steady_clock;

namespace {

constexpr std::chrono::hours for_ever{24 * 365};
constexpr std::chrono::hours broadcast_expires{1};

consume_options sane(consume_options o) {
  if (o.name.empty())
    o.name = client_parts::process_name();
  o.credit_messages = std::max(o.credit_messages, 1u);
  o.credit_bytes = std::max<std::size_t>(o.credit_bytes, 1);
  o.threads = std::max(o.threads, 1u);
  if (o.broadcast && !o.expires)
    o.expires = broadcast_expires;
  o.exclusive = o.exclusive || (o.broadcast && !o.on_request); // else two would get half each
  return o;
}

void check_consume_options(const consume_options& o) {
  const auto refuse = [](const char* why) { throw client_error{{ec::bad_argument, why}}; };
  if (o.on_request && o.exclusive)
    refuse("a consumer on request cannot be exclusive: set one of the two");
  if (!o.instance.empty() && !o.broadcast)
    refuse("only a broadcast has instances: set `broadcast` too");
  if (o.expires && o.expires->count() < 0)
    refuse("a group's expiry must be 0 (never) or more");
}

} // namespace

message consumer_impl::make(const std::string& topic, std::uint32_t partition,
                            message_offset offset, client_parts::read_message&& content,
                            std::uint32_t attempt, wall_time published) {
  message m;
  m.topic_ = topic;
  m.partition_ = partition;
  m.offset_ = offset;
  m.key_ = std::move(content.key);
  m.headers_ = std::move(content.content_headers);
  m.body_ = std::move(content.body);
  m.attempt_ = attempt;
  m.published_ = published;
  m.deliver_at_ = content.deliver_at;
  m.expires_ = content.expires;
  return m;
}

void consumer_impl::set_origin(message& m, const partition_id& of, const entry_origin& by,
                               const std::shared_ptr<const std::string>& log) {
  m.log_ = log;
  m.place_ = m.offset_;
  m.is_redriven_ = by.is_redriven;
  if (!by.is_redriven)
    return;
  auto first = first_place(of, by, m.offset_, m.headers_);
  m.log_ = std::make_shared<const std::string>(std::move(first.log));
  m.place_ = first.offset;
}

const std::string& message::log() const noexcept {
  static const std::string none;
  return log_ ? *log_ : none;
}

consumer::impl::impl(std::shared_ptr<core> owner, std::shared_ptr<lifeline> line,
                     std::string topic_name, std::string group_name, consume_options chosen)
    : core_{std::move(owner)}, line_{std::move(line)}, topic_{std::move(topic_name)},
      group_{std::move(group_name)}, options_{sane(std::move(chosen))},
      pace_{options_.credit_messages, options_.threads}, last_taken_{steady_clock::now()},
      last_message_{steady_clock::now()} {}

std::shared_ptr<consumer::impl>
consumer::impl::open(std::shared_ptr<core> owner, std::shared_ptr<lifeline> line,
                     const std::string& topic, const std::string& group, consume_options options,
                     const std::function<void(std::shared_ptr<impl>)>& begun) {
  owner->must_not_be_on_loop("subscribing");
  check_consume_options(options);
  auto name = options.broadcast ? broadcast_group(group, options.instance) : group;
  auto made =
      std::make_shared<impl>(owner, std::move(line), topic, std::move(name), std::move(options));
  if (begun)
    begun(made);
  const auto until = steady_clock::now() + owner->options.call_timeout;
  owner->post([made] {
    if (auto* net = made->core_->net())
      made->join(*net);
  });
  std::unique_lock lock{made->mutex_};
  made->changed_.wait_until(
      lock, until, [&made] { return made->is_ready_ || made->final_ || made->is_interrupted_; });
  if ((made->is_ready_ || made->is_interrupted_) && !made->final_)
    return made;
  auto why = made->final_;
  const bool is_late = !why;
  const auto refusal = made->last_refusal_;
  lock.unlock();
  owner->run_there([&] {
    const auto trouble = owner->net() ? owner->net()->trouble() : std::string{};
    if (!why && trouble.empty() && refusal)
      why = refusal;
    if (!why)
      why = failure{trouble.empty() ? ec::timed_out : ec::unreachable,
                    trouble.empty() ? "the node did not accept the subscription in time"
                                    : "no node responded: " + trouble};
    made->finish();
  });
  if (is_late)
    if (auto reason = client_parts::why_it_waits(owner, topic); !reason.empty())
      why = failure{ec::timed_out, std::move(reason)};
  const auto last_line = std::exchange(made->line_, nullptr);
  throw client_error{*why};
}

// ---- taking messages --------------------------------------------------------------------------

std::optional<message> consumer::impl::pop(steady_time now) {
  while (!queue_.empty()) {
    auto first = queue_.pop();
    const auto age = now - first.renewed_at;
    if (lease_.count() > 0 && age >= lease_)
      continue; // the lease is over: an ack would come too late
    last_message_ = popped_at_ = now;
    if (in_hand_.size() >= 2ull * options_.credit_messages) { // most were dropped unsettled
      in_hand_.clear();
      in_hand_bytes_ = 0;
    }
    if (in_hand_.emplace(place{first.content.partition(), first.content.offset()}, first.bytes)
            .second)
      in_hand_bytes_ += first.bytes;
    ++taken_;
    dry_since_.reset();
    if (lease_.count() > 0 && age > lease_ / 2)
      order({.kind = settling::extend,
             .partition = first.content.partition(),
             .ranges = {just(first.content.offset())},
             .reason = {}}); // the taker gets nearly a whole lease
    return std::move(first.content);
  }
  return std::nullopt;
}

std::optional<message> consumer::impl::next(milliseconds patience) {
  if (patience.count() > 0)
    core_->must_not_be_on_loop("consumer::next with a timeout");
  const auto until =
      steady_clock::now() + std::clamp<steady_clock::duration>(patience, milliseconds{0}, for_ever);
  std::unique_lock lock{mutex_};
  ++takers_;
  std::optional<message> found;
  for (;;) {
    last_taken_ = steady_clock::now();
    if (is_interrupted_ || is_closed_)
      break;
    found = pop(last_taken_);
    if (found || final_)
      break;
    ran_dry(last_taken_);
    // Unsettled messages may have used up the credit, so the wait ends early to check again.
    const bool is_empty_handed = in_hand_.empty() && unsettled_.empty();
    const auto wakes =
        is_empty_handed ? until : std::min(until, last_taken_ + client_parts::credit_pace::span);
    if (changed_.wait_until(lock, wakes) == std::cv_status::timeout && wakes == until &&
        queue_.empty())
      break;
  }
  --takers_;
  last_taken_ = steady_clock::now();
  if (!found && final_ && !is_closed_ && !is_interrupted_)
    throw client_error{*final_};
  return found;
}

void consumer::impl::interrupt() {
  const std::lock_guard lock{mutex_};
  is_interrupted_ = true;
  changed_.notify_all();
}

bool consumer::impl::is_interrupted() const {
  const std::lock_guard lock{mutex_};
  return is_interrupted_;
}

void consumer::impl::begin_work(const message& m) {
  const std::lock_guard lock{mutex_};
  // The lease may have run in the queue for a while, so the keeper assumes that half is gone.
  worked_on_[{m.partition(), m.offset()}] = steady_clock::now() - lease_ / 2;
}

void consumer::impl::end_work(const message& m) {
  const std::lock_guard lock{mutex_};
  worked_on_.erase({m.partition(), m.offset()});
  last_message_ = steady_clock::now();
}

consumer::impl::steady_time consumer::impl::idle_since() const {
  const std::lock_guard lock{mutex_};
  if (!subscribed_at_ || !queue_.empty() || !worked_on_.empty())
    return steady_clock::now();
  return std::max(*subscribed_at_, last_message_);
}

std::uint64_t consumer::impl::committed() const {
  const std::lock_guard lock{mutex_};
  return committed_;
}

// ---- settling -----------------------------------------------------------------------------------
// A settled message may be in the queue again, after its lease ran out or after a new subscription.
// That copy leaves the queue, and its lease is let go.

void consumer::impl::forget(const message& m) {
  queue_.forget(m.partition(), m.offset());
  release(m);
}

void consumer::impl::release(const message& m) {
  if (const auto taken = in_hand_.find({m.partition(), m.offset()}); taken != in_hand_.end()) {
    in_hand_bytes_ -= taken->second;
    in_hand_.erase(taken);
  }
  if (worked_on_.erase({m.partition(), m.offset()}) > 0)
    last_message_ = steady_clock::now();
}

void consumer::impl::add_ack(const message& m, std::shared_ptr<std::promise<result<void>>> answer) {
  const std::lock_guard lock{mutex_};
  if (is_closed_ || final_) {
    const auto why = final_.value_or(failure{ec::stopping, "the consumer is closed"});
    ++lost_;
    if (answer)
      answer->set_value(why);
    return;
  }
  forget(m);
  auto& bundles = acks_[m.partition()];
  if (bundles.empty() || bundles.back().ranges.size() >= ranges_of_a_call)
    bundles.emplace_back();
  auto& bundle = bundles.back();
  if (!bundle.ranges.empty() && bundle.ranges.back().end == m.offset())
    ++bundle.ranges.back().end.value;
  else
    bundle.ranges.push_back(just(m.offset()));
  ++bundle.acks;
  ++bundle.rounds[round_];
  ++unsettled_[round_];
  if (answer)
    bundle.waiters.push_back({m.offset(), std::move(answer)});
  if (!std::exchange(acks_posted_, true))
    core_->post([self = shared_from_this()] { self->send_acks(); });
}

void consumer::impl::ack(const message& m) { add_ack(m, nullptr); }

void consumer::impl::ack_and_wait(const message& m) {
  core_->must_not_be_on_loop("consumer::ack_and_wait");
  auto answer = std::make_shared<std::promise<result<void>>>();
  auto outcome = answer->get_future();
  add_ack(m, std::move(answer));
  if (outcome.wait_for(core_->options.call_timeout) != std::future_status::ready)
    throw client_error{late("the ack of " + m.id() +
                            " was not confirmed in time: it may or may not have taken effect")};
  if (const auto settled = outcome.get(); !settled)
    throw client_error{settled.error()};
}

/// Posts the order to the loop. Without a subscription there is no lease for an order to change.
void consumer::impl::order(settle_order o) {
  core_->post([self = shared_from_this(), o = std::move(o)] { self->send_order(o); });
}

void consumer::impl::nack(const message& m, const std::string& reason,
                          std::optional<milliseconds> delay) {
  const std::lock_guard lock{mutex_};
  forget(m);
  order({.kind = settling::nack,
         .partition = m.partition(),
         .ranges = {just(m.offset())},
         .reason = reason.substr(0, client_parts::text_bytes_max),
         .delay_ms = delay ? std::max<std::int64_t>(delay->count(), 0) : -1});
}

void consumer::impl::bury(const message& m, const std::string& reason) {
  const std::lock_guard lock{mutex_};
  forget(m);
  order({.kind = settling::bury,
         .partition = m.partition(),
         .ranges = {just(m.offset())},
         .reason = reason.substr(0, client_parts::text_bytes_max)});
}

void consumer::impl::extend(const message& m, milliseconds lease) {
  order({.kind = settling::extend,
         .partition = m.partition(),
         .ranges = {just(m.offset())},
         .reason = {},
         .lease_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(lease.count(), 0))});
}

void consumer::impl::give_back(const message& m) {
  const std::lock_guard lock{mutex_};
  auto attempt = m.attempt();
  queue_.filter(m.partition(), {just(m.offset())}, [&attempt](const queued& redelivered) {
    attempt = redelivered.content.attempt();
    return false;
  });
  forget(m);
  order({.kind = settling::give_back,
         .partition = m.partition(),
         .ranges = {just(m.offset())},
         .reason = {},
         .attempt = attempt});
}

void consumer::impl::wait_for_acks(std::unique_lock<std::mutex>& lock, steady_time until) {
  const auto mine = round_++;
  if (is_given_up_)
    until = steady_clock::now();
  const bool all = changed_.wait_until(
      lock, until, [this, mine] { return unsettled_.empty() || unsettled_.begin()->first > mine; });
  if (all)
    return;
  lock.unlock(); // the loop has to go on, to learn why
  throw client_error{
      late("not all acks were confirmed in time: those messages may be delivered again")};
}

/// A time-out, with the reason if a partition waits for replicas.
failure consumer::impl::late(const std::string& what) const {
  const auto reason = client_parts::why_it_waits(core_, topic_);
  return {ec::timed_out, what + (reason.empty() ? "" : ". " + reason)};
}

std::uint64_t consumer::impl::flush() {
  core_->must_not_be_on_loop("consumer::flush");
  std::unique_lock lock{mutex_};
  wait_for_acks(lock, steady_clock::now() + core_->options.call_timeout);
  return lost_;
}

void consumer::impl::close() {
  const auto until = steady_clock::now() + core_->options.call_timeout;
  std::exception_ptr trouble;
  {
    std::unique_lock lock{mutex_};
    if (std::exchange(is_closed_, true))
      return;
    changed_.notify_all();
    try {
      if (!core_->on_loop())
        wait_for_acks(lock, until);
    } catch (const client_error&) {
      trouble = std::current_exception();
    }
  }
  if (core_->on_loop()) {
    finish();
  } else {
    auto gone = std::make_shared<std::promise<void>>();
    auto is_gone = gone->get_future();
    core_->run_there([this, gone] { end_subscription(gone); });
    is_gone.wait_until(until);
    core_->run_there([this] { finish(); });
  }
  const auto last_line = std::exchange(line_, nullptr);
  if (trouble)
    std::rethrow_exception(trouble);
}

// ---- the face ---------------------------------------------------------------------------------

consumer::consumer(std::shared_ptr<impl> i) : impl_{std::move(i)} {}
consumer::consumer(consumer&&) noexcept = default;

consumer& consumer::operator=(consumer&& other) noexcept {
  if (this != &other) {
    consumer gone{std::move(*this)};
    impl_ = std::move(other.impl_);
  }
  return *this;
}

consumer::~consumer() {
  if (!impl_)
    return;
  try {
    impl_->close();
  } catch (const std::exception& e) {
    impl_->say(std::string{"closing a consumer: "} + e.what());
  }
}

std::optional<message> consumer::next(milliseconds patience) { return impl_->next(patience); }
std::optional<message> consumer::take() { return impl_->take(); }
void consumer::ack(const message& m) { impl_->ack(m); }
void consumer::ack_and_wait(const message& m) { impl_->ack_and_wait(m); }
void consumer::nack(const message& m, const std::string& reason,
                    std::optional<milliseconds> delay) {
  impl_->nack(m, reason, delay);
}
void consumer::bury(const message& m, const std::string& reason) { impl_->bury(m, reason); }
void consumer::extend(const message& m, milliseconds lease) { impl_->extend(m, lease); }
void consumer::keep(const message& m) { impl_->begin_work(m); }
bool consumer::is_idle(milliseconds span) { return impl_->is_idle(span); }
void consumer::give_back(const message& m) { impl_->give_back(m); }
std::uint64_t consumer::history_left() const { return impl_->history_left(); }
std::uint64_t consumer::flush() { return impl_->flush(); }
void consumer::close() { impl_->close(); }

} // namespace waybill
