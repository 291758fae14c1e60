// Messages for another node wait while its link is down, until it is back or known to have ended.
#include "net/amqp/memory_publisher.hpp"

#include "net/amqp/rules/envelope.hpp"

namespace waybill::amqp {

namespace {

/// Further messages go into the next frame.
constexpr std::uint64_t memory_frame_bytes = 256u << 10;
/// Of one loop to one node. The link is shared with replication, and is cut if too much waits.
constexpr std::uint64_t unanswered_bytes_max = 1u << 20;
constexpr std::uint64_t memory_item_overhead = 32;

memory_message memory_message_of(const message_view& content) {
  const opened_message opened{content, {}, 1};
  const auto priority = (*properties::read(opened.properties))[property::priority];
  return {shared_bytes{batch_of_messages({content}, {})},
          static_cast<std::uint32_t>(content.body.size()),
          static_cast<std::uint8_t>(priority ? priority->front() : 0)};
}

class existence_waiter final : public publish_waiter {
public:
  explicit existence_waiter(pending<result<bool>> answer) : answer_{std::move(answer)} {}

private:
  void stored() override { answer_.give(true); }
  void queue_gone() override { answer_.give(false); }
  void failed(const failure& why) override { answer_.give(why); }
  const pending<result<bool>> answer_;
};

} // namespace

memory_publisher::memory_publisher(bridge& over, const home_loop& at_home, queue_desk& queues,
                                   gateway_counts& counts, missing_queue_handler on_missing_queue)
    : bridge_{over}, at_home_{at_home}, queues_{queues}, counts_{counts},
      on_missing_queue_{std::move(on_missing_queue)} {
  queues.memory().listen(over.on().index(),
                         [alive = alive_, post = over.on().make_poster()](memory_frame what) {
                           post([alive, what = std::move(what)] {
                             if (*alive)
                               (*alive)->answered(what);
                           });
                         });
}

memory_publisher::~memory_publisher() {
  *alive_ = nullptr;
  queues_.memory().listen(bridge_.on().index(), {});
}

void memory_publisher::send(const queue_ptr& to, lane_message what) {
  if (last_waiter_.lock() != what.waiter) {
    last_waiter_ = what.waiter;
    last_message_ = memory_message_of(what.content);
  }
  memory_item item{to->topic, last_message_};
  item.message.delay = what.spans.delay;
  item.message.time_to_live = what.spans.time_to_live;
  dispatch({to, std::move(what), std::move(item)});
}

pending<result<bool>> memory_publisher::exists(const queue_ptr& queue) {
  const pending<result<bool>> answer{bridge_.on()};
  dispatch({queue, {std::make_shared<existence_waiter>(answer), {}}, {queue->topic}});
  return answer;
}

void memory_publisher::dispatch(parcel what) {
  const auto& node = what.to->owner->node;
  if (node == bridge_.node().name() || !bridge_.node().is_clustered()) {
    const auto outcome = queues_.memory().add(what.item);
    return finish(std::move(what), outcome);
  }
  const auto found = lanes_.try_emplace(node).first;
  what.what.deadline = bridge_.deadline();
  found->second.unsent.push_back(std::move(what));
  if (!std::exchange(found->second.is_due, true))
    bridge_.on().later([alive = alive_, found] {
      if (*alive)
        (*alive)->flush(found->first, found->second);
    });
}

void memory_publisher::finish(parcel what, memory_outcome outcome) {
  auto& waiter = *what.what.waiter;
  switch (outcome) {
  case memory_outcome::stored:
    counts_.stored += what.item.message.batch.size() > 0 ? 1 : 0;
    return waiter.stored();
  case memory_outcome::queue_full:
    return waiter.failed({ec::queue_full, named(*what.to) + " has reached its length limit"});
  case memory_outcome::no_memory:
    return waiter.failed(
        {ec::limit_reached, named(*what.to) + " is exclusive, and has used its share of " +
                                "amqp.exclusive-bytes-max: consume it, or use a durable queue"});
  case memory_outcome::no_queue:
    break;
  }
  // A generated name is never used again, and a question is not for a later queue.
  if (!node_tag_in(what.to->name).empty() || what.item.message.batch.size() == 0)
    return waiter.queue_gone();
  bridge_.on().spawn(on_missing_queue_(std::move(what.to), std::move(what.what)));
}

// ---- Other nodes --------------------------------------------------------------------------------

void memory_publisher::flush(const std::string& node, lane& of) {
  of.is_due = false;
  const auto peer = bridge_.node().peers().find(node);
  const bool is_up = peer.is_up();
  if (!is_up || peer.latest != of.link) {
    for (auto& [number, each] : std::exchange(of.sent, {}))
      std::ranges::move(each.parcels, std::back_inserter(of.unanswered));
    of.sent_bytes = 0;
    of.link = is_up ? peer.latest : nullptr;
  }
  if (!is_up) {
    if (peer.has_ended)
      give_up(of, peer.process);
    return;
  }
  for (auto& each : std::exchange(of.unanswered, {}))
    if (each.to->owner->process != peer.process)
      finish(std::move(each), memory_outcome::no_queue);
    else
      each.what.waiter->failed({ec::unreachable, "the link to node " + node + ", which has " +
                                                     named(*each.to) + ", was interrupted"});
  while (!of.unsent.empty() && of.sent_bytes < unanswered_bytes_max)
    send_frame(of);
}

void memory_publisher::send_frame(lane& of) {
  memory_frame made{static_cast<std::uint32_t>(bridge_.on().index()), ++last_frame_};
  auto& kept = of.sent[made.number];
  for (const char* previous = nullptr; !of.unsent.empty(); of.unsent.pop_front()) {
    const auto& item = of.unsent.front().item;
    const auto batch = item.message.batch.view();
    const auto bytes = memory_item_overhead + item.topic.size() +
                       (std::exchange(previous, batch.data()) == batch.data() ? 0 : batch.size());
    if (kept.bytes > 0 && kept.bytes + bytes > memory_frame_bytes)
      break;
    kept.bytes += bytes;
    made.items.push_back(item);
    kept.parcels.push_back(std::move(of.unsent.front()));
  }
  of.sent_bytes += kept.bytes;
  of.link->send(encode_memory_frame(made));
}

void memory_publisher::answered(const memory_frame& what) {
  for (auto& [node, each] : lanes_) {
    const auto found = each.sent.find(what.number);
    if (found == each.sent.end() || found->second.parcels.size() != what.outcomes.size())
      continue;
    auto done = std::move(each.sent.extract(found).mapped());
    each.sent_bytes -= done.bytes;
    for (std::size_t i = 0; i < what.outcomes.size(); ++i)
      finish(std::move(done.parcels[i]), what.outcomes[i]);
    if (!each.unsent.empty())
      flush(node, each);
    return;
  }
}

void memory_publisher::give_up(lane& of, process_id process) {
  for (auto* const waiting : {&of.unanswered, &of.unsent})
    for (auto& each : std::exchange(*waiting, {}))
      if (each.to->owner->process == process)
        finish(std::move(each), memory_outcome::no_queue);
      else
        waiting->push_back(std::move(each));
}

/// A node that neither this one nor the coordinator hears counts as ended.
task<> memory_publisher::watch(lane& of, queue_owner owner) {
  const auto life = co_await at_home_(queues_.life_of(owner));
  if (life != queue_desk::life::alive && !bridge_.node().peers().find(owner.node).is_up())
    give_up(of, owner.process);
}

void memory_publisher::expire(const std::string& node, lane& of) {
  const auto now = bridge_.on().now();
  const failure late{ec::timed_out, "node " + node + ", which has the exclusive queue, did not " +
                                        "answer within amqp.confirm-timeout"};
  while (!of.sent.empty() && of.sent.begin()->second.parcels.front().what.deadline <= now) {
    const auto overdue = std::move(of.sent.extract(of.sent.begin()).mapped());
    of.sent_bytes -= overdue.bytes;
    for (const auto& each : overdue.parcels)
      each.what.waiter->failed(late);
  }
  for (auto* const waiting : {&of.unanswered, &of.unsent})
    for (; !waiting->empty() && waiting->front().what.deadline <= now; waiting->pop_front())
      waiting->front().what.waiter->failed(late);
}

void memory_publisher::tick() {
  last_waiter_.reset();
  last_message_ = {};
  for (auto& [node, each] : lanes_) {
    flush(node, each);
    expire(node, each);
    const auto& waiting = each.unanswered.empty() ? each.unsent : each.unanswered;
    if (each.link || waiting.empty() || each.watching.is_running())
      continue;
    each.watching = watch(each, *waiting.front().to->owner);
    each.watching.start();
  }
}

} // namespace waybill::amqp
