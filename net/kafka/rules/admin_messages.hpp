// Metadata, DescribeCluster, and the requests about topics and their settings. As in
// log_messages.hpp, a handler fills its results into the request.
#pragma once

#include "net/kafka/rules/topic_configs.hpp"
#include "storage/kafka/broker_table.hpp"
#include "storage/kafka/wire.hpp"

namespace waybill::kafka {

[[nodiscard]] uuid uuid_of(topic_id topic);
/// 0: no topic can have this id.
[[nodiscard]] topic_id topic_id_of(uuid id);

/// What a client may do, as bits for the operations of Kafka's ACLs.
namespace operations {
inline constexpr std::int32_t read = 1 << 3, write = 1 << 4;
inline constexpr std::int32_t describe = 1 << 8 | 1 << 10; ///< also the settings
/// Create, delete, alter, and alter settings.
inline constexpr std::int32_t manage_topic = 1 << 5 | 1 << 6 | 1 << 7 | 1 << 11;
/// Create, alter, act as the cluster, and alter settings.
inline constexpr std::int32_t manage_cluster = 1 << 5 | 1 << 7 | 1 << 9 | 1 << 11;
inline constexpr std::int32_t idempotent_write = 1 << 12;
inline constexpr std::int32_t not_asked = INT32_MIN;
} // namespace operations

struct cluster_metadata {
  std::string id;
  std::vector<broker_info> brokers; ///< the first counts as the controller
  std::int32_t allowed = 0;         ///< `operations`
};

struct partition_metadata {
  std::int32_t leader = -1;
  std::vector<std::int32_t> replicas{}, in_sync{}, offline{};
  std::int32_t leader_epoch = -1;
};

/// Numbers are on the wire.
enum class resource_type : std::int8_t { topic = 2, broker = 4 };

/// A topic, or in the requests about settings also a broker. One with an invalid name, or that a
/// request names twice, has its `outcome` when it is read.
struct resource {
  resource_type type = resource_type::topic;
  std::string name{};
  uuid id{};
  std::int32_t partition_count = -1;    ///< CreateTopics; -1: the default
  std::int16_t replica_count = -1;      ///< likewise
  std::vector<config_change> changes{}; ///< in DescribeConfigs the wanted names; none: all

  status outcome{};
  std::int32_t allowed = operations::not_asked;
  std::vector<partition_metadata> partitions{};
  std::vector<described_config> configs{};

  [[nodiscard]] bool has_only_id() const { return name.empty() && id != uuid{}; }
};

struct admin_message {
  std::vector<resource> resources{};
  bool wants_all = false, allows_creation = true;                        ///< Metadata
  bool wants_cluster_operations = false, wants_topic_operations = false; ///< likewise
  bool only_validates = false;
  bool wants_synonyms = false; ///< DescribeConfigs
};

/// Whether Kafka's brokers keep their own state in a topic of this name.
[[nodiscard]] bool is_internal_in_kafka(std::string_view topic);

/// Leaves out repeated topics.
[[nodiscard]] admin_message read_metadata(reader& in);
void write_metadata(writer& out, const cluster_metadata& cluster, const admin_message& message);
void answer_describe_cluster(reader& in, writer& out, const cluster_metadata& cluster);

[[nodiscard]] admin_message read_create_topics(reader& in);
void write_create_topics(writer& out, const admin_message& message);

[[nodiscard]] admin_message read_delete_topics(reader& in);
void write_delete_topics(writer& out, const admin_message& message);
[[nodiscard]] admin_message read_create_partitions(reader& in);
void write_create_partitions(writer& out, const admin_message& message);

[[nodiscard]] admin_message read_describe_configs(reader& in);
void write_describe_configs(writer& out, const admin_message& message);

[[nodiscard]] admin_message read_alter_configs(reader& in, alteration how);
void write_alter_configs(writer& out, const admin_message& message);

} // namespace waybill::kafka
