// The loop's half of a producer, per partition: take over sealed batches, number and send them in
// order, judge the answers, send again, give up. Why this neither doubles nor loses:
// producer_impl.hpp.
#include "net/client/producer_impl.hpp"

#include "net/client/wire_values.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::outgoing_batch;
using client_parts::steady_clock;

namespace {

using client_parts::look_again;
constexpr milliseconds room_again{10};
/// The pump looks at every lane that has work. With many lanes it rests after each round, or each
/// answer would cost a look at all.
constexpr std::size_t lanes_without_rest = 256;
constexpr std::chrono::microseconds rest_for_lane{4};

/// Nothing that this producer sends will be taken any more.
bool ends_the_producer(ec code) { return code == ec::unknown_topic || code == ec::not_allowed; }

/// How long a blocked batch goes on gathering. All its messages share the oldest one's deadline, so
/// none loses more than a hundredth of its time. This matters when confirms are slow: batches in
/// flight are limited, so small batches mean little throughput.
milliseconds gather_max(const producer_options& o) {
  return std::max({o.linger, milliseconds{10}, o.retry.delivery_timeout / 100});
}

void write_batch(wire::StreamedBatch::Builder to, const outgoing_batch& b, std::size_t size) {
  to.setPartition(b.partition);
  to.setRoutedBy(b.routed_by);
  to.setNumber(b.number.value);
  to.setPrevious(b.previous.value);
  auto bytes = to.initBatch(static_cast<unsigned>(size));
  if (b.compressed)
    b.compressed->copy(bytes.asChars().begin(), size);
  else
    client_parts::encode_batch(b, bytes);
}

} // namespace

// ---- the pump ---------------------------------------------------------------------------------

/// After the answers that have come with this one.
void producer::impl::pump_soon() {
  auto* net = core_->net();
  if (is_finished_ || !net || std::exchange(pump_scheduled_, true))
    return;
  net->tasks().add(kj::evalLast([self = shared_from_this()] { self->pump(); }));
}

void producer::impl::pump() {
  pump_scheduled_ = false;
  // Senders wake when the confirmed messages are freed. Sooner, they would contend for the heap.
  if (std::exchange(has_made_room_, false))
    changed_.notify_all();
  auto* net = core_->net();
  if (is_finished_ || !net)
    return;
  const auto now = steady_clock::now();
  if (now < pump_rests_until_)
    return waker_->at(pump_rests_until_);
  for (const auto partition : std::vector<std::uint32_t>(active_.begin(), active_.end()))
    expire(partition, now);
  if (is_finished_)
    return; // a callback closed the producer
  // After `expire`, because an expired batch may have blocked a gathering one.
  const auto linger_due = collect(now);
  open_lanes(now);
  send_all(now);
  if (active_.size() > lanes_without_rest)
    pump_rests_until_ = steady_clock::now() + rest_for_lane * active_.size();
  if (const auto wake = next_wake(linger_due, now); wake != steady_time::max())
    waker_->at(wake);
}

/// Takes over sealed batches, and seals those that have lingered. @returns when the next is due
producer::impl::steady_time producer::impl::collect(steady_time now) {
  const std::lock_guard lock{mutex_};
  if (pumps_by_ <= now)
    pumps_by_ = steady_time::max();
  pump_posted_ = false;
  active_.insert(touched_.begin(), touched_.end());
  touched_.clear();
  for (auto each = active_.begin(); each != active_.end();) {
    auto& l = lanes_[*each];
    collect_lane(l, *each, now, pumps_by_);
    each = l.queue.empty() && !l.open ? active_.erase(each) : std::next(each);
  }
  return pumps_by_;
}

producer::impl::steady_time producer::impl::due_of(const lane& l) const {
  return l.open->accepted + (l.is_blocked ? gather_max(options_) : options_.linger);
}

