// Keeps this node in the cluster's table of brokers, and knows what Metadata says beyond the
// leaders. No call waits for the coordinator. Source: docs/internals/architecture.md.
#pragma once

#include "actors/admin/protocol_requests.hpp"
#include "net/frontend/loop_metadata.hpp"
#include "net/kafka/gateway.hpp"
#include "net/kafka/request.hpp"
#include "net/kafka/rules/admin_messages.hpp"

namespace waybill::kafka {

/// Created and destroyed on the first loop. Its public functions are for any thread.
class broker_registry final : public broker_list {
public:
  broker_registry(frontend::loop& home, const gateway_options& options);

  [[nodiscard]] std::vector<broker_info> live() const override;
  [[nodiscard]] bool awaits_adoption() const override;
  [[nodiscard]] bool is_cut_off() const override { return is_cut_off_; }
  [[nodiscard]] std::shared_ptr<const log_identities> logs() const override;
  [[nodiscard]] std::string cluster_id() const;
  /// Whether this process has entered the table.
  [[nodiscard]] bool is_registered() const { return is_registered_; }
  /// The nodes that this process has heard of, live or not.
  [[nodiscard]] std::size_t node_count() const { return node_count_; }
  /// A leader that is not among `listed` counts as none.
  [[nodiscard]] std::vector<partition_metadata>
  partitions_of(const resolved_topic& topic, std::span<const broker_info> listed) const;
  /// None: the block is used up, and the coordinator has not granted another yet.
  [[nodiscard]] std::optional<std::int64_t> take_producer_id();

private:
  struct replica_nodes {
    std::vector<std::string> all, in_sync;
    epoch forced;
  };

  void take_table(const metadata_news& news);
  void take_partitions(const metadata_news& news);
  void tick();
  void check_replicas();
  void check_peers();
  void note_changed_logs();
  void list_logs();
  [[nodiscard]] process_id own_process() const;
  void start_update();
  frontend::task<> update();
  [[nodiscard]] bool needs_producer_ids() const;
  void list_live();

  frontend::loop& home_;
  const broker_info self_;
  frontend::admin_client admin_;
  frontend::loop_metadata metadata_;
  bool is_listed_ = false; ///< the table has been read
  std::vector<model::cluster_member> nodes_;
  /// A replica of each stored topic that the coordinator has not listed since the node's start,
  /// in use or in the trash.
  std::map<topic_id, partition_id> unknown_replicas_;
  bool is_listing_nodes_ = false, is_listing_topics_ = false;
  bool has_partitions_ = false, is_listing_logs_ = false;
  milliseconds block_taken_at_{}, connected_at_{}, logs_settled_at_{}, logs_listed_at_{};
  std::atomic<bool> is_registered_{false}, is_cut_off_{false};
  std::atomic<std::size_t> node_count_{1};

  mutable std::mutex guard_; ///< for the next five
  std::shared_ptr<const log_identities> logs_ = std::make_shared<const log_identities>();
  broker_table table_;
  std::vector<broker_info> live_;
  std::map<std::string, replica_nodes> replicas_; ///< by the key of the partition's record
  std::int64_t next_producer_id_ = 0, producer_ids_end_ = 0;

  frontend::task<> updating_;
};

} // namespace waybill::kafka
