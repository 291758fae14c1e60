// A leader's messages to other partitions.
#include "actors/partition/leading/transfer_lines.hpp"

#include "actors/partition/courier.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

void transfer_lines::look_up(const std::string& name, answer_to<topic_ptr> then) const {
  when_answered<topic_ptr>(
      scope_.self->request(scope_.parent, scope_.patience(), atom::resolve_v, name),
      std::move(then));
}

void transfer_lines::find_topic(const std::string& name, host_answer<target_topic> then) {
  look_up(name, scope_.gate.converting<topic_ptr>(std::move(then), [](const topic_ptr& found) {
    return target_topic{found->id, found->name,
                        static_cast<std::uint32_t>(found->partitions.size()),
                        found->kafka.partitioner};
  }));
}

void transfer_lines::open(const std::string& topic, partition_id target,
                          const std::string& producer, host_answer<opened_here> then) {
  look_up(topic, [this, topic, target, producer,
                  answer = scope_.gate(std::move(then))](const result<topic_ptr>& found) {
    if (!found)
      return answer(found.error());
    if (const auto why = served_.lead().refusal()) // this opening could fence a successor's
      return answer(*why);
    if ((*found)->id != target.topic)
      return answer(
          failure{ec::unknown_topic, "the topic \"" + topic + "\" was deleted meanwhile"});
    if (target.number >= (*found)->partitions.size())
      return answer(
          failure{ec::partition_offline, "this node has not heard yet that the topic has grown"});
    const auto& place = (*found)->partitions[target.number];
    if (!place.leader)
      return answer(place.why);
    const std::uint64_t instance = node_.draw() | 1; // never 0
    when_answered<opened_here>(scope_.self->request(place.leader, scope_.patience(), atom::open_v,
                                                    producer, instance, true, naming::chosen,
                                                    std::string{}),
                               answer);
  });
}

void transfer_lines::call(partition_id to, const transaction_request& request,
                          host_answer<transaction_response> then) {
  constexpr milliseconds peer_timeout{4'000}; // a leader whose node is gone never answers
  peers_.call(scope_.self, to, request, peer_timeout, scope_.gate(std::move(then)));
}

void transfer_lines::begin_courier(courier_order order) {
  const auto [courier, is_new] = couriers_.try_emplace(order.begun);
  WAYBILL_ASSERT(is_new); // a transfer has one courier
  courier->second = spawn_courier(
      scope_.self->system(), {scope_.node, partition_leader_actor{scope_.self}, std::move(order)});
  scope_.self->monitor(courier->second);
}

void transfer_lines::end_courier(log_index begun) {
  const auto found = couriers_.extract(begun);
  WAYBILL_ASSERT(found);
  scope_.self->send_exit(found.mapped(), caf::exit_reason::user_shutdown);
}

/// The next leader then begins with what the log says.
std::optional<failure> transfer_lines::defect_in(const caf::down_msg& down) const {
  const auto is_it = [&down](const auto& each) { return each.second.address() == down.source; };
  if (!down.reason || down.reason == caf::exit_reason::user_shutdown ||
      std::ranges::none_of(couriers_, is_it))
    return std::nullopt;
  return failure{ec::internal, "a redrive worker of " +
                                   partition_text(scope_.topic, scope_.partition.number) +
                                   " failed: " + caf::to_string(down.reason)};
}

} // namespace waybill
