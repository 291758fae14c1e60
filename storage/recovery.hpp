// Opens a store: reads the small store and the journal, and checks that they agree. Recovery trusts
// nothing. It checks every table and page, scans the active generation, and follows every
// partition's chain from first entry to last. Source: docs/internals/storage.md.
#pragma once

#include "storage/store_impl.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace waybill {

class recovery {
public:
  explicit recovery(store_impl& store) : store_{store} {}
  /// Fills the store. @errors as `store::open`
  [[nodiscard]] result<void> run();

private:
  /// Consecutive entries whose hashes are linked.
  struct chain_run {
    index_range entries;
    hash128 before;
    hash128 after;
  };
  struct active_scan;

  [[nodiscard]] result<void> open_state();
  [[nodiscard]] result<void> read_mark();
  [[nodiscard]] result<void> finish_destructions();
  [[nodiscard]] result<void> remove_unrecorded();
  [[nodiscard]] result<void> remove_prepared(const std::string& path, std::uint64_t number);
  void begin_partitions();
  [[nodiscard]] result<void> load_generations();
  [[nodiscard]] result<void> load_generation(std::uint64_t number, const generation_record& record,
                                             bool newest);
  [[nodiscard]] result<void> lose_generation(std::uint64_t number, const generation_record& record,
                                             const failure& why);
  [[nodiscard]] result<void> load_sealed(const generation_ptr& where,
                                         const generation_record& record, table_of_contents table);
  [[nodiscard]] result<void> end_fillings();
  void flag_ended();
  [[nodiscard]] result<void> finish_partitions();
  [[nodiscard]] result<void> finish_partition(partition_index& index);

  // recovery_active.cpp
  [[nodiscard]] result<void> load_active(const generation_ptr& where,
                                         const generation_record& record);
  [[nodiscard]] result<void> visit_active(active_scan& scan, const found_entry& found);
  void take_scanned(active_scan& scan);
  /// The next sequence number, as far as the small store's records of copies tell.
  [[nodiscard]] std::uint64_t next_by_copies() const;
  /// All of the journal before this sequence number is known to have been synced.
  [[nodiscard]] std::uint64_t known_synced() const;
  [[nodiscard]] result<void> check_end() const;
  [[nodiscard]] result<void> begin_writing();
  [[nodiscard]] result<void> begin_segments();
  [[nodiscard]] result<void> begin_active();

  // recovery_chain.cpp
  void add_runs(partition_id partition, std::span<const table_entry> entries);
  /// @returns the last index up to which nothing is missing; notes damage
  [[nodiscard]] result<log_index> follow_chain(partition_index& index);
  /// Whether the part of `run` up to `reached` is a duplicate. @errors `damaged`: it is not
  [[nodiscard]] result<void> check_overlap(const partition_index& index, const chain_run& run,
                                           const log_position& reached) const;
  /// Compares the entry in every generation that has it. @errors `damaged`: one has another hash
  [[nodiscard]] result<void> expect_hash(const partition_index& index, log_index at,
                                         const hash128& hash) const;
  [[nodiscard]] result<void> find_end(partition_index& index, log_index last);
  [[nodiscard]] result<std::optional<located>> locate(const partition_index& index,
                                                      log_index at) const;

  [[nodiscard]] partition_index& partition_of(partition_id id);
  /// Entries of the partition before this number belong to copies that have ended.
  [[nodiscard]] std::uint64_t first_sequence_of(partition_id id) const;
  void damage(partition_index& index, failure why);
  void saw(std::uint64_t sequence) { last_sequence_ = std::max(last_sequence_, sequence); }

  store_impl& store_;
  stored_state state_;
  std::map<partition_id, std::vector<chain_run>> runs_;
  std::optional<std::uint64_t> mark_; ///< none in format version 1
  segment_end active_end_;
  std::uint64_t last_sequence_ = 0; ///< the highest that was ever seen to exist
  std::uint64_t newest_ = 0;        ///< the generation with the highest number
  std::optional<std::pair<std::uint64_t, generation_record>> half_sealed_;
};

/// The damage of a partition that has two entries with one index and different hashes.
[[nodiscard]] failure conflicting_entries(partition_id partition, log_index at);

/// True if a broken entry's bytes still name this partition and continue `last`.
[[nodiscard]] bool entry_continues(std::string_view bytes, partition_id partition,
                                   const log_position& last);

} // namespace waybill
