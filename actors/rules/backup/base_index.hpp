// What a base of an archive holds, as the tables of contents of its files add up. Its size follows
// the partitions, gaps, states, catalogs and claims, and not the entries. Pure.
// Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/archive_format.hpp"

#include <map>
#include <optional>
#include <set>

namespace waybill {

/// Where a section's bytes are.
struct section_ref {
  std::uint64_t file = 0, offset = 0;
  std::uint32_t bytes = 0;
  hash128 hash{};
};
[[nodiscard]] section_ref ref_to(const archive_section& section, const file_contents& file);

struct archived_state {
  log_point at{};
  wall_time written{};                   ///< of the file that completed it
  std::vector<section_ref> checkpoint{}; ///< its parts, in order
  std::vector<section_ref> letters{};
};

/// A time in which a gap opened after the base was complete. No restore can end inside it.
struct archived_gap {
  wall_time from{};
  wall_time until{}; ///< the stamp of the next valid state; the clock's epoch: there is none yet
};

struct archived_partition {
  shipped_log log;
  std::vector<archived_state> states; ///< the valid ones, ascending
  std::optional<archived_state> begun;
  std::uint64_t bytes = 0; ///< of its entries
  std::vector<archived_gap> late_gaps;
  log_index cut{}; ///< where its log ends in the last file that has a claim
};

struct archived_topic {
  std::string name;
  std::uint32_t partitions = 0;
  wall_time created{};
  wall_time deleted{}; ///< when the backup noticed; the clock's epoch: it is not deleted
};

struct archived_catalog {
  wall_time time{};
  section_ref where;
};

struct base_index {
  file_link last{};        ///< number 0: the base has no file yet
  file_link follows{};     ///< the last file of the base before; number 0: there was none
  wall_time started{};     ///< when the first file was written
  wall_time reached{};     ///< the newest claim; the clock's epoch: the base is not complete
  wall_time completed{};   ///< the first claim: a restore cannot rely on an earlier time
  std::uint64_t bytes = 0; ///< of all sections
  std::map<topic_id, archived_topic> topics{};
  std::map<partition_id, archived_partition> partitions{}; ///< those that have sections
  std::vector<archived_catalog> catalogs{};                ///< each differs from the one before
  std::set<partition_id> beyond_cut{};    ///< those that have entries in later files
  std::vector<std::uint64_t> cut_files{}; ///< the numbers of the files that have a claim

  /// Adds the next file. After an error the index is useless.
  /// @errors `damaged`, worded to follow the file's name
  [[nodiscard]] result<void> add(const file_contents& file);
};

} // namespace waybill
