// One page of dead letters after the other: route, publish, wait, remove.
#include "net/amqp/letter_forwarder.hpp"

#include "actors/admin/protocol_requests.hpp"
#include "net/amqp/rules/deaths.hpp"
#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint32_t page_letters = 1'000;

/// What was forwarded to a stored queue needs no trash.
model::discard_dead_letters_request removal_of(const queue_record& queue, discard_cause cause,
                                               const std::vector<message_offset>& letters) {
  model::discard_dead_letters_request call{queue.topic, queue.group, letters};
  call.discard = {.is_permanent = cause == discard_cause::none, .cause = cause};
  if (cause == discard_cause::dead_letter_purge)
    call.discard.setting = "dead-letter-exchange, to a queue in memory";
  else if (cause == discard_cause::rejected)
    call.discard.setting = "no dead-letter-exchange";
  else if (cause != discard_cause::none)
    call.discard.setting = cause == discard_cause::length_limit ? "max-length" : "message-ttl";
  if (is_routine(cause) && queue.policy && queue.policy->revision > 0)
    call.discard.setting += ", with policy " + queue.policy->name + ", revision " +
                            std::to_string(queue.policy->revision);
  return call;
}

} // namespace

struct letter_forwarder::page {
  page(scheduler& on, progress so_far) : reached{std::move(so_far)}, changed{on} {}
  const progress reached;
  std::size_t open = 0;
  std::map<discard_cause, std::vector<message_offset>> gone; ///< `none`: they were forwarded
  std::optional<held_up> waiting;
  bool meets_full_queue = false, has_progress = false;
  signal changed;

  [[nodiscard]] std::optional<held_up> outcome() const {
    if (!waiting)
      return std::nullopt;
    return held_up{waiting->first, waiting->reason, meets_full_queue, has_progress};
  }

  void stays(message_offset letter, const std::string& reason) {
    if (!waiting || letter < waiting->first)
      waiting = {letter, reason};
  }
};

/// One letter on its way to its queues.
class letter_forwarder::forwarded {
public:
  forwarded(envelope what, std::size_t deaths, message_offset letter, std::shared_ptr<page> of)
      : message{std::move(what)}, round{std::to_string(deaths)}, letter_{letter}, page_{std::move(
                                                                                      of)} {}

  void expect(std::size_t queues) {
    open_ = queues;
    ++page_->open;
  }
  void stored_in(const queue_record& queue) {
    (*page_->reached)[letter_].insert(queue.topic);
    page_->has_progress = true;
    stored_before(queue);
  }
  void stored_before(const queue_record& queue) {
    is_on_disk_ = is_on_disk_ || !queue.in_memory;
    one_less();
  }
  void failed(const std::string& topic, const failure& why) {
    refusal_ = topic + " does not accept them: " + why.detail;
    page_->meets_full_queue = page_->meets_full_queue || why.code == ec::queue_full;
    one_less();
  }
  void one_less() {
    if (--open_ > 0)
      return;
    if (!refusal_ && page_->reached->erase(letter_) > 0)
      page_->gone[is_on_disk_ ? discard_cause::none : discard_cause::dead_letter_purge].push_back(
          letter_);
    else
      page_->stays(letter_, refusal_.value_or("their destination queues have been deleted"));
    if (--page_->open == 0)
      page_->changed.notify();
  }

  const envelope message;
  const std::string round; ///< the value of `round_header`

private:
  const message_offset letter_;
  const std::shared_ptr<page> page_;
  std::size_t open_ = 0;
  std::optional<std::string> refusal_;
  bool is_on_disk_ = false;
};

/// One letter on its way to one queue.
class letter_forwarder::arrival final : public publish_waiter {
public:
  arrival(std::shared_ptr<forwarded> of, queue_ptr to, gateway_counts& counts)
      : of_{std::move(of)}, to_{std::move(to)}, counts_{counts} {}

private:
  void stored() override {
    ++counts_.unconfirmed;
    of_->stored_in(*to_);
  }
  void queue_gone() override { of_->one_less(); }
  void failed(const failure& why) override { of_->failed(to_->topic, why); }

  const std::shared_ptr<forwarded> of_;
  const queue_ptr to_;
  gateway_counts& counts_;
};

