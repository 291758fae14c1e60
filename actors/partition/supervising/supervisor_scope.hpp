// What every part of a partition supervisor may use: the actor, its node, and the coordinator.
#pragma once

#include "actors/partition/actor_hosts.hpp"
#include "actors/restart_intensity.hpp"

#include <map>
#include <optional>
#include <string>

namespace waybill {

using supervisor_pointer = partition_supervisor_actor::pointer;
struct partition_supervisor_state;

class supervisor_scope {
public:
  supervisor_scope(supervisor_pointer actor, context_ptr of);

  const supervisor_pointer self;
  const context_ptr node;
  const storage_writer_actor writer;

  [[nodiscard]] moment now() const { return now_of(*self); }
  [[nodiscard]] milliseconds patience() const { return node->bounds.storage.request_timeout; }
  [[nodiscard]] bool is_clustered() const { return node->cluster.is_clustered; }
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }
  void stop() { is_stopping_ = true; }

  // ---- The coordinator's records: see `coordinator_actor`, and `metadata_actor`
  void follow(std::string_view prefix) const;
  void get(const std::string& key, answer_to<versioned_record> then) const;
  void put(const std::string& key, std::uint64_t version, const std::string& value,
           answer_to<versioned_record> then) const;
  void list(const std::string& prefix, answer_to<versioned_list> then) const;
  /// Counts the copies' requests for their records. Their looks for a leader wait here.
  [[nodiscard]] request_window& elections() { return elections_; }
  /// Counts the copies' questions to the leaders on a node, each of which reads a record.
  [[nodiscard]] request_window& questions_to(const std::string& other);

  /// Deletes a partition's copy from this node's disk. `then` is not called if the disk fails.
  void end_copy(partition_id id, std::function<void()> then) const;

  // ---- Leaders and followers
  void watch(const caf::actor_addr& child, partition_id id);
  /// The child's end is not reported. @returns its partition; none: it was not watched
  std::optional<partition_id> forget(const caf::actor_addr& child);
  /// Has the supervisor look at the partition again, later with each failure. Too many failures
  /// end the supervisor.
  void restart(partition_id id, const failure& why);

private:
  /// Elections wait for nothing but the coordinator.
  [[nodiscard]] coordinator_actor source_of(std::string_view key) const;

  std::map<caf::actor_addr, partition_id> children_;
  restart_intensity intensity_;
  request_window elections_;
  std::map<std::string, request_window> questions_; ///< by node
  bool is_stopping_ = false;
};

} // namespace waybill