void producer::impl::collect_lane(lane& l, std::uint32_t partition, steady_time now,
                                  steady_time& wake) {
  l.is_blocked = l.queue.size() >= options_.batches_in_flight_max;
  if (l.is_blocked && partition == keyless_)
    next_keyless();
  if (l.open) {
    // A blocked batch goes on gathering; the next answer runs this check again.
    const auto due = due_of(l);
    // A caller waits for this batch, and with nothing under way lingering gains nothing.
    const bool is_urgent = l.in_a_hurry && l.queue.empty() && l.sealed.empty();
    if (due <= now || is_urgent)
      seal(l.open->partition);
    else
      wake = std::min(wake, due);
  }
  while (!l.sealed.empty()) {
    l.queue.push_back(std::move(l.sealed.front()));
    l.sealed.pop_front();
  }
  l.is_blocked = l.queue.size() >= options_.batches_in_flight_max;
}

/// @param now the same reading that `collect` used, so that no deadline falls between two readings
producer::impl::steady_time producer::impl::next_wake(steady_time linger_due,
                                                      steady_time now) const {
  auto wake = linger_due;
  if (!is_ready_ && first_opening_.next > now)
    wake = std::min(wake, first_opening_.next);
  for (const auto partition : leaderless_)
    if (const auto next = lanes_[partition].opening.next; next > now)
      wake = std::min(wake, next);
  for (const auto partition : active_) {
    const auto& l = lanes_[partition];
    if (l.queue.empty())
      continue;
    if (!l.holder && l.opening.next > now)
      wake = std::min(wake, l.opening.next);
    wake = std::min(wake, l.queue.front()->accepted + options_.retry.delivery_timeout);
    if (l.next < l.queue.size() && l.retry_at > now)
      wake = std::min(wake, l.retry_at);
    for (std::size_t i = 0; i < l.next; ++i)
      if (l.queue[i]->current_send != 0)
        wake = std::min(wake, l.queue[i]->sent_at + options_.retry.attempt_timeout);
  }
  return wake;
}

/// Time-outs: of the delivery, and of single sends.
void producer::impl::expire(std::uint32_t partition, steady_time now) {
  auto& l = lanes_[partition];
  while (!l.queue.empty() && l.queue.front()->accepted + options_.retry.delivery_timeout <= now) {
    const auto b = l.queue.front();
    give_up(l, b, expired_failure(*b));
  }
  for (std::size_t i = 0; i < l.next && i < l.queue.size();) {
    const auto b = l.queue[i];
    if (b->current_send == 0 || b->sent_at + options_.retry.attempt_timeout > now) {
      ++i;
      continue;
    }
    // A late answer is still welcome, but this send's time is up.
    b->last_error = {ec::timed_out, "no answer within " +
                                        std::to_string(options_.retry.attempt_timeout.count()) +
                                        " ms"};
    retry_or_give_up(l, b, now); // this batch and all later ones are no longer under way
  }
}

failure producer::impl::expired_failure(const outgoing_batch& b) const {
  const auto span = std::to_string(options_.retry.delivery_timeout.count()) + " ms";
  const auto* net = core_->net();
  const auto trouble = net ? net->trouble() : std::string{};
  if (!b.was_sent && b.last_error.code != ec::none)
    return {b.last_error.code, "not sent within " + span + ": " + b.last_error.detail};
  if (!b.was_sent)
    return {trouble.empty() ? ec::timed_out : ec::unreachable,
            "not sent within " + span + (trouble.empty() ? std::string{} : ": " + trouble)};
  auto last = b.last_error.code == ec::none ? trouble : b.last_error.detail;
  return {b.last_error.code == ec::none ? ec::timed_out : b.last_error.code,
          "sent " + std::to_string(b.sends) + " times and not confirmed within " + span +
              (last.empty() ? std::string{} : ": " + last)};
}

// ---- sending ----------------------------------------------------------------------------------

