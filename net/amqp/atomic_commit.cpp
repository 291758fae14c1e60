// From routed messages to the frontend's transaction, and from its report to AMQP's replies.
#include "net/amqp/atomic_commit.hpp"

#include "net/frontend/transaction_runner.hpp"

namespace waybill::amqp {

namespace {

/// This node may not have heard of a queue's topic yet.
constexpr milliseconds unknown_queue_retry{50};

frontend::transaction_output output_of(const std::vector<const routed_message*>& batch) {
  std::vector<message_view> views;
  std::vector<message_spans> spans;
  for (const auto* const each : batch) {
    if (is_timed(each->what))
      spans.emplace_back(each->what.spans).position = static_cast<std::uint32_t>(views.size());
    views.push_back(each->what.content);
  }
  const auto& first = *batch.front();
  return {first.queue->topic, first.queue->topic_number, first.partition,
          shared_bytes{batch_of_messages(views, spans)}};
}

} // namespace

refusal unknown_outcome(const failure& why) {
  return {reply::connection_forced, "the outcome of the transaction is unknown: " + why.detail};
}

atomic_commit::atomic_commit(channel_scope& scope, std::vector<routed_message> messages,
                             consuming& inputs)
    : scope_{scope}, inputs_{inputs}, messages_{std::move(messages)},
      acks_{inputs.uncommitted_acks()} {
  if (std::ranges::any_of(messages_, [](const auto& each) { return each.queue->in_memory; }))
    acks_.clear();
}

auto atomic_commit::batches() const -> std::vector<batch_members> {
  struct open_batch {
    std::size_t place = 0;
    std::uint64_t bytes = 0;
  };
  const auto& bounds = scope_.all.bounds().net;
  std::vector<batch_members> all;
  std::map<partition_id, open_batch> open;
  for (const auto& each : messages_) {
    if (each.queue->in_memory)
      continue;
    auto& last = open[{each.queue->topic_number, each.partition}];
    const auto bytes = weight_in_batch(each.what.content);
    if (last.bytes == 0 || last.bytes + bytes > bounds.batch_bytes_max ||
        all[last.place].size() == bounds.batch_messages_max) {
      last = {all.size(), 0};
      all.emplace_back();
    }
    last.bytes += bytes;
    all[last.place].push_back(&each);
  }
  return all;
}

bool atomic_commit::is_needed(std::size_t settlements) const {
  return scope_.incomplete || batches().size() + (has_acks() ? settlements : 0) > 1;
}

task<frontend::transaction_report> atomic_commit::attempt() {
  auto& on = scope_.all.on();
  frontend::transaction_plan plan{.inputs = acks_,
                                  .protocol = edge_protocol::amqp,
                                  .timeout = scope_.all.sessions.timeout().duration,
                                  .producer = producer_of(on.node().name()),
                                  .user = scope_.client.user().who().user};
  const auto memory =
      std::make_shared<memory_reservation>(memory_account{on.node().memory().batches});
  for (const auto& each : batches())
    memory->resize(memory->bytes() + plan.outputs.emplace_back(output_of(each)).batch.size());
  const pending<frontend::transaction_report> ended{on};
  on.transactions().run(
      std::move(plan),
      [ended, memory](const frontend::transaction_report& report) { ended.give(report); });
  co_return co_await ended;
}

task<bool> atomic_commit::leave_out(std::string topic) {
  const auto is_its = [&topic](const routed_message& each) { return each.queue->topic == topic; };
  const auto queue = std::ranges::find_if(messages_, is_its)->queue;
  const bool has_gone = co_await scope_.all.at_home(scope_.all.queues.is_gone(queue));
  if (!has_gone)
    co_return false;
  const auto next = scope_.all.out.replace_gone(queue);
  if (!next && !queue->is_declared())
    scope_.incomplete = {ec::unknown_topic, "the topic " + topic + " was deleted"};
  for (auto& each : std::exchange(messages_, {})) {
    if (scope_.incomplete || each.queue->topic_number != queue->topic_number)
      messages_.push_back(std::move(each));
    else if (next)
      messages_.push_back({next, 0, std::move(each.what)});
    else
      each.what.waiter->queue_gone();
  }
  co_return true;
}

task<verdict> atomic_commit::run() {
  frontend::transaction_report report;
  for (const auto until = scope_.all.sessions.deadline(); !scope_.incomplete;) {
    report = co_await attempt();
    bool has_lost_input = false;
    if (report.state == transaction_state::rolled_back && has_acks())
      has_lost_input = co_await inputs_.forget_deleted_queues(consuming::suspected::all);
    if (has_lost_input) {
      acks_ = inputs_.uncommitted_acks();
      continue;
    }
    if (report.why.code != ec::unknown_topic || report.missing_topic.empty() ||
        scope_.all.on().now() >= until)
      break;
    auto checking = leave_out(report.missing_topic);
    const bool has_gone = co_await checking;
    if (!has_gone)
      co_await scope_.all.sessions.sleep(unknown_queue_retry);
  }
  if (report.state == transaction_state::committed) {
    scope_.incomplete.reset(); // an unrelated call may have failed meanwhile
    scope_.all.out.counts().stored += report.stored;
    for (const auto& each : messages_)
      if (!each.queue->in_memory)
        each.what.waiter->stored();
    std::erase_if(messages_, [](const routed_message& each) { return !each.queue->in_memory; });
    co_return std::nullopt;
  }
  const auto why = scope_.incomplete.value_or(report.why);
  for (const auto& each : std::exchange(messages_, {}))
    each.what.waiter->failed(why);
  if (report.state == transaction_state::unknown)
    co_return unknown_outcome(why);
  co_return refusal{reply::precondition_failed, "the transaction was rolled back: " + why.detail};
}

void atomic_commit::send_rest() {
  for (auto& each : std::exchange(messages_, {}))
    scope_.all.out.send(each.queue, each.partition, std::move(each.what));
}

} // namespace waybill::amqp
