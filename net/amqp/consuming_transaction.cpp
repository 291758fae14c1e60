// The settlements of a channel's transaction.
#include "net/amqp/consuming.hpp"

namespace waybill::amqp {

namespace {

bool can_be_held(const subscription& from, settle_kind how) {
  const auto& queue = *from.terms().queue;
  return how == settle_kind::ack && !queue.in_memory && !queue.terms.is_stream;
}

} // namespace

std::vector<frontend::transaction_input> consuming::uncommitted_acks() const {
  std::map<std::pair<subscription_ptr, std::uint32_t>, offset_set> acks;
  for (const auto& [gone, as] : uncommitted_)
    if (const auto& each = gone.mapped(); can_be_held(*each.from, as.how))
      acks[{each.from, each.which.partition}].add(just(each.which.what.offset));
  std::vector<frontend::transaction_input> inputs;
  for (const auto& [where, messages] : acks) {
    const auto& from = where.first;
    inputs.push_back(
        {from->terms().queue->topic,
         from->terms().queue->group,
         {from->topic(), where.second},
         [weak = std::weak_ptr{from}, partition = where.second, ranges = messages.ranges()](
             const transaction_id& id, const frontend::callback<result<settle_outcome>>& then) {
           if (const auto open = weak.lock(); open && open->is_open())
             open->hold(partition, ranges, id, then);
           else
             then(failure{ec::lease_lost, "the consumer had been cancelled"});
         }});
  }
  return inputs;
}

task<bool> consuming::forget_deleted_queues(suspected which) {
  auto& all = scope_.all;
  std::set<subscription_ptr> suspects;
  for (const auto& [gone, as] : uncommitted_) {
    const auto& from = gone.mapped().from;
    const auto& queue = *from->terms().queue;
    const auto now = all.view()->find_queue(queue.vhost, queue.name);
    if (!from->is_open() || which == suspected::all ||
        (queue.is_declared() && !(now && now->id == queue.id && now->stage == queue_stage::ready)))
      suspects.insert(from);
  }
  const auto count = uncommitted_.size();
  for (const auto& from : suspects) {
    const bool is_deleted = co_await all.at_home(all.queues.is_gone(from->terms().queue));
    for (auto& each : std::exchange(uncommitted_, {}))
      if (is_deleted && each.first.mapped().from == from)
        carry_out(each.first.mapped(), {settle_kind::hold});
      else
        uncommitted_.push_back(std::move(each));
  }
  co_return uncommitted_.size() < count;
}

void consuming::acks_committed() {
  for (auto& each : std::exchange(uncommitted_, {}))
    if (can_be_held(*each.first.mapped().from, each.second.how))
      carry_out(each.first.mapped(), {settle_kind::hold});
    else
      uncommitted_.push_back(std::move(each));
}

void consuming::commit() {
  for (const auto& [gone, as] : std::exchange(uncommitted_, {}))
    carry_out(gone.mapped(), as);
  scope_.flush_soon();
}

void consuming::roll_back() {
  for (auto& [gone, as] : std::exchange(uncommitted_, {})) {
    first_deadline_ = std::min(first_deadline_, gone.mapped().deadline);
    unacked_.insert(std::move(gone));
  }
}

} // namespace waybill::amqp