/// Starts at another lane each time, so that a node's bound on calls starves no lane.
void producer::impl::send_all(steady_time now) {
  std::vector<std::uint32_t> order(active_.lower_bound(send_from_), active_.end());
  order.insert(order.end(), active_.begin(), active_.lower_bound(send_from_));
  std::optional<std::uint32_t> held_up;
  for (const auto partition : order) {
    auto& l = lanes_[partition];
    if (l.out_of_service)
      for (const auto& b : l.queue)
        b->last_error = *l.out_of_service;
    if (!l.holder || l.retry_at > now || l.out_of_service)
      continue;
    const auto& limits = l.over->net->limits();
    // Never more batches than the node remembers: the node must recognise each repeat.
    const auto batches_max = std::min(options_.batches_in_flight_max, limits.remembered_batches);
    while (l.next < l.queue.size() && l.next < batches_max &&
           l.over->calls < limits.in_flight_max) {
      if (!l.over->net->has_room_for(l.queue[l.next]->message_bytes)) {
        l.retry_at = now + room_again; // other producers may make room
        break;
      }
      send(l, l.next++, now);
    }
    if (l.next < l.queue.size() && l.next < batches_max && !held_up)
      held_up = partition;
  }
  send_from_ = held_up.value_or(send_from_);
}

void producer::impl::number(lane& l, std::size_t at) {
  auto& b = *l.queue[at];
  if (b.number == batch_number{})
    b.number = batch_number{l.last.value + 1};
  l.last = std::max(l.last, b.number);
  const auto before = at > 0 ? l.queue[at - 1]->number : batch_number{};
  if (b.number > l.known)
    b.previous = std::max(l.known, before); // the node's last batch when this batch's turn comes
  else if (!b.was_sent)
    b.previous = before < b.number ? before : batch_number{}; // a repeat, of an earlier process
  WAYBILL_ASSERT(b.previous < b.number);
}

void producer::impl::compress(outgoing_batch& b) {
  if (options_.compression != compression::zstd || b.is_numbered ||
      b.words * sizeof(capnp::word) < options_.compress_from_bytes)
    return;
  if (!compressor_)
    compressor_.emplace(options_.compression_level);
  b.compressed = client_parts::compress_batch(b, *compressor_);
}

void producer::impl::send(lane& l, std::size_t at, steady_time now) {
  const auto b = l.queue[at];
  number(l, at);
  if (!b->was_sent)
    compress(*b);
  b->was_sent = true;
  b->routed_by = b->is_numbered && !options_.follows_growth ? 0 : l.routed_by;
  b->sent_at = now;
  b->current_send = ++sends_;
  ++b->sends;
  ++b->open_ends;
  ++l.over->calls;
  const auto size = b->compressed ? b->compressed->size() : client_parts::encoded_bytes(*b);
  *l.over->net->load() += size;
  // The call holds the opening, so that it is answered even if the lane moves.
  auto sent = std::make_shared<sent_batch>(sent_batch{
      shared_from_this(), b, b->current_send, l.over, l.over->net->load(), size, *l.holder});
  l.streamed.call(
      size / sizeof(capnp::word) + 32,
      [&](wire::StreamFrame::Builder frame) {
        write_batch(b->transactions.empty() ? frame.initPublish() : frame.initPrepare(), *b, size);
      },
      [sent](wire::StreamFrame::Reader frame, const kj::Exception* failure) {
        sent->by->call_ended(
            *sent, failure != nullptr ? wire::PublishOutcome::Reader{} : frame.getConfirm(),
            failure);
      });
}

void producer::impl::call_ended(const sent_batch& sent, wire::PublishOutcome::Reader outcome,
                                const kj::Exception* failure) {
  --sent.over->calls;
  *sent.load -= sent.bytes;
  if (failure != nullptr && client_parts::is_disconnect(*failure))
    return; // `way_down` handles a lost connection
  sent.over->heard();
  if (failure == nullptr) {
    answered(sent.batch, sent.send_id, outcome);
  } else if (!sent.batch->is_settled && sent.send_id == sent.batch->current_send) {
    turned_down(sent.batch, client_parts::to_failure(*failure), true);
  }
  pump_soon();
}

