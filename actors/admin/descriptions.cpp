// Asks each partition's leader, and else the coordinator's record.
#include "actors/admin/descriptions.hpp"

#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/replication/offline_reason.hpp"
#include "actors/topic_leaders.hpp"

namespace waybill {

namespace {

using view_handler = std::function<void(partition_view)>;

/// One partition's description, until it is known.
class partition_inquiry : public std::enable_shared_from_this<partition_inquiry> {
public:
  partition_inquiry(admin_exchange exchange, const topic_view& topic, std::uint32_t number,
                    view_handler then)
      : exchange_{std::move(exchange)}, topic_{topic.name}, id_{topic.id, number},
        then_{std::move(then)}, deadline_{now() + session().short_timeout()} {}

  void ask_leader(const topic_view& topic) {
    const auto& partition = topic.partitions[id_.number];
    offline_ = {};
    offline_.number = id_.number;
    offline_.state = "offline";
    offline_.detail = partition.why.detail;
    offline_.min_in_sync = topic.min_in_sync;
    if (!partition.leader) {
      const auto& lost_at = partition.leader_lost_at;
      deadline_ = std::min(deadline_, lost_at && !partition.out_of_service
                                          ? *lost_at + session().short_timeout()
                                          : now());
      return lack_leader();
    }
    when_answered<partition_view>(
        session().self->request(partition.leader, session().short_timeout(), atom::describe_v),
        [self = shared_from_this()](const result<partition_view>& found) {
          if (found)
            return self->then_(*found);
          self->offline_.detail = found.error().detail;
          self->lack_leader();
        });
  }

private:
  [[nodiscard]] admin_context& session() const { return exchange_.session(); }
  [[nodiscard]] milliseconds now() const { return now_of(*session().self).steady; }

  void lack_leader() {
    if (is_waiting_ && now() < deadline_) // further reads of the record would slow the election
      return wait();
    if (!exchange_.node().cluster.is_clustered || !exchange_.node().coordinator_up)
      return then_(offline_);
    const auto coordinator =
        find_role<coordinator_actor>(session().self->system(), role::coordinator);
    when_answered<versioned_record>(
        exchange_.request(coordinator, atom::get_v, partition_key(id_)),
        [self = shared_from_this()](const result<versioned_record>& found) {
          self->take_record(found);
        });
  }

  void take_record(const result<versioned_record>& found) {
    if (!found)
      return then_(offline_);
    if (const auto record = parse_partition_record(found->value))
      add_record(offline_, *record);
    when_answered<node_list>(
        exchange_.request(session().partitions(), atom::nodes_v),
        [self = shared_from_this()](const result<node_list>& all) { self->take_nodes(all); });
  }

  void take_nodes(const result<node_list>& all) {
    if (!all)
      return then_(offline_);
    offline_replicas nodes{offline_.in_sync, offline_.replicas, offline_.min_in_sync, {}};
    for (const auto& each : *all)
      if (each.reachable)
        nodes.reachable.insert(each.name);
    offline_.detail = with_awaited_nodes(offline_.detail, nodes);
    const auto is_reachable = [&nodes](const auto& each) { return nodes.reachable.contains(each); };
    if (now() >= deadline_ || offline_.in_sync.empty() ||
        !std::ranges::all_of(offline_.in_sync, is_reachable))
      return then_(offline_);
    wait();
  }

  void wait() {
    is_waiting_ = true;
    session().retry_soon([self = shared_from_this()] { self->look_up(); });
  }

  void look_up() {
    look_up_topic(session().self, session().args.node, topic_,
                  [self = shared_from_this()](const topic_ptr& found, const failure* /*why*/) {
                    if (found && found->id == self->id_.topic)
                      self->ask_leader(*found);
                    else
                      self->then_(self->offline_);
                  });
  }

  admin_exchange exchange_;
  std::string topic_;
  partition_id id_;
  view_handler then_;
  milliseconds deadline_; ///< for the next leader
  bool is_waiting_ = false;
  partition_view offline_;
};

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
                         topic->kafka, topic->deletion ? topic->deletion->name : std::string{},
                         topic->earlier_counts});
    work->left += topic->partitions.size();
    for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
      std::make_shared<partition_inquiry>(
          exchange, *topic, number,
          [work, at, number](partition_view found) { work->add(at, number, std::move(found)); })
          ->ask_leader(*topic);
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
