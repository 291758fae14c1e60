// Consumers begin and end, messages go out, and tags are settled.
#include "net/amqp/consuming.hpp"

#include "net/amqp/rules/deaths.hpp"
#include "net/amqp/stream_reading.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/streams.hpp"
#include "tls/authority.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds getter_idle_max{30'000};
/// A client that reads nothing for so long leaves its unwritten messages to other consumers.
constexpr milliseconds stalled_after{3'000};
constexpr std::string_view requeued_reason = "requeued by an AMQP client";
constexpr std::string_view oversized_reason =
    "its headers do not fit the frame-max of its consumer";

/// None: the argument is no truth value.
std::optional<bool> wants_place(const basic_consume& what) {
  const auto found = find_field(what.arguments, "x-waybill-place");
  return found && found->type != 'V' ? found->as_boolean() : false;
}

} // namespace

// ---- Consumers ----------------------------------------------------------------------------------

/// Each consumer may have all of a shared prefetch. What is beyond it waits in the subscription.
std::uint32_t consuming::credit(const subscription& of) const {
  const auto own = of.own_prefetch;
  return own == 0 || shared_prefetch_ == 0 ? std::max(own, shared_prefetch_)
                                           : std::min(own, shared_prefetch_);
}

void consuming::add(const subscription_ptr& made) {
  open_.emplace(made->number(), made);
  news_.insert(made->number()); // messages may have come while it was opened
}

consuming::subscription_ptr consuming::find(subscription_id which) const {
  const auto found = open_.find(which);
  return found == open_.end() ? nullptr : found->second;
}

task<verdict> consuming::consume(basic_consume what, queue_ptr queue) {
  const auto tag = what.tag.empty() ? "amq.ctag-" + tls::random_text(22) : std::string{what.tag};
  if (consumers_.contains(tag))
    co_return refusal{reply::not_allowed, "attempt to reuse consumer tag '" + escaped(tag) + "'"};
  const auto with_place = wants_place(what);
  if (!with_place)
    co_return refusal{reply::precondition_failed,
                      "invalid arg 'x-waybill-place' for a consumer: give true or false"};
  std::string filter;
  if (auto refused = read_filter(what.arguments, "a consumer", filter))
    co_return refused;
  std::int32_t priority = 0;
  if (auto refused = read_consumer_priority(what.arguments, priority))
    co_return refused;
  const auto placed = co_await position_consumer(scope_, what, queue, prefetch_, filter);
  if (placed.why)
    co_return placed.why;
  queue = placed.queue;
  const auto made = std::make_shared<subscription>(
      scope_, news_,
      subscription_terms{queue, tag, what.no_ack, what.exclusive, *with_place, filter, priority});
  const bool is_full = !scope_.client.has_room();
  if (is_full)
    made->throttle();
  made->own_prefetch = prefetch_;
  auto why = co_await made->open(credit(*made));
  if (why) {
    release_position(scope_.all.sessions, *queue);
    co_return why;
  }
  result<void> noted;
  if (queue->auto_delete && !queue->in_memory)
    noted = co_await scope_.all.at_home(scope_.all.queues.note_consumer(queue));
  if (!noted) {
    made->close(leaving::closed);
    co_return refusal_of(noted.error());
  }
  if (!what.no_wait)
    scope_.write(id::basic_consume_ok).short_text(tag);
  add(consumers_[tag] = made);
  ++scope_.all.metrics().consumers;
  is_throttled_ = is_throttled_ || is_full;
  scope_.flush_soon();
  co_return std::nullopt;
}

void consuming::end_credit(std::string_view tag) {
  flush_acks(); // earlier acks still bring their messages
  if (const auto found = consumers_.find(tag); found != consumers_.end())
    found->second->end_credit();
}

queue_ptr consuming::cancel(std::string_view tag) {
  const auto found = consumers_.find(tag);
  if (found == consumers_.end())
    return nullptr;
  const auto gone = consumers_.extract(found).mapped();
  --scope_.all.metrics().consumers;
  if (gone->out() > 0)
    gone->pause();
  else
    gone->close(leaving::closed);
  if (gone->terms().queue->name == scope_.reply_to)
    scope_.reply_to.clear();
  return gone->terms().queue;
}

