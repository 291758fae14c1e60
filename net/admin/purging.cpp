// Purges the partitions of a topic, and sums up.
#include "net/admin/purging.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

/// @param up_to the result of a look: later messages stay. None: this call is that look
std::vector<purged> purge_all(client& depot, const purge_wish& s, std::uint32_t partitions,
                              const std::vector<purged>* up_to) {
  std::vector<purged> all;
  for (std::uint32_t number = 0; number < partitions; ++number) {
    purge_choice what{s.group, {}, up_to == nullptr};
    if (up_to)
      what.before = (*up_to)[number].before;
    all.push_back(depot.purge_topic(s.topic, number, what));
  }
  return all;
}

purge_sums sums_of(const std::vector<purged>& partitions) {
  purge_sums all;
  for (const auto& each : partitions)
    all.add(each);
  return all;
}

} // namespace

void purge_sums::add(const purged& partition) {
  for (const auto& each : partition.groups) {
    auto found = std::ranges::find(groups, each.group, &purged::part::group);
    if (found == groups.end())
      found = groups.insert(groups.end(), {each.group});
    found->messages += each.messages;
    found->skipped += each.skipped;
    found->in_hand += each.in_hand;
    messages += each.messages;
    skipped += each.skipped;
  }
}

purge_sums purge_topic(client& depot, const purge_wish& s, const topic_info& topic,
                       const std::function<void(const purge_sums&)>& agree) {
  const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
  const auto looked = purge_all(depot, s, partitions, nullptr);
  if (s.dry_run)
    return sums_of(looked);
  agree(sums_of(looked));
  return sums_of(purge_all(depot, s, partitions, &looked));
}

json purged_json(const purge_wish& s, const purge_sums& all) {
  json groups = json::array();
  for (const auto& each : all.groups)
    groups.push_back({{"group", each.group.empty() ? json(nullptr) : json(each.group)},
                      {"purged", each.messages},
                      {"skipped_before", each.skipped},
                      {"leased", each.in_hand}});
  return {{"topic", s.topic},
          {"dry_run", s.dry_run},
          {"purged", all.messages},
          {"groups", std::move(groups)}};
}

} // namespace waybill::admin