// ---- answers ----------------------------------------------------------------------------------

std::optional<std::size_t> producer::impl::place_of(const lane& l, const batch_handle& b) {
  const auto found = std::ranges::find(l.queue, b);
  if (found == l.queue.end())
    return std::nullopt;
  return static_cast<std::size_t>(found - l.queue.begin());
}

void producer::impl::answered(const batch_handle& b, std::uint64_t send_id,
                              wire::PublishOutcome::Reader outcome) {
  if (b->is_settled)
    return; // the batch was answered before, or given up
  if (outcome.which() == wire::PublishOutcome::OK) {
    if (outcome.getOk().getElsewhere() && send_id == b->current_send)
      told_elsewhere(lanes_[b->partition]);
    confirm(b, outcome.getOk());
    return;
  }
  client_parts::wire_failure refusal{
      {ec::internal, "the node sent a type of response that this library does not know"}, true};
  if (outcome.which() == wire::PublishOutcome::ERROR)
    refusal = client_parts::to_failure(outcome.getError());
  if (refusal.why.effect == request_effect::not_applied)
    --b->open_ends;
  if (send_id == b->current_send) // else a later send's answer decides
    turned_down(b, refusal.why, refusal.retry);
}

void producer::impl::confirm(const batch_handle& b, wire::PublishOutcome::Ok::Reader ok) {
  auto& l = lanes_[b->partition];
  set_leaderless(b->partition, false);
  const auto place = place_of(l, b);
  WAYBILL_ASSERT(place); // an unsettled batch is in its lane's queue
  l.queue.erase(l.queue.begin() + static_cast<std::ptrdiff_t>(*place));
  if (*place < l.next)
    --l.next;
  l.known = std::max(l.known, b->number);
  l.confirmed = std::max(l.confirmed, b->number);
  release(*b);
  has_made_room_ = true;
  b->is_settled = true;
  b->compressed.reset();
  receipt r{topic_, b->partition, {}, client_parts::to_position(ok.getEntry())};
  const auto first = ok.getFirstOffset();
  // An earlier process's batches may be in the ledger that this process continues. Counted twice,
  // they would look like a loss.
  if (auto* const books = core_->books(); books && b->number > l.earlier)
    books->add({topic_, b->partition, {}, r.entry.written.value, 0},
               {message_offset{first}, message_offset{first + b->messages.size()}});
  confirming_round_ = b->round;
  std::vector<receipt> all;
  if (b->is_numbered)
    all.reserve(b->messages.size());
  for (std::size_t i = 0; i < b->messages.size(); ++i) {
    r.offset = message_offset{first + i};
    auto& each = b->messages[i];
    if (b->is_numbered)
      all.push_back(r);
    else if (each.done)
      guarded([&] { each.done(r, std::move(each.message)); });
  }
  if (b->done)
    guarded([&] { b->done(std::move(all)); });
  confirming_round_.reset();
  b->messages.clear();
  keep_spare(std::move(b->messages));
  count_out(*b);
}

