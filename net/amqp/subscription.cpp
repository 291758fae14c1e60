// A consumer session's calls and news.
#include "net/amqp/subscription.hpp"

#include "storage/model/assert.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint64_t window_bytes_usual = 4u << 20;
constexpr milliseconds subscribe_again{20};
constexpr std::size_t consumer_name_bytes = 200;
constexpr offset_range every_offset{message_offset{}, message_offset{UINT64_MAX}};

} // namespace

subscription::subscription(channel_scope& scope, std::set<subscription_id>& news,
                           subscription_terms terms)
    : scope_{scope}, news_{news}, bridge_{scope.all.sessions}, terms_{std::move(terms)},
      id_{bridge_.listen(*this)}, is_paused_{terms_.tag.empty()}, wants_credit_{!is_paused_} {
  ++scope_.client.subscriptions;
}

subscription::~subscription() {
  if (session_)
    caf::anon_send(session_, atom::vanished_v);
  let_go();
  bridge_.forget(opening_);
  bridge_.stop_listening(id_);
  --scope_.client.subscriptions;
}

void subscription::let_go() {
  bridge_.unwatch(std::exchange(session_, consumer_session_actor{}).address());
  scope_.client.who.visitor().let_go(standing_);
  waiting_.clear();
  gathered_.clear();
}

void subscription::note_news() {
  news_.insert(id_);
  scope_.flush_soon();
}

// ---- Opening ------------------------------------------------------------------------------------

std::string subscription::consumer_name() const {
  const auto name = "amqp " + scope_.client.who.address() + " " +
                    (terms_.tag.empty() ? "basic.get" : escaped(terms_.tag));
  return name.substr(0, consumer_name_bytes);
}

subscribe_call subscription::opening_call() {
  const auto asked = wanted();
  granted_ = is_paused_ ? credit{} : asked;
  return {
      id_,   terms_.queue->topic, terms_.queue->group, consumer_name(), asked.messages, asked.bytes,
      false, is_paused_,          terms_.exclusive};
}

/// The session is watched before anything else that it says is heard.
void subscription::opened(const pending<result<void>>& then, const client_answer& what) {
  const auto* const found = std::get_if<subscribed>(&what);
  if (!found)
    return then.give(*failure_in(what));
  session_ = found->session;
  lease_ = found->lease;
  bridge_.watch(session_.address(), *this);
  standing_ = scope_.client.who.visitor().stand_on(
      {need::kind::consume, terms_.queue->topic, terms_.queue->group}, [this](const failure& why) {
        close(leaving::closed);
        ended(why);
      });
  scope_.client.who.visitor().list_consumer(
      standing_, {terms_.queue->topic, terms_.queue->group, consumer_name(), prefetch_});
  then.give({});
}

task<verdict> subscription::open(std::uint32_t prefetch) {
  const auto most = scope_.all.bounds().net.sessions_max;
  const auto whose = named("queue", terms_.queue->name);
  if (scope_.client.subscriptions > most)
    co_return refusal{reply::precondition_failed, "this connection has as many consumers as " +
                                                      std::string{"net.sessions-max ("} +
                                                      std::to_string(most) + ") allows"};
  prefetch_ = prefetch;
  for (const auto until = bridge_.deadline();;) {
    const pending<result<void>> answer{bridge_.on()};
    opening_ = bridge_.ask_supervisor(std::bind_front(&subscription::opened, this, answer),
                                      atom::subscribe_v, opening_call());
    const auto told = co_await answer;
    if (told)
      co_return std::nullopt;
    const auto code = told.error().code;
    if (code == ec::not_allowed)
      co_return refusal{reply::access_refused, whose + " in exclusive use"};
    bool has_gone = false;
    if (code == ec::unknown_topic)
      has_gone = co_await scope_.all.queues.is_gone(terms_.queue);
    if (has_gone)
      co_return refusal{reply::not_found, "no " + whose};
    if ((code != ec::unknown_topic && !retry_can_help(code)) || bridge_.on().now() >= until)
      co_return refusal_of(told.error());
    co_await bridge_.sleep(subscribe_again);
  }
}

// ---- What the session says ----------------------------------------------------------------------

