// A consumer session's calls and news.
#include "net/amqp/subscription.hpp"

#include "net/amqp/stream_reading.hpp"
#include "storage/model/assert.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint64_t window_bytes_usual = 4u << 20;
/// A message above the window goes only to a consumer that holds none. One that holds some and has
/// got nothing for so many ticks may be waiting for such a message, so its window widens.
constexpr std::uint32_t quiet_ticks_max = 2;
constexpr milliseconds subscribe_again{20};
constexpr std::size_t consumer_name_bytes = 200;
constexpr offset_range every_offset{message_offset{}, message_offset{UINT64_MAX}};

/// The other cause of `not_allowed` is a group that Kafka's clients have.
refusal refusal_to_join(const queue_record& queue, const failure& why) {
  const bool is_exclusive = why.remedy == failure_remedy::wait || queue.terms.single_active;
  return {reply::access_refused, is_exclusive ? named(queue) + " in exclusive use" : why.detail};
}

} // namespace

subscription::subscription(channel_scope& scope, std::set<subscription_id>& news,
                           subscription_terms terms)
    : scope_{scope}, news_{news}, bridge_{scope.all.sessions}, terms_{std::move(terms)},
      id_{++scope.client.last_subscription}, is_paused_{terms_.tag.empty()}, wants_credit_{
                                                                                 !is_paused_} {}

void subscription::note_news() {
  news_.insert(id_);
  scope_.flush_soon();
}

// ---- Opening ------------------------------------------------------------------------------------

std::string subscription::consumer_name() const {
  const auto name =
      scope_.client.consumer_prefix() + (terms_.tag.empty() ? "basic.get" : escaped(terms_.tag));
  return name.substr(0, consumer_name_bytes);
}

pending<result<subscription_info>> subscription::subscribe() {
  const auto asked = wanted();
  granted_ = is_paused_ ? credit{} : asked;
  pending<result<subscription_info>> answer{bridge_.on()};
  source_ = open_source(
      scope_.client, terms_.queue,
      {id_,
       terms_.queue->topic,
       terms_.queue->group,
       consumer_name(),
       asked.messages,
       asked.bytes,
       false,
       is_paused_,
       terms_.exclusive,
       0,
       {terms_.filter, terms_.queue->terms.is_stream ? stream_group_expires : milliseconds{0},
        false, terms_.priority}},
      {bridge_.timeout(), scope_.client.deliveries, prefetch_}, *this,
      [this, answer](const result<subscription_info>& opened) {
        if (opened) { // before the first delivery
          lease_ = opened->lease;
          topic_ = opened->topic;
        }
        answer.give(opened);
      });
  return answer;
}

task<verdict> subscription::open(std::uint32_t prefetch) {
  const auto whose = named(*terms_.queue);
  const need needed{need::kind::consume, terms_.queue->topic, terms_.queue->group};
  prefetch_ = prefetch;
  for (const auto until = bridge_.deadline();;) {
    const auto told = co_await subscribe();
    if (told)
      co_return std::nullopt;
    const auto code = told.error().code;
    if (code == ec::not_allowed && scope_.client.user().may(needed))
      co_return refusal_to_join(*terms_.queue, told.error());
    bool has_gone = false;
    if (code == ec::unknown_topic)
      has_gone = co_await scope_.all.at_home(scope_.all.queues.is_gone(terms_.queue));
    if (has_gone)
      co_return refusal{reply::not_found, "no " + whose};
    if ((code != ec::unknown_topic && !retry_can_help(code)) || bridge_.on().now() >= until)
      co_return refusal_of(told.error());
    co_await bridge_.sleep(subscribe_again);
  }
}

// ---- What the session says ----------------------------------------------------------------------

void subscription::delivered(std::size_t new_chunks) {
  quiet_ticks_ = 0;
  if (partitions_.empty())
    extends_at_ = bridge_.on().now() + lease_ / 3;
  const auto& waiting = source_->buffer().entries();
  for (auto at = waiting.size() - new_chunks; at < waiting.size(); ++at)
    partitions_.insert(waiting[at].what.partition);
  if (is_paused_ && !is_taking_)
    give_back_waiting();
  else if (is_suspended_)
    suspend();
  note_news();
}

void subscription::leases_ended(std::uint32_t partition) {
  if (placeholder_ && placeholder_->first == partition)
    placeholder_.reset();
}

void subscription::ended(const failure& why) {
  gathered_.clear();
  ended_ = why;
  note_news();
}

// ---- Messages -----------------------------------------------------------------------------------

void subscription::pop(
    const std::function<void(const held_delivery&, const message_view&)>& write) {
  news_.insert(id_); // its credit follows
  source_->pop([&](const chunk& from, const chunk::message& which, const message_view& stored) {
    ++out_;
    out_bytes_ += which.bytes;
    write({from.partition, which, !stored.key.empty()}, stored);
  });
}

