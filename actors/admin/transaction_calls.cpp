// Finds the leader of each call, and answers the call once.
#include "actors/admin/transaction_calls.hpp"

#include "actors/partition/actor_hosts.hpp"

namespace waybill {

namespace {

/// Whose transactions a call concerns; empty: everybody's.
std::string transaction_owner(const admin_caller& caller, const need& for_all) {
  return caller.may(for_all) ? std::string{} : caller.login;
}

call_terms terms(const model::list_undecided_request& request, const admin_caller& caller) {
  const need for_own{need::kind::publish, request.topic};
  return {{caller.may(for_own) ? for_own : need{need::kind::look, request.topic}}};
}

void serve(const model::list_undecided_request& request,
           const admin_reply<model::undecided_messages>& reply) {
  const undecided_request query{
      transaction_owner(reply.caller(), {need::kind::look, request.topic}), request.group,
      request.older, request.from, request.most};
  reply.with_leader(request.topic, request.partition,
                    [query, reply](const partition_leader_actor& leader) {
                      reply.relay<undecided_list>(reply.request(leader, atom::list_v, query));
                    });
}

call_terms terms(const model::decide_request& request, const admin_caller& /*caller*/) {
  if (request.decisions.size() > decisions_per_request_max)
    return {.refusal = too_many("decisions", decisions_per_request_max)};
  return {.needs = {{need::kind::publish, request.topic}},
          .use = logged_use::decide,
          .inline_bytes = std::span{request.decisions}.size_bytes()};
}

void serve(const model::decide_request& request, const admin_reply<model::decide_answer>& reply) {
  reply.session().transactions->decide(request, reply);
}

void serve(const model::transaction_call& call, const admin_reply<transaction_response>& reply) {
  reply.session().transactions->pass_on(call, reply);
}

} // namespace

std::span<const call_row> transaction_rows() {
  static constexpr std::array rows{
      row<model::decide_request, terms, serve>,
      row<model::transaction_call, node_only, serve>,
      row<model::list_undecided_request, terms, serve>,
  };
  return rows;
}

void transaction_calls::decide(const model::decide_request& request,
                               const admin_reply<model::decide_answer>& reply) {
  if (const auto topic = topics_.find(request.topic); topic != topics_.end())
    if (const auto found = topic->second.leaders.find(request.partition);
        found != topic->second.leaders.end())
      return send(found->second, request, reply);
  reply.with_leader(request.topic, request.partition,
                    [this, &request, reply](const partition_leader_actor& leader) {
                      auto& topic = topics_[request.topic];
                      if (std::exchange(topic.leaders[request.partition], leader) != leader)
                        topic.watch.add(*session_.self, request.partition, leader);
                      send(leader, request, reply);
                    });
}

void transaction_calls::send(const partition_leader_actor& leader,
                             const model::decide_request& request,
                             const admin_reply<model::decide_answer>& reply) {
  decide_request decisions{transaction_owner(reply.caller(), {need::kind::manage, request.topic})};
  decisions.decisions.reserve(request.decisions.size());
  for (const auto& each : request.decisions)
    decisions.decisions.push_back({each.offset, each.entry, each.commit});
  session_.awaited.emplace_hint(session_.awaited.end(), reply.call(), leader.address());
  when_answered<decide_result>(
      session_.self->request(leader, session_.timeout(), atom::decide_v, std::move(decisions)),
      [this, reply, asked = leader.address()](const result<decide_result>& outcome) {
        if (outcome)
          return reply.send(to_model(*outcome));
        if (is_of_one_partition(outcome.error()))
          forget(asked);
        reply.fail(outcome.error());
      });
}

void transaction_calls::pass_on(const model::transaction_call& call,
                                const admin_reply<transaction_response>& reply) {
  const bool needs_own_node = call.request.connection.serial != 0;
  peers_.call(
      session_.self, call.to, call.request, session_.timeout(),
      [reply](const result<transaction_response>& answer) {
        if (answer)
          reply.send(*answer);
        else
          reply.fail(answer.error());
      },
      [this, id = reply.call(), needs_own_node](const partition_leader_actor& leader) {
        if (needs_own_node && leader.node() != session_.self->node())
          return false;
        session_.watch(id, leader);
        return true;
      });
}

void transaction_calls::forget(const caf::actor_addr& leader) {
  peers_.forget(leader);
  for (auto topic = topics_.begin(); topic != topics_.end();) {
    auto& leaders = topic->second.leaders;
    std::erase_if(leaders, [&](const auto& each) { return each.second.address() == leader; });
    topic = leaders.empty() ? topics_.erase(topic) : std::next(topic);
  }
}

} // namespace waybill
