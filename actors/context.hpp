// The facts that every actor of a node may know: the node's identity, its bounds, its store, and a
// few shared numbers. Actors find each other by role, because a restarted actor has a new handle.
#pragma once

#include "actors/extension_board.hpp"
#include "actors/grown_topics.hpp"
#include "actors/link_outages.hpp"
#include "actors/messages.hpp"
#include "actors/name_set.hpp"
#include "actors/partition_bell.hpp"
#include "actors/rules/cluster_version.hpp"
#include "config/limits.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/plain_batches.hpp"
#include "storage/store.hpp"

#include <caf/all.hpp>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace waybill {

/// How a node of a cluster judges the other nodes.
struct cluster_terms {
  bool is_clustered = false; ///< there is a coordinator for several nodes
  /// After so long without a sign of life a node counts as gone.
  milliseconds session_timeout{4'000};
  /// A replica that stores nothing that it was sent for so long leaves the in-sync set.
  milliseconds replica_lag{3'000};
  /// A cluster that is not finalized for so long raises `upgrade-unfinished`.
  milliseconds upgrade_alarm_after{86'400'000};
  milliseconds broadcast_grace{10'000}; ///< see `leader_terms`
  bool is_single_node = false;          ///< `coordinator.single-node`
};

/// What a node tells people about itself.
struct node_label {
  std::string version;
  std::string http_address; ///< HOST:PORT; empty: it serves no HTTP
  std::string data_dir;
};

class peer_board;
[[nodiscard]] std::shared_ptr<peer_board> make_peer_board();
class backlog_board;
[[nodiscard]] std::shared_ptr<backlog_board> make_backlog_board();
class figures_board;
[[nodiscard]] std::shared_ptr<figures_board> make_figures_board();
class partition_loads;
[[nodiscard]] std::shared_ptr<partition_loads> make_partition_loads();

struct node_context {
  node_context(limits l, std::string name, process_id p, std::shared_ptr<store> s)
      : bounds{l}, node{std::move(name)}, process{p}, data{std::move(s)},
        cache{l.storage.tail_bytes_max} {}
  const limits bounds;
  const std::string node; ///< `node.id`
  const process_id process;
  const wall_time started =
      std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
  bool development = false;               ///< a single node without a coordinator
  cluster_terms cluster;                  ///< set before the actors start
  node_label label;                       ///< likewise
  std::atomic<std::size_t> carriers{0};   ///< that are bringing a checkpoint to a replica
  std::atomic<bool> is_compacting{false}; ///< one partition at a time has a map of its keys
  grown_topics grown;
  /// Leaders that hand their partition over to the node that should have it.
  std::atomic<std::size_t> handing_over{0};
  /// Whether the coordinator has a session for this process; kept by the partition supervisor.
  std::atomic<bool> coordinator_up{true};
  /// The end of the node's lease on its users and AMQP records, by the steady clock; kept by the
  /// metadata actor.
  std::atomic<milliseconds> serves_until{milliseconds::max()};
  /// Whether the node has every change of those that any node has answered.
  [[nodiscard]] bool is_up_to_date() const {
    const auto until = serves_until.load();
    return until == milliseconds::max() ||
           std::chrono::steady_clock::now().time_since_epoch() < until;
  }
  using rack_map = std::map<std::string, std::string>; ///< by node
  /// Of all nodes that this process has seen, also those that are down now; kept likewise.
  std::atomic<std::shared_ptr<const rack_map>> racks{std::make_shared<const rack_map>()};
  const std::shared_ptr<store> data;
  entry_cache cache;
  plain_batches plain{8u << 20}; ///< the batches that delivery pumps have taken apart
  extension_board extensions;    ///< filled before the actors start
  partition_bell bell;
  /// Names that mean another topic to Kafka's clients; kept by the partition supervisor.
  name_set taken_from_kafka;
  /// The topics of queues with a dead-letter exchange; kept by the AMQP gateway.
  name_set forwarding_queues;
  const std::shared_ptr<peer_board> peers = make_peer_board();
  const std::shared_ptr<backlog_board> backlogs = make_backlog_board();
  const std::shared_ptr<partition_loads> loads = make_partition_loads();
  /// The figures that the parts of the node report. May be replaced only before the actors start.
  std::shared_ptr<figures_board> figures = make_figures_board();
  /// Bytes of entries that wait for the disk: counted by the leader that hands them to the storage
  /// writer, taken off by the writer. Leaders refuse beyond `pending_bytes_max`.
  std::atomic<std::uint64_t> pending_bytes{0};
  /// The alarm for `pending_bytes` stands. A leader raises it, and the storage writer clears it.
  std::atomic<bool> pending_near{false};
  /// Free space is below `storage.disk-free-min`: leaders refuse to take new messages.
  std::atomic<bool> disk_full{false};
  std::atomic<bool> is_disk_nearly_full{false}; ///< as `disk_host::is_nearly_full`
  link_outages outages;                         ///< kept by the partition and link supervisors

  /// Rises before the leaders of a deleted or renamed topic end, which outdates lookups.
  std::atomic<std::uint64_t> topics_ended{0};
  /// Only rises once the cluster has a topic; kept by the version keeper.
  std::atomic<std::uint32_t> cluster_version{newest_cluster_version};
  restored_directory restored; ///< set before any partition starts
  /// Likewise. Whether a record says that this user was removed. Any thread.
  std::function<bool(const std::string&)> is_removed_user = [](const std::string&) {
    return false;
  };
  /// The data directory is new, and the node does not know yet whether its cluster is new too.
  std::atomic<bool> is_bootstrapping{false};
  /// Whether the node may send and store what that cluster version has introduced.
  [[nodiscard]] bool has_version(std::uint32_t version) const { return cluster_version >= version; }
};
using context_ptr = std::shared_ptr<node_context>;

/// The record with the release and the versions that this node has now.
[[nodiscard]] node_record with_versions(node_record record, const node_context& node);

namespace role {
inline constexpr auto storage_writer = caf::atom("writer");
inline constexpr auto storage_reader = caf::atom("reader");
inline constexpr auto auditor = caf::atom("auditor");     ///< a second reader, for long walks
inline constexpr auto onlooker = caf::atom("onlooker");   ///< a third, for people who look around
inline constexpr auto fetcher = caf::atom("fetcher");     ///< a fourth, for Kafka's consumers
inline constexpr auto compactor = caf::atom("compactor"); ///< a fifth, for compaction
inline constexpr auto coordinator = caf::atom("coord");
/// Answers the coordinator's messages for all records but those of partitions. Never restarted.
inline constexpr auto metadata = caf::atom("metadata");
inline constexpr auto partition_supervisor = caf::atom("parts");
inline constexpr auto session_supervisor = caf::atom("sessions");
inline constexpr auto alarm_desk = caf::atom("alarms");
inline constexpr auto figures_desk = caf::atom("figures");
inline constexpr auto extensions = caf::atom("extensions");
inline constexpr auto version_keeper = caf::atom("version");
inline constexpr auto backup_service = caf::atom("backups");
inline constexpr auto links = caf::atom("links"); ///< in a cluster
} // namespace role

/// The actor that has the role now; an empty handle while no actor has it.
template <class Handle>
[[nodiscard]] Handle find_role(caf::actor_system& system, caf::atom_value role) {
  return caf::actor_cast<Handle>(system.registry().get(role));
}

/// The steady and the wall clock, for the rules. The steady time is the actor's, so that a test
/// controls it.
[[nodiscard]] moment now_of(caf::local_actor& self);

/// Sends the report to the alarm desk, if there is one.
void raise_alarm(caf::local_actor& self, alarm_report report);
/// As `raise_alarm`, for an event that is over: no alarm stands afterwards.
void tell_event(caf::local_actor& self, alarm_report report);

} // namespace waybill
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::context_ptr)
