// The callers' half of a producer: checks, room, batches being filled.
#include "net/client/producer_impl.hpp"

#include "net/client/waiting.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

using client_parts::batch_done;
using client_parts::core;
using client_parts::lifeline;
using client_parts::message_done;
using client_parts::outgoing_batch;
using client_parts::random_name;
using client_parts::random_number;
using client_parts::steady_clock;

namespace {

/// A remnant: an open batch with less than an eighth of its partition's unconfirmed messages. The
/// next confirm makes room to fill it. Sent alone, it would cost a call in every round.
constexpr std::size_t remnant_part = 8;
/// Fewer messages are not worth a call of their own.
constexpr std::uint32_t half_window_least = 256;
/// The memory that a waiting message takes beside its content.
constexpr std::size_t parked_overhead = 256;

producer_options sane(producer_options o) {
  if (o.name.empty())
    o.name = random_name();
  o.batch_bytes_max = std::max<std::size_t>(o.batch_bytes_max, 1);
  o.batch_messages_max = std::max(o.batch_messages_max, 1u);
  o.waiting_bytes_max = std::max<std::size_t>(o.waiting_bytes_max, 1);
  o.waiting_messages_max = std::max(o.waiting_messages_max, 1u);
  // With two batches in the window, one is filled while the node syncs the other.
  o.batch_messages_max =
      std::min(o.batch_messages_max, std::max(o.waiting_messages_max / 2, half_window_least));
  o.batches_in_flight_max = std::max(o.batches_in_flight_max, 1u);
  o.linger = std::max(o.linger, milliseconds{0});
  o.compression_level =
      std::clamp(o.compression_level, compression_level_min, compression_level_max);
  o.retry.interval = std::max(o.retry.interval, milliseconds{1});
  o.retry.attempt_timeout = std::max(o.retry.attempt_timeout, milliseconds{1});
  o.retry.delivery_timeout = std::max(o.retry.delivery_timeout, milliseconds{1});
  return o;
}

} // namespace

producer::impl::impl(std::shared_ptr<core> owner, std::shared_ptr<lifeline> line,
                     std::string topic_name, producer_options chosen)
    : core_{std::move(owner)}, line_{std::move(line)}, topic_{std::move(topic_name)},
      naming_{chosen.name.empty() ? wire::Naming::DRAWN : wire::Naming::CHOSEN},
      options_{sane(std::move(chosen))}, instance_{random_number()} {}

std::shared_ptr<producer::impl> producer::impl::open(std::shared_ptr<core> owner,
                                                     std::shared_ptr<lifeline> line,
                                                     const std::string& topic,
                                                     producer_options options) {
  owner->must_not_be_on_loop("opening a producer");
  auto made = std::make_shared<impl>(owner, std::move(line), topic, std::move(options));
  const auto until = steady_clock::now() +
                     std::min(owner->options.call_timeout, made->options_.retry.delivery_timeout);
  owner->post([made] {
    if (auto* net = made->core_->net())
      made->join(*net);
  });
  const std::stop_callback on_stop{
      made->options_.stop_opening, [made] {
        const std::lock_guard held{made->mutex_};
        if (!made->is_ready_ && !made->final_)
          made->final_ = {ec::stopping, "the program has stopped waiting for this producer"};
        made->changed_.notify_all();
      }};
  std::unique_lock lock{made->mutex_};
  made->changed_.wait_until(lock, until, [&made] { return made->is_ready_ || made->final_; });
  if (made->is_ready_ && !made->final_)
    return made;
  auto why = made->final_;
  const bool is_late = !why;
  const auto refusal = made->last_refusal_;
  lock.unlock();
  if (is_late)
    owner->run_there([&owner, &why, &refusal] {
      const auto trouble = owner->net() ? owner->net()->trouble() : std::string{};
      if (trouble.empty() && refusal)
        why = refusal;
      else
        why = failure{trouble.empty() ? ec::timed_out : ec::unreachable,
                      "the producer could not be opened in time" +
                          (trouble.empty() ? std::string{} : ": " + trouble)};
    });
  if (is_late) // the last refusal says only that opening failed at that moment
    if (auto reason = client_parts::why_it_waits(owner, topic); !reason.empty())
      why = failure{ec::timed_out, std::move(reason)};
  made->close(milliseconds{0}, left_behind::handed_back);
  throw client_error{*why};
}

// ---- checks -----------------------------------------------------------------------------------

std::optional<failure> producer::impl::objection(const outgoing_message& m,
                                                 std::size_t bytes) const {
  if (m.partition && *m.partition >= lanes_.size())
    return failure{ec::unknown_partition,
                   "topic '" + topic_ + "' has " + std::to_string(lanes_.size()) +
                       " partitions: there is no partition " + std::to_string(*m.partition) +
                       "; if it was added since, open the producer again"};
  return client_parts::objection_to_message(m, bytes, limits_);
}

