// The parts of a node that all loops of the frontend share. Any thread.
#pragma once

#include "actors/access/login_desk.hpp"
#include "actors/rules/cluster_version.hpp"
#include "config/limits.hpp"
#include "net/frontend/user_accounts.hpp"
#include "storage/model/memory_pool.hpp"
#include "tls/client_origin.hpp"
#include "tls/keys.hpp"

#include <atomic>

namespace caf {
class actor_system;
}

namespace waybill {
struct amqp_metrics;
class connection_registry;
class edge_counters;
struct kafka_metrics;
struct node_context;
class name_set;
class partition_bell;
class peer_board;
class store;
struct topic_deletion;
} // namespace waybill

namespace waybill::frontend {

/// Receives the outcome of a call, on the caller's loop and never inside the call itself.
template <class T>
using callback = std::function<void(T)>;

/// As in `topic_info`.
struct queue_name {
  std::string queue{}, vhost{};
};

/// Who is admitted, and how. All objects pointed to outlive the server.
struct access_options {
  const tls::key_ring* keys = nullptr;
  std::string key_folder;   ///< where certificates are looked for, for the log
  bool takes_plain = false; ///< plain text is allowed from other machines too
  user_store* users = nullptr;
  login_desk* logins = nullptr;
  access_log* log = nullptr;
  /// False: the coordinator's records are open to the world.
  std::function<bool()> may_make_users;
  tls::origin_policy origins{};
};

/// Tells whether a log line has occurred lately, so that a flood of repeats fills no disk.
class repeat_filter {
public:
  /// What becomes of new lines once `lines_max` are remembered.
  enum class overflow : std::uint8_t { suppress, forget };
  repeat_filter(milliseconds period, std::size_t lines_max, overflow when_full)
      : period_{period}, lines_max_{lines_max}, when_full_{when_full} {}
  [[nodiscard]] bool is_new(const std::string& line);

private:
  const milliseconds period_;
  const std::size_t lines_max_;
  const overflow when_full_;
  std::mutex guard_;
  std::set<std::string> seen_;
  std::chrono::steady_clock::time_point since_{};
};

/// What protocols know of the node. It holds no actor, so that they compile without CAF.
class node_services {
public:
  /// `actors` outlives this.
  node_services(caf::actor_system& actors, std::shared_ptr<node_context> node,
                access_options admission, std::function<void(const std::string&)> log_line);

  // ---- As in `node_context`
  [[nodiscard]] const limits& bounds() const { return bounds_; }
  [[nodiscard]] const std::string& name() const;
  [[nodiscard]] process_id process() const;
  [[nodiscard]] bool has_version(std::uint32_t version) const { return version_ >= version; }
  [[nodiscard]] bool is_clustered() const;
  [[nodiscard]] bool is_single_node() const;
  [[nodiscard]] bool is_development() const;
  [[nodiscard]] bool is_coordinator_up() const;
  /// The topic's partition count, given one that it has had.
  [[nodiscard]] std::uint32_t partitions_of(topic_id topic, std::uint32_t known) const;
  [[nodiscard]] bool is_disk_full() const;
  /// Rises whenever a topic is deleted or renamed.
  [[nodiscard]] std::uint64_t topics_ended() const;
  [[nodiscard]] const std::string& data_dir() const;
  [[nodiscard]] const store& data() const;
  [[nodiscard]] peer_board& peers() const;
  [[nodiscard]] partition_bell& bell() const;
  [[nodiscard]] name_set& forwarding_queues() const;
  /// The topic that a name means to Kafka's clients: see storage/model/namesakes.hpp.
  [[nodiscard]] std::string topic_for_kafka(std::string_view name) const;

  // ---- As in `figures_board`
  [[nodiscard]] std::atomic<std::uint64_t>& open_connections() const;
  [[nodiscard]] node_memory& memory() const { return memory_; }
  [[nodiscard]] const std::shared_ptr<edge_counters>& edges() const;
  [[nodiscard]] const std::shared_ptr<connection_registry>& clients() const;
  [[nodiscard]] amqp_metrics& amqp() const;
  [[nodiscard]] kafka_metrics& kafka() const;

  /// Raises or clears an alarm.
  [[nodiscard]] std::function<void(alarm_report)> alarms() const;
  /// Logs why a client was refused. The same refusal of one address is logged once a minute.
  void log_refusal(const std::string& address, const std::string& reason);
  /// Writes to the access log, unless the same event was written within the last ten minutes.
  void log_access_once(const access_event& event);

  caf::actor_system& system; ///< for the frontend only
  const access_options access;
  const std::function<void(const std::string&)> log; ///< a line for people
  user_accounts accounts;
  /// Set by the AMQP gateway before the first client is served. To be called on a loop.
  std::function<queue_name(std::string_view topic)> queue_of_topic = [](std::string_view) {
    return queue_name{};
  };
  /// Likewise. Adds the queue that a topic holds, if any, to what the trash keeps of the topic.
  std::function<void(std::string_view topic, topic_deletion& to)> save_queue =
      [](std::string_view, topic_deletion&) {};

private:
  const std::shared_ptr<node_context> context_;
  const limits& bounds_;
  const std::atomic<std::uint32_t>& version_;
  node_memory& memory_;
  repeat_filter refusals_, accesses_;
};

} // namespace waybill::frontend
