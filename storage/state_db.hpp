// The small store of a data directory: copies, promised epochs, checkpoints, dropped ranges, dead
// letters, the list of generations, and other parts' records. Every value is framed with a version
// and a checksum. Source: docs/internals/storage.md.
#pragma once

#include "storage/job_queue.hpp"
#include "storage/letter_index.hpp"
#include "storage/level.hpp"
#include "storage/state_garbage.hpp"
#include "storage/store.hpp"
#include "storage/table.hpp"

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace leveldb {
class Snapshot;
class WriteBatch;
} // namespace leveldb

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
  stored_letter put_dead_letter(copy_id copy, const dead_letter_put& change);
  void remove_dead_letter(const copy_name& of, const stored_letter& letter);
  [[nodiscard]] bool empty() const { return changes_.empty(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
  friend class state_db;
  struct value_change {
    std::optional<std::string> framed; ///< none: the key is deleted
    std::uint64_t freed_bytes = 0;     ///< of a deleted dead letter
  };
  void put(std::string key, std::string_view content);
  void remove(std::string key);
  std::vector<std::pair<std::string, value_change>> changes_;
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
  std::map<copy_name, letter_index> letters;
  std::map<std::uint64_t, generation_record> generations;
  std::uint64_t last_sequence = 0;
};

enum class state_presence : std::uint8_t { required, created_if_missing };

/// The small store as it was at one moment. It must not outlive the store.
using state_snapshot = std::shared_ptr<const leveldb::Snapshot>;

/// Reads may come from any thread, all else from the writer's. Members that call LevelDB are
/// `noexcept`, as in a generation.
class state_db {
public:
  /// @errors `damaged`: missing though it is required, or not to be trusted; `storage_failed`
  [[nodiscard]] static result<std::unique_ptr<state_db>>
  open(const level_context& levels, const std::string& path, state_presence presence);
  ~state_db();

  /// @errors `damaged`, `storage_failed`
  [[nodiscard]] result<stored_state> load() noexcept;
  /// Writes and syncs. @errors `storage_failed`
  [[nodiscard]] result<void> commit(const state_batch& batch);
  /// Keeps dead-letter changes in memory, visible to readers, until a `commit_with_pending`.
  /// LevelDB syncs only its newest log, so an unsynced write before a synced one could still be
  /// lost. Changes in memory cannot be half written.
  void add_pending(state_batch batch);
  /// All pending changes and then the batch, in one synced write.
  [[nodiscard]] result<void> commit_with_pending(const state_batch& batch);
  /// Likewise with the pending changes of these replicas alone.
  [[nodiscard]] result<void> commit_with_pending(const state_batch& batch,
                                                 std::span<const copy_name> replicas);
  [[nodiscard]] std::uint64_t pending_bytes() const { return pending_bytes_; }
  [[nodiscard]] std::uint64_t pending_bytes(std::span<const copy_name> replicas) const;
  /// Forgets the letters of an ended replica that were never written.
  void discard_pending(const copy_name& ended);
  /// Starts to free the room of deleted letters on a thread of its own, if that is worth it and
  /// `free_bytes` suffice. @pre no snapshot exists: it would keep their values
  void compact(disk_pressure pressure, std::uint64_t free_bytes);
  /// Has the next `compact` take all deleted letters.
  void hurry_compaction();

  [[nodiscard]] state_snapshot snapshot() const;
  [[nodiscard]] result<std::optional<checkpoint>> read_checkpoint(partition_id partition) const;
  [[nodiscard]] result<std::optional<std::string>> record(const std::string& key) const;
  [[nodiscard]] result<std::vector<std::pair<std::string, std::string>>>
  records(const std::string& prefix) const noexcept;
  /// A stored or pending letter, also a hidden one. @param at null: now
  [[nodiscard]] result<std::optional<dead_letter>> letter(const copy_name& of,
                                                          const std::string& group,
                                                          message_offset offset,
                                                          const state_snapshot& at = {}) const;

private:
  using pending_changes = std::map<std::string, state_batch::value_change>;

  explicit state_db(std::string path);
  [[nodiscard]] result<void> write(const std::vector<const state_batch*>& batches) noexcept;
  /// @pre `write_mutex_` is held
  [[nodiscard]] result<void> write_synced(leveldb::WriteBatch& batch) noexcept;
  [[nodiscard]] result<void> commit_with_prefixes(const state_batch& batch,
                                                  const std::vector<std::string>& prefixes);
  void erase_pending(pending_changes::iterator which);
  void compact_range(const key_range& range) noexcept;
  [[nodiscard]] result<void> load_record(stored_state& all, const std::string& key,
                                         std::string_view frame) const;
  [[nodiscard]] result<std::optional<std::string>>
  content(const std::string& key, const state_snapshot& at = {}) const noexcept;
  [[nodiscard]] failure damage_at(const std::string& key) const;

  std::string path_;
  std::unique_ptr<leveldb::DB> database_;
  mutable std::mutex pending_mutex_; ///< only the writer changes them, so it may read unlocked
  pending_changes pending_;          ///< of dead letters
  std::uint64_t pending_bytes_ = 0;

  std::mutex write_mutex_; ///< guards the next two, and is held during each write
  state_garbage garbage_;
  std::optional<failure> failed_;
  std::atomic<std::size_t> compactions_{0}; ///< that wait or run
  job_queue compactor_;                     ///< last, so that its thread ends first
};

} // namespace waybill
