// `basic.get`: a paused subscription for each queue, which takes one message at a time.
#include "net/amqp/consuming.hpp"

namespace waybill::amqp {

namespace {

constexpr milliseconds take_again{20};

} // namespace

/// The session ends with its queue or its grant, so neither needs the coordinator's word.
queue_ptr consuming::queue_of_getter(const std::string& name) const {
  const auto found = getters_.find(name);
  if (found == getters_.end() || !found->second.first->is_open())
    return nullptr;
  auto queue = scope_.all.view()->find_queue(scope_.client.vhost, name);
  const bool is_same = queue && queue->id == found->second.first->terms().queue->id;
  return is_same && queue->stage == queue_stage::ready ? queue : nullptr;
}

task<verdict> consuming::open_getter(queue_ptr queue) {
  const auto found = getters_.find(queue->name);
  if (found != getters_.end() && found->second.first->is_open() &&
      found->second.first->terms().queue->id == queue->id)
    co_return std::nullopt;
  const auto made = std::make_shared<subscription>(scope_, news_, subscription_terms{queue});
  auto why = co_await made->open(1);
  if (why)
    co_return why;
  add(getters_[queue->name].first = made);
  co_return std::nullopt;
}

task<verdict> consuming::get(basic_get what, queue_ptr queue) {
  if (queue->terms.is_stream)
    co_return refusal{reply::not_implemented,
                      "basic.get not supported by stream queues " + named(*queue)};
  auto& sessions = scope_.all.sessions;
  while (!scope_.client.has_room())
    co_await scope_.client.room.next();
  if (const auto wait = scope_.client.user().delivery_wait(); wait.count() > 0)
    co_await sessions.sleep(wait);
  for (const auto until = sessions.deadline(); !scope_.client.is_mute && !scope_.failed;) {
    auto why = co_await open_getter(queue);
    if (why)
      co_return why;
    getters_[queue->name].second = until; // it is not idle while it is asked
    const auto from = getters_[queue->name].first;
    result<taken_message> told = failure{ec::stopping, "the queue's session has ended; try again"};
    if (from->is_open())
      told = co_await from->take();
    const auto* const taken = told ? &*told : nullptr;
    const bool is_empty = taken && !taken->offset;
    const bool is_written = taken && !is_empty && from->has_waiting() && !scope_.client.is_mute &&
                            deliver(from, what.no_ack, taken->ready);
    from->give_back_waiting();
    if (is_empty)
      scope_.write(id::basic_get_empty).short_text({});
    if (is_empty || is_written)
      break;
    if (!taken && sessions.on().now() >= until)
      co_return refusal_of(told.error());
    if (!taken)
      co_await sessions.sleep(take_again);
  }
  co_return std::nullopt;
}

} // namespace waybill::amqp
