// What a group's members must not be given, or must not keep, because of a partition's state.
#include "net/kafka/group_host.hpp"

namespace waybill::kafka {

namespace {

/// A new partition has its leader sooner.
constexpr milliseconds leader_wait_max{2'000}, leader_poll_interval{100};

/// Other assignors, such as that of Streams, repeat the partitions in data of their own.
bool has_plain_assignments(const group_state& state) {
  return state.protocol_type == consumer_protocol &&
         (state.protocol == "range" || state.protocol == "roundrobin" ||
          state.protocol == "sticky" || state.protocol == "cooperative-sticky" ||
          state.protocol == "RoundRobinAssigner");
}

bool assigns_any(std::string assignment, const partition_names& partitions) {
  return !partitions.empty() && !remove_assigned(assignment, partitions).empty();
}

} // namespace

/// A consumer reads none of its partitions until it has the positions of all, and only a leader has
/// a position.
frontend::task<> group_host::withhold_leaderless(group_ptr group, member_request& sync) {
  const auto& state = group->rules->state();
  const auto assigns = [&] {
    return state.phase == group_phase::completing && sync.from.id == state.leader &&
           sync.from.generation == state.generation && state.members.contains(state.leader);
  };
  if (!assigns())
    co_return;
  group->withheld.clear();
  if (!has_plain_assignments(state))
    co_return;
  const auto deadline =
      home_.now() + std::min(leader_wait_max, state.members.at(state.leader).session_timeout / 3);
  partition_names leaderless;
  const auto is_affected = [&](const named_bytes& each) {
    return assigns_any(each.bytes, leaderless);
  };
  for (;;) {
    auto search = find_leaderless(home_);
    auto found = co_await search;
    leaderless = std::move(found).value_or(partition_names{});
    if (!assigns() || std::ranges::none_of(sync.assignments, is_affected))
      co_return;
    if (home_.now() >= deadline)
      break;
    co_await home_.sleep(leader_poll_interval);
  }
  for (auto& each : sync.assignments)
    group->withheld.merge(remove_assigned(each.bytes, leaderless));
  const auto& [topic, index] = *group->withheld.begin();
  home_.node().log("the Kafka group " + group_name_of(group->id) + " goes on without " +
                   std::to_string(group->withheld.size()) +
                   " partitions until they have a leader, among them " +
                   partition_text(topic, static_cast<std::uint32_t>(index)));
}

void group_host::review_assignments(const std::string& id) {
  home_.post([this, key = group_key_of(id)] {
    if (const auto found = owned_.find(key); found != owned_.end())
      found->second->must_review = true;
  });
}

frontend::task<> group_host::review(group_ptr group) {
  const auto& state = group->rules->state();
  const auto generation = state.generation;
  const bool looks_at_assigned = std::exchange(group->must_review, false);
  group->is_reviewing = true;
  auto search = find_leaderless(home_);
  const auto leaderless = co_await search;
  group->is_reviewing = false;
  if (!leaderless || group->ended != error::none || state.generation != generation)
    co_return;
  const auto is_affected = [&](const auto& each) {
    return assigns_any(each.second.assignment, *leaderless);
  };
  if (!std::ranges::includes(*leaderless, group->withheld) ||
      (looks_at_assigned && has_plain_assignments(state) &&
       std::ranges::any_of(state.members, is_affected)))
    group->rules->reassign(home_.now());
}

/// Older clients know no leader epochs, and would go on at offsets that other records have now.
void group_host::check_logs(const group_ptr& group) {
  if (std::exchange(group->checked_logs, logs_) == logs_)
    return;
  for (const auto& topic : group->rules->state().topics)
    if (const auto found = logs_->find(topic);
        found != logs_->end() &&
        group->rules->note_log(topic, found->second.of_topic(), home_.now()))
      home_.node().log("the members of the Kafka group " + group_name_of(group->id) +
                       " have to join again, because the topic \"" + topic +
                       "\" was replaced, or a partition has got its leader by force");
}

bool group_host::add_topic(owned_group& group, const std::string& topic) const {
  const auto found = logs_->find(topic);
  return group.rules->add_topic(topic, found == logs_->end() ? 0 : found->second.of_topic());
}

} // namespace waybill::kafka
