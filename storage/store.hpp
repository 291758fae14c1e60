// A node's data directory: the journal of all its partitions' entries, and the small store. The
// small store holds promised epochs, checkpoints, dead letters and the embedded coordinator's
// records. Everything that touches the disk is behind this class. Source:
// docs/internals/storage.md.
//
// Threads: `open` and calls marked [writer] belong to the storage writer's thread. Calls marked
// [any] may come from any thread at any time, also during a write. A [writer] call that answers
// `storage_failed` ends the store, because the disk's content is unknown. Every later [writer] call
// answers `storage_failed` too, and nothing is ever retried.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace leveldb {
class Env;
}

namespace waybill {

/// Sizes that the store needs; from `storage_limits` of the page of limits (config/limits.hpp).
struct store_options {
  std::filesystem::path directory;
  std::uint64_t generation_bytes = 1u << 30;
  std::uint64_t generation_entries = 1'000'000;
  std::uint64_t write_buffer_bytes = 16u << 20;
  std::uint64_t block_cache_bytes = 32u << 20;
  std::uint64_t open_generations_max = 16;
  std::uint64_t tables_bytes_max = 64u << 20;
  std::uint64_t empty_below_percent = 10;
  /// This many bytes at the journal's end stay even when dead: they tell what happened to messages.
  /// They may go while less than `tail_free_min` is free on the disk. Below two thirds of that,
  /// generations that are mostly alive are emptied too.
  std::uint64_t tail_bytes = 0;
  std::uint64_t tail_free_min = 0;
  /// Null: the machine's files. Tests put the fault Env here. An Env cannot write amid a file, so
  /// one that is no `journal_disk` as well keeps the directory at format version 1.
  leveldb::Env* env = nullptr;
  /// Bytes free on the directory's disk; null: as its file system says. Any thread.
  std::function<std::uint64_t()> disk_free{};
  /// Takes a line for people about recovery's work (a cut tail, a finished destruction). May be
  /// null.
  std::function<void(const std::string&)> log;
  /// Opens a directory that has `restore_marker`: for the program that is writing it. A new one
  /// starts at `oldest_restored_format`, and that program raises it to its source's.
  bool is_restoring = false;
};

/// Versions of a data directory's format: docs/internals/format.md.
inline constexpr int newest_format = 5;
inline constexpr int oldest_restored_format = 3;

/// While a data directory has a file of this name, some of its partitions are incomplete, and no
/// node may serve it. The file's text says what to do.
inline constexpr std::string_view restore_marker = "RESTORING";

/// A checkpoint: the partition's state, and the messages that some group may still need.
struct checkpoint {
  partition_snapshot state;
  /// Offsets below `state.next_offset` that must stay: not settled by every group, or all of them
  /// when there is no group, and those in the trash. Ascending, disjoint. An entry at or below
  /// `state.at` is dead unless it carries one of these messages, or is a piece of `state`.
  std::vector<offset_range> needed;
};

/// A dead letter to keep or to remove. Changes apply in log order.
struct dead_letter_put {
  partition_id partition;
  std::string group;
  dead_letter letter;
  bool is_restored =
      false; ///< from the trash: it is stored already, and `letter` has only its offset
};
struct dead_letter_removed {
  partition_id partition;
  std::string group;
  message_offset offset;
  /// Readers see it no more, but its body stays until a checkpoint no longer has it in the trash.
  bool is_trashed = false;
};
using letter_change = std::variant<dead_letter_put, dead_letter_removed>;

/// One group commit. All of it is synced to disk when `write` succeeds.
struct write_set {
  /// Per partition consecutive, from the log's last index + 1 on.
  std::vector<entry> entries;
  /// Coordinator's and other small records, by key; an empty value removes.
  std::vector<std::pair<std::string, std::string>> records;
  /// Epochs promised; never lower than the one promised before (asserted).
  std::vector<std::pair<partition_id, epoch>> promises;
};

/// Entries that were dropped from one partition. The range is synced before anything is destroyed.
struct dropped_range {
  index_range entries;
  hash128 before;       ///< the chain just before the first: `previous` of the first dropped entry
  hash128 after;        ///< the chain at the last dropped entry
  offset_range offsets; ///< from the first to the end of the last dropped entry's messages
};
struct dropped_books {
  std::vector<dropped_range> ranges; ///< ascending, disjoint; adjacent ones are merged
  std::uint64_t messages = 0;        ///< messages in them, counted as each entry was dropped
};

/// An entry's place in a log as the tables of contents have it, whether or not it can be read.
struct log_place {
  /// Entries that are in no table, though they were not dropped.
  struct hole {
    index_range entries;
    offset_range offsets; ///< from the end of the entry before the hole to the entry after it
  };
  log_position at;
  offset_range offsets;             ///< empty: the entry carries no messages
  std::optional<hole> lacks_before; ///< a hole just before the entry
};

/// A list for people, in the folder `lost-receipts`.
struct lost_file {
  std::string name, path;
  std::uint64_t bytes = 0;
};

/// A partition as recovery found it.
struct recovered_partition {
  partition_id id;
  copy_id copy;
  epoch promised;
  std::optional<partition_snapshot> checkpointed; ///< none: from the first entry on
  log_position last;                              ///< the log's end; index 0 when empty
  message_offset next_offset;                     ///< after the log's last message
  wall_time last_stamp{};
  /// Set if this copy does not serve: a hole, a wrong checksum or chain, a missing checkpoint.
  std::optional<failure> damage;
};

/// Holds all destruction back, during a short read.
class store_pin {
public:
  virtual ~store_pin() = default;
};

/// Keeps entries of one log from being dropped during a long read. Any thread.
class log_pin {
public:
  /// Lets go of all other entries. @pre the pin holds these
  void narrow_to(const index_range& entries) {
    first_ = entries.first.value;
    last_ = entries.last.value;
  }
  [[nodiscard]] bool holds_any_of(const index_range& entries) const {
    return !is_revoked_ && std::max(first_.load(), entries.first.value) <=
                               std::min(last_.load(), entries.last.value);
  }
  /// Ask after each read: if so, what was read may lack entries.
  [[nodiscard]] bool is_revoked() const { return is_revoked_; }
  void revoke() { is_revoked_ = true; }

private:
  std::atomic<std::uint64_t> first_ = 0, last_ = UINT64_MAX;
  std::atomic<bool> is_revoked_ = false;
};

/// Sums for metrics, benchmarks and alarms.
struct store_statistics {
  std::uint64_t syncs = 0;      ///< synced group commits of the journal
  std::uint64_t sync_calls = 0; ///< `fdatasync` and `fsync`, of all files and directories
  std::uint64_t entries_written = 0;
  std::uint64_t bytes_written = 0; ///< of encoded entries, rewritten ones included
  std::uint64_t generations = 0;
  std::uint64_t generations_destroyed = 0;
  std::uint64_t entries_rewritten = 0;
  std::uint64_t table_bytes = 0; ///< of tables of contents in memory, the active one included
};

class store {
public:
  /// Creates the directory when it is missing. Reads checkpoints and tables, scans the active
  /// generation, checks chains. A partition's damage is in its `recovered_partition`, not an error.
  /// @errors `directory_held`: the detail names the process that holds it; `damaged`: the directory
  /// as a whole cannot be trusted; `version_unsupported`; `storage_failed`; `disk_full`;
  /// `bad_argument`: it is no data directory, or has `restore_marker`
  [[nodiscard]] static result<std::unique_ptr<store>> open(store_options options);
  virtual ~store() = default;