void producer::impl::turned_down(const batch_handle& b, const failure& why, bool retry) {
  auto& l = lanes_[b->partition];
  const auto place = place_of(l, b);
  WAYBILL_ASSERT(place);
  const auto now = steady_clock::now();
  b->last_error = why;
  if (ends_the_producer(why.code)) {
    fail_all(why);
  } else if (why.code == ec::partitions_changed) {
    follow_growth(b, why);
  } else if (why.code == ec::unknown_producer || why.code == ec::fenced) {
    // An opening of this very producer may have come late. The next one tells who holds the name.
    rewind(l, 0, now + look_again);
    reopen(l);
  } else if (why.code == ec::out_of_order && *place > 0) {
    rewind(l, 0, now + look_again); // its predecessor did not arrive: in order, from the first
  } else if (why.code == ec::out_of_order) {
    // The node's last number differs from what it told: open again. This counts as an attempt.
    const auto wait = b->attempts > 0 ? options_.retry.interval : milliseconds{0};
    reopen(l);
    retry_or_give_up(l, b, now + wait);
  } else if (client_parts::is_searching(why)) {
    rewind(l, *place, now + look_again);
    if (why.code == ec::stopping || why.code == ec::unreachable)
      leave_node(l, l.over, why);
    else
      look_for_leader(l);
  } else if (why.remedy == failure_remedy::wait) {
    rewind(l, *place, now + options_.retry.interval); // held back, until the delivery timeout
  } else if (retry || retry_can_help(why.code)) {
    retry_or_give_up(l, b, now + options_.retry.interval);
  } else {
    give_up(l, b, why);
  }
}

/// The node is stopping, its leaders first, or is cut off from its cluster.
void producer::impl::leave_node(lane& l, const way_handle& over, const failure& why) {
  if (over != home_) {
    l.to_leader.reset();
    reopen(l);
  } else if (why.code == ec::unreachable && home_->net) {
    home_->net->try_others(why.detail);
  }
}

/// Batches from `from` on are no longer under way. Their confirms still count; their errors do not.
void producer::impl::rewind(lane& l, std::size_t from, steady_time when) {
  for (auto i = from; i < l.queue.size(); ++i)
    l.queue[i]->current_send = 0;
  l.next = std::min(l.next, from);
  l.retry_at = std::max(l.retry_at, when);
}

void producer::impl::retry_or_give_up(lane& l, const batch_handle& b, steady_time when) {
  if (++b->attempts > options_.retry.retries) {
    auto why = b->last_error;
    why.detail = "gave up after " + std::to_string(b->attempts) + " attempts: " + why.detail;
    give_up(l, b, std::move(why));
    return;
  }
  rewind(l, *place_of(l, b), when);
}

void producer::impl::give_up(lane& l, const batch_handle& b, failure why) {
  const auto place = place_of(l, b);
  WAYBILL_ASSERT(place);
  l.queue.erase(l.queue.begin() + static_cast<std::ptrdiff_t>(*place));
  if (*place < l.next)
    --l.next;
  if (options_.ends_at_failure) {
    std::unique_lock lock{mutex_};
    const auto end = stop_taking();
    lock.unlock();
    settle_failed(b, why, true);
    return fail_all(end);
  }
  // Later batches named this one as `previous`. A new opening tells whether it was taken.
  if (b->was_sent && b->number > l.known)
    reopen(l);
  const bool lacks_reason =
      why.code == ec::timed_out || (l.has_no_leader && client_parts::is_searching(why));
  if (lacks_reason && home_->is_up())
    settle_late(b, std::move(why));
  else
    settle_failed(b, why, true);
}

/// Asks the node for the reason before the sender hears of the time-out.
void producer::impl::settle_late(const batch_handle& b, failure why) {
  b->is_settled = true; // an answer that comes now is too late
  late_.emplace_back(b, std::move(why));
  if (std::exchange(is_asking_why_, true))
    return;
  core_->net()->tasks().add(
      client_parts::ask_who_waits(*home_->net, topic_, client_parts::offline_partitions::included)
          .then([self = shared_from_this()](client_parts::waiting_partitions&& reasons) {
            self->is_asking_why_ = false;
            self->settle_all_late(reasons);
          }));
}

/// One by one: a callback may close the producer, which takes the remaining batches.
void producer::impl::settle_all_late(const client_parts::waiting_partitions& reasons) {
  while (!late_.empty()) {
    auto [b, why] = std::move(late_.front());
    late_.pop_front();
    if (const auto found = reasons.find(b->partition);
        found != reasons.end() && !why.detail.ends_with(found->second))
      why.detail += ". " + found->second;
    settle_failed(b, why, true);
  }
}

} // namespace waybill
