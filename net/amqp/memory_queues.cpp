// A lock and a clock around each queue's state, and the table of all such queues.
#include "net/amqp/memory_queues.hpp"

#include "actors/figures/edge_counters.hpp"

namespace waybill::amqp {

namespace {

/// A loop's own time is not for other threads.
milliseconds steady_time() {
  return std::chrono::duration_cast<milliseconds>(
      std::chrono::steady_clock::now().time_since_epoch());
}

memory_queue_options memory_options_of(const queue_terms& terms) {
  return {.max_length = terms.max_length,
          .max_bytes = terms.max_bytes,
          .refuses_when_full = terms.overflow != overflow_mode::dead_letter,
          .priorities = terms.priorities,
          .single_active = terms.single_active,
          .message_ttl = terms.message_ttl,
          .keeps_all = terms.dead_letter_exchange.has_value()};
}

} // namespace

// ---- One queue ----------------------------------------------------------------------------------

memory_queue::memory_queue(queue_ptr record, const memory_account& memory,
                           std::shared_ptr<edge_counters> edges)
    : pool_{memory.pool()}, edges_{std::move(edges)}, created_at_{steady_time()},
      record_{std::move(record)}, memory_{memory}, used_at_{created_at_} {
  state_.set_options(memory_options_of(record_->terms), created_at_);
}

queue_ptr memory_queue::record() const {
  const std::lock_guard lock{guard_};
  return record_;
}

milliseconds memory_queue::age() const { return steady_time() - created_at_; }

std::uint64_t memory_queue::bytes() const {
  const std::lock_guard lock{guard_};
  return state_.bytes();
}

void memory_queue::update(const queue_ptr& record) {
  const std::lock_guard lock{guard_};
  if (record->terms.expires != record_->terms.expires)
    used_at_ = steady_time(); // the time before a policy does not count as idle
  record_ = record;
  state_.set_options(memory_options_of(record_->terms), steady_time());
  finish_change();
}

void memory_queue::count_dropped(drop_reason why, std::uint64_t messages) const {
  if (messages > 0)
    edges_->count_dropped(why, messages);
}

void memory_queue::finish_change() {
  for (auto& each : state_.take_deliveries()) {
    auto& to = inboxes_.at(each.to);
    to.deliveries.push_back(std::move(each));
    if (to.deliveries.size() == 1)
      to.wake();
  }
  const auto dropped = state_.take_drops();
  count_dropped(drop_reason::expired, dropped.expired);
  count_dropped(drop_reason::overflow, dropped.overflow);
  count_dropped(drop_reason::rejected, dropped.rejected);
  memory_.resize(state_.bytes());
}

memory_outcome memory_queue::add(memory_message message) {
  const std::lock_guard lock{guard_};
  if (is_closed_)
    return memory_outcome::no_queue;
  // A queue never has more than stays free, so one backlog leaves room for the other queues.
  if (pool_.used + state_.bytes() + message.batch.size() > pool_.limit)
    return memory_outcome::no_memory;
  const bool is_added = state_.add(std::move(message), steady_time());
  count_dropped(drop_reason::overflow, is_added ? 0 : 1);
  finish_change();
  return is_added ? memory_outcome::stored : memory_outcome::queue_full;
}

milliseconds memory_queue::unused_for() const {
  return state_.receiving() > 0 ? milliseconds{0} : steady_time() - used_at_;
}

group_count memory_queue::count(const count_wish& request) {
  const std::lock_guard lock{guard_};
  state_.pass_time(steady_time());
  finish_change();
  if (request.is_use)
    used_at_ = steady_time();
  return {state_.ready(), state_.messages(), 0, state_.receiving(), unused_for(), is_closed_};
}

std::uint64_t memory_queue::purge() {
  const std::lock_guard lock{guard_};
  state_.pass_time(steady_time());
  const auto purged = state_.purge();
  count_dropped(drop_reason::purged, purged);
  finish_change();
  return purged;
}

close_verdict memory_queue::close(const close_wish& conditions) {
  const std::lock_guard lock{guard_};
  state_.pass_time(steady_time());
  finish_change();
  if (conditions.if_unused_for &&
      (state_.receiving() > 0 || unused_for() < *conditions.if_unused_for))
    return close_verdict::in_use;
  if (conditions.if_empty && state_.ready() + state_.delayed() > 0)
    return close_verdict::not_empty;
  count_dropped(drop_reason::queue_deleted, state_.messages());
  is_closed_ = true;
  state_ = {};
  memory_.resize(0);
  for (const auto& [who, each] : inboxes_)
    each.wake();
  return close_verdict::closed;
}

result<memory_queue::consumer_number>
memory_queue::join(const memory_queue_state::consumer_options& options,
                   std::function<void()> wake) {
  const std::lock_guard lock{guard_};
  const consumer_number who{++last_consumer_.value};
  if (is_closed_)
    return failure{ec::unknown_topic, "no " + named(*record_)};
  if (!state_.join(who, options, steady_time()))
    return failure{ec::not_allowed, named(*record_) + " in exclusive use"};
  inboxes_.emplace(who, inbox{std::move(wake)});
  finish_change();
  return who;
}

void memory_queue::leave(consumer_number who) {
  const std::lock_guard lock{guard_};
  const auto receiving = state_.receiving();
  state_.leave(who, steady_time());
  if (state_.receiving() < receiving)
    used_at_ = steady_time();
  inboxes_.erase(who);
  finish_change();
}

void memory_queue::set_credit(consumer_number who, memory_queue_state::credit allowed) {
  const std::lock_guard lock{guard_};
  used_at_ = steady_time();
  state_.set_credit(who, allowed, used_at_);
  finish_change();
}

taken_message memory_queue::take(consumer_number who) {
  const std::lock_guard lock{guard_};
  used_at_ = steady_time();
  const auto offset = state_.take(who, used_at_);
  finish_change();
  return {offset, state_.ready()};
}

void memory_queue::settle(consumer_number who, const std::vector<offset_range>& messages,
                          memory_queue_state::settlement how) {
  const std::lock_guard lock{guard_};
  state_.settle(who, messages, how, steady_time());
  finish_change();
}

memory_queue::news memory_queue::take_news(consumer_number who) {
  const std::lock_guard lock{guard_};
  return {std::exchange(inboxes_.at(who).deliveries, {}), is_closed_};
}

// ---- All queues ---------------------------------------------------------------------------------

memory_queues::memory_queues(frontend::node_services& node)
    : node_{node}, own_tag_{node_tag(node.name())} {
  pool_->limit = node.bounds().amqp.exclusive_bytes_max;
  node.peers().listen([this](std::string_view bytes) { return receive(bytes); });
}

memory_queues::~memory_queues() {
  node_.peers().listen({});
  std::uint64_t messages = 0;
  for (const auto& [topic, each] : by_topic_)
    messages += each->count({}).unsettled;
  if (messages > 0)
    node_.log(std::to_string(messages) +
              " messages in exclusive queues are dropped, because the node is stopping");
}

memory_queue_ptr memory_queues::open(queue_ptr record) {
  const auto made = std::make_shared<memory_queue>(record, memory_account{pool_}, node_.edges());
  const std::lock_guard lock{guard_};
  if (const auto earlier = std::exchange(by_topic_[record->topic], made))
    (void)earlier->close({false});
  else if (record->is_declared())
    ++declared_;
  return made;
}

memory_queue_ptr memory_queues::find(std::string_view topic) const {
  const std::shared_lock lock{guard_};
  const auto found = by_topic_.find(topic);
  return found == by_topic_.end() ? nullptr : found->second;
}

memory_queue_ptr memory_queues::find(const queue_record& queue) const {
  auto found = find(queue.topic);
  return found && found->record()->id == queue.id ? found : nullptr;
}

std::vector<memory_queue_ptr> memory_queues::all() const {
  const std::shared_lock lock{guard_};
  std::vector<memory_queue_ptr> found;
  found.reserve(by_topic_.size());
  for (const auto& [topic, each] : by_topic_)
    found.push_back(each);
  return found;
}

close_verdict memory_queues::close(const queue_record& queue, const close_wish& conditions) {
  const std::lock_guard lock{guard_};
  const auto found = by_topic_.find(queue.topic);
  if (found == by_topic_.end() || found->second->record()->id != queue.id)
    return close_verdict::closed;
  const auto outcome = found->second->close(conditions);
  if (outcome != close_verdict::closed)
    return outcome;
  by_topic_.erase(found);
  declared_ -= queue.is_declared() ? 1 : 0;
  return outcome;
}

memory_outcome memory_queues::add(const memory_item& what) {
  const auto queue = find(what.topic);
  if (!queue)
    return memory_outcome::no_queue;
  return what.message.batch.size() == 0 ? memory_outcome::stored : queue->add(what.message);
}

// ---- Other nodes --------------------------------------------------------------------------------

queue_ptr memory_queues::locate(std::string_view vhost, std::string_view name) const {
  const auto tag = node_tag_in(name);
  if (tag.empty())
    return nullptr;
  const auto& here = node_;
  queue_record found{.name = std::string{name},
                     .topic = topic_of(vhost, name),
                     .stage = queue_stage::ready,
                     .vhost = std::string{vhost},
                     .in_memory = true};
  if (tag == own_tag_)
    found.owner = queue_owner{here.name(), here.process()};
  else
    for (const auto& each : here.peers().nodes())
      if (node_tag(each) == tag)
        found.owner = queue_owner{each, here.peers().find(each).process};
  return found.owner ? std::make_shared<const queue_record>(std::move(found)) : nullptr;
}

void memory_queues::listen(std::size_t loop_index, std::function<void(memory_frame)> listener) {
  const std::lock_guard lock{guard_};
  listeners_[loop_index] = std::move(listener);
}

/// A frame that cannot be read gets no answer, so its messages time out.
std::string memory_queues::receive(std::string_view bytes) {
  auto received = decode_memory_frame(bytes);
  if (!received)
    return {};
  if (received->items.empty()) {
    const std::shared_lock lock{guard_};
    if (const auto found = listeners_.find(received->loop);
        found != listeners_.end() && found->second)
      found->second(*std::move(received));
    return {};
  }
  memory_frame answer{received->loop, received->number};
  for (const auto& each : received->items)
    answer.outcomes.push_back(add(each));
  return encode_memory_frame(answer);
}

} // namespace waybill::amqp
