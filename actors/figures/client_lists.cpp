// Filters, merges and truncates a node's connections and consumers.
#include "actors/figures/client_lists.hpp"

#include "config/placement.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {

namespace {

bool matches_any(const std::string& pattern, std::initializer_list<std::string_view> texts) {
  return pattern.empty() ||
         std::ranges::any_of(texts, [&](std::string_view each) { return matches(pattern, each); });
}

} // namespace

void merge_consumer(consumer_info& to, const consumer_info& other) {
  if (to.subscriptions == 0) {
    to.connection = other.connection;
    to.partitions = other.partitions;
    to.group_state = other.group_state;
    to.member_id = other.member_id;
  }
  to.subscriptions += other.subscriptions;
  to.prefetch += other.prefetch;
  to.unacked += other.unacked;
  to.unacked_since = earlier_of({to.unacked_since, other.unacked_since});
  to.is_silent = to.is_silent || other.is_silent;
}

group_part connections_for(const group_wish& request, std::vector<connection_info> all) {
  const bool only_amqp = request.detail != connection_detail::all_protocols;
  std::erase_if(all, [&request, only_amqp](const connection_info& each) {
    const auto name = each.amqp ? std::string_view{each.amqp->name} : std::string_view{};
    return (only_amqp && !each.amqp) ||
           !matches_any(request.pattern,
                        {each.user, each.address, each.client, name, each.protocol});
  });
  const auto most = only_amqp ? amqp_connection_rows_max : client_rows_max;
  group_part part;
  part.is_truncated = all.size() > most;
  all.resize(std::min(all.size(), most));
  part.connections = std::move(all);
  return part;
}

group_part consumers_for(const group_wish& request, const std::vector<consumer_info>& subscriptions,
                         const board_view& board) {
  // Every node keeps the first names in this order, so their answers cover the same consumers.
  std::map<std::tuple<std::string, std::string, std::string>, consumer_info> merged;
  group_part part;
  const auto add = [&](const consumer_info& each) {
    if ((!request.topic_name.empty() && each.topic != request.topic_name) ||
        (!request.group.empty() && each.group != request.group) ||
        !matches_any(request.pattern, {each.topic, each.group, each.name}))
      return;
    if (const auto [at, is_new] = merged.try_emplace({each.topic, each.group, each.name}, each);
        !is_new)
      merge_consumer(at->second, each);
    if (merged.size() > client_rows_max) {
      merged.erase(std::prev(merged.end()));
      part.is_truncated = true;
    }
  };
  std::ranges::for_each(subscriptions, add);
  for (const auto& led : board.partitions)
    for (const auto& each : led.figures->holders)
      add({.topic = led.figures->topic,
           .group = each.group,
           .name = each.name,
           .unacked = each.unacked,
           .unacked_since = each.since,
           .is_silent = each.is_silent});
  part.consumers.reserve(merged.size());
  for (auto& [name, each] : merged)
    part.consumers.push_back(std::move(each));
  return part;
}

} // namespace waybill
