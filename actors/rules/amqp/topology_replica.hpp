// A node's own replica of the exchanges, queues and bindings, and the lines that store it. It knows
// at which revision each record came, and which records were deleted. From that follows what a
// coordinator lacks that has lost its data. Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/amqp/sync_marker.hpp"

#include <set>
#include <vector>

namespace waybill::amqp {

struct coordinator_record {
  std::uint64_t version = 0;
  std::string text;
};
using coordinator_records = std::map<std::string, coordinator_record>;

/// A compare-and-set. An empty text removes the record.
struct record_change {
  std::string key;
  std::uint64_t over = 0;
  std::string text{};
};
using record_changes = std::vector<record_change>;

/// Keys and values in the node's store. An empty value removes the key.
using stored_lines = std::vector<std::pair<std::string, std::string>>;

class topology_replica {
public:
  /// Of all keys in the node's store.
  static constexpr std::string_view store_prefix = "known-amqp/";
  /// Beyond it, deletions are forgotten: first those of records that a backup is least likely to
  /// hold, because they lived briefly and long ago.
  static constexpr std::size_t deletions_max = 100'000;

  /// Of the records that a single node keeps as its own coordinator.
  static constexpr std::string_view single_node_prefix = "coordinator/amqp/";

  explicit topology_replica(const stored_lines& stored);
  /// Begins with the records of a single node, or of a restored directory. They get a marker that
  /// is older than any other: a coordinator that does not know this node seems to have lost them,
  /// and one that does is right. Does nothing if the replica has a marker.
  void inherit(const stored_lines& of_single_node);

  /// Follows the coordinator. @param text empty: the record was deleted
  void take(const std::string& key, const std::string& text);
  /// Follows the coordinator in all records.
  void take_all(const coordinator_records& all);
  /// Takes back the deletions that no marker confirms: they were the beginning of a loss.
  void undo_deletions();

  /// The last marker that the coordinator has confirmed.
  [[nodiscard]] const sync_marker& marker() const { return marker_; }
  [[nodiscard]] bool has_unmarked() const {
    return !unmarked_.empty() || !unmarked_deletions_.empty();
  }
  /// Whether a record is missing there that came after the last marker.
  [[nodiscard]] bool misses_unmarked(const coordinator_records& all) const;
  [[nodiscard]] bool is_empty() const { return records_.empty(); }
  /// The changes so far belong to the marker of that number, which is about to be written.
  void begin_marker(revision number);
  void set_marker(const sync_marker& confirmed);

  [[nodiscard]] bool has_unstored() const { return !unstored_.empty() || is_marker_unstored_; }
  [[nodiscard]] bool has_unstored_marker() const { return is_marker_unstored_; }
  /// The marker comes last, so that it never claims more than the disk has.
  [[nodiscard]] stored_lines take_unstored(std::size_t most);

  /// What the coordinator lacks, bindings first: a node of release 0.1.0 refuses messages
  /// for an exchange that it lacks, but would drop those for a binding.
  /// @param covered the coordinator has all that this replica had then
  [[nodiscard]] record_changes write_backs(const coordinator_records& all, revision covered) const;
  /// What the coordinator has although it was deleted. @pre no node has a newer replica
  [[nodiscard]] record_changes removals(const coordinator_records& all) const;

private:
  static constexpr revision unmarked{UINT64_MAX};
  struct kept_record {
    std::string text;
    entity_id identity;
    revision since = unmarked;
  };
  struct deletion {
    revision since, until;
  };
  /// Ids of exchanges and queues whose name another one has now; 0: it was deleted.
  using successors = std::map<entity_id, entity_id>;

  void keep(const std::string& key, kept_record what);
  void forget_deletions(revision now);
  [[nodiscard]] std::string line_of(const std::string& key) const;
  [[nodiscard]] bool replaces(const kept_record& own, const std::string& other) const;
  [[nodiscard]] record_changes entity_write_backs(const coordinator_records& all, revision covered,
                                                  successors& moved) const;

  std::map<std::string, kept_record> records_; ///< by the coordinator's key
  std::map<entity_id, deletion> deletions_;
  sync_marker marker_;
  std::set<std::string> unmarked_; ///< keys of `records_`
  std::vector<std::pair<std::string, kept_record>>
      unmarked_deletions_; ///< deleted since `begin_marker`
  std::vector<std::pair<std::string, kept_record>> marking_deletions_; ///< before it
  std::set<std::string> unstored_;
  bool is_marker_unstored_ = false;
};

} // namespace waybill::amqp
