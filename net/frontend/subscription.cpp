// A consumer session's deliveries and calls.
#include "net/frontend/subscription.hpp"

#include "actors/figures/client_info.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "config/lent_thread.hpp"
#include "net/frontend/client_context.hpp"

namespace waybill::frontend {

namespace {

constexpr milliseconds stall_timeout{1'000};

template <class Answer>
session::reply expecting(callback<result<Answer>> then) {
  if (!then)
    return {};
  return [then = std::move(then)](session_answer&& answer) {
    if (const auto* const why = failure_in(answer))
      then(*why);
    else if constexpr (std::is_void_v<Answer>)
      then({});
    else
      then(std::get<Answer>(std::move(answer)));
  };
}

} // namespace

subscription::subscription(std::shared_ptr<client_context> client, subscribe_call request,
                           subscription_options options, subscription_listener& listener,
                           callback<result<subscription_info>> then)
    : client_session{std::move(client),
                     {need::kind::consume, request.topic, request.group},
                     options.timeout},
      listener_{listener}, yields_to_{options.yields_memory && options.memory
                                          ? &options.memory->pool()
                                          : nullptr},
      buffer_{std::move(options.memory)} {
  if (!request.is_paused)
    credit_ = {request.credit_messages, request.credit_bytes};
  auto refusal =
      check_name_lengths({request.topic.size(), request.group.size(), request.consumer.size()});
  const consumer_info consumer{request.topic, request.group, request.consumer,
                               options.prefetch.value_or(request.credit_messages)};
  open(
      std::move(refusal), [request = std::move(request)](session& to) { to.open(request); },
      [this, consumer, then = std::move(then)](session_answer&& answer) {
        const auto* const joined = std::get_if<subscription_info>(&answer);
        if (!joined)
          return then(std::get<failure>(answer));
        list_as(consumer);
        then(*joined);
      });
}

subscription::~subscription() { session_->detach(); }

// ---- Deliveries ---------------------------------------------------------------------------------

void subscription::delivered(chunks what) {
  if (!client_->is_served())
    return;
  if (what.empty()) {
    if (listener_.is_client_alive())
      confirm_alive();
    return;
  }
  const auto before = buffer_.entries().size();
  for (auto& each : what)
    if (!each.messages.empty())
      buffer_.push(std::move(each));
  listener_.delivered(buffer_.entries().size() - before);
  if (yields_to_ && yields_to_->used > yields_to_->limit / 2 && !buffer_.empty() && credit_ &&
      !suspension_ && is_open())
    suspend();
}

void subscription::suspend() {
  suspension_ = std::make_shared<bool>(false);
  session_->pause([is_known = suspension_](session_answer&& answer) {
    *is_known = failure_in(answer) == nullptr;
  });
  has_had_room_ = false;
  stall_timer_ = client_->on().start_timer(stall_timeout, [this] { return_if_stalled(); });
}

/// Only once no message is under way, which would overtake those that are returned.
void subscription::return_if_stalled() {
  if (!is_open() || !suspension_)
    return;
  if (std::exchange(has_had_room_, false) || !*suspension_) {
    stall_timer_ = client_->on().start_timer(stall_timeout, [this] { return_if_stalled(); });
    return;
  }
  std::map<std::uint32_t, offset_set> waiting;
  for (const auto& each : buffer_.take())
    for (const auto& message : each.messages)
      waiting[each.partition].add(just(message.offset));
  for (const auto& [partition, messages] : waiting)
    session_->settle(partition, {0, {}, settle_kind::give_back, messages.ranges()}, {});
}

/// A message may be delivered again to the consumer that has it, before its ack has come.
void subscription::settled(std::uint32_t partition, const std::vector<offset_range>& ranges) {
  buffer_.remove(partition, ranges);
}

void subscription::leases_ended(std::uint32_t partition) {
  buffer_.remove(partition);
  listener_.leases_ended(partition);
}

void subscription::ended(const failure& why) {
  release();
  buffer_.clear();
  listener_.ended(why);
}

bool subscription::may_deliver() {
  has_had_room_ = true;
  if (suspension_ && buffer_.empty() && is_open()) {
    suspension_.reset();
    if (credit_)
      session_->set_credit(credit_->messages, credit_->bytes, {});
  }
  if (buffer_.empty() || !is_open())
    return false;
  const auto wait = client_->delivery_wait();
  if (wait.count() > 0 && !quota_timer_)
    quota_timer_ = client_->on().start_timer(wait, [this] {
      quota_timer_.reset();
      listener_.delivered(0);
    });
  return wait.count() == 0;
}

chunks subscription::take_chunks(std::uint64_t bytes_max) {
  auto taken = buffer_.take(bytes_max);
  std::uint64_t bytes = 0;
  for (const auto& each : taken)
    bytes += each.batch.size();
  client_->charge_delivered(bytes);
  return taken;
}

void subscription::pop(const delivery_buffer::message_writer& write) {
  const auto& first = buffer_.entries().front();
  client_->charge_delivered(first.what.messages[first.next].bytes);
  buffer_.pop(write);
}

/// Any settlement is a sign of life, even an empty one.
void subscription::confirm_alive() { session_->settle(0, {0, {}, settle_kind::extend, {}}, {}); }

// ---- Calls --------------------------------------------------------------------------------------

void subscription::settle(std::uint32_t partition, settle_request request,
                          callback<result<settle_outcome>> then) {
  auto answered = expecting<settle_outcome>(std::move(then));
  if (request.ranges.size() > settled_ranges_max)
    return session_->fail(too_many("ranges", settled_ranges_max), std::move(answered));
  const lent_thread here{request.ranges.size() * sizeof(offset_range)};
  session_->settle(partition, std::move(request), std::move(answered));
}

void subscription::set_credit(std::uint32_t messages, std::uint64_t bytes,
                              callback<result<void>> then) {
  credit_ = {messages, bytes};
  suspension_.reset();
  session_->set_credit(messages, bytes, expecting<void>(std::move(then)));
}

void subscription::pause(callback<result<void>> then) {
  credit_.reset();
  session_->pause(expecting<void>(std::move(then)));
}

void subscription::take(callback<result<taken_message>> then) {
  const lent_thread here{0};
  session_->take(expecting<taken_message>(std::move(then)));
}

void subscription::close(leaving how, callback<result<void>> then) {
  release();
  buffer_.clear();
  const failure why{ec::bad_argument,
                    "this subscription was closed: its unacked messages were returned"};
  if (how == leaving::vanished)
    session_->vanish(why);
  session_->close(why, expecting<void>(std::move(then)));
}

} // namespace waybill::frontend