message_place subscription::place_of(const held_delivery& which, const message_view& stored) const {
  const auto& from = source_->buffer().entries().front().what;
  return first_place({from.topic, from.partition}, from.origin, which.what.offset, stored.headers);
}

pending<result<taken_message>> subscription::take() {
  const pending<result<taken_message>> told{bridge_.on()};
  is_taking_ = true;
  source_->take(told.callback());
  return told;
}

void subscription::give_back_waiting() {
  is_taking_ = false;
  if (const auto kept = std::exchange(placeholder_, std::nullopt))
    gathered_[{kept->first, settle_kind::give_back}].add(just(kept->second));
  if (source_)
    for (const auto& each : source_->buffer().take())
      for (const auto& message : each.messages)
        gathered_[{each.partition, settle_kind::give_back}].add(just(message.offset));
  note_news();
}

void subscription::settle(const held_delivery& which, settle_kind how, std::string_view reason) {
  WAYBILL_ASSERT(out_ > 0 && out_bytes_ >= which.what.bytes); // each tag is settled once
  news_.insert(id_);
  --out_;
  out_bytes_ -= which.what.bytes;
  if (how == settle_kind::hold)
    return;
  if (how == settle_kind::ack) {
    acked_ = {acked_.messages + 1, acked_.bytes + which.what.bytes};
    has_acked_key_ = has_acked_key_ || which.has_key;
  }
  if (!is_open())
    scope_.incomplete = {ec::lease_lost, "the consumer had been cancelled"};
  else if (how == settle_kind::ack || how == settle_kind::give_back)
    gathered_[{which.partition, how}].add(just(which.what.offset));
  else
    send(which.partition, {0, {}, how, {just(which.what.offset)}, {}, std::string{reason}});
}

void subscription::hold(std::uint32_t partition, const std::vector<offset_range>& messages,
                        const transaction_id& id,
                        const frontend::callback<result<settle_outcome>>& then) {
  settle_request request{0, {}, settle_kind::hold, messages};
  request.transaction = id;
  source_->settle(partition, std::move(request), then);
}

// ---- Calls to the session -----------------------------------------------------------------------

frontend::callback<result<void>> subscription::counted_call(open_calls channel_scope::*among) {
  return
      [alive = scope_.alive, among, round = (scope_.*among).begin()](const result<void>& outcome) {
        if (!*alive)
          return;
        if (!outcome)
          (*alive)->incomplete = {ec::lease_lost,
                                  "a message's lease had expired, so it will be redelivered"};
        ((*alive)->*among).end(round);
      };
}

void subscription::send(std::uint32_t partition, settle_request request) {
  const auto among =
      request.kind == settle_kind::ack ? &channel_scope::acks : &channel_scope::unanswered;
  // A `basic.get` on another channel waits for a requeue as for a publish.
  const auto requeue = request.kind == settle_kind::nack
                           ? std::optional{scope_.client.publishes.begin()}
                           : std::nullopt;
  // A stream's consumer has a group of its own, and `no-ack` promises nothing.
  const bool is_promised = request.kind == settle_kind::ack && !terms_.no_ack &&
                           !terms_.queue->terms.is_stream && !terms_.queue->in_memory;
  const auto end = request.ranges.back().end;
  source_->settle(
      partition, std::move(request),
      [then = counted_call(among), alive = scope_.alive, requeue, partition, end,
       queue = is_promised ? terms_.queue : nullptr](const result<settle_outcome>& outcome) {
        if (requeue && *alive)
          (*alive)->client.publishes.end(*requeue);
        const bool is_settled = outcome && outcome->why.code == ec::none && outcome->lost.empty();
        if (!is_settled && queue && *alive)
          (*alive)->ignored.note(*queue, partition, end);
        then(is_settled ? result<void>{} : failure{ec::lease_lost, {}});
      });
}

/// The leader extends whatever this consumer holds, and passes over the rest.
void subscription::extend_leases(const frontend::callback<result<settle_outcome>>& then) {
  for (const auto each : partitions_)
    source_->settle(each, {0, {}, settle_kind::extend, {every_offset}}, then);
}

std::uint64_t subscription::window_bytes() const {
  const auto largest = scope_.all.bounds().net.message_bytes_max;
  if (quiet_ticks_ == quiet_ticks_max && 4 * largest > window_bytes_usual)
    return std::max(2 * largest, window_bytes_usual);
  const auto& pool = scope_.client.deliveries.pool();
  return pool.used > pool.limit / 2 ? std::min(2 * largest, window_bytes_usual / 2)
                                    : window_bytes_usual;
}

