// Which follower is asked to claim, and when.
#include "actors/rules/replication/succession.hpp"

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/replication/spread.hpp"

namespace waybill {

bool succession::has_handed_over() {
  if (!std::exchange(is_handing_over_, true))
    hand_over();
  return has_handed_over_;
}

/// The member with the longest log claims the next epoch, so clients are served without a pause.
void succession::hand_over() {
  const auto& commits = leader_.commits();
  const follower_place* best = nullptr;
  for (const auto& [node, f] : leader_.followers().all())
    if (f.is_reached && f.follows && contains(leader_.in_sync().set().known().in_sync, f.name) &&
        (!best || commits.on_disk(f.name) > commits.on_disk(best->name)))
      best = &f;
  has_handed_over_ = !best;
  if (best)
    leader_.host_.ask_to_claim(best->node, leader_.time().on_answer([this](const result<void>&) {
      has_handed_over_ = true;
      leader_.stop_if_idle();
    }));
}

void succession::look() {
  const auto& record = leader_.in_sync().record();
  const auto& self = leader_.terms().node;
  if (!leader_.is_leading() || is_offering_ || !leader_.coordinator_.is_up() ||
      record.replicas.empty() || record.replicas.front() == self)
    return;
  std::vector<std::string> able;
  for (const auto& each : record.in_sync)
    if (const auto* const f = leader_.followers().find(name_of(each));
        f && f->is_reached && f->follows)
      able.push_back(each.node);
  const auto next = better_leader(self, record.replicas, able);
  if (!next)
    return successor_.reset();
  const auto now = leader_.time().steady();
  if (!successor_ || successor_->first != *next)
    successor_ = {*next, now};
  const bool is_unwanted = !has_node(record.replicas, self);
  // The preferred leader may be among the replicas that are still joining.
  if (is_unwanted && leader_.in_sync().holds_leavers())
    return leader_.look_at(now + leader_.pace().try_again);
  const auto due = successor_->second +
                   (is_urged_ || is_unwanted ? milliseconds{} : leader_.pace().preferred_after);
  if (now < due)
    leader_.look_at(due);
  else
    offer(*next);
}

/// This leader goes on until the other has won. A batch that is sent in between is a repeat there.
void succession::offer(const std::string& to) {
  const auto answered = [this, to](const result<void>& has_won) {
    if (has_won)
      return leader_.step_down(
          {ec::not_leader, "node " + to + " leads " + leader_.subject() + " now"});
    is_offering_ = false;
    successor_ = {to, leader_.time().steady() + leader_.pace().try_again};
    leader_.look_at(successor_->second);
  };
  is_offering_ = leader_.host_.offer_leadership(to, leader_.time().on_answer(answered));
  if (!is_offering_)
    leader_.look_at(leader_.time().steady() + leader_.pace().try_again);
}

} // namespace waybill
