// Asks each partition's leader, and else the coordinator's record.
#include "actors/admin/descriptions.hpp"

#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/replication/offline_reason.hpp"

namespace waybill {

namespace {

using view_handler = std::function<void(partition_view)>;

void name_awaited_nodes(const admin_exchange& exchange, const partition_view& view,
                        const view_handler& then) {
  when_answered<node_list>(
      exchange.request(exchange.session().partitions(), atom::nodes_v),
      [view, then](const result<node_list>& all) {
        if (!all)
          return then(view);
        offline_replicas nodes{view.in_sync, view.replicas, view.min_in_sync, {}};
        for (const auto& each : *all)
          if (each.reachable)
            nodes.reachable.insert(each.name);
        auto named = view;
        named.detail = with_awaited_nodes(view.detail, nodes);
        then(std::move(named));
      });
}

void describe_by_record(const admin_exchange& exchange, partition_id id, const partition_view& view,
                        const view_handler& then) {
  if (!exchange.node().cluster.is_clustered || !exchange.node().coordinator_up)
    return then(view);
  const auto coordinator =
      find_role<coordinator_actor>(exchange.session().self->system(), role::coordinator);
  when_answered<versioned_record>(exchange.request(coordinator, atom::get_v, partition_key(id)),
                                  [exchange, view, then](const result<versioned_record>& found) {
                                    if (!found)
                                      return then(view);
                                    auto known = view;
                                    if (const auto record = parse_partition_record(found->value))
                                      add_record(known, *record);
                                    name_awaited_nodes(exchange, known, then);
                                  });
}

void describe_partition(const admin_exchange& exchange, const topic_view& topic,
                        std::uint32_t number, const view_handler& then) {
  const auto& partition = topic.partitions[number];
  partition_view offline;
  offline.number = number;
  offline.state = "offline";
  offline.detail = partition.why.detail;
  offline.min_in_sync = topic.min_in_sync;
  const partition_id id{topic.id, number};
  if (!partition.leader)
    return describe_by_record(exchange, id, offline, then);
  auto& session = exchange.session();
  when_answered<partition_view>(
      session.self->request(partition.leader, session.short_timeout(), atom::describe_v),
      [exchange, id, offline, then](const result<partition_view>& found) {
        if (found)
          return then(*found);
        auto silent = offline;
        silent.detail = found.error().detail;
        describe_by_record(exchange, id, silent, then);
      });
}

} // namespace

void describe_topics(const admin_exchange& exchange, std::span<const topic_view* const> topics,
                     std::function<void(std::vector<topic_details>)> then) {
  struct gathering {
    admin_exchange exchange;
    std::function<void(std::vector<topic_details>)> then;
    std::vector<topic_details> all{};
    std::size_t left = 1; ///< one for this function itself

    void add(std::size_t topic, std::uint32_t number, partition_view found) {
      std::erase_if(found.groups, [&](const group_view& each) {
        return !exchange.caller().may({need::kind::see_group, all[topic].name, each.group});
      });
      all[topic].partitions[number] = std::move(found);
      count_one();
    }
    void count_one() {
      if (--left == 0)
        then(std::move(all));
    }
  };
  const auto work = std::make_shared<gathering>(gathering{exchange, std::move(then)});
  for (const auto* const topic : topics) {
    const auto at = work->all.size();
    work->all.push_back({topic->name, topic->id, topic->created, topic->retention, topic->confirms,
                         std::vector<partition_view>(topic->partitions.size()), topic->replicas,
                         topic->kafka, topic->deletion ? topic->deletion->name : std::string{}});
    work->left += topic->partitions.size();
    for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
      describe_partition(exchange, *topic, number, [work, at, number](partition_view found) {
        work->add(at, number, std::move(found));
      });
  }
  work->count_one();
}

void describe_topic(const admin_exchange& exchange, const std::string& topic,
                    std::function<void(topic_details)> then) {
  exchange.with_topic(topic, [exchange, then = std::move(then)](const topic_view& found) {
    const std::array one{&found};
    describe_topics(exchange, one,
                    [then](std::vector<topic_details> all) { then(std::move(all.front())); });
  });
}

} // namespace waybill
