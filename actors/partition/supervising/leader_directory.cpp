// News of leaders, heard and told.
#include "actors/partition/supervising/leader_directory.hpp"

#include "actors/links/far_actors.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"

#include <utility>

namespace waybill {

const partition_led* leader_directory::find(partition_id id) const {
  const auto found = leading_.find(id);
  return found == leading_.end() ? nullptr : &found->second;
}

void leader_directory::set(partition_id id, const partition_led& by) {
  leading_.insert_or_assign(id, by);
  if (auto* const copy = all_.topics.copy_of(id))
    copy->has_leader(by.node);
}

void leader_directory::lose(partition_id id, const failure& why) {
  leading_.erase(id);
  if (auto* const copy = all_.topics.copy_of(id))
    copy->lacks_leader(why);
}

void leader_directory::hear(const std::string& from, const std::vector<led_partition>& partitions) {
  for (const auto& each : partitions) {
    of_lost_nodes_[from].erase(each.partition);
    const auto* const known = find(each.partition);
    if (known && known->leading > each.leading)
      continue; // the news was overtaken
    if (each.leader)
      set(each.partition,
          {from, each.leading, caf::actor_cast<partition_leader_actor>(each.leader)});
    else if (known && known->node == from)
      lose(each.partition,
           {ec::partition_offline,
            "the leader of " + all_.topics.subject_of(each.partition) + " has stopped; repeat"});
  }
}

void leader_directory::hear(const peer_news& news) {
  if (news.now != peer_state::up)
    return lose_node(news.node);
  for (const auto& [id, each] : std::exchange(of_lost_nodes_[news.node], {}))
    if (!find(id) && is_reached(caf::actor_cast<caf::strong_actor_ptr>(each.leader)))
      set(id, each);
  const auto& here = all_.scope.node->node;
  std::vector<led_partition> ours;
  for (const auto& [id, each] : leading_)
    if (each.node == here)
      ours.push_back({id, each.leading, caf::actor_cast<caf::strong_actor_ptr>(each.leader)});
  all_.scope.self->send(news.partitions, atom::leads_v, here, std::move(ours));
}

void leader_directory::lose_node(const std::string& node) {
  auto& led_there = of_lost_nodes_[node];
  for (const auto& [id, each] : leading_)
    if (each.node == node)
      led_there.insert_or_assign(id, each);
  for (const auto& [id, each] : led_there)
    if (const auto* const known = find(id); known && known->node == node)
      lose(id,
           {ec::partition_offline, "node " + node + ", which led " + all_.topics.subject_of(id) +
                                       ", cannot be reached; repeat"});
}

void leader_directory::announce(const led_partition& partition) const {
  for (const auto& each : all_.peers.reached())
    all_.scope.self->send(each.partitions, atom::leads_v, all_.scope.node->node,
                          std::vector<led_partition>{partition});
}

} // namespace waybill