/// A consumer keeps the prefetch that it began with. The shared one holds for all at once.
verdict consuming::set_prefetch(const basic_qos& what) {
  if (what.prefetch_bytes != 0)
    return refusal{reply::not_implemented,
                   "prefetch_size!=0 (" + std::to_string(what.prefetch_bytes) + ")"};
  auto& changed = what.global ? shared_prefetch_ : prefetch_;
  if (std::exchange(changed, what.prefetch_count) == what.prefetch_count)
    return std::nullopt; // libraries repeat it before each consumer
  for (const auto& [tag, each] : consumers_) {
    if (scope_.client.prefetch_is_retroactive)
      each->own_prefetch = prefetch_;
    each->set_prefetch(credit(*each));
  }
  scope_.flush_soon();
  return std::nullopt;
}

void consuming::hear_of_end(const subscription_ptr& which, const failure& why) {
  const auto& tag = which->terms().tag;
  const auto found = consumers_.find(tag);
  if (found == consumers_.end() || found->second != which)
    return;
  if (why.code != ec::unknown_topic && why.code != ec::unknown_group)
    return scope_.fail({refusal_of(why), id::basic_consume});
  if (scope_.client.hears_of_cancels)
    scope_.write(id::basic_cancel).short_text(tag).u8(1);
  cancel(tag);
}

std::vector<queue_ptr> consuming::close(leaving how) {
  scope_.all.metrics().consumers -= consumers_.size();
  std::vector<queue_ptr> consumed;
  std::set<std::pair<std::string, entity_id>> listed;
  for (const auto& [tag, each] : std::exchange(consumers_, {}))
    if (const auto& queue = each->terms().queue; listed.emplace(queue->name, queue->id).second)
      consumed.push_back(queue);
  for (const auto& [number, each] : std::exchange(open_, {}))
    each->close(how);
  getters_.clear();
  unacked_.clear();
  uncommitted_.clear();
  return consumed;
}

// ---- Deliveries ---------------------------------------------------------------------------------

milliseconds consuming::patience_of(const subscription& from) const {
  return from.terms().queue->terms.consumer_timeout.value_or(
      scope_.all.bounds().amqp.consumer_timeout);
}

bool consuming::deliver(const subscription_ptr& from, bool no_ack,
                        std::optional<std::uint64_t> ready) {
  auto& client = scope_.client;
  bool fits = false;
  from->pop([&](const held_delivery& which, const message_view& stored) {
    const auto place =
        from->terms().with_place ? std::optional{from->place_of(which, stored)} : std::nullopt;
    const opened_message message{stored, from->terms().queue->topic, which.what.attempt,
                                 place ? &*place : nullptr};
    content what{message.properties, message.body};
    std::string with_offset;
    if (from->terms().queue->terms.is_stream)
      what.properties = with_offset = with_stream_offset(what.properties, which.what.offset);
    std::optional<std::string> shorter;
    if (!what.fits(client.frame_max))
      shorter = without_own_headers(what.properties, properties_bytes_max(client.frame_max));
    if (shorter)
      what.properties = *shorter;
    fits = what.fits(client.frame_max);
    if (!fits) { // another consumer may have a larger frame-max
      from->settle(which, settle_kind::nack, oversized_reason);
      return scope_.fail({{reply::precondition_failed,
                           "a message's headers do not fit this connection's frame-max: raise it"},
                          id::basic_deliver});
    }
    full_since_.reset();
    {
      auto to = scope_.write(ready ? id::basic_get_ok : id::basic_deliver);
      if (!ready)
        to.short_text(from->terms().tag);
      to.u64(++last_tag_).u8(which.what.is_first ? 0 : 1);
      to.short_text(message.exchange).short_text(message.routing_key);
      if (ready)
        to.u32(static_cast<std::uint32_t>(std::min<std::uint64_t>(*ready, UINT32_MAX)));
    }
    write_content(client.out(), scope_.number, what, client.frame_max);
    auto& metrics = scope_.all.metrics();
    ++(which.what.is_first ? metrics.delivered : metrics.redelivered);
    if (no_ack)
      return from->settle(which, settle_kind::ack);
    const auto deadline = scope_.all.on().now() + patience_of(*from);
    unacked_.emplace_hint(unacked_.end(), last_tag_, unacked{from, which, deadline});
    first_deadline_ = std::min(first_deadline_, deadline);
    out_of_consumers_ += ready ? 0 : 1;
  });
  return fits;
}

