// The trash of deleted topics and of partitions, as one list of items.
#include "actors/admin/views.hpp"

#include "actors/context.hpp"
#include "actors/rules/cluster_version.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace waybill {

namespace {

constexpr std::size_t listed_items_max = 10'000;

const char* kind_of(discard_cause cause) {
  if (cause == discard_cause::dead_letter_purge)
    return "dead-letters";
  const bool is_group =
      cause == discard_cause::group_deleted || cause == discard_cause::group_expired;
  return is_group ? "group" : "messages";
}

trash_item_info item_of(const topic_view& topic) {
  const auto& why = *topic.deletion;
  return {.kind = why.definitions.empty() ? "topic" : "queue",
          .topic = why.name,
          .number = topic.id.value,
          .queue = why.queue,
          .vhost = why.vhost,
          .cause = why.cause,
          .by = why.by,
          .messages = why.messages,
          .dead_letters = why.dead_letters,
          .bytes = why.bytes,
          .discarded = why.at,
          .kept_until = topic.kept_until};
}

trash_item_info item_of(const trash_contents::part& part, const trash_entry& item) {
  return {.kind = kind_of(item.cause),
          .topic = part.topic,
          .number = item.id,
          .partition = part.partition,
          .group = item.group,
          .cause = std::string{cause_name(item.cause)},
          .by = item.authority,
          .messages = item.messages,
          .dead_letters = item.dead_letters,
          .bytes = item.bytes,
          .discarded = item.discarded,
          .kept_until = item.until};
}

std::vector<trash_item_info> items_of(const trash_contents& from) {
  std::vector<trash_item_info> all;
  for (const auto& each : from.deleted)
    all.push_back(item_of(*each));
  for (const auto& part : from.parts)
    for (const auto& each : part.items)
      all.push_back(item_of(part, each));
  return all;
}

} // namespace

trash_listing to_model(const trash_contents& from) {
  trash_listing found{items_of(from)};
  std::ranges::sort(found.items, [](const trash_item_info& a, const trash_item_info& b) {
    return std::tie(b.discarded, a.topic, a.partition, b.number) <
           std::tie(a.discarded, b.topic, b.partition, a.number);
  });
  found.is_cut = found.items.size() > listed_items_max;
  found.items.resize(std::min(found.items.size(), listed_items_max));
  for (const auto& each : from.parts)
    if (each.why.code != ec::none)
      found.missing.push_back({each.topic, each.partition, each.why.detail});
    else if (each.unclaimed > 0)
      found.unclaimed.push_back({each.topic, each.partition, each.unclaimed});
  return found;
}

trash_outlook outlook_of(const topic_view& topic, const trash_contents& from,
                         const node_context& node) {
  trash_outlook all{.is_known = true,
                    .keep = topic.retention.trash.value_or(node.bounds.trash.keep),
                    .keeps_empty_groups = node.has_version(cluster_version_0_4),
                    .is_counted = from.prospects.size() == topic.partitions.size()};
  all.is_empty = all.is_counted;
  std::map<std::string_view, std::uint64_t> bytes_by_node;
  for (const auto& [leader, each] : from.prospects) {
    all.messages += each.messages;
    all.dead_letters += each.dead_letters;
    all.is_empty = all.is_empty && each.is_empty;
    if (each.is_disk_short)
      all.short_node = leader;
    for (const auto& replica : each.replicas)
      bytes_by_node[replica] += each.bytes;
  }
  all.is_too_large = std::ranges::any_of(from.prospects, [&bytes_by_node](const auto& each) {
    return bytes_by_node[each.first] > each.second.trash_bytes_max;
  });
  return all;
}

emptied_trash sums_of(const trash_contents& from) {
  emptied_trash sums;
  for (const auto& each : items_of(from)) {
    ++sums.items;
    sums.messages += each.messages + each.dead_letters;
  }
  return sums;
}

} // namespace waybill
