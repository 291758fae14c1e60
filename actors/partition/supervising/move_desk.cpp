// What is checked and written for a move, and who is told of it.
#include "actors/partition/supervising/move_desk.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/replication/spread.hpp"

#include <set>

namespace waybill {

result<partition_id> move_desk::find(const std::string& topic, std::uint32_t number) const {
  const auto* const t = all_.topics.find(topic);
  if (!t)
    return all_.topics.unknown(topic);
  if (number >= t->record.partitions)
    return failure{ec::unknown_partition, "topic \"" + topic + "\" has partitions 0 to " +
                                              std::to_string(t->record.partitions - 1) + ", not " +
                                              std::to_string(number)};
  if (!all_.scope.is_clustered())
    return failure{ec::bad_argument,
                   "this is a single node: there is no other node to move partitions to"};
  return partition_id{t->record.id, number};
}

// ---- Moving -------------------------------------------------------------------------------------

std::optional<failure> move_desk::check(const move_wish& wish, const topic_record& topic,
                                        const partition_record& before) const {
  const auto subject = partition_text(wish.topic, wish.partition);
  if (std::set<std::string>(wish.nodes.begin(), wish.nodes.end()).size() != wish.nodes.size())
    return failure{ec::bad_argument, "a node can hold only one replica of " + subject};
  for (const auto& each : wish.nodes)
    if (!has_node(before.replicas, each) && !all_.peers.listed().contains(each))
      return failure{ec::not_found, "the cluster has no live node \"" + each +
                                        "\" that could hold a replica of " + subject +
                                        "; `waybill node list` shows its nodes"};
  for (const auto& each : wish.nodes)
    if (const auto state = all_.peers.state_of(each);
        !has_node(before.replicas, each) && state != membership::active)
      return failure{ec::not_allowed, std::string{"node "}
                                          .append(each)
                                          .append(" is ")
                                          .append(to_string(state))
                                          .append(", so it gets no replica of ")
                                          .append(subject)
                                          .append("; `waybill node activate ")
                                          .append(each)
                                          .append("` changes that")};
  if (wish.nodes.size() < topic.min_in_sync)
    return failure{
        ec::bad_argument,
        subject + " needs " + std::to_string(topic.min_in_sync) +
            " replicas in sync to confirm messages: name at least that many nodes, not " +
            std::to_string(wish.nodes.size())};
  return std::nullopt;
}

void move_desk::move(const move_wish& wish, const answer_to<void>& answer) {
  const auto id = find(wish.topic, wish.partition);
  if (!id)
    return answer(id.error());
  all_.scope.get(partition_key(*id),
                 [this, id = *id, wish, answer](const result<versioned_record>& found) {
                   if (found)
                     write(id, wish, *found, answer);
                   else
                     answer(found.error());
                 });
}

/// The write goes over the version that was read. The move begins again if another node was faster.
void move_desk::write(partition_id id, const move_wish& wish, const versioned_record& found,
                      const answer_to<void>& answer) {
  const auto* const t = all_.topics.find(id.topic);
  if (!t || found.version == 0)
    return answer(all_.topics.unknown(wish.topic));
  const auto before = parse_partition_record(found.value);
  if (const auto why = before ? check(wish, t->record, *before) : before.error())
    return answer(*why);
  auto next = *before;
  next.replicas = wish.nodes;
  const auto written = [this, id, wish, answer, old = *before,
                        asked = to_text(next)](const result<versioned_record>& after) {
    if (!after)
      return answer(after.error());
    if (after->value != asked)
      return move(wish, answer);
    tell_nodes(id, old, wish.nodes);
    answer({});
  };
  if (next == *before) // a node that has not heard of the move hears it again
    return written(versioned_record{found.version, to_text(next)});
  // An old topic's record does not say how many replicas were asked for. That is noted first.
  if (const auto had = before->replicas.size(); wish.nodes.size() < had && t->record.replicas == 0)
    return all_.desk.change_record(
        wish.topic, id.topic,
        [had](topic_record& r) { r.replicas = static_cast<std::uint32_t>(had); },
        [this, wish, answer](const result<void>& noted) {
          if (noted)
            move(wish, answer);
          else
            answer(noted);
        });
  all_.scope.put(partition_key(id), found.version, to_text(next), written);
}

/// The leader is told, and every node that had a replica or shall have one.
void move_desk::tell_nodes(partition_id id, const partition_record& before,
                           const std::vector<std::string>& now) {
  if (const auto* const led = all_.leaders.find(id))
    all_.scope.self->send(led->leader, atom::changed_v);
  for (const auto& each : all_.peers.reached())
    if (has_node(now, each.node) || has_replica(before, each.node))
      all_.scope.self->send(each.partitions, atom::changed_v, id);
  if (auto* const copy = all_.topics.copy_of(id))
    copy->keeper().record_changed(all_.scope.now());
}

void move_desk::place_replicas(const std::string& topic, const answer_to<void>& answer) {
  const auto& record = all_.topics.all().at(topic).record;
  const auto place = [this, topic, answer,
                      wanted = record.replicas](const result<versioned_list>& found) {
    if (!found)
      return answer(found.error());
    std::vector<std::uint32_t> numbers;
    std::vector<replica_nodes> placed;
    for (const auto& [key, stored] : *found)
      if (const auto each = parse_partition_record(stored.value)) {
        numbers.push_back(static_cast<std::uint32_t>(std::stoul(key.substr(key.rfind('/') + 1))));
        placed.push_back(each->replicas);
      }
    const std::vector<std::size_t> of_each(placed.size(), wanted);
    const auto next = spread_to(of_each, all_.peers.placeable(), std::move(placed));
    const auto one_moved = after_all(next.size() + 1, answer);
    for (std::size_t i = 0; i < next.size(); ++i)
      move({topic, numbers[i], next[i]}, one_moved);
    one_moved({});
  };
  all_.scope.list(partition_prefix(record.id), place);
}

// ---- By force -----------------------------------------------------------------------------------

void move_desk::force(const std::string& topic, std::uint32_t number, const std::string& on,
                      const answer_to<forced_leader>& answer) {
  const auto& scope = all_.scope;
  const auto id = find(topic, number);
  if (!id)
    return answer(id.error());
  if (const auto* const led = all_.leaders.find(*id))
    return answer(failure{ec::not_allowed, all_.topics.subject_of(*id) + " is led by node " +
                                               led->node + ": there is no need to force a leader"});
  if (on == scope.node->node)
    return force_here(*id, answer);
  const auto peer = all_.peers.reach(on);
  if (!peer)
    return answer(failure{ec::not_found, "node \"" + on + "\" cannot be reached from node " +
                                             scope.node->node +
                                             "; `waybill node list` shows which nodes are up"});
  when_answered<forced_leader>(scope.self->request(peer, scope.patience() * 2, atom::force_v, *id),
                               answer);
}

void move_desk::force_here(partition_id id, const answer_to<forced_leader>& answer) {
  if (auto* const copy = all_.topics.copy_of(id))
    return copy->keeper().force(answer, all_.scope.now());
  answer(failure{ec::not_found, "node " + all_.scope.node->node + " has no replica of " +
                                    all_.topics.subject_of(id)});
}

} // namespace waybill
