// One page of dead letters after the other: route, publish, wait, remove.
#include "net/amqp/letter_forwarder.hpp"

#include "actors/rules/amqp/deaths.hpp"
#include "actors/rules/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint32_t page_letters = 1'000;

} // namespace

struct letter_forwarder::page {
  page(scheduler& on, progress so_far) : reached{std::move(so_far)}, changed{on} {}
  const progress reached;
  std::size_t open = 0;
  std::vector<message_offset> gone;
  std::optional<held_up> waiting;
  signal changed;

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
  void stored_in(const std::string& topic) {
    (*page_->reached)[letter_].insert(topic);
    one_less();
  }
  void failed(const std::string& topic, const failure& why) {
    refusal_ = topic + " does not accept them: " + why.detail;
    one_less();
  }
  void one_less() {
    if (--open_ > 0)
      return;
    if (!refusal_ && page_->reached->erase(letter_) > 0)
      page_->gone.push_back(letter_);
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
};

/// One letter on its way to one queue.
class letter_forwarder::arrival final : public publish_waiter {
public:
  arrival(std::shared_ptr<forwarded> of, std::string topic, gateway_counts& counts)
      : of_{std::move(of)}, topic_{std::move(topic)}, counts_{counts} {}

private:
  void stored() override {
    ++counts_.unconfirmed;
    of_->stored_in(topic_);
  }
  void queue_gone() override { of_->one_less(); }
  void failed(const failure& why) override { of_->failed(topic_, why); }

  const std::shared_ptr<forwarded> of_;
  const std::string topic_;
  gateway_counts& counts_;
};

void letter_forwarder::send(const queue_record& queue, const dead_letter& letter,
                            const std::shared_ptr<page>& of) {
  const auto stored = read_message(letter.message);
  const auto exchange = records_.view().find_exchange(*queue.terms.dead_letter_exchange);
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
    way = records_.view().route_of(*exchange, routing_keys(key, given.headers()), given.headers());
  } else if (const auto* const topic = out_.known_topic(key)) {
    way.queues.push_back(topic->as_queue);
    partition = transfer_partition(content.key, 0, topic->partitions);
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
  waiter->expect(way.queues.size());
  const auto delay = way.is_delayed ? delay_of(given) : milliseconds{0};
  for (const auto& each : way.queues)
    if (const auto had = of->reached->find(letter.offset);
        had != of->reached->end() && had->second.contains(each->topic))
      waiter->one_less();
    else
      out_.send(each, partition,
                {std::make_shared<arrival>(waiter, each->topic, out_.counts()), content,
                 spans_of(given, each->terms, delay)});
}

task<> letter_forwarder::look_up_topics(queue_ptr queue, letter_list letters) {
  std::set<std::string> topics;
  for (const auto& each : *letters)
    if (const auto stored = read_message(each.message))
      topics.emplace(dead_lettered(each, *stored, *queue).routing_key());
  for (const auto& each : topics)
    if (is_valid_name(each) && !out_.known_topic(each))
      (void)co_await out_.look_up(each); // the letter stays if there is no such topic
}

task<std::optional<letter_forwarder::held_up>>
letter_forwarder::forward(queue_ptr queue, message_offset from, progress reached) {
  const auto& exchange = queue->terms.dead_letter_exchange;
  if (!exchange && expired_ == expired_letters::kept)
    co_return std::nullopt;
  const auto work = std::make_shared<page>(bridge_.on(), reached);
  for (;;) {
    const admin_call listing =
        list_letters_call{queue->topic, queue->group, 0, from, page_letters, false};
    const auto told = co_await bridge_.ask(listing);
    const auto* const listed = std::get_if<letters_page>(&told);
    auto known = freshness::fresh;
    if (listed && listed->more && exchange)
      known = co_await records_.catch_up();
    if (!listed)
      work->stays(from, "they cannot be listed: " + failure_in(told)->detail);
    if (known != freshness::fresh)
      work->stays(from, "this node cannot reach the coordinator to look up their routes");
    if (!listed || known != freshness::fresh || !listed->more)
      co_return work->waiting;
    if (exchange == topics_exchange)
      co_await look_up_topics(queue, listed->letters);
    for (const auto& each : *listed->letters)
      if (exchange)
        send(*queue, each, work);
      else if (each.why == failed_because::expired)
        work->gone.push_back(each.offset);
    while (work->open > 0)
      co_await work->changed.next();
    if (!work->gone.empty()) {
      const admin_call removal = redrive_call{queue->topic, queue->group, 0,
                                              std::exchange(work->gone, {}), letters_action::purge};
      const auto removed = co_await bridge_.persist(removal);
      if (const auto* const why = failure_in(removed))
        work->stays(from, "they were forwarded, but cannot be removed: " + why->detail);
    }
    from = listed->next;
  }
}

} // namespace waybill::amqp