  [[nodiscard]] virtual const std::map<partition_id, recovered_partition>& recovered() const = 0;

  // ---- [writer] --------------------------------------------------------------------------------
  /// Begins an empty copy of a partition under a fresh name; synced.
  [[nodiscard]] virtual result<void> begin_copy(partition_id partition, copy_id copy) = 0;
  /// Ends a copy for good, by a dated, synced record; its entries are dropped with their
  /// generations.
  [[nodiscard]] virtual result<void> end_copy(partition_id partition) = 0;
  /// Writes and syncs the whole set, or fails. May seal the active generation and go on in the
  /// next.
  /// @errors `storage_failed`, `disk_full` (nothing was written; the store goes on)
  [[nodiscard]] virtual result<void> write(const write_set& what) = 0;
  /// Drops the log after `keep`, from the top down through sealed generations, then writes
  /// `replacement` (may be empty). Synced on return. `keep` must not be below a checkpoint's
  /// position.
  [[nodiscard]] virtual result<void> truncate(partition_id partition, log_index keep,
                                              std::span<const entry> replacement) = 0;
  /// Applies the changes in order, unsynced: the next checkpoint syncs them, and a replay repeats
  /// them. A removed letter that the written checkpoint holds is only hidden, because the log may
  /// still lose the entry that removed it. Never `disk_full`: the letters then wait in memory.
  /// @pre no checkpoint from before these changes is written after them
  [[nodiscard]] virtual result<void> write_dead_letters(std::span<const letter_change> changes) = 0;
  /// Takes back all changes of dead letters since the written checkpoint. For whoever builds the
  /// partition's state from that checkpoint. Does nothing if there is no such replica.
  virtual void rewind_dead_letters(partition_id partition) { (void)partition; }
  /// Synced. From then on, entries that the checkpoint makes dead may be dropped. Hidden dead
  /// letters that it no longer holds are deleted by the same write. @errors `disk_full`
  [[nodiscard]] virtual result<void>
  write_checkpoints(std::span<const std::pair<partition_id, checkpoint>> checkpoints) = 0;
  /// Appends to `lost-receipts/NAME`, a file for people in the data directory; synced. A failure
  /// does not end the store. Any thread, but one for each name. @returns the file's path
  [[nodiscard]] virtual result<std::string> append_lost(const std::string& name,
                                                        std::string_view lines) = 0;
  /// Removes that file, if any, so that it can be written anew. Threads as above.
  virtual void remove_lost(const std::string& name) { (void)name; }
  /// One bounded step of tidying: destroys a dead generation, or empties a nearly dead one. When
  /// room is short it seals the active generation for that. Destructions and the compaction of the
  /// small store run on the store's own threads. @returns whether more work remains
  [[nodiscard]] virtual result<bool> tidy() = 0;
  /// Has the next steps of `tidy` remove the bytes of what is deleted by now: dead entries with
  /// erased messages, entries of ended replicas, and deleted dead letters.
  virtual void begin_erasing() {}

