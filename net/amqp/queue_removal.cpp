// The queue desk deletes a queue: its record says so, then topic, bindings and record go. The topic
// is deleted by its id, so a slow deleter never takes a later queue of the same name.
#include "net/amqp/queue_desk.hpp"

#include "actors/coordination/cluster_records.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds removal_pause{5};
/// Dead letters that do not become fewer for so long have no way on.
constexpr milliseconds letters_patience{1'000};

} // namespace

/// Asks the coordinator, which knows before any node does.
task<result<bool>> queue_desk::has_topic(queue_ptr queue) {
  const auto found = co_await records_.get(topic_key(queue->topic));
  if (!found)
    co_return found.error();
  if (found->version == 0)
    co_return false;
  const auto record = parse_topic_record(found->value);
  if (!record)
    co_return record.error();
  co_return !record->deleted &&
      (queue->topic_number == topic_id{} || record->id == queue->topic_number);
}

task<bool> queue_desk::is_gone(queue_ptr queue) {
  const auto known = co_await records_.catch_up();
  if (known != freshness::fresh)
    co_return false;
  if (const auto now = current(*queue); now && now->stage == queue_stage::deleting)
    co_return true;
  const auto exists = co_await has_topic(queue);
  if (exists && !*exists) {
    (void)co_await forget(queue);
    co_return true;
  }
  const admin_call call = count_group_call{queue->topic, {queue->group}};
  const auto told = co_await bridge_.ask(call);
  const auto* const counted = std::get_if<group_count>(&told);
  if (!counted || !counted->is_closed)
    co_return false;
  if (queue->is_declared())
    (void)co_await destroy(queue);
  co_return true;
}

/// A client that rejects a message and deletes the queue expects the message at its dead-letter
/// exchange. The leader's node is sending it there, or is removing what has expired.
task<> queue_desk::await_letters(queue_ptr queue) {
  const admin_call call = count_group_call{queue->topic, {queue->group}};
  const auto until = bridge_.deadline();
  auto fewer_at = bridge_.on().now();
  for (auto held = UINT64_MAX;;) {
    const auto told = co_await bridge_.ask(call);
    const auto* const counted = std::get_if<group_count>(&told);
    const auto now = bridge_.on().now();
    if (counted && counted->dead_held < std::exchange(held, counted->dead_held))
      fewer_at = now;
    if (!counted || held == 0 || now - fewer_at >= letters_patience || now >= until)
      co_return;
    co_await bridge_.sleep(removal_pause);
  }
}

task<result<close_verdict>> queue_desk::remove(queue_ptr queue, close_wish wish) {
  if (queue->terms.dead_letter_exchange || wish.if_no_letters)
    co_await await_letters(queue);
  if (wish.if_empty || wish.if_unused_for) {
    const admin_call call = close_partition_call{queue->topic, 0, wish, queue->topic_number};
    const auto told = co_await ask(queue, call);
    const auto* const why = failure_in(told);
    if (why && why->code != ec::unknown_topic)
      co_return *why;
    if (!why && std::get<close_result>(told).verdict != close_verdict::closed)
      co_return std::get<close_result>(told).verdict;
  }
  const auto destroyed = co_await destroy(queue);
  if (!destroyed)
    co_return destroyed.error();
  co_return close_verdict::closed;
}

task<result<void>> queue_desk::destroy(queue_ptr queue) {
  auto now = current(*queue);
  for (; now && now->stage != queue_stage::deleting; now = current(*queue)) {
    auto next = *now;
    next.stage = queue_stage::deleting;
    const auto written = co_await records_.write(queue_key(next.name), to_text(next));
    if (!written)
      co_return written.error();
  }
  if (!now)
    co_return result<void>{};
  const admin_call call = delete_topic_call{now->topic, now->topic_number};
  for (const auto until = bridge_.deadline();;) {
    const auto told = co_await bridge_.persist(call);
    const auto* const why = failure_in(told);
    if (!why)
      break;
    if (why->code != ec::unknown_topic)
      co_return *why;
    const auto exists = co_await has_topic(now);
    if (exists && !*exists)
      break;
    if (bridge_.on().now() >= until)
      co_return failure{ec::timed_out, named("queue", now->name) + " is not deleted yet; repeat"};
    co_await bridge_.sleep(removal_pause);
  }
  co_return co_await forget(now);
}

/// Removes the queue's bindings and its record, and leaves any topic alone.
task<result<void>> queue_desk::forget(queue_ptr queue) {
  auto unbound = co_await exchanges_.unbind_all(queue->id);
  if (!unbound)
    co_return unbound;
  const std::string nothing;
  while (current(*queue)) {
    const auto written = co_await records_.write(queue_key(queue->name), nothing);
    if (!written)
      co_return written.error();
  }
  co_return result<void>{};
}

} // namespace waybill::amqp