std::optional<failure> producer::impl::closed_failure() const {
  if (final_)
    return final_;
  if (is_closing_)
    return failure{ec::stopping, "the producer is closed: open another one"};
  return std::nullopt;
}

/// Messages of partitions without a leader, while another partition has one. They would fill the
/// window and stop that partition too, so only the bound on bytes holds for them.
std::size_t producer::impl::parked_messages() const {
  std::size_t parked = 0;
  if (leaderless_.size() < lanes_.size())
    for (const auto partition : leaderless_)
      parked += lanes_[partition].waiting_messages;
  return parked;
}

std::optional<failure> producer::impl::wait_for_room(std::unique_lock<std::mutex>& lock,
                                                     std::size_t bytes, std::size_t messages) {
  const auto has_room = [&] {
    const auto parked = parked_messages();
    return waiting_messages_ == 0 ||
           (waiting_bytes_ + parked * parked_overhead + bytes <= options_.waiting_bytes_max &&
            waiting_messages_ - parked + messages <= options_.waiting_messages_max);
  };
  if (auto closed = closed_failure())
    return closed;
  if (has_room())
    return std::nullopt;
  if (core_->on_loop()) // only this thread makes room
    return failure{ec::overloaded, "the producer's buffer is full, and a callback cannot wait for "
                                   "space: raise waiting_messages_max or waiting_bytes_max"};
  do {
    seal_all(remnants::stay); // lingering batches cannot fill up now
    changed_.wait(lock);
  } while (!closed_failure() && !has_room());
  return closed_failure();
}

// ---- filling batches --------------------------------------------------------------------------

std::uint32_t producer::impl::choose_partition(const outgoing_message& m) {
  if (m.partition)
    return *m.partition;
  if (!m.key.empty())
    return lane_of_key(m.key);
  return keyless_;
}

/// Rotates over the partitions in service, skipping blocked ones while a free one exists. A
/// partition without a leader is the last choice.
void producer::impl::next_keyless() {
  std::optional<std::uint32_t> behind;
  for (std::size_t step = 1; step <= lanes_.size(); ++step) {
    const auto next = static_cast<std::uint32_t>((keyless_ + step) % lanes_.size());
    const auto& l = lanes_[next];
    if (l.out_of_service)
      continue;
    if (!l.is_blocked && !l.has_no_leader) {
      keyless_ = next;
      return;
    }
    if (!behind || (lanes_[*behind].has_no_leader && !l.has_no_leader))
      behind = next;
  }
  keyless_ = behind.value_or(keyless_);
}

/// On the loop, without the lock.
void producer::impl::set_leaderless(std::uint32_t partition, bool so) {
  if (lanes_[partition].has_no_leader == so)
    return; // only the loop changes it
  const std::lock_guard lock{mutex_};
  if (so)
    leaderless_.insert(partition);
  else
    leaderless_.erase(partition);
  changed_.notify_all(); // senders may have room now
  lanes_[partition].has_no_leader = so;
  if (so && keyless_ == partition)
    next_keyless();
}

producer::impl::batch_handle producer::impl::start_batch(std::uint32_t partition) {
  if (!std::exchange(lanes_[partition].is_filling, true))
    filling_.push_back(partition);
  auto b = std::make_shared<outgoing_batch>();
  b->partition = partition;
  const auto expected = lanes_[partition].sealed_messages;
  if (!spare_lists_.empty()) {
    if (spare_lists_.back().capacity() <= 2 * expected)
      b->messages = std::move(spare_lists_.back());
    spare_lists_.pop_back();
  }
  b->messages.reserve(expected);
  b->words = client_parts::empty_batch_words;
  b->accepted = steady_clock::now();
  b->round = round_;
  ++unsettled_[round_];
  return b;
}

/// On the loop, without the lock. A large allocation for each batch would make glibc merge the
/// small blocks that confirmed messages have freed, only to split them again for the next ones.
void producer::impl::keep_spare(std::vector<client_parts::pending_message> list) {
  constexpr std::size_t spare_lists_max = 2;
  const std::lock_guard lock{mutex_};
  if (spare_lists_.size() < spare_lists_max)
    spare_lists_.push_back(std::move(list));
}

void producer::impl::put(const batch_handle& b, outgoing_message&& m, message_done&& done,
                         std::size_t bytes, std::size_t words) {
  b->messages.emplace_back(std::move(m), std::move(done));
  b->message_bytes += bytes;
  b->words += words;
  waiting_bytes_ += bytes;
  ++waiting_messages_;
  ++lanes_[b->partition].waiting_messages;
}

