// What every part of a leader's actor may use: the actor, its node, and its partition.
#pragma once

#include "actors/partition/actor_hosts.hpp"
#include "actors/partition/partition_leader.hpp"
#include "actors/rules/serving/serving_hosts.hpp"
#include "storage/amqp/names.hpp"

#include <random>
#include <string>

namespace waybill {

using leader_pointer = partition_leader_actor::pointer;

class leader_scope final : public node_host {
public:
  leader_scope(leader_pointer actor, const partition_leader_args& args)
      : self{actor}, node{args.node}, parent{args.parent}, partition{args.partition},
        topic{args.topic}, gate{*actor} {}

  const leader_pointer self;
  const context_ptr node;
  const partition_supervisor_actor parent;
  const partition_id partition;
  const std::string topic;
  const answer_gate gate;

  [[nodiscard]] moment now() const { return now_of(*self); }
  [[nodiscard]] milliseconds patience() const { return node->bounds.storage.request_timeout; }
  [[nodiscard]] storage_reader_actor reader(caf::atom_value role) const {
    return find_role<storage_reader_actor>(self->system(), role);
  }
  /// Whether the group is that of a queue with a dead-letter exchange.
  [[nodiscard]] bool forwards_letters(std::string_view group) const {
    return group == amqp::queue_group && node->forwarding_queues.contains(topic);
  }
  /// The partition, as the subject of an alarm.
  [[nodiscard]] std::string name() const { return partition_name(topic, partition.number); }

private:
  [[nodiscard]] bool is_disk_full() const override { return node->disk_full; }
  [[nodiscard]] bool has_version_0_4() const override {
    return node->has_version(cluster_version_0_4);
  }
  [[nodiscard]] bool is_removed_user(const std::string& user) const override {
    return node->is_removed_user(user);
  }
  [[nodiscard]] std::uint64_t pending_bytes() const override { return node->pending_bytes; }
  [[nodiscard]] std::uint64_t draw() override { return random_(); }

  std::mt19937_64 random_{std::random_device{}()}; ///< for jitter and instances, never for secrets
};

} // namespace waybill
