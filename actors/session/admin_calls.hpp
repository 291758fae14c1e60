// What all calls of an admin session share: the way to topics and leaders, and the answer.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/rules/replication/offline_reason.hpp"
#include "actors/session/admin_session.hpp"
#include "actors/topic_leaders.hpp"

#include <map>
#include <set>

namespace waybill {

struct admin_calls {
  admin_session_actor::pointer self = nullptr;
  admin_session_args args;
  std::map<call_id, caf::actor_addr> awaited{}; ///< of `forward_watched`, with their leaders
  std::set<caf::actor_addr> watched{};

  [[nodiscard]] static failure no_partition(const topic_view& topic, std::uint32_t partition) {
    return {ec::unknown_partition, "topic \"" + topic.name + "\" has partitions 0 to " +
                                       std::to_string(topic.partitions.size() - 1) + ", not " +
                                       std::to_string(partition)};
  }

  [[nodiscard]] milliseconds patience() const { return args.node->bounds.storage.request_timeout; }
  /// Whether every leader knows the messages that concern the trash.
  [[nodiscard]] bool has_trash() const { return args.node->has_version(cluster_version_0_3); }
  [[nodiscard]] partition_supervisor_actor partitions() const {
    return find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
  }

  void answer(call_id call, client_answer what) { args.port->answer(call, std::move(what)); }
  void refuse(call_id call, const caf::error& why) { answer(call, to_failure(why)); }

  template <class Answer>
  struct pass_answer {
    admin_calls* session;
    call_id call;
    void operator()(const Answer& found) const { session->answer(call, found); }
  };
  struct pass_error {
    admin_calls* session;
    call_id call;
    void operator()(const caf::error& why) const { session->refuse(call, why); }
  };

  /// Answers the call with the response to a request. The compiler compares their types.
  template <class Call, class Response>
  void forward(call_id call, const Call& /*what*/, Response response) {
    response.then(pass_answer<typename Call::answer>{this, call}, pass_error{this, call});
  }

  /// Answers the call with the response of its partition's leader to this message.
  template <class Call, class... Message>
  void forward_to_leader(call_id call, const Call& what, Message... message) {
    with_leader(call, what.topic, what.partition,
                [this, call, message...](partition_id, const partition_leader_actor& leader) {
                  self->request(leader, patience(), message...)
                      .then(pass_answer<typename Call::answer>{this, call}, pass_error{this, call});
                });
  }

  /// Answers the call with the leader's response, or as soon as the leader ends. One whose node is
  /// gone never responds.
  template <class Answer, class... Message>
  void forward_watched(call_id call, const partition_leader_actor& leader, Message... message) {
    awaited.emplace(call, leader.address());
    if (watched.insert(leader.address()).second)
      self->monitor(leader);
    self->request(leader, patience(), message...)
        .then(
            [this, call](const Answer& found) {
              if (awaited.erase(call) > 0)
                answer(call, found);
            },
            [this, call](const caf::error& why) {
              if (awaited.erase(call) > 0)
                refuse(call, why);
            });
  }

  void leader_down(const caf::actor_addr& which) {
    watched.erase(which);
    std::erase_if(awaited, [&](const auto& each) {
      if (each.second == which)
        answer(each.first,
               failure{ec::not_leader, "the partition's leader has stopped; try again"});
      return each.second == which;
    });
  }

  /// A monitor would keep the session's memory as long as its leader lives.
  void quit() {
    for (const auto& each : watched)
      self->demonitor(each);
    self->quit();
  }

  /// Goes on with the topic, or answers why not.
  void with_topic(call_id call, const std::string& topic,
                  std::function<void(const topic_view&)> then) {
    look_up_topic(self, args.node, topic,
                  [this, call, then](const topic_ptr& found, const failure* why) {
                    if (why)
                      answer(call, *why);
                    else
                      then(*found);
                  });
  }

  /// Goes on with a partition's leader, or answers why not.
  void with_leader(call_id call, const std::string& topic, std::uint32_t partition,
                   std::function<void(partition_id, const partition_leader_actor&)> then) {
    with_topic(call, topic, [this, call, partition, then](const topic_view& found) {
      if (partition >= found.partitions.size())
        return answer(call, no_partition(found, partition));
      const auto& place = found.partitions[partition];
      if (place.out_of_service) // a person has to act: repeating the call does not help
        return answer(call, failure{ec::damaged, place.why.detail});
      if (!place.leader)
        return answer(call, place.why);
      then({found.id, partition}, place.leader);
    });
  }

  /// Adds the facts from the coordinator's record of the partition.
  void describe_by_record(partition_id id, partition_view view,
                          std::function<void(partition_view)> then) {
    if (!args.node->cluster.is_clustered || !args.node->coordinator_up)
      return then(std::move(view));
    const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
    self->request(coordinator, patience(), atom::get_v, partition_key(id))
        .then(
            [this, view, then](const versioned_record& found) mutable {
              if (const auto record = parse_partition_record(found.value))
                add_record(view, *record);
              name_awaited_nodes(std::move(view), then);
            },
            [view, then](const caf::error&) { then(view); });
  }

  void name_awaited_nodes(partition_view view, const std::function<void(partition_view)>& then) {
    self->request(partitions(), patience(), atom::nodes_v)
        .then(
            [view, then](const node_list& all) mutable {
              offline_replicas nodes{view.in_sync, view.replicas, view.min_in_sync, {}};
              for (const auto& each : all)
                if (each.reachable)
                  nodes.reachable.insert(each.name);
              view.detail = with_awaited_nodes(std::move(view.detail), nodes);
              then(std::move(view));
            },
            [view, then](const caf::error&) { then(view); });
  }
};

} // namespace waybill