void producer::impl::seal(std::uint32_t partition) {
  auto& l = lanes_[partition];
  if (!l.open)
    return;
  l.sealed_messages = l.open->messages.size();
  l.sealed.push_back(std::move(l.open));
  l.open = nullptr;
  l.in_a_hurry = false;
  if (partition == keyless_) // whole batches go round
    next_keyless();
}

void producer::impl::seal_all(remnants small) {
  for (const auto p : std::exchange(filling_, {})) {
    auto& l = lanes_[p];
    l.is_filling = small == remnants::stay && l.open &&
                   l.open->messages.size() * remnant_part < l.waiting_messages;
    if (l.is_filling)
      filling_.push_back(p);
    if (l.is_filling || !l.open)
      continue;
    seal(p);
    touch(p);
  }
}

/// The loop must look at this lane. It is woken only if it would come too late by itself: a blocked
/// lane sends nothing before an answer, and the timer for one lingering batch serves later ones.
void producer::impl::touch(std::uint32_t partition) {
  if (touched_.empty() || touched_.back() != partition)
    touched_.push_back(partition);
  const auto& l = lanes_[partition];
  const bool can_send = !l.is_blocked && (!l.sealed.empty() || l.in_a_hurry);
  const bool lacks_timer = l.open && due_of(l) < pumps_by_;
  if (!(can_send || lacks_timer) || std::exchange(pump_posted_, true))
    return;
  core_->post([self = shared_from_this()] { self->pump(); });
}

/// `done` is called from the library's thread, as always.
void producer::impl::refuse(outgoing_message m, message_done done, failure why) {
  if (done)
    core_->post([m = std::move(m), done = std::move(done), why = std::move(why)]() mutable {
      done(std::move(why), std::move(m));
    });
}

namespace {

/// Checks the times by this machine's clock, so that a bad message does not fail its whole batch.
std::optional<failure> never_delivered(const outgoing_message& m) {
  const auto now = std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
  if (const auto why =
          objection_to(times_at({m.deliver_at, m.delay, m.expires, m.time_to_live}, now)))
    return failure{ec::bad_argument, "a message has " + *why};
  return std::nullopt;
}

/// Likewise for a message that the node would not prepare.
std::optional<failure> never_prepared(const transaction_name& name, const outgoing_message& m) {
  if (m.has_times())
    return failure{ec::bad_argument, "a prepared message cannot have a delay or an expiry"};
  if (const auto why = objection_to(name))
    return failure{ec::bad_argument, *why};
  return std::nullopt;
}

} // namespace

/// Checks a message, and waits for room.
std::optional<failure> producer::impl::admit(std::unique_lock<std::mutex>& lock,
                                             const outgoing_message& m, std::size_t bytes,
                                             const transaction_name* name) {
  auto why = objection(m, bytes);
  if (!why && name)
    why = never_prepared(*name, m);
  // Numbered batches skip this check: they may be repeats, so the node decides.
  if (!why && m.has_times())
    why = never_delivered(m);
  if (!why && numbering_ == numbering::callers)
    why = failure{ec::bad_argument, "this producer's batches are numbered by its caller: "
                                    "use another producer for messages without a number"};
  if (why)
    return why;
  if (name && !core_->on_loop()) // decisions never block, so prepares must not outrun them
    changed_.wait(lock, [this] {
      return waiting_decisions_ <= options_.waiting_messages_max || closed_failure();
    });
  return wait_for_room(lock, bytes, 1);
}

void producer::impl::submit(outgoing_message&& m, message_done&& done, haste how,
                            transaction_name* name) {
  const auto bytes = client_parts::bytes_of(m);
  const auto words = client_parts::words_of(m) + (name ? client_parts::words_of(*name) : 0);
  const auto wait = wait_of(m.deliver_at, m.delay);
  std::unique_lock lock{mutex_};
  if (auto why = admit(lock, m, bytes, name)) {
    lock.unlock();
    refuse(std::move(m), std::move(done), std::move(*why));
    return;
  }
  numbering_ = numbering::ours;
  const auto partition = choose_partition(m);
  auto* l = &lanes_[partition];
  const auto bytes_max = std::min<std::size_t>(options_.batch_bytes_max, limits_.batch_bytes_max);
  const auto count_max = std::min(options_.batch_messages_max, limits_.batch_messages_max);
  bool is_news = false;
  if (l->open && ((l->open->words + words) * sizeof(capnp::word) > bytes_max ||
                  !l->open->waits.admits(wait) || l->open->transactions.empty() != !name)) {
    seal(partition);
    is_news = true;
  }
  if (!l->open) {
    l->open = start_batch(partition);
    l->open->words += name ? client_parts::empty_names_words : 0;
    is_news = true; // the new batch has to linger
  }
  l->open->waits.add(wait);
  if (name)
    l->open->transactions.push_back(std::move(*name));
  put(l->open, std::move(m), std::move(done), bytes, words);
  if (how == haste::no_lingering && !std::exchange(l->in_a_hurry, true))
    is_news = true;
  if (l->open->messages.size() >= count_max || l->open->words * sizeof(capnp::word) >= bytes_max) {
    seal(partition);
    is_news = true;
  }
  if (is_news)
    touch(partition);
}

