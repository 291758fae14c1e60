// The coordinator's record of the cluster id, the brokers, and their producer ids.
#pragma once

#include "storage/model/types.hpp"

#include <vector>

namespace waybill::kafka {

inline constexpr std::string_view broker_table_prefix = "kafka/cluster/";
inline constexpr std::string_view broker_table_key = "kafka/cluster/brokers";

struct broker_info {
  std::int32_t id = 0;
  std::string node{};
  process_id process{};
  std::string host{}; ///< empty: the address that the client has dialled
  std::uint16_t port = 0;
  std::string rack{};
  std::int64_t producer_ids_end = 0; ///< of the last block that the node has taken
  bool has_unknown_replicas = false; ///< of topics that the coordinator has no record of
  friend bool operator==(const broker_info&, const broker_info&) = default;
};

struct broker_table {
  std::string cluster_id{}; ///< empty: there is no table
  wall_time created{};
  std::vector<broker_info> brokers{}; ///< by id

  [[nodiscard]] const broker_info* find(std::string_view node) const;
  friend bool operator==(const broker_table&, const broker_table&) = default;
};

/// Large, so that a node has ids for a long absence of the coordinator.
inline constexpr std::int64_t producer_id_block = 65'536;

[[nodiscard]] std::string table_text(const broker_table& table);
/// Leaves out what it cannot read, which the nodes then write again.
[[nodiscard]] broker_table parse_broker_table(const std::string& text);

/// The older cluster id stays. Where two nodes have one id, the recorded one keeps it.
[[nodiscard]] broker_table merge_tables(broker_table recorded, const broker_table& remembered);
/// Adds or updates a node, whose id the table chooses: for a new one the number that ends its name,
/// if that is free.
void enter_broker(broker_table& table, broker_info self);
/// Above all blocks, and by the clock, so that no id comes again after a restore.
[[nodiscard]] std::int64_t next_producer_id(const broker_table& table, wall_time now);

} // namespace waybill::kafka
