// The small store of a data directory: copies, promised epochs, checkpoints, dropped ranges, dead
// letters, the list of generations, and other parts' records. Every value is framed with a version
// and a checksum. Source: docs/internals/storage.md.
#pragma once

#include "storage/level.hpp"
#include "storage/store.hpp"
#include "storage/table.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

/// A copy that lives here.
struct copy_record {
  copy_id copy;
  std::uint64_t first_sequence = 0; ///< entries of the partition before it belong to ended copies
  wall_time began{};
};

/// One copy of a partition, whether it lives or not.
struct copy_name {
  partition_id partition;
  copy_id copy;
  friend auto operator<=>(const copy_name&, const copy_name&) = default;
};

/// A partition's entries in a generation when it was sealed. Tells which partitions a lost
/// generation concerns.
struct generation_part {
  partition_id partition;
  index_range entries;
};
enum class generation_state : std::uint8_t { begun = 1, sealed = 2, gone = 3 };
struct generation_record {
  generation_state state = generation_state::begun;
  std::uint64_t first_sequence = 0; ///< all its entries are at or after it
  std::uint64_t end_sequence = 0;   ///< when sealed: all its entries are before it
  std::vector<generation_part> parts;
  entries_in kind = entries_in::database; ///< not told of one that is gone
};

/// Changes to the small store that become durable together.
class state_batch {
public:
  void put_copy(partition_id partition, const copy_record& record);
  /// Ends a copy: removes its state and leaves a dated record.
  void end_copy(partition_id partition, copy_id copy, std::uint64_t next_sequence, wall_time when);
  /// A copy that is being filled is invisible until `put_filled`, and is ended like any copy.
  void put_filling(partition_id partition, const copy_record& record);
  void put_filled(partition_id partition, const copy_record& record, const checkpoint& up_to,
                  const dropped_books& dropped);
  void put_promise(partition_id partition, epoch promised);
  void put_checkpoint(partition_id partition, const checkpoint& value);
  void put_dropped(partition_id partition, const dropped_books& value);
  void put_generation(std::uint64_t number, const generation_record& record);
  void remove_generation(std::uint64_t number);
  /// The highest sequence number that is synced by now.
  void put_sequence(std::uint64_t sequence);
  void put_record(const std::string& key, const std::string& value);
  void put_dead_letter(copy_id copy, const dead_letter_put& change);
  void remove_dead_letter(copy_id copy, const dead_letter_removed& change);
  [[nodiscard]] bool empty() const { return changes_.empty(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
  friend class state_db;
  void put(std::string key, std::string_view content);
  void remove(std::string key);
  std::vector<std::pair<std::string, std::optional<std::string>>> changes_; ///< key, framed value
  std::uint64_t bytes_ = 0;
};

/// Everything that is read at start. A damaged record of one partition fails only that partition.
struct stored_state {
  std::map<partition_id, result<copy_record>> copies;
  std::map<partition_id, result<epoch>> promised;
  std::map<partition_id, result<checkpoint>> checkpoints;
  std::map<partition_id, result<dropped_books>> dropped;
  std::map<partition_id, std::uint64_t> ended;  ///< earlier entries belong to ended copies
  std::map<partition_id, copy_record> fillings; ///< unfinished fillings, which are void
  std::set<copy_name> letters_of_ended;         ///< copies that have ended and left dead letters
  std::map<std::uint64_t, generation_record> generations;
  std::uint64_t last_sequence = 0;
};

enum class state_presence : std::uint8_t { required, created_if_missing };

/// Any thread. Members that call LevelDB are `noexcept`, as in a generation.
class state_db {
public:
  /// @errors `damaged`: missing though it is required, or not to be trusted; `storage_failed`
  [[nodiscard]] static result<std::unique_ptr<state_db>>
  open(const level_context& levels, const std::string& path, state_presence presence);
  ~state_db();

  /// @errors `damaged`, `storage_failed`
  [[nodiscard]] result<stored_state> load() const noexcept;
  /// Writes and syncs. @errors `storage_failed`
  [[nodiscard]] result<void> commit(const state_batch& batch);
  /// Keeps dead-letter changes in memory, visible to readers, until the next `commit_with_pending`.
  /// Commits them early when they are many. LevelDB syncs only its newest log, so an unsynced write
  /// before a synced one could still be lost. Changes in memory cannot be half written.
  [[nodiscard]] result<void> add_pending(state_batch batch);
  /// The pending changes and then the batch, in one synced write.
  [[nodiscard]] result<void> commit_with_pending(const state_batch& batch);
  /// Removes some of an ended copy's dead letters. @returns whether there were any
  [[nodiscard]] result<bool> remove_letters(const copy_name& ended) noexcept;

  [[nodiscard]] result<std::optional<checkpoint>> read_checkpoint(partition_id partition) const;
  [[nodiscard]] result<std::optional<std::string>> record(const std::string& key) const;
  [[nodiscard]] result<std::vector<std::pair<std::string, std::string>>>
  records(const std::string& prefix) const noexcept;
  [[nodiscard]] result<std::vector<dead_letter>> dead_letters(partition_id partition, copy_id copy,
                                                              const std::string& group,
                                                              message_offset from, std::size_t most,
                                                              std::size_t bytes_max) const noexcept;

private:
  explicit state_db(std::string path);
  [[nodiscard]] result<void> write(const std::vector<const state_batch*>& batches) noexcept;
  [[nodiscard]] result<std::optional<std::string>> content(const std::string& key) const noexcept;
  [[nodiscard]] failure damage_at(const std::string& key) const;

  std::string path_;
  std::unique_ptr<leveldb::DB> database_;
  mutable std::mutex pending_mutex_;
  std::map<std::string, std::optional<std::string>> pending_; ///< dead letters, framed
  std::uint64_t pending_bytes_ = 0;
};

} // namespace waybill
