// Topics, users and gateway records of a restored directory, which keeps them as a single node
// does. A node of a cluster takes them from there too. Bytes: docs/internals/format.md.
#pragma once

#include "actors/coordination/known_topics.hpp"
#include "apps/waybill/restore/target.hpp"

#include <utility>
#include <vector>

namespace waybill::cli::restoring {

/// By the coordinator's key.
using record_map = std::map<std::string, std::string>;

/// Migrates the topics of a catalog from before cluster version 11. A node would not, once they are
/// in a directory that later entries or records have given a later format. @returns their names
std::vector<std::string> migrate_topics(record_map& records);

/// Functions that read or write throw `client_error`.
struct definitions {
  std::map<topic_id, known_topic> topics;
  /// Deleted topics in the source's trash, under their names there. Only `parse` fills it; those
  /// that a directory has are among `topics`.
  std::map<topic_id, known_topic> trash;
  record_map amqp, security, kafka_groups;
  /// Those of `topics` that the source of a standby no longer has, and when their data expires.
  std::map<topic_id, wall_time> deleted;
  /// Of the source. The directory keeps it as its format, which a node starts from.
  std::uint32_t cluster_version = unrecorded_cluster_version;
  bool is_recovering = false;        ///< the source's nodes are writing back records that it lacks
  std::string unreadable;            ///< a topic that is left out because its record is damaged
  std::vector<std::string> migrated; ///< by `migrate_topics`

  /// @param records of a coordinator; topics that are being deleted are left out
  [[nodiscard]] static definitions parse(record_map records);
  [[nodiscard]] static definitions read(const store& data);
  /// Raises the store's format for `cluster_version`, and makes its records equal to these in one
  /// synced write. AMQP queues whose topic is not here are left out, with their bindings.
  /// @param read_at when a standby has read them; after a takeover, the latest one's policies count
  /// @returns whether any record has changed
  bool write(store& data, std::optional<wall_time> read_at = std::nullopt) const;

  /// Of `topics`, without those that are deleted or in the trash.
  [[nodiscard]] std::size_t topics_in_use() const;
  [[nodiscard]] std::vector<partition_id> partitions() const;
  [[nodiscard]] bool has(partition_id partition) const;
  /// `TOPIC/NUMBER`; a topic that is not here is called by its id.
  [[nodiscard]] std::string name_of(partition_id partition) const;
};

} // namespace waybill::cli::restoring
