// Merges the nodes' lists of connections and consumers, and writes a page of them.
#include "net/api/overview/clients.hpp"

#include "actors/admin/client_views.hpp"
#include "actors/figures/client_lists.hpp"
#include "net/api/overview/listing.hpp"
#include "net/api/overview/rows.hpp"

namespace waybill::api {

namespace {

struct cluster_consumer {
  consumer_info info;
  std::string node{}; ///< of its first subscription; empty: it has none
};

json consumer_row(const glance& by, const cluster_consumer& consumer) {
  const auto& each = consumer.info;
  shown::consumer_row row{each.topic,    each.group,   each.name,          each.subscriptions,
                          each.prefetch, each.unacked, each.unacked_since, each.is_silent};
  if (const auto* const topic = by.picture()->find(each.topic))
    std::tie(row.queue, row.vhost) = by.queue_of(*topic);
  row.kafka_id = by.kafka_id_of(each.group);
  if (each.member_id != each.name)
    row.member = each.member_id;
  if (each.subscriptions == 0)
    return json_of(row);
  row.node = consumer.node;
  row.protocol = each.connection.protocol;
  if (by.may({need::kind::administer})) {
    row.user = each.connection.user;
    row.address = each.connection.address;
  }
  return json_of(row);
}

json client_page(const call& c, const glance& by, listing& rows, const group_parts& parts) {
  auto page = rows.page(c);
  page.update(json_of(shown::truncation{
      std::ranges::any_of(parts, [](const auto& each) { return each.second->is_truncated; })}));
  return by.dated(std::move(page));
}

} // namespace

reply list_connections(call& c) {
  c.by()->require({need::kind::administer});
  glance by{c};
  auto parts = by.ask_nodes({.topic = {},
                             .group = {},
                             .about = group_wish::subject::connections,
                             .pattern = by.pattern()});
  if (const auto only = c.text("node"))
    std::erase_if(parts, [&only](const auto& each) { return each.first != *only; });
  listing rows;
  for (const auto& answer : parts)
    for (const auto& each : answer.second->connections)
      rows.add({{}, answer.first, each.id},
               [&answer, &each] { return json_of(listed_on(answer.first, each)); });
  return client_page(c, by, rows, parts);
}

reply list_consumers(call& c) {
  const auto group = c.text("group") ? c.name("group") : "";
  glance by{c};
  // The nodes match only names, and so would leave out the groups that match by their Kafka ids.
  const bool matches_here = !by.pattern().empty() && by.fits_some_kafka_id();
  const auto parts = by.ask_nodes({.topic = {},
                                   .group = group,
                                   .about = group_wish::subject::consumers,
                                   .topic_name = c.text("topic").value_or(""),
                                   .pattern = matches_here ? "" : by.pattern()});
  // By topic, and `GROUP/NAME`, which is unique because a group's name has no slash.
  std::map<std::pair<std::string, std::string>, cluster_consumer> merged;
  for (const auto& [node, part] : parts)
    for (const auto& each : part->consumers) {
      if (!by.may({need::kind::see_group, each.topic, each.group}) ||
          !(by.fits(each.topic) || by.fits_group(each.group) || by.fits(each.name)))
        continue;
      const auto [at, is_new] =
          merged.try_emplace({each.topic, each.group + "/" + each.name}, cluster_consumer{each});
      if (!is_new)
        merge_consumer(at->second.info, each);
      if (at->second.node.empty() && each.subscriptions > 0)
        at->second.node = node;
    }
  listing rows;
  for (const auto& each : merged)
    rows.add({{}, each.first.first, 0, each.first.second},
             [&by, &each] { return consumer_row(by, each.second); });
  return client_page(c, by, rows, parts);
}

} // namespace waybill::api