subscription::credit subscription::wanted() const {
  const auto& bounds = scope_.all.bounds().delivery;
  const auto most = static_cast<std::uint32_t>(bounds.credit_messages_max);
  const auto messages = prefetch_ == 0 || terms_.no_ack ? most : std::min(prefetch_, most);
  // One byte lets each partition send one message. A queue's length limit needs the prefetch.
  if (is_throttled_ || is_suspended_)
    return {terms_.queue->is_declared() ? messages : 1, 1};
  return {messages, std::min(bounds.credit_bytes_max, out_bytes_ + window_bytes())};
}

void subscription::grant(credit next) {
  granted_ = next;
  source_->set_credit(next.messages, next.bytes, {});
}

/// The credit falls first. Otherwise what is given back would come here again.
void subscription::throttle() {
  if (!std::exchange(is_throttled_, true) && is_open() && wants_credit_)
    grant(wanted());
  if (!has_waiting())
    return;
  const auto& waiting = source_->buffer().entries();
  if (waiting.size() > 1 || waiting.front().what.messages.size() > 1)
    give_back_waiting();
}

/// A leader answers after all that it has sent before. The call changes nothing but leases' ends.
void subscription::await_leaders() {
  const auto token = std::make_shared<bool>();
  leaders_awaited_ = token;
  extend_leases([token](const result<settle_outcome>&) {});
}

/// The credit falls first here too.
void subscription::suspend() {
  if (!std::exchange(is_suspended_, true) && is_open() && wants_credit_) {
    grant(wanted());
    await_leaders();
  }
  if (!has_waiting())
    return;
  const auto& first = source_->buffer().entries().front();
  const std::pair kept{first.what.partition, first.what.messages[first.next].offset};
  give_back_waiting();
  const auto given = gathered_.find({kept.first, settle_kind::give_back});
  given->second.remove(just(kept.second));
  if (given->second.empty())
    gathered_.erase(given);
  placeholder_ = kept;
}

void subscription::resume() {
  is_suspended_ = false;
  give_back_waiting();
}

void subscription::end_throttle() {
  if (std::exchange(is_throttled_, false))
    note_news();
}

void subscription::set_prefetch(std::uint32_t prefetch) {
  prefetch_ = prefetch;
  note_news();
}

void subscription::pause() {
  is_paused_ = true;
  give_back_waiting();
  end_credit();
}

void subscription::end_credit() {
  wants_credit_ = false;
  if (is_open() && std::exchange(granted_, {}).messages > 0)
    source_->pause(counted_call());
}

/// The partitions of a topic share a consumer's credit, so only a queue's leader has all of it.
bool subscription::may_defer_acks() const {
  const auto& queue = *terms_.queue;
  if (!is_open() || !queue.is_declared() || queue.in_memory || has_acked_key_ || has_waiting() ||
      acked_.messages == 0 || acked_.messages >= ack_pacer::waiting_messages_max ||
      gathered_.size() > 1)
    return false;
  return terms_.tag.empty() || // `basic.get` needs no credit
         (wanted().messages == granted_.messages &&
          ack_pacer::leaves_room({out_ + acked_.messages, out_bytes_ + acked_.bytes},
                                 {granted_.messages, granted_.bytes}));
}

void subscription::flush() {
  if (!is_open())
    return;
  acked_ = {};
  has_acked_key_ = false;
  for (const auto& [which, offsets] : std::exchange(gathered_, {}))
    send(which.first, {0, {}, which.second, offsets.ranges(), {}, {}});
  const auto next = wanted();
  const auto slack = window_bytes() / 2;
  const bool is_at_most = next.bytes == scope_.all.bounds().delivery.credit_bytes_max;
  if (!wants_credit_ ||
      (next.messages == granted_.messages && granted_.bytes <= next.bytes + slack &&
       next.bytes <= granted_.bytes + (is_at_most ? 0 : slack)))
    return;
  grant(next);
}

void subscription::tick(milliseconds now) {
  if (out_ == 0 || out_ == prefetch_ || has_waiting() || !scope_.client.has_room())
    quiet_ticks_ = 0;
  else if (quiet_ticks_ < quiet_ticks_max && ++quiet_ticks_ == quiet_ticks_max)
    note_news();
  if (out_ == 0 && !has_waiting() && !placeholder_)
    partitions_.clear();
  if (!is_open() || now < extends_at_)
    return;
  extends_at_ = now + lease_ / 3;
  extend_leases({});
}

/// What the client has never been sent counts no attempt, however it leaves.
void subscription::close(leaving how) {
  if (!is_open())
    return;
  if (how == leaving::vanished)
    pause(); // its answer tells that the leaders count this consumer no more
  wants_credit_ = false;
  flush();
  source_->close(how, how == leaving::closed ? counted_call() : nullptr);
  release_position(bridge_, *terms_.queue);
  gathered_.clear();
  note_news();
}

} // namespace waybill::amqp
