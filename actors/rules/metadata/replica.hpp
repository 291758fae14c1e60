// A node's replica of the cluster's metadata, beside what the coordinator has. It knows at which
// marker each record came, and which objects were deleted. From that follows what a coordinator
// lacks that has lost its data. Source: docs/internals/metadata.md.
#pragma once

#include "actors/rules/metadata/marker.hpp"
#include "actors/rules/metadata/row.hpp"

#include <optional>
#include <set>
#include <utility>

namespace waybill::metadata {

/// Requests to the coordinator, in this order.
struct sync_requests {
  std::vector<std::string> reads{}; ///< keys of evidence
  record_changes writes{};
  [[nodiscard]] bool empty() const { return reads.empty() && writes.empty(); }
};

enum class node_kind : std::uint8_t {
  clustered,
  single ///< its store is its coordinator, so it keeps little besides
};

class replica {
public:
  /// Of the marker and of the deletions in the node's store.
  static constexpr std::string_view store_prefix = "known-amqp/";
  /// Of the records that a single node keeps as its own coordinator, as a restore does.
  static constexpr std::string_view single_node_prefix = "coordinator/";
  /// Of the line in which a standby leaves the value for `sync_marker::standby`.
  static constexpr std::string_view standby_time_key = "restore/records-read";
  /// Beyond it, deletions are forgotten: first those of objects that a backup is least likely to
  /// hold, because they lived briefly and long ago.
  static constexpr std::size_t deletions_max = 100'000;

  /// @param rows outlive the replica @param stored lines of no row are ignored
  replica(row_table rows, node_kind kind, const stored_lines& stored);
  /// Begins with the records of a single node, or of a restored directory, except its topics, which
  /// await adoption. They get a marker that is older than any other: a coordinator that does not
  /// know this node seems to have lost them. Does nothing if the replica has a marker.
  /// @param standby as in `sync_marker`
  void inherit(const stored_lines& of_single_node, std::uint64_t standby = 0);
  /// The line by which a standby notes that its source has deleted an object.
  [[nodiscard]] static stored_lines::value_type inherited_deletion(object_id which, wall_time when);

  /// Null: records of this key are not replicated.
  [[nodiscard]] const row* row_of(std::string_view key) const;

  // ---- Following the coordinator
  /// While set, the coordinator is known to have lost nothing of this replica. Setting it takes
  /// over all of the coordinator's records.
  void set_in_step(bool is_in_step);
  [[nodiscard]] bool is_in_step() const { return is_in_step_; }
  void take(const std::string& key, coordinator_record now);
  /// A record that this node has just written, ahead of the news of it.
  void offer(const std::string& key, const std::string& text);
  /// The answer to one of `sync_requests::reads`.
  void take_evidence(const std::string& key, const coordinator_record& found);
  void note_deletion(object_id which);
  /// Takes back the deletions that no marker confirms: they were the beginning of a loss.
  void undo_deletions();

  // ---- What the node goes by
  /// Changes since the last call. Those of frozen rows wait until the node is in step.
  [[nodiscard]] record_news take_news();
  [[nodiscard]] coordinator_record view_of(const std::string& key) const;
  [[nodiscard]] record_news list(std::string_view prefix) const;
  [[nodiscard]] std::vector<std::string> coordinator_keys(std::string_view prefix) const;
  [[nodiscard]] bool has_any(std::string_view prefix) const;
  [[nodiscard]] bool is_deleted(object_id which) const { return deletions_.contains(which); }
  /// Of the node's record under `member_prefix`.
  [[nodiscard]] record_facts membership_of(const std::string& node) const;
  /// The text with a revision above all that are known of its key, if its row stamps records.
  [[nodiscard]] std::string stamped(const std::string& key, const std::string& text,
                                    wall_time now) const;

  // ---- Markers
  /// The last marker that the coordinator has confirmed.
  [[nodiscard]] const sync_marker& marker() const { return marker_; }
  [[nodiscard]] bool has_unmarked() const { return !unmarked_.empty() || !undated_.empty(); }
  /// Whether the coordinator lacks a record that came after the last marker.
  [[nodiscard]] bool misses_unmarked() const;
  /// The changes so far belong to the marker of that number, which is about to be written.
  void begin_marker(marker_number number);
  void set_marker(const sync_marker& confirmed);
  /// A new node stores the others' names ahead of its first record. Otherwise it might later take
  /// itself for the whole cluster.
  void note_peer(const std::string& node);

  // ---- The node's store: replica_lines.cpp
  [[nodiscard]] bool has_unstored() const;
  /// Lines that count without a marker: those of rows whose absence is no deletion.
  [[nodiscard]] stored_lines take_urgent();
  /// The marker comes last, so that it never claims more than the disk has.
  [[nodiscard]] stored_lines take_unstored(std::size_t most);

