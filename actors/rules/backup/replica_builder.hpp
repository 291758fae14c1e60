// Writes committed entries of another cluster into a store, as a follower would: it applies them,
// keeps their dead letters, and writes checkpoints. Restore and standby share it. Pure, but for the
// store. Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/replication/replicated_state.hpp"

#include <functional>
#include <span>

namespace waybill {

/// All calls belong to the store's writer thread. After an error, `open` the partition again.
class replica_builder {
public:
  using apply_observer = std::function<void(const entry&, const applied_entry&)>;

  /// @param draw_id returns a replica id that was never used
  /// @param observer may be empty
  replica_builder(store& data, const limits& bounds, std::function<copy_id()> draw_id,
                  apply_observer observer = {});

  /// Rebuilds the partition's state from its checkpoint and log. Creates an empty replica if the
  /// store has none. @errors `damaged`, and those of the store
  [[nodiscard]] result<void> open(partition_id partition, milliseconds now);
  /// Frees the state's memory; the replica stays.
  void close(partition_id partition) { states_.erase(partition); }
  /// Null: the partition is not open.
  [[nodiscard]] const replicated_state* state(partition_id partition) const;

  /// Writes entries of open partitions with one sync, and applies them.
  /// @errors `damaged`: an entry does not continue its log, and nothing was written
  [[nodiscard]] result<void> append(std::vector<entry> entries);

  /// Replaces the replica by one that ends at the checkpoint. The store's `fill` and `fill_letters`
  /// follow, then its `finish_filling`, and `open`.
  [[nodiscard]] result<void> begin_filling(partition_id partition, checkpoint up_to,
                                           dropped_books dropped);

  enum class which : std::uint8_t { due, changed };
  /// Writes checkpoints of open partitions, which lets the store delete what is settled.
  [[nodiscard]] result<void> write_checkpoints(which of, milliseconds now);

private:
  [[nodiscard]] result<void> check_continuity(std::span<const entry> entries) const;
  [[nodiscard]] result<void> apply(std::span<const entry> entries);

  store& data_;
  limits bounds_;
  std::function<copy_id()> draw_id_;
  apply_observer observer_;
  std::map<partition_id, replicated_state> states_;
};

} // namespace waybill
