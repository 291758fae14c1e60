// A queue that the node would delete stays as long as it owes dead letters to its exchange. For
// clients it is gone all the same: it has no bindings, and its name can be declared again.
#include "net/amqp/queue_desk.hpp"
#include "net/model/calls.hpp"

namespace waybill::amqp {

/// The mark comes before the last check and the unbinding. So a client that returns either keeps
/// the queue as it is, or learns that it is gone; it never waits at a queue without bindings.
task<result<close_verdict>> queue_desk::abandon(queue_ptr queue, close_wish unused) {
  const auto key = queue_key(queue->vhost, queue->name);
  const auto before = current(*queue);
  if (!before || before->stage != queue_stage::ready)
    co_return close_verdict::not_empty;
  auto next = *before;
  next.is_abandoned = true;
  result<bool> written = true;
  if (!before->is_abandoned)
    written = co_await records_.write(key, to_text(next), write_wait::view);
  if (!written)
    co_return written.error();
  if (!*written) // its keeper looks at every change
    co_return close_verdict::not_empty;
  bool has_returned = false;
  if (unused.if_unused_for && !before->is_abandoned) {
    const count_wish looking;
    const auto counted = co_await count(queue, looking);
    has_returned =
        !counted || counted->receiving > 0 || counted->unused_for < *unused.if_unused_for;
  }
  for (auto now = current(*queue); has_returned && now && now->is_abandoned;
       now = current(*queue)) {
    next = *now;
    next.is_abandoned = false;
    written = co_await records_.write(key, to_text(next), write_wait::view);
    if (!written)
      co_return written.error();
  }
  if (has_returned)
    co_return close_verdict::in_use;
  const auto unbound = co_await exchanges_.unbind_all(queue->id, unbinding::cleanup);
  if (!unbound)
    co_return unbound.error();
  co_return close_verdict::not_empty;
}

task<result<void>> queue_desk::replace_abandoned(queue_ptr abandoned, queue_record wanted) {
  if (wanted.terms.is_stream)
    co_return failure{ec::topic_exists, named(*abandoned) + " still has dead letters: redrive or " +
                                            "purge them, or delete it, before declaring a stream"};
  auto unbound = co_await exchanges_.unbind_all(abandoned->id, unbinding::cleanup);
  if (!unbound || current(*abandoned) != abandoned)
    co_return unbound;
  // Its waiting messages were for the other connection alone. Later ones are the new queue's.
  model::purge_topic_request purge{abandoned->topic, 0, abandoned->group,
                                   message_offset{UINT64_MAX}, true};
  if (abandoned->owner) {
    const auto waiting = co_await ask(abandoned, purge);
    if (!waiting && waiting.error().code != ec::unknown_topic)
      co_return waiting.error();
    purge.before = waiting ? waiting->before : message_offset{};
    purge.dry_run = false;
  }
  wanted.topic_number = abandoned->topic_number;
  wanted.stage = queue_stage::ready;
  wanted.in_memory = false;
  wanted.applied = "changing"; // so its leader's node sets the group, whatever happens here
  wanted.owed_below = queue_record::all_owed;
  wanted.before_exchanges = abandoned->before_exchanges;
  const auto written =
      co_await records_.write(queue_key(wanted.vhost, wanted.name), to_text(wanted));
  if (!written)
    co_return written.error();
  const auto made = current(wanted);
  if (!made)
    co_return result<void>{};
  std::vector<model::any_request> calls;
  const std::string nobody;
  if (abandoned->owner)
    calls.push_back(model::erased(purge));
  calls.push_back(policy_call(*made));
  for (const auto& each : calls) {
    const auto response = co_await send(made, each, nobody);
    if (!response && response.error().code != ec::unknown_topic)
      co_return response.error();
  }
  co_return result<void>{};
}

} // namespace waybill::amqp