  // ---- What the coordinator lacks: replica_repairs.cpp
  [[nodiscard]] bool has_disputes() const { return !disputed_.empty(); }
  /// What needs no round of recovery, because revisions or evidence decide it.
  /// @pre all news up to a flush was taken
  [[nodiscard]] sync_requests repairs();
  /// The rest, bindings first: a message for a missing exchange is refused, but one for a missing
  /// binding would be dropped.
  /// @param covered the coordinator has all that this replica had then
  /// @param newest_standby the highest `sync_marker::standby` in the coordinator
  [[nodiscard]] record_changes write_backs(marker_number covered, std::uint64_t newest_standby);
  enum class age : std::uint8_t { newest, maybe_outdated };
  /// What the coordinator has although it was deleted.
  /// @param own_age of this replica; only the newest knows whether an id has been used again
  [[nodiscard]] record_changes removals(age own_age) const;
  /// Keys of topics whose settings were merged, because nobody could tell which were newer.
  [[nodiscard]] std::set<std::string> take_merged() { return std::exchange(merged_, {}); }

  /// For tests: it reads all records. @returns the first violation, as a sentence
  [[nodiscard]] std::optional<std::string> check_invariants() const;

private:
  static constexpr marker_number unmarked{UINT64_MAX}, inherited{1};
  struct known_record {
    std::string text;
    record_facts facts;
    std::uint64_t version = 0;      ///< of the coordinator's
    marker_number since = unmarked; ///< of the replica's
  };
  using record_map = std::map<std::string, known_record, std::less<>>;
  struct deletion {
    marker_number since, until;
  };
  /// Ids of exchanges and queues whose name another one has now; 0: it was deleted.
  using successors = std::map<object_id, object_id>;

  [[nodiscard]] static const known_record* find(const record_map& in, std::string_view key);
  [[nodiscard]] static bool is_of_older_standby(const known_record& what, std::uint64_t than) {
    return what.facts.standby != 0 && what.facts.standby < than;
  }
  [[nodiscard]] bool keeps(const row& of) const;
  [[nodiscard]] static std::string merged(const row& of, const known_record& own,
                                          const known_record& theirs);
  void keep(const row& of, const std::string& key, known_record what);
  void drop(const std::string& key);
  /// Brings the replica's record up to the coordinator's, as far as that needs no request.
  void compare(const std::string& key);
  void take_newer(const row& of, const std::string& key, const known_record& theirs);
  void follow_exactly(const row& of, const std::string& key);
  /// Whether the object was deleted, or has a later record under another key.
  [[nodiscard]] bool is_obsolete(const std::string& key, const record_facts& facts) const;
  void forget_deletions(marker_number now);
  [[nodiscard]] const char* violation_of(const std::string& key, const known_record& own) const;

  void load(const std::string& name, const std::string& line);
  [[nodiscard]] stored_lines::value_type line_of(const std::string& key) const;

  void repair(const std::string& key, sync_requests& to);
  /// None: it is being read.
  [[nodiscard]] std::optional<bool> has_evidence(object_id which, sync_requests& to) const;
  /// None: the coordinator's record stays.
  [[nodiscard]] std::optional<std::string> replacement(const row& of, const known_record& own,
                                                       const known_record& theirs,
                                                       marker_number covered) const;
  [[nodiscard]] record_changes linked_write_backs(marker_number covered,
                                                  const successors& moved) const;

  row_table rows_;
  node_kind kind_;
  record_map records_, coordinators_;
  std::map<object_id, std::string> keys_; ///< of the records that can be renamed
  std::map<object_id, deletion> deletions_;
  sync_marker marker_;
  bool is_in_step_ = false;
  std::set<std::string> changed_, frozen_; ///< keys, for `take_news`
  std::set<std::string> disputed_;         ///< keys, for `repairs`
  std::map<object_id, bool> evidence_;     ///< what the coordinator has answered
  std::set<std::string> merged_;
  std::set<std::string> unmarked_; ///< keys of `records_`
  std::set<object_id> undated_;    ///< deletions without a marker
  /// Records that were removed since `begin_marker`, and before it.
  std::vector<std::pair<std::string, known_record>> unmarked_removals_, marking_removals_;
  std::set<std::string> unstored_, urgent_; ///< keys, also of evidence
  bool is_marker_unstored_ = false;
  std::optional<sync_marker> first_peers_; ///< unstored, and without a number
};

[[nodiscard]] std::string evidence_key(object_id which);
/// 0: it is no key of evidence.
[[nodiscard]] object_id id_in_evidence_key(std::string_view key);

} // namespace waybill::metadata
