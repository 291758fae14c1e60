// Chooses a leader and replicas for each partition from the copies that the nodes report.
#include "actors/rules/replication/adoption.hpp"

#include "storage/model/entry.hpp"

#include <algorithm>
#include <tuple>
#include <type_traits>
#include <utility>

namespace waybill {

namespace {

struct found_copy {
  std::string node;
  const stray_copy* replica = nullptr;
  bool is_stray = true; ///< else it is `leaderless`
};

auto amount_of(const found_copy& each) {
  return std::tuple{each.replica->last.written, each.replica->last.index};
}

/// People may call a topic by its id, or by the name that the node has kept.
bool is_called(const std::string& by, topic_id id, const std::string& name) {
  return by == std::to_string(id.value) || (!name.empty() && by == name);
}

/// In a cluster: adds live nodes after those with copies, until there are `wanted` replicas.
void fill_up(std::vector<std::string>& replicas, const std::vector<std::string>& live,
             std::size_t wanted, std::size_t turn) {
  for (std::size_t each = 0; each < live.size() && replicas.size() < wanted; ++each) {
    const auto& next = live[(turn + each) % live.size()];
    if (std::ranges::find(replicas, next) == replicas.end())
      replicas.push_back(next);
  }
}

adopted_partition plan_partition(const adoption_question& q, const stray_topic& topic,
                                 const std::vector<found_copy>& copies, std::uint32_t number,
                                 std::size_t wanted) {
  adopted_partition plan{.number = number};
  std::vector<found_copy> sound;
  for (const auto& each : copies) {
    plan.promised = std::max({plan.promised, each.replica->promised, each.replica->last.written});
    if (each.replica->damage.empty())
      sound.push_back(each);
  }
  plan.found = static_cast<std::uint32_t>(sound.size());
  // Every confirmed message lies on at least this many replicas.
  const auto keepers = topic.is_local ? 1 : topic.min_in_sync;
  // A leaderless one proves nothing: an old record may have made it a replica again.
  const auto former = std::ranges::count_if(sound, &found_copy::is_stray);
  plan.may_lack = topic.replicas == 0 || former + keepers <= topic.replicas;
  if (sound.empty())
    return plan;
  const auto most = amount_of(*std::ranges::max_element(sound, {}, amount_of));
  std::vector<found_copy> equal;
  std::ranges::copy_if(sound, std::back_inserter(equal),
                       [&](const found_copy& each) { return amount_of(each) == most; });
  const auto& best = equal[number % equal.size()];
  plan.leader = best.node;
  plan.copy = best.replica->copy;
  plan.next_offset = best.replica->next_offset;
  plan.replicas.push_back(best.node);
  for (const auto& each : copies)
    if (each.node != best.node)
      plan.replicas.push_back(each.node);
  if (q.is_clustered)
    fill_up(plan.replicas, q.live, wanted, number);
  return plan;
}

std::string hindrance(const adoption_question& q, const stray_topic& topic,
                      const adopted_topic& plan) {
  const auto id = std::to_string(plan.id.value);
  for (const auto& each : plan.partitions)
    if (!each.leader.empty() && q.served.contains({plan.id, each.number}))
      return "partition " + std::to_string(each.number) +
             " still has a leader, which will restore its record; try again in a few seconds";
  if (plan.name.empty())
    return "its name is unknown: give it one with --as " + id + "=NAME";
  if (!topic.is_known && q.names_in_use.contains(plan.name))
    return "another topic \"" + plan.name + "\" exists now: give this one another name with --as " +
           (plan.was.empty() ? id : plan.was) + "=NAME";
  if (std::ranges::none_of(plan.partitions, [](const auto& p) { return !p.leader.empty(); }))
    return "none of its replicas is intact";
  return {};
}

/// All replicas of the partitions that need adoption, by topic and partition.
auto candidates(const adoption_question& q) {
  std::map<topic_id, std::map<std::uint32_t, std::vector<found_copy>>> found;
  for (const auto& [node, replicas] : q.copies)
    for (const auto& each : replicas)
      found[each.partition.topic][each.partition.number].push_back({node, &each});
  for (const auto& [node, replicas] : q.leaderless)
    for (const auto& each : replicas)
      if (const auto topic = found.find(each.partition.topic);
          topic != found.end() && topic->second.contains(each.partition.number) &&
          each.last != log_position{})
        topic->second[each.partition.number].push_back({node, &each, false});
  return found;
}

} // namespace

std::vector<adopted_topic> plan_adoption(const adoption_question& q, const adopt_wish& wish) {
  std::vector<adopted_topic> all;
  auto in_use = q;
  for (const auto& [id, partitions] : candidates(q)) {
    const auto found = q.topics.find(id);
    auto topic = found == q.topics.end() ? stray_topic{} : found->second;
    if (found == q.topics.end()) // its promise is unknown: assume two disks if there are two copies
      for (const auto& [number, copies] : partitions)
        topic.min_in_sync = std::max(topic.min_in_sync, copies.size() > 1 ? 2u : 1u);
    const auto is_meant = [&, id = id](const auto& by) { return is_called(by, id, topic.name); };
    if (!wish.topics.empty() && std::ranges::none_of(wish.topics, is_meant))
      continue;
    adopted_topic plan{.id = id, .was = topic.name, .name = topic.name};
    if (topic.was_deleted) {
      plan.was_deleted = true;
      all.push_back(std::move(plan));
      continue;
    }
    for (const auto& [by, name] : wish.names)
      if (is_meant(by) && !topic.is_known)
        plan.name = name;
    const auto wanted = std::max({topic.replicas, topic.min_in_sync, wish.replicas});
    const auto count = topic.is_known ? 0 : topic.partitions; // a known one's others are served
    for (std::uint32_t number = 0; number < std::max(count, partitions.rbegin()->first + 1);
         ++number)
      if (const auto copies = partitions.find(number); copies != partitions.end())
        plan.partitions.push_back(plan_partition(q, topic, copies->second, number, wanted));
      else if (!topic.is_known)
        plan.partitions.push_back({.number = number, .may_lack = true});
    plan.min_in_sync =
        q.is_clustered ? std::max(topic.min_in_sync, std::min(wish.replicas, 2u)) : 1;
    plan.hindrance = hindrance(in_use, topic, plan);
    if (plan.hindrance.empty())
      in_use.names_in_use.insert(plan.name);
    all.push_back(std::move(plan));
  }
  return all;
}

std::uint64_t number_of(const std::vector<adopted_topic>& plan,
                        const std::vector<std::string>& silent) {
  std::string text;
  const auto add = [&text](const auto& what) {
    if constexpr (std::is_integral_v<std::remove_cvref_t<decltype(what)>>)
      text += std::to_string(what);
    else
      text += what;
    text += '\n'; // occurs in no name
  };
  for (const auto& topic : plan) {
    add(topic.id.value);
    add(topic.name);
    add(topic.hindrance);
    add(topic.was_deleted);
    for (const auto& each : topic.partitions) {
      add(each.number);
      add(each.copy.value);
      add(each.next_offset.value);
      add(each.found);
      add(each.may_lack);
      for (const auto& node : each.replicas)
        add(node);
    }
  }
  for (const auto& node : silent)
    add(node);
  return std::max<std::uint64_t>(hash_of(text).low, 1);
}

} // namespace waybill