std::optional<failure>
producer::impl::numbered_objection(std::uint32_t partition, batch_number number,
                                   const std::vector<outgoing_message>& messages,
                                   std::size_t& bytes, std::size_t& words) const {
  for (const auto& m : messages) {
    const auto size = client_parts::bytes_of(m);
    if (auto why = objection(m, size))
      return why;
    bytes += size;
    words += client_parts::words_of(m);
  }
  if (partition >= lanes_.size())
    return failure{ec::unknown_partition,
                   "topic '" + topic_ + "' has no partition " + std::to_string(partition)};
  if (messages.empty() || number == batch_number{} || numbering_ == numbering::ours)
    return failure{ec::bad_argument, "a numbered batch needs messages, a number above 0, and a "
                                     "producer that sends only numbered batches"};
  if (pinned_count_ == 0 && !options_.follows_growth)
    return failure{ec::partition_offline,
                   "a partition of topic '" + topic_ +
                       "' had no leader when this producer was opened: open it again"};
  if (number <= lanes_[partition].given_last)
    return failure{ec::bad_argument,
                   "batch numbers must increase: " + std::to_string(number.value) + " came after " +
                       std::to_string(lanes_[partition].given_last.value)};
  if (messages.size() > limits_.batch_messages_max ||
      words * sizeof(capnp::word) > limits_.batch_bytes_max)
    return failure{ec::batch_too_large, "the batch is larger than the node accepts (" +
                                            std::to_string(limits_.batch_messages_max) +
                                            " messages, " +
                                            std::to_string(limits_.batch_bytes_max) + " bytes)"};
  return std::nullopt;
}

void producer::impl::submit_numbered(std::uint32_t partition, batch_number number,
                                     std::vector<outgoing_message> messages, batch_done done) {
  std::unique_lock one_at_a_time{numbered_, std::defer_lock};
  if (!core_->on_loop())
    one_at_a_time.lock(); // a batch that waits for room must not be passed by a higher number
  std::size_t bytes = 0;
  std::size_t words = client_parts::empty_batch_words;
  std::unique_lock lock{mutex_};
  std::optional<failure> why;
  if (!one_at_a_time.owns_lock() && !one_at_a_time.try_lock())
    why = failure{ec::overloaded,
                  "another thread is waiting for buffer space, and a callback cannot wait"};
  if (!why)
    why = numbered_objection(partition, number, messages, bytes, words);
  if (!why) {
    numbering_ = numbering::callers;
    why = wait_for_room(lock, bytes, messages.size());
  }
  if (why) {
    const auto end = options_.ends_at_failure ? std::optional{stop_taking()} : std::nullopt;
    lock.unlock();
    if (done)
      core_->post([done = std::move(done), w = std::move(*why)]() mutable { done(std::move(w)); });
    if (end)
      core_->post([self = shared_from_this(), end] { self->fail_all(*end); });
    return;
  }
  auto b = start_batch(partition);
  for (auto& m : messages)
    b->messages.emplace_back(std::move(m), nullptr);
  b->done = std::move(done);
  b->is_numbered = true;
  b->number = number;
  b->message_bytes = bytes;
  b->words = words;
  waiting_bytes_ += bytes;
  waiting_messages_ += b->messages.size();
  lanes_[partition].waiting_messages += b->messages.size();
  lanes_[partition].given_last = number;
  lanes_[partition].sealed.push_back(std::move(b));
  touch(partition);
}

// ---- the end ----------------------------------------------------------------------------------

void producer::impl::flush() {
  core_->must_not_be_on_loop("producer::flush");
  std::unique_lock lock{mutex_};
  seal_all(remnants::go);
  const auto mine = round_++;
  changed_.wait(lock,
                [this, mine] { return unsettled_.empty() || unsettled_.begin()->first > mine; });
}

std::vector<leftover> producer::impl::close(milliseconds patience, left_behind what) {
  if (patience.count() > 0)
    core_->must_not_be_on_loop("producer::close with a timeout");
  {
    std::unique_lock lock{mutex_};
    if (std::exchange(is_closing_, true))
      return {}; // the first `close` took everything
    seal_all(remnants::go);
    changed_.notify_all();
    if (patience.count() > 0)
      changed_.wait_for(lock, patience, [this] { return unsettled_.empty(); });
  }
  std::vector<leftover> left;
  if (core_->on_loop())
    finish(left, what);
  else
    core_->run_there([this, &left, what] { finish(left, what); });
  const auto line = std::exchange(line_, nullptr); // ends the loop here, not in a callback
  return left;
}

} // namespace waybill
