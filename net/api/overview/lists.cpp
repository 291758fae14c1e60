// Which rows each list has, and in which order.
#include "net/api/overview/lists.hpp"

namespace waybill::api {

namespace {

using row_rank = std::array<std::uint64_t, 2>;

/// @pre `order` is among the `words`
std::size_t order_among(const std::string& order, std::span<const std::string_view> words) {
  return static_cast<std::size_t>(std::ranges::find(words, order) - words.begin());
}

std::array<row_rank, topic_orders.size()> ranks_of(const pictured_topic& topic,
                                                   const topic_totals& sum) {
  const std::uint64_t trouble = sum.offline + sum.not_confirming > 0              ? 2
                                : sum.under_replicated > 0 || topic.late.is_stale ? 1
                                                                                  : 0;
  return {{{},
           {rank_of(trouble), rank_of(sum.oldest)},
           {rank_of(sum.ready)},
           {rank_of(sum.oldest), rank_of(sum.ready)},
           {rank_of(topic.in)},
           {rank_of(sum.out)},
           {rank_of(sum.dead)},
           {rank_of(sum.held)},
           {rank_of(sum.held_bytes.value_or(0))},
           {rank_of(std::uint64_t{topic.partitions.size()})}}};
}

std::array<row_rank, group_orders.size()> ranks_of(const pictured_topic& topic,
                                                   const pictured_group& group) {
  return {{{rank_of(group.oldest), rank_of(group.ready)},
           {},
           {rank_of(group.ready)},
           {rank_of(topic.in)},
           {rank_of(group.rates.out)},
           {rank_of(group.dead)}}};
}

void each_audited(
    const glance& by,
    const std::function<void(const pictured_topic&, const pictured_partition&)>& visit) {
  for (const auto* topic : by.topics())
    if (by.fits(*topic) && by.may({need::kind::look, topic->topic->name}))
      for (const auto& each : topic->partitions)
        visit(*topic, each);
}

} // namespace

reply topics_from_board(call& c) {
  const auto order = order_among(c.required("sort"), topic_orders);
  const glance by{c};
  listing all;
  for (const auto* each : by.topics())
    if (by.fits(*each))
      all.add({ranks_of(*each, topic_totals{by, *each})[order], each->topic->name},
              [&by, each] { return topic_row(by, *each); });
  return by.dated(all.page(c));
}

listing groups_listed(const glance& by, const std::string& order, const group_choice& takes) {
  const auto which = order_among(order, group_orders);
  listing all;
  for (const auto* topic : by.topics())
    for (const auto& group : topic->groups)
      if (by.sees(*topic, group.name) && (by.fits(*topic) || by.fits_group(group.name)) &&
          takes(*topic, group))
        all.add({ranks_of(*topic, group)[which], topic->topic->name, 0, group.name},
                [&by, topic, &group] { return group_row(by, *topic, group); });
  return all;
}

reply groups_from_board(call& c) {
  const auto only = c.text("group") ? c.name("group") : "";
  const glance by{c};
  const auto takes = [&only](const pictured_topic&, const pictured_group& group) {
    return only.empty() || group.name == only;
  };
  return by.dated(groups_listed(by, c.required("sort"), takes).page(c));
}

reply groups_with_letters(call& c) {
  const glance by{c};
  std::uint64_t letters = 0;
  const auto takes = [&letters](const pictured_topic&, const pictured_group& group) {
    letters += group.dead;
    return group.dead > 0;
  };
  auto page = groups_listed(by, "dead", takes).page(c);
  page.update(json_of(shown::letter_total{letters}));
  return by.dated(std::move(page));
}

reply partitions_from_board(call& c) {
  const glance by{c};
  listing all;
  for (const auto* topic : by.topics())
    for (const auto& each : topic->partitions)
      all.add({{}, topic->topic->name, each.report->view.number},
              [&by, topic, &each] { return partition_row(by, *topic, each); });
  return by.dated(all.page(c));
}

shown::books_sum books_summed(const glance& by) {
  std::array<std::uint64_t, books_verdicts.size()> counts{};
  wall_time oldest{};
  const auto standing = disputes_in(*by.picture());
  each_audited(by, [&](const pictured_topic& topic, const pictured_partition& each) {
    const last_audit last{standing, topic, *each.report};
    ++counts.at(static_cast<std::size_t>(last.verdict));
    if (last.check)
      oldest = earlier_of({oldest, last.check->at});
  });
  return {counts[0], counts[1], counts[2], counts[3], oldest};
}

reply books_from_board(call& c) {
  const glance by{c, need::kind::look};
  listing all;
  const auto standing = disputes_in(*by.picture());
  each_audited(by, [&](const pictured_topic& topic, const pictured_partition& each) {
    all.add({{static_cast<std::uint64_t>(last_audit{standing, topic, *each.report}.verdict)},
             topic.topic->name,
             each.report->view.number},
            [&standing, &topic, &each] { return books_row(standing, topic, each); });
  });
  auto page = all.page(c);
  page.update(json_of(shown::books_total{books_summed(by)}));
  return by.dated(std::move(page));
}

listing alarms_listed(const glance& by) {
  listing all;
  for (const auto& node : by.picture()->nodes)
    for (const auto& each : node.news->raised) {
      const auto weight = node.late.is_stale ? 0 : 1 + static_cast<std::uint64_t>(each.level);
      all.add({{rank_of(weight), rank_of(each.since)}, node.node.name, each.number},
              [&by, &node, &each] { return alarm_row(by, node, each); });
    }
  return all;
}

reply alarms_from_board(call& c) {
  const glance by{c, need::kind::oversee};
  auto page = alarms_listed(by).page(c);
  std::uint64_t unlisted = 0;
  for (const auto& each : by.picture()->nodes)
    unlisted += each.news->unlisted;
  page.update(json_of(shown::unlisted_alarms{unlisted}));
  return by.dated(std::move(page));
}

reply alarm_changes(call& c) {
  const glance by{c, need::kind::oversee};
  listing all;
  for (const auto& node : by.picture()->nodes)
    for (const auto& each : *node.news->changes)
      all.add({{~rank_of(each.at), rank_of(each.number)}, node.node.name},
              [&by, &node, &each] { return alarm_row(by, node, each); });
  return by.dated(all.page(c));
}

} // namespace waybill::api