/// The prefetch is kept here too: tags whose leases ended with a leader still count for the client.
bool consuming::may_deliver(const subscription& from) const {
  return from.has_waiting() && !from.is_paused() &&
         (from.terms().no_ack || from.own_prefetch == 0 || from.out() < from.own_prefetch);
}

void consuming::line_up(const subscription& which) {
  if (may_deliver(which) && lined_up_.insert(which.number()).second)
    line_.push_back(which.number());
}

/// It stays at the front of the line. Null: no subscription may deliver.
consuming::subscription_ptr consuming::next_in_line() {
  const bool has_shared_room = shared_prefetch_ == 0 || out_of_consumers_ < shared_prefetch_;
  while (!line_.empty() || (has_shared_room && !parked_.empty())) {
    if (has_shared_room && !parked_.empty()) {
      line_.push_front(parked_.front());
      parked_.pop_front();
    }
    auto first = find(line_.front());
    if (!first || !may_deliver(*first))
      lined_up_.erase(line_.front());
    else if (has_shared_room || first->terms().queue->name == scope_.reply_to)
      return first;
    else
      parked_.push_back(line_.front());
    line_.pop_front();
  }
  return nullptr;
}

void consuming::deliver_waiting() {
  auto& client = scope_.client;
  waits_for_room_ = false;
  if (client.is_mute || client.failed || scope_.failed)
    return;
  waits_for_room_ = is_throttled_ && !client.has_room();
  if (waits_for_room_)
    return;
  if (std::exchange(is_throttled_, false))
    for (const auto& [number, each] : open_)
      each->end_throttle();
  for (const auto number : news_)
    if (const auto each = find(number))
      line_up(*each);
  while (const auto from = scope_.failed ? nullptr : next_in_line()) {
    if (client.user().delivery_wait().count() > 0)
      return; // a tick goes on
    waits_for_room_ = !client.has_room();
    if (waits_for_room_)
      return;
    line_.pop_front();
    line_.push_back(from->number());
    deliver(from, from->terms().no_ack, std::nullopt);
    if (const auto& pool = client.deliveries.pool();
        !suspended_.empty() && !from->has_waiting() && pool.used < pool.limit / 2)
      resume_next(); // in its place, at the pace at which the client reads
  }
}

void consuming::suspend(subscription& which) {
  if (!which.has_waiting() || which.is_paused())
    return;
  ++scope_.client.deliveries.pool().denials;
  which.suspend();
  suspended_.push_back(which.number());
}

/// What has just come and cannot be written goes back, while the node holds too much of that.
void consuming::suspend_beyond_memory() {
  const auto& pool = scope_.client.deliveries.pool();
  for (auto at = news_.begin(); at != news_.end() && pool.used > pool.limit; ++at)
    if (const auto each = find(*at))
      suspend(*each);
}

/// @returns the bytes that may come for it; 0: none is ready
std::uint64_t consuming::resume_next() {
  for (auto left = suspended_.size(); left > 0; --left) {
    const auto each = find(suspended_.front());
    suspended_.pop_front();
    if (!each || !each->is_suspended())
      continue;
    if (each->may_resume()) {
      each->resume();
      return each->window_bytes();
    }
    suspended_.push_back(each->number());
  }
  return 0;
}

/// As many as there is memory for. At least one, whose first message can be written at once.
void consuming::resume_suspended() {
  if (suspended_.empty() || !scope_.client.has_room())
    return;
  const auto& pool = scope_.client.deliveries.pool();
  for (std::uint64_t expected = pool.used; const auto bytes = resume_next();)
    if ((expected += bytes) >= pool.limit)
      return;
}

void consuming::flush() {
  deliver_waiting();
  suspend_beyond_memory();
  flush_settlements();
}

bool consuming::defer_acks(const subscription& of) {
  auto& all = scope_.all;
  if (!of.may_defer_acks() || !all.acks.defers(all.on().now()))
    return false;
  deferred_.insert(of.number());
  if (!ack_timer_)
    ack_timer_ = all.on().start_timer(all.acks.time_left(all.on().now()), [this] { flush_acks(); });
  return true;
}

void consuming::flush_acks() {
  ack_timer_.reset();
  news_.merge(std::exchange(deferred_, {}));
  send_settlements(ack_timing::now);
}

