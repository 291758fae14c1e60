// Finds the leader of each call, and answers the call once.
#include "actors/session/transaction_calls.hpp"

#include "actors/rules/cluster_version.hpp"

namespace waybill {

bool transaction_calls::refuse_before_finalize(call_id call) const {
  if (session_.args.node->has_version(cluster_version_0_2))
    return false;
  session_.answer(call, needs_version(cluster_version_0_2, "a transactional message"));
  return true;
}

void transaction_calls::list(call_id call, const list_undecided_call& request) {
  if (!refuse_before_finalize(call))
    session_.forward_to_leader(call, request, atom::list_v, request.request);
}

void transaction_calls::decide(call_id call, decide_call request) {
  if (refuse_before_finalize(call))
    return;
  if (const auto topic = topics_.find(request.topic); topic != topics_.end())
    if (const auto found = topic->second.leaders.find(request.partition);
        found != topic->second.leaders.end())
      return send(call, found->second, std::move(request.request));
  session_.with_leader(call, request.topic, request.partition,
                       [this, call, request](partition_id, const partition_leader_actor& leader) {
                         auto& topic = topics_[request.topic];
                         if (std::exchange(topic.leaders[request.partition], leader) != leader)
                           topic.watch.add(*session_.self, request.partition, leader);
                         send(call, leader, request.request);
                       });
}

void transaction_calls::send(call_id call, const partition_leader_actor& leader,
                             decide_request request) {
  unanswered_.emplace_hint(unanswered_.end(), call, leader.address());
  session_.self->request(leader, session_.patience(), atom::decide_v, std::move(request))
      .then(
          [this, call](decide_result& outcome) {
            if (unanswered_.erase(call) > 0)
              session_.answer(call, std::move(outcome));
          },
          [this, call](const caf::error& error) {
            const auto asked = unanswered_.extract(call);
            if (!asked)
              return;
            const auto why = to_failure(error);
            if (is_of_one_partition(why.code))
              forget(asked.mapped());
            session_.answer(call, why);
          });
}

void transaction_calls::forget(const caf::actor_addr& leader) {
  for (auto topic = topics_.begin(); topic != topics_.end();) {
    auto& leaders = topic->second.leaders;
    std::erase_if(leaders, [&](const auto& each) { return each.second.address() == leader; });
    topic = leaders.empty() ? topics_.erase(topic) : std::next(topic);
  }
}

void transaction_calls::leader_down(const caf::actor_addr& which) {
  forget(which);
  std::erase_if(unanswered_, [&](const auto& each) {
    if (each.second == which)
      session_.answer(each.first, failure{ec::not_leader, "the partition's leader stopped before "
                                                          "it responded; try again"});
    return each.second == which;
  });
}

} // namespace waybill
