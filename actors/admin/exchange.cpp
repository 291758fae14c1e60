// Finds topics and leaders for a call, and answers it.
#include "actors/admin/exchange.hpp"

#include "actors/topic_leaders.hpp"

namespace waybill {

partition_supervisor_actor admin_context::partitions() const {
  return find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
}

void admin_context::watch(call_id call, const partition_leader_actor& leader) {
  awaited.emplace(call, leader.address());
  if (watched.insert(leader.address()).second)
    self->monitor(leader);
}

/// The request's own failure follows later, and the port ignores it.
void admin_context::leader_down(const caf::actor_addr& which) {
  watched.erase(which);
  std::erase_if(awaited, [&](const auto& each) {
    if (each.second == which)
      args.port->respond(each.first,
                         failure{ec::not_leader, "the partition's leader has stopped; try again"});
    return each.second == which;
  });
}

void admin_context::retry_soon(std::function<void()> step) {
  constexpr milliseconds pause{50};
  if (retries.empty())
    self->delayed_send(self, pause, atom::tick_v);
  retries.push_back(std::move(step));
}

/// A monitor would keep the session's memory as long as its leader lives.
void admin_context::quit() {
  for (const auto& each : watched)
    self->demonitor(each);
  self->quit();
}

failure no_partition(const topic_view& topic, std::uint32_t partition) {
  return {ec::unknown_partition, "topic \"" + topic.name + "\" has partitions 0 to " +
                                     std::to_string(topic.partitions.size() - 1) + ", not " +
                                     std::to_string(partition)};
}

void admin_exchange::respond(std::shared_ptr<void> value, std::uint64_t shipped_bytes) const {
  session_->awaited.erase(call_);
  session_->args.port->respond(call_, admin_answer{std::move(value), shipped_bytes});
}

void admin_exchange::refuse(failure why) const {
  session_->args.port->respond(call_, not_applied(std::move(why)));
}

void admin_exchange::fail(failure why) const {
  if (why.code == ec::topic_exists)
    why.effect = request_effect::not_applied;
  else if (retry_can_help(why.code))
    why.effect = request_effect::unknown;
  session_->awaited.erase(call_);
  session_->args.port->respond(call_, std::move(why));
}

void admin_exchange::with_topic(const std::string& topic, topic_handler then) const {
  look_up_topic(session_->self, session_->args.node, topic,
                [*this, then = std::move(then)](const topic_ptr& found, const failure* why) {
                  if (why != nullptr)
                    refuse(*why);
                  else
                    then(*found);
                });
}

void admin_exchange::with_leader(const std::string& topic, std::uint32_t partition,
                                 leader_handler then) const {
  with_topic(topic, [*this, partition, then = std::move(then)](const topic_view& found) {
    with_leader(found, partition, then);
  });
}

void admin_exchange::with_leader(const topic_view& topic, std::uint32_t partition,
                                 const leader_handler& then) const {
  if (partition >= topic.partitions.size())
    return refuse(no_partition(topic, partition));
  const auto& found = topic.partitions[partition];
  if (found.out_of_service) // a person has to act: repeating the call does not help
    return refuse({ec::damaged, found.why.detail});
  if (!found.leader)
    return refuse(found.why);
  then(found.leader);
}

call_terms managing(const std::string& topic, const char* verb, const std::string& rest) {
  return {{{need::kind::manage, topic}}, verb + (" " + topic) + (rest.empty() ? "" : " " + rest)};
}

call_terms unlogged(call_terms terms) {
  terms.logged.clear();
  return terms;
}

std::string in_partition(std::uint32_t number) {
  return " (partition " + std::to_string(number) + ")";
}

std::string permanence(disposal how) { return how == disposal::permanent ? " permanently" : ""; }

discard_options discarded_by(const admin_caller& caller, disposal how) {
  return {.user = caller.name, .is_permanent = how == disposal::permanent};
}

} // namespace waybill