void subscription::delivered(chunks what) {
  if (!session_)
    return;
  if (what.empty()) // a lease ran out, and the leader asks whether the consumer lives
    return caf::anon_send(session_, atom::settle_v, call_id{}, std::uint32_t{0},
                          settle_request{0, {}, settle_kind::extend, {}, {}, {}});
  if (partitions_.empty())
    extends_at_ = bridge_.on().now() + lease_ / 3;
  for (auto& each : what) {
    partitions_.insert(each.partition);
    memory_reservation memory{scope_.client.deliveries};
    memory.resize(each.batch.size());
    waiting_.push_back({std::move(each), std::move(memory)});
  }
  if (is_paused_ && !is_taking_)
    give_back_waiting();
  else if (is_suspended_)
    suspend();
  note_news();
}

void subscription::settled(std::uint32_t partition, const std::vector<offset_range>& messages) {
  if (messages.empty())
    return;
  std::optional<offset_set> gone;
  for (auto& each : waiting_) {
    auto& held = each.what.messages;
    if (each.what.partition != partition || held[each.next].offset >= messages.back().end)
      continue;
    if (!gone)
      gone.emplace(messages);
    held.erase(std::remove_if(held.begin() + static_cast<std::ptrdiff_t>(each.next), held.end(),
                              [&gone](const auto& one) { return gone->contains(one.offset); }),
               held.end());
  }
  if (gone)
    std::erase_if(waiting_,
                  [](const arrival& each) { return each.next == each.what.messages.size(); });
}

void subscription::leases_ended(std::uint32_t partition) {
  if (placeholder_ && placeholder_->first == partition)
    placeholder_.reset();
  std::erase_if(waiting_,
                [partition](const arrival& each) { return each.what.partition == partition; });
}

void subscription::ended(const failure& why) {
  let_go();
  ended_ = why;
  note_news();
}

// ---- Messages -----------------------------------------------------------------------------------

void subscription::pop(
    const std::function<void(const held_delivery&, const message_view&)>& write) {
  auto& first = waiting_.front();
  if (first.contents.empty()) {
    auto contents = read_batch(first.what.batch.view());
    WAYBILL_ASSERT(contents); // checked on arrival, and by its hash when it was read
    first.contents = *std::move(contents);
  }
  const held_delivery which{first.what.partition, first.what.messages[first.next]};
  news_.insert(id_); // its credit follows
  ++out_;
  out_bytes_ += which.what.bytes;
  write(which, first.contents[which.what.position]);
  if (++first.next == first.what.messages.size())
    waiting_.pop_front();
}

message_place subscription::place_of(const held_delivery& which, const message_view& stored) const {
  const auto& from = waiting_.front().what;
  return first_place({from.topic, from.partition}, from.origin, which.what.offset, stored.headers);
}

pending<client_answer> subscription::take() {
  const pending<client_answer> told{bridge_.on()};
  is_taking_ = true;
  const auto call = bridge_.expect([told](client_answer what) { told.give(std::move(what)); },
                                   session_.address(), bridge_.deadline());
  caf::anon_send(session_, atom::take_v, call);
  return told;
}

void subscription::give_back_waiting() {
  is_taking_ = false;
  if (const auto kept = std::exchange(placeholder_, std::nullopt))
    gathered_[{kept->first, settle_kind::give_back}].add(just(kept->second));
  for (const auto& each : std::exchange(waiting_, {}))
    for (auto at = each.next; at < each.what.messages.size(); ++at)
      gathered_[{each.what.partition, settle_kind::give_back}].add(
          just(each.what.messages[at].offset));
  note_news();
}

void subscription::settle(const held_delivery& which, settle_kind how, std::string_view reason) {
  WAYBILL_ASSERT(out_ > 0 && out_bytes_ >= which.what.bytes); // each tag is settled once
  news_.insert(id_);
  --out_;
  out_bytes_ -= which.what.bytes;
  if (!session_)
    scope_.incomplete = {ec::lease_lost, "the consumer had been cancelled"};
  else if (how == settle_kind::ack || how == settle_kind::give_back)
    gathered_[{which.partition, how}].add(just(which.what.offset));
  else
    send(which.partition, {0, {}, how, {just(which.what.offset)}, {}, std::string{reason}});
}