  // A copy is filled from a leader's checkpoint when the leader has dropped earlier entries. Until
  // `finish_filling` the copy is invisible: all other calls answer `unknown_partition`, and a crash
  // or restart discards it. Other partitions go on meanwhile. A call that answers `damaged` has
  // written nothing, and the filling can only be abandoned or begun anew.

  /// Begins to fill a copy under a fresh name; synced. The same record ends the partition's present
  /// copy, live or being filled, and retires its name. After an error the present copy stays.
  /// @param dropped the ranges that the leader had dropped, up to the checkpoint
  /// @errors `damaged`: `up_to` and `dropped` contradict each other; `disk_full`
  [[nodiscard]] virtual result<void> begin_filling(partition_id partition, copy_id copy,
                                                   checkpoint up_to, dropped_books dropped) = 0;
  /// Writes the next live entries up to the checkpoint: consecutive, except for dropped ranges.
  /// Synced like `write`. Dead entries with erased messages are dropped at once, and all dead ones
  /// if the disk has no room for a tail. History does not take the disk below `tail_free_min`.
  /// @errors `damaged`: an entry is missing, or not of this chain; `disk_full`;
  /// `unknown_partition`: the partition is not being filled
  [[nodiscard]] virtual result<void> fill(partition_id partition,
                                          std::span<const entry> entries) = 0;
  /// Writes dead letters that the checkpoint holds, in any order. Other dead letters are skipped,
  /// because the log after the checkpoint brings them. A `removed` letter is one whose body the
  /// sender lacks; commit ce17d4b sends those that a later entry has taken away like that. It does
  /// not count as missing. @errors like `fill`
  [[nodiscard]] virtual result<void> fill_letters(partition_id partition,
                                                  std::span<const letter_change> letters) = 0;
  /// Makes the filled copy the partition's copy, by one synced record. Its log ends at the
  /// checkpoint and goes on with `write`. @errors `damaged`: an entry or a dead letter is missing,
  /// or the chain does not lead to the checkpoint; `disk_full`, `unknown_partition`
  [[nodiscard]] virtual result<void> finish_filling(partition_id partition) = 0;
  /// Ends the filling; its data is dropped like an ended copy's. @errors `unknown_partition`
  [[nodiscard]] virtual result<void> abandon_filling(partition_id partition) = 0;

