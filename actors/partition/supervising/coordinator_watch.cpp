// What follows from the coordinator's news.
#include "actors/partition/supervising/coordinator_watch.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"

namespace waybill {

namespace {

constexpr milliseconds follow_again{50}; ///< a coordinator that is being started

} // namespace

void coordinator_watch::follow() {
  const auto& scope = all_.scope;
  const auto found = scope.coordinator();
  if (!found || found.address() == followed_)
    return scope.self->delayed_send(scope.self, follow_again, atom::tick_v);
  followed_ = found.address();
  told_of_.clear();
  scope.self->monitor(found);
  const auto me = caf::actor_cast<record_follower_actor>(scope.self);
  scope.self->send(found, atom::follow_v, me, std::string{topic_prefix});
  if (scope.is_clustered())
    scope.self->send(found, atom::follow_v, me, std::string{node_prefix});
}

bool coordinator_watch::lose(const caf::actor_addr& who) {
  if (who != followed_)
    return false;
  followed_ = {};
  all_.scope.self->delayed_send(all_.scope.self, follow_again, atom::tick_v);
  return true;
}

void coordinator_watch::changed(const std::string& prefix, versioned_list records) {
  const bool is_all = told_of_.insert(prefix).second;
  if (prefix != node_prefix)
    return all_.topics.take(std::move(records), is_all);
  const auto gone = all_.peers.take(records, is_all);
  all_.topics.forget_views(); // they tell where clients find the leaders' nodes
  for (const auto& node : gone)
    all_.look_for_leaders(node);
  if (is_all)
    all_.look_for_leaders({});
}

void coordinator_watch::session(coordinator_session now) {
  auto& node = *all_.scope.node;
  node.figures->coordinator_up = node.coordinator_up = now == coordinator_session::up;
  if (!node.coordinator_up)
    return all_.scope.elections().set_answering(false);
  all_.scope.elections().set_answering(true);
  all_.peers.begin_session();
  all_.topics.read_unread();
  for (const auto& [name, t] : all_.topics.all())
    all_.recall.recall(t.record.id);
  all_.topics.for_each_copy(
      [at = all_.scope.now()](own_copy& each) { each.keeper().session_begun(at); });
}

} // namespace waybill