// ---- Calls to the session -----------------------------------------------------------------------

call_id subscription::counted_call() {
  const auto answered = [alive = scope_.alive,
                         round = scope_.unanswered.begin()](const client_answer& what) {
    if (!*alive)
      return;
    const auto* const outcome = std::get_if<settle_outcome>(&what);
    if (failure_in(what) || (outcome && (outcome->why.code != ec::none || !outcome->lost.empty())))
      (*alive)->incomplete = {ec::lease_lost,
                              "a message's lease had expired, so it will be redelivered"};
    (*alive)->unanswered.end(round);
  };
  return bridge_.expect(answered, session_.address(), bridge_.deadline());
}

void subscription::send(std::uint32_t partition, settle_request request) {
  caf::anon_send(session_, atom::settle_v, counted_call(), partition, std::move(request));
}

std::uint64_t subscription::window_bytes() const {
  const auto largest = scope_.all.bounds().net.message_bytes_max;
  const auto& pool = scope_.client.deliveries.pool();
  return pool.used > pool.limit / 2 ? 2 * largest : std::max(window_bytes_usual, 4 * largest);
}

subscription::credit subscription::wanted() const {
  if (is_throttled_ || is_suspended_)
    return {1, 1};
  const auto& bounds = scope_.all.bounds().delivery;
  const auto most = static_cast<std::uint32_t>(bounds.credit_messages_max);
  return {prefetch_ == 0 || terms_.no_ack ? most : std::min(prefetch_, most),
          std::min(bounds.credit_bytes_max, out_bytes_ + window_bytes())};
}

void subscription::grant(credit next) {
  granted_ = next;
  caf::anon_send(session_, atom::credit_v, call_id{}, next.messages, next.bytes);
}

/// The credit falls first. Otherwise what is given back would come here again.
void subscription::throttle() {
  if (!std::exchange(is_throttled_, true) && session_ && wants_credit_)
    grant(wanted());
  if (waiting_.size() > 1 || (has_waiting() && waiting_.front().what.messages.size() > 1))
    give_back_waiting();
}

/// A leader answers after all that it has sent before. The call changes nothing but leases' ends.
void subscription::await_leaders() {
  const auto token = std::make_shared<bool>();
  leaders_awaited_ = token;
  for (const auto each : partitions_)
    caf::anon_send(
        session_, atom::settle_v,
        bridge_.expect([token](const client_answer&) {}, session_.address(), bridge_.deadline()),
        each, settle_request{0, {}, settle_kind::extend, {every_offset}, {}, {}});
}

/// The credit falls first here too.
void subscription::suspend() {
  if (!std::exchange(is_suspended_, true) && session_ && wants_credit_) {
    grant(wanted());
    await_leaders();
  }
  if (waiting_.empty())
    return;
  const auto& first = waiting_.front();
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
  if (session_ && std::exchange(granted_, {}).messages > 0)
    caf::anon_send(session_, atom::pause_v, counted_call());
}

void subscription::flush() {
  if (!session_)
    return;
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

/// The leader extends whatever this consumer holds, and passes over the rest.
void subscription::tick(milliseconds now) {
  if (out_ == 0 && waiting_.empty() && !placeholder_)
    partitions_.clear();
  if (!session_ || now < extends_at_)
    return;
  extends_at_ = now + lease_ / 3;
  for (const auto each : partitions_)
    caf::anon_send(session_, atom::settle_v, call_id{}, each,
                   settle_request{0, {}, settle_kind::extend, {every_offset}, {}, {}});
}

/// What the client has never been sent counts no attempt, however it leaves.
void subscription::close(leaving how) {
  if (!session_)
    return;
  if (how == leaving::vanished)
    pause(); // its answer tells that the leaders count this consumer no more
  wants_credit_ = false;
  flush();
  if (how == leaving::vanished)
    caf::anon_send(session_, atom::vanished_v);
  else
    caf::anon_send(session_, atom::close_v, counted_call());
  let_go();
  note_news();
}

} // namespace waybill::amqp