  // ---- [any] -----------------------------------------------------------------------------------
  /// Synced entries at or after `from`, in index order, skipping dropped ranges. Stops when the
  /// bodies exceed `bytes_max` or the log ends. Returns at least one entry, if there is one.
  /// @errors `damaged`: a hole or a bad entry, named; `unknown_partition`, `storage_failed`
  [[nodiscard]] virtual result<std::vector<entry>> read(partition_id partition, log_index from,
                                                        std::size_t bytes_max) const = 0;
  /// The entry with this message; nothing when it was dropped or is not there yet.
  [[nodiscard]] virtual result<std::optional<entry>> entry_with(partition_id partition,
                                                                message_offset offset) const = 0;
  /// Like `entry_with`, but leaves LevelDB's cache alone: for readers that read much, and rarely
  /// twice.
  [[nodiscard]] virtual result<std::optional<entry>> glance_at(partition_id partition,
                                                               message_offset offset) const {
    return entry_with(partition, offset);
  }
  /// Works also on a copy that does not serve, if this entry can be read. @errors as `read`
  [[nodiscard]] virtual result<std::optional<entry>> entry_at(partition_id partition,
                                                              log_index index) const = 0;
  /// Up to `most` places from the tables of contents, ascending from `from`. Works also on a copy
  /// that does not serve, past its holes. Holes come with their offsets if nothing is missing
  /// before `from`. An unreadable page is a hole. A store without tables returns nothing.
  /// @errors `unknown_partition`, `storage_failed`
  [[nodiscard]] virtual result<std::vector<log_place>>
  places(partition_id partition, log_index from, std::size_t most) const {
    (void)partition, (void)from, (void)most;
    return std::vector<log_place>{};
  }
  /// The first message at or after `offset` that is still there; nothing: none.
  [[nodiscard]] virtual result<std::optional<message_offset>>
  first_message(partition_id partition, message_offset offset) const = 0;
  /// The partition as recovery would find it now: its newest checkpoint, the log's synced end. For
  /// a leader that begins its epoch. @errors `unknown_partition`
  [[nodiscard]] virtual result<recovered_partition> current(partition_id partition) const = 0;
  /// The highest epoch that was ever promised here, also with a copy that has ended; 0: none.
  [[nodiscard]] virtual epoch promised(partition_id partition) const = 0;
  /// The newest checkpoint as written; nothing: there is none. To fill another copy from it, pin
  /// the store first, so that `dropped` does not advance. @errors `unknown_partition`
  [[nodiscard]] virtual result<std::optional<checkpoint>>
  newest_checkpoint(partition_id partition) const = 0;
  [[nodiscard]] virtual result<dropped_books> dropped(partition_id partition) const = 0;
  /// The erased messages of the newest checkpoint.
  [[nodiscard]] virtual std::vector<offset_range> erased(partition_id /*partition*/) const {
    return {};
  }
  /// Whether the entry is dead by the newest checkpoint, and has erased messages.
  [[nodiscard]] virtual bool is_erased(const entry& /*which*/) const { return false; }
  /// Those of the newest checkpoint. They stay readable under a pin that was taken before.
  [[nodiscard]] virtual std::vector<piece_summary> pieces(partition_id /*partition*/) const {
    return {};
  }
  /// A group's dead letters, ascending from offset `from`: at most `most`, and about `bytes_max`.
  [[nodiscard]] virtual result<std::vector<dead_letter>>
  dead_letters(partition_id partition, const std::string& group, message_offset from,
               std::size_t most, std::size_t bytes_max) const = 0;
  /// Those of these dead letters in the trash whose bodies are here, in this order. At least one,
  /// and then no more than `bytes_max` of messages.
  [[nodiscard]] virtual result<std::vector<dead_letter>>
  trashed_letters(partition_id /*partition*/, const std::string& /*group*/,
                  std::span<const message_offset> /*offsets*/, std::size_t /*bytes_max*/) const {
    return std::vector<dead_letter>{};
  }
  /// The trash of all replicas, as of their newest checkpoints.
  [[nodiscard]] virtual std::vector<trash_usage> trash() const { return {}; }
  /// The journal's generations, oldest first; the last one is active. Replicas that are being
  /// filled count with all that their checkpoints need. It takes time in proportion to the journal.
  /// Spares and files that are being removed come first, as a generation without shares.
  [[nodiscard]] virtual std::vector<generation_usage> usage() const { return {}; }
  /// History that fillings were given up for within the last minute. These replicas cannot be
  /// filled until their leaders cut it up to `history_end`, however much is free now.
  [[nodiscard]] virtual std::vector<generation_usage::share> refused_history() const { return {}; }
  /// A written checkpoint's dead letters, as another copy's `fill_letters` takes them. Starts at
  /// number `from` (the first is 0). Returns about `bytes_max` of bodies, and at least one letter
  /// if any is left. A letter whose body is not here is `removed`. Under a pin that was taken
  /// before the checkpoint was read, no later entry or checkpoint causes that.
  /// @errors `bad_argument`: the checkpoint is not written yet, so a missing letter may be gone or
  /// still to come
  [[nodiscard]] virtual result<std::vector<letter_change>>
  checkpoint_letters(partition_id partition, const checkpoint& of, std::size_t from,
                     std::size_t bytes_max) const = 0;
  /// The files in `lost-receipts`. People remove a file when they have dealt with it.
  [[nodiscard]] virtual result<std::vector<lost_file>> lost_files() const {
    return std::vector<lost_file>{};
  }
  /// Calls `line` for each line of the file, without the line end. @errors `storage_failed`
  [[nodiscard]] virtual result<void>
  read_lost(const lost_file& which, const std::function<void(std::string_view)>& line) const {
    (void)which, (void)line;
    return {};
  }
  [[nodiscard]] virtual result<std::optional<std::string>> record(const std::string& key) const = 0;
  /// All records whose key begins with `prefix`, by key.
  [[nodiscard]] virtual result<std::vector<std::pair<std::string, std::string>>>
  records(const std::string& prefix) const = 0;
  /// While the pin lives, no generation is destroyed or emptied, so `read` and `dropped` agree.
  [[nodiscard]] virtual std::unique_ptr<store_pin> pin() const = 0;
  /// Holds the whole log at first. The store revokes the pin if the disk is short of what it holds.
  /// The dead letters of the partition's checkpoints stay readable while it lives, even then.
  [[nodiscard]] virtual std::shared_ptr<log_pin> pin_log(partition_id /*partition*/) const {
    return std::make_shared<log_pin>();
  }
  [[nodiscard]] virtual store_statistics statistics() const = 0;
  /// `statistics` without `table_bytes`, which takes a walk over all partitions.
  [[nodiscard]] virtual store_statistics counters() const { return statistics(); }
  /// Of the directory. Opening keeps it, but for version 1, which becomes 2.
  [[nodiscard]] virtual int format_version() const { return newest_format; }
  /// Raises the directory's format to `version`, or as far as its Env can hold; never lowers it.
  /// Synced. One thread.
  /// @errors `disk_full`: it may be repeated; `storage_failed`: every later call answers the same
  [[nodiscard]] virtual result<void> raise_format_to(int version) {
    (void)version;
    return {};
  }
  [[nodiscard]] virtual result<void> raise_format() { return raise_format_to(newest_format); }
  /// Bytes free on the directory's file system.
  [[nodiscard]] virtual result<std::uint64_t> disk_free() const = 0;
  /// The free bytes below which the store refuses entries with messages or dead letters. The rest
  /// serves writes that make room: acknowledgements, purges, checkpoints.
  [[nodiscard]] virtual std::uint64_t reserved_bytes() const { return 0; }
  /// Whether `margin` bytes are free beyond the reserve. Ask before a record is written that can
  /// wait, because a record that finds no space stops the node.
  [[nodiscard]] bool has_room_for_records(std::uint64_t margin) const {
    const auto free = disk_free();
    return free && *free >= reserved_bytes() + margin;
  }
  /// Whether the directory lies on tmpfs or ramfs, where a sync keeps nothing.
  [[nodiscard]] virtual bool is_in_memory() const { return false; }
  /// Whether it is on overlayfs, which a container engine deletes with the container.
  [[nodiscard]] virtual bool is_on_overlay() const { return false; }
};

} // namespace waybill