void letter_forwarder::send(const queue_record& queue, const dead_letter& letter,
                            const std::shared_ptr<page>& of) {
  const auto stored = read_message(letter.message);
  const auto exchange =
      records_.view().find_exchange(queue.vhost, *queue.terms.dead_letter_exchange);
  const auto whose = "the exchange '" + escaped(*queue.terms.dead_letter_exchange) + "'";
  if (!stored)
    return of->stays(letter.offset, "one of them cannot be read: " + stored.error().detail);
  if (!exchange)
    return of->stays(letter.offset, whose + " does not exist");
  const auto deaths = deaths_of_round(letter, *stored, queue);
  const auto waiter =
      std::make_shared<forwarded>(dead_lettered(letter, *stored, queue), deaths, letter.offset, of);
  const auto given = *properties::read(waiter->message.properties);
  const auto key = waiter->message.routing_key();
  auto content = waiter->message.stored();
  content.headers.emplace_back(round_header, waiter->round);
  route way;
  std::uint32_t partition = 0;
  if (exchange->name != topics_exchange) {
    way = records_.view().route_of(*exchange, routing_keys(key, given.headers()), given.headers(),
                                   &given);
    if (const auto unknown = out_.add_bound_topics(way))
      return of->stays(letter.offset, bound_topic_missing(*unknown).detail);
  } else if (const auto* const topic = out_.known_topic(plain_topic_of(queue.vhost, key))) {
    way.queues.push_back(topic->as_queue);
    partition = transfer_partition(content.key, 0, topic->partitions, topic->partitioner);
  }
  if (way.queues.empty())
    return of->stays(letter.offset,
                     whose + " has no queue for the routing key '" + escaped(key) + "'");
  std::erase_if(way.queues, [&](const queue_ptr& each) {
    return is_cycle(given.headers(), each->name, deaths);
  });
  if (way.queues.empty())
    return of->stays(letter.offset,
                     whose +
                         " routes them in a cycle, to a queue that has dead-lettered them before");
  auto by_binding = way.topics.empty() ? message_view{} : waiter->message.stored_by_binding();
  by_binding.headers.emplace_back(round_header, waiter->round);
  waiter->expect(way.queues.size());
  const auto delay = way.is_delayed ? delay_of(given) : milliseconds{0};
  for (const auto& each : way.queues)
    if (const auto had = of->reached->find(letter.offset);
        had != of->reached->end() && had->second.contains(each->topic))
      waiter->stored_before(*each);
    else if (!each->is_declared() && way.topics.contains(each->topic))
      out_.send(each, partition_in(way.topics.at(each->topic), by_binding.key, 0),
                {std::make_shared<arrival>(waiter, each, out_.counts()), by_binding,
                 spans_of(given, each->terms, delay)});
    else
      out_.send(each, partition,
                {std::make_shared<arrival>(waiter, each, out_.counts()), content,
                 spans_of(given, each->terms, delay)});
}

/// A letter stays if its topic is not found.
task<> letter_forwarder::look_up_topics(queue_ptr queue, letter_list letters) {
  const auto& view = records_.view();
  const auto exchange = view.find_exchange(queue->vhost, *queue->terms.dead_letter_exchange);
  const auto of_topics = view.find_exchange(queue->vhost, topics_exchange);
  route all;
  if (exchange && exchange == of_topics) {
    for (const auto& each : *letters)
      if (const auto stored = read_message(each.message))
        all.topics.try_emplace(
            plain_topic_of(queue->vhost, dead_lettered(each, *stored, *queue).routing_key()));
  } else if (of_topics) {
    for (const auto& each : view.bindings_to(of_topics->id))
      all.topics.try_emplace(
          plain_topic_of(queue->vhost, find_text(each.arguments, topic_argument).value_or("")));
  }
  std::erase_if(all.topics, [](const auto& each) { return !is_valid_name(each.first); });
  co_await out_.look_up_bound_topics(all);
}

task<std::optional<letter_forwarder::held_up>>
letter_forwarder::forward(queue_ptr queue, message_offset from, progress reached) {
  const auto& exchange = queue->terms.dead_letter_exchange;
  const bool removes_unwanted = unwanted_ == unwanted_letters::removed;
  // What a limit of `waybill group set` or of an earlier policy has dropped stays a dead letter.
  const bool drops_head = (queue->terms.max_length || queue->terms.max_bytes) &&
                          queue->terms.overflow == overflow_mode::dead_letter;
  if (!queue->may_owe_letters() && !removes_unwanted && !drops_head)
    co_return std::nullopt;
  const auto work = std::make_shared<page>(bridge_.on(), reached);
  for (;;) {
    const model::read_dead_letters_request listing{queue->topic, queue->group, from, page_letters};
    const auto listed = co_await bridge_.ask(listing);
    auto known = freshness::fresh;
    // A policy that this node has not heard of may give the queue a dead-letter exchange.
    if (listed && listed->more)
      known = co_await records_.catch_up();
    if (const auto now = records_.view().queue_of_topic(queue->topic);
        now && (now->id != queue->id || now->policy != queue->policy ||
                now->owed_below != queue->owed_below))
      co_return held_up{work->waiting ? work->waiting->first : from,
                        "the queue or its policy has just changed"};
    if (!listed)
      work->stays(from, "they cannot be listed: " + listed.error().detail);
    if (known != freshness::fresh)
      work->stays(from, "this node cannot reach the coordinator to look up their routes");
    if (!listed || known != freshness::fresh || !listed->more)
      co_return work->outcome();
    if (exchange)
      co_await look_up_topics(queue, listed->letters);
    for (const auto& each : *listed->letters)
      if (const bool owed = is_owed(each, *queue); owed && exchange)
        send(*queue, each, work);
      else if (owed)
        work->stays(each.offset, "the queue has no dead-letter exchange");
      else if (each.why == failed_because::overflow && drops_head && !exchange)
        work->gone[discard_cause::length_limit].push_back(each.offset);
      else if (each.why == failed_because::expired && removes_unwanted)
        work->gone[discard_cause::time_to_live].push_back(each.offset);
      else if (each.reason == rejected_reason && removes_unwanted)
        work->gone[discard_cause::rejected].push_back(each.offset);
    while (work->open > 0)
      co_await work->changed.next();
    const auto gone = std::exchange(work->gone, {});
    for (const auto& each : gone) {
      const auto removal = removal_of(*queue, each.first, each.second);
      const auto removed = co_await bridge_.persist(removal);
      if (!removed)
        work->stays(from, "they were forwarded, but cannot be removed: " + removed.error().detail);
    }
    from = listed->next;
  }
}

} // namespace waybill::amqp