void consuming::send_settlements(ack_timing when) {
  for (const auto number : std::exchange(news_, {})) {
    const auto each = find(number);
    if (!each)
      continue;
    if (const auto why = each->take_end())
      hear_of_end(each, *why);
    const auto& tag = each->terms().tag;
    const auto found = consumers_.find(tag);
    if (!tag.empty() && each->out() == 0 && (found == consumers_.end() || found->second != each))
      each->close(leaving::closed);
    if (when == ack_timing::now || !defer_acks(*each))
      each->flush();
    if (each->is_open())
      line_up(*each);
    else
      open_.erase(number);
  }
}

void consuming::watch_for_stall(milliseconds now) {
  full_since_ = waits_for_room_ ? std::optional{full_since_.value_or(now)} : std::nullopt;
  if (!full_since_ || now - *full_since_ < stalled_after)
    return;
  is_throttled_ = true;
  const auto& pool = scope_.client.deliveries.pool();
  for (const auto& [tag, each] : consumers_) {
    each->throttle();
    if (pool.used > pool.limit / 2) // the rest of the pool is for clients that read
      suspend(*each);
  }
}

void consuming::tick(milliseconds now) {
  watch_for_stall(now);
  resume_suspended();
  for (const auto& [number, each] : open_)
    each->tick(now);
  if (!waits_for_room_ && !line_.empty())
    scope_.flush_soon();
  std::erase_if(getters_, [now](const auto& each) {
    const auto& [getter, used] = each.second;
    const bool is_idle = getter->out() == 0 && now - used >= getter_idle_max;
    if (is_idle)
      getter->close(leaving::closed);
    return is_idle;
  });
  if (now < first_deadline_)
    return;
  first_deadline_ = milliseconds::max();
  for (const auto& [tag, each] : unacked_) {
    first_deadline_ = std::min(first_deadline_, each.deadline);
    if (each.deadline <= now)
      return scope_.fail({{reply::precondition_failed,
                           "delivery acknowledgement on channel " + std::to_string(scope_.number) +
                               " timed out. Timeout value used: " +
                               std::to_string(patience_of(*each.from).count()) +
                               " ms (amqp.consumer-timeout, or the queue's x-consumer-timeout)"},
                          {},
                          leaving::vanished});
  }
}

// ---- Settling -----------------------------------------------------------------------------------

consuming::settlement consuming::meaning_of(const basic_settle& what) const {
  if (what.which == id::basic_ack)
    return {settle_kind::ack};
  if (!what.requeue)
    return {settle_kind::bury, scope_.all.sessions.node().has_version(cluster_version_0_4)
                                   ? rejected_reason
                                   : kept_rejected_reason};
  if (what.which == id::basic_nack && !scope_.all.settings.nack_counts)
    return {settle_kind::give_back};
  return {settle_kind::nack, requeued_reason};
}

void consuming::carry_out(const unacked& what, const settlement& as) {
  out_of_consumers_ -= what.from->terms().tag.empty() ? 0 : 1;
  auto& metrics = scope_.all.metrics();
  const bool is_acked = as.how == settle_kind::ack || as.how == settle_kind::hold;
  ++(is_acked                      ? metrics.acknowledged
     : as.how == settle_kind::bury ? metrics.rejected
                                   : metrics.requeued);
  // A stream keeps its messages, so a rejection only frees the consumer's prefetch.
  const bool is_of_stream = what.from->terms().queue->terms.is_stream;
  const bool is_sent = as.how != settle_kind::hold;
  what.from->settle(what.which, is_of_stream && is_sent ? settle_kind::ack : as.how, as.reason);
}

verdict consuming::settle(const basic_settle& what) {
  auto end = unacked_.end();
  if (!what.multiple || what.tag != 0) {
    end = unacked_.find(what.tag);
    if (end == unacked_.end())
      return refusal{reply::precondition_failed,
                     "unknown delivery tag " + std::to_string(what.tag)};
    ++end;
  }
  const auto as = meaning_of(what);
  for (auto each = what.multiple ? unacked_.begin() : std::prev(end); each != end;) {
    auto gone = unacked_.extract(each++);
    if (scope_.is_transactional)
      uncommitted_.emplace_back(std::move(gone), as);
    else
      carry_out(gone.mapped(), as);
  }
  scope_.flush_soon();
  return std::nullopt;
}

void consuming::recover() {
  for (const auto& [tag, each] : std::exchange(unacked_, {}))
    carry_out(each, {settle_kind::give_back});
  scope_.flush_soon();
}

} // namespace waybill::amqp
