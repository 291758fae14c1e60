// What the metadata replica needs to know about one kind of record. The rules see records only
// through these rows. Source: docs/internals/metadata.md.
#pragma once

#include "storage/model/types.hpp"

#include <array>
#include <compare>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::metadata {

/// Tells an object from an earlier or later one under the same key.
using object_id = tagged<struct object_id_tag>;

/// Of two records of one object, that with the higher rank is newer.
struct record_rank {
  std::uint64_t renames = 0;
  std::uint64_t revision = 0; ///< milliseconds since 1970, but above the revision before
  friend auto operator<=>(const record_rank&, const record_rank&) = default;
};

struct record_facts {
  object_id id{}; ///< 0: the text is not a record of this row
  record_rank rank{};
  bool is_final = false;           ///< a topic is being deleted, or a node is leaving
  bool is_reusable = false;        ///< a later object may have the same id
  std::array<object_id, 2> ends{}; ///< of a binding, which is void without them
  std::uint64_t standby = 0;       ///< what `row::note_standby` has added; 0: nothing
  bool is_removed = false;         ///< a node has left
};

/// What it means that the coordinator lacks a record which a node has.
enum class absence : std::uint8_t {
  loss,     ///< these records are never removed: a deletion is a newer record
  unproven, ///< a loss, unless a record under `evidence_prefix` proves the deletion
  deletion  ///< a deletion, provided that the coordinator has the node's marker
};

/// How a record is kept in the node's store. Earlier releases read the same lines.
enum class line_layout : std::uint8_t { marked, versioned, plain };

struct relinked_record {
  std::vector<std::string> keys; ///< the first gets the record, unless any of them has one
  std::string text;
};

struct row {
  std::string_view prefix;
  absence missing = absence::loss;
  record_facts (*facts)(std::string_view key, std::string_view text) = nullptr;
  /// The record that both sides should have, given two of one object. Returns `theirs` unchanged
  /// if it lacks nothing. Null: the higher rank, and `theirs` in a tie.
  std::string (*merge)(const std::string& own, const std::string& theirs) = nullptr;
  /// Adds a revision to a record that is about to be written. Null: its writer does that.
  std::string (*stamp)(const std::string& text, std::uint64_t revision) = nullptr;
  /// Adds the `sync_marker::standby` of the node that brings the record, if it is of a kind of
  /// which only the newest standby's records count. Null: those of all standbys do.
  std::string (*note_standby)(const std::string& text, std::uint64_t standby) = nullptr;
  /// The part that is worth keeping on every node. Null: all of it.
  std::string (*essence)(const std::string& text) = nullptr;
  /// A record with `ends`, moved to other ends.
  relinked_record (*relink)(const std::string& key, const std::string& text,
                            std::array<object_id, 2> ends) = nullptr;
  /// Subscribers see no change while the node is not in step.
  bool is_frozen_in_recovery = false;
  /// A node serves clients by these records, and so needs a lease on them: lease.hpp.
  bool needs_lease = false;
  std::string_view store_prefix = "metadata/"; ///< before the key, in the node's store
  line_layout layout = line_layout::marked;
};
using row_table = std::span<const row>;

/// Before a deleted topic's id. The value is its last name.
inline constexpr std::string_view evidence_prefix = "deleted/";
/// Before a node's name. A final record takes the node out of every majority.
inline constexpr std::string_view member_prefix = "members/";

struct coordinator_record {
  std::uint64_t version = 0; ///< 0: there is none
  std::string text;
};
using record_news = std::vector<std::pair<std::string, coordinator_record>>;

/// A compare-and-set. An empty text removes the record.
struct record_change {
  std::string key;
  std::uint64_t over = 0;
  std::string text{};
};
using record_changes = std::vector<record_change>;

/// Keys and values in the node's store. An empty value removes the key.
using stored_lines = std::vector<std::pair<std::string, std::string>>;

} // namespace waybill::metadata
