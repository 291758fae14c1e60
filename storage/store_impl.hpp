// The store behind `storage/store.hpp`: generations, the index over them, the small store, and the
// one writer that changes them. store.cpp writes, commit.cpp commits entries, store_read.cpp reads,
// seal.cpp seals, truncate.cpp truncates, tidy.cpp drops, erase.cpp finds deleted bytes, usage.cpp
// tells what takes space, filling.cpp fills copies from a leader's checkpoint, recovery.cpp opens.
// Source: docs/internals/storage.md.
#pragma once

#include "storage/data_directory.hpp"
#include "storage/filling_plan.hpp"
#include "storage/generation.hpp"
#include "storage/job_queue.hpp"
#include "storage/page_cache.hpp"
#include "storage/partition_index.hpp"
#include "storage/segments/segment_writer.hpp"
#include "storage/state_db.hpp"
#include "storage/store.hpp"

#include <atomic>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// A generation that takes no more entries.
struct sealed_generation {
  generation_ptr where;
  std::uint64_t first_sequence = 0;
  std::uint64_t end_sequence = 0;
  std::uint64_t bytes = 0;           ///< of its entries, dead ones included
  std::set<partition_id> partitions; ///< partitions whose living copies have entries here
  bool check = true; ///< something has changed since the generation was last found alive
  /// Messages that groups needed at that check. The generation stays alive until they need fewer.
  std::uint64_t needed_when_kept = 0;
  std::uint64_t live_when_kept = 0;      ///< at least so many bytes were alive at that check
  bool is_emptying = false;              ///< some of its live entries were written again
  std::set<std::uint32_t> emptied_pages; ///< by number: all their live entries were
  bool has_ended = false;                ///< it may have entries of a replica that has ended
  bool must_go = false; ///< it has deleted bytes, so it is emptied however much of it lives
  /// What emptying would free, and what the tail counts: padding included.
  [[nodiscard]] std::uint64_t room() const;
};

/// The closer a write is to giving room back, the more of the disk it may take.
enum class write_class : std::uint8_t {
  payload, ///< messages and dead letters
  piece,   ///< of a compaction, whose originals are dead after the next checkpoint
  control, ///< all other entries, and live ones that are written again
  state    ///< promises, records, checkpoints, tables of contents
};

/// Where a log ends: its last entry, and the offset after its last message.
struct log_end {
  log_position last;
  message_offset next_offset;
};

/// A copy that is still invisible.
struct filling {
  filling_plan plan;
  copy_record record;
  partition_index index; ///< only the entries' places; the rest follows when the copy is whole
  std::uint64_t bytes = 0, messages = 0; ///< of the entries written so far
  /// What must be cut for the rest to fit, while the disk has no space for it.
  std::optional<generation_usage::share> excess{};
};

/// History that a filling was given up for.
struct refused_filling {
  generation_usage::share excess;
  std::chrono::steady_clock::time_point until;
};

class store_impl final : public store {
public:
  explicit store_impl(store_options options);
  ~store_impl() override;

  const std::map<partition_id, recovered_partition>& recovered() const override {
    return recovered_;
  }
  result<void> begin_copy(partition_id partition, copy_id copy) override;
  result<void> end_copy(partition_id partition) override;
  result<void> write(const write_set& what) override;
  result<void> truncate(partition_id partition, log_index keep,
                        std::span<const entry> replacement) override;
  result<void> write_dead_letters(std::span<const letter_change> changes) override;
  void rewind_dead_letters(partition_id partition) override;
  result<void>
  write_checkpoints(std::span<const std::pair<partition_id, checkpoint>> checkpoints) override;
  result<std::string> append_lost(const std::string& name, std::string_view lines) override;
  void remove_lost(const std::string& name) override;
  result<bool> tidy() override;
  void begin_erasing() override;
  result<void> begin_filling(partition_id partition, copy_id copy, checkpoint up_to,
                             dropped_books dropped) override;
  result<void> fill(partition_id partition, std::span<const entry> entries) override;
  result<void> fill_letters(partition_id partition,
                            std::span<const letter_change> letters) override;
  result<void> finish_filling(partition_id partition) override;
  result<void> abandon_filling(partition_id partition) override;

  result<std::vector<entry>> read(partition_id partition, log_index from,
                                  std::size_t bytes_max) const override;
  result<std::optional<entry>> entry_with(partition_id partition,
                                          message_offset offset) const override;
  result<std::optional<entry>> glance_at(partition_id partition,
                                         message_offset offset) const override;
  result<std::optional<entry>> entry_at(partition_id partition, log_index index) const override;
  result<std::vector<log_place>> places(partition_id partition, log_index from,
                                        std::size_t most) const override;
  result<std::optional<message_offset>> first_message(partition_id partition,
                                                      message_offset offset) const override;
  result<recovered_partition> current(partition_id partition) const override;
  epoch promised(partition_id partition) const override;
  result<std::optional<checkpoint>> newest_checkpoint(partition_id partition) const override;
  result<dropped_books> dropped(partition_id partition) const override;
  std::vector<piece_summary> pieces(partition_id partition) const override;
  result<std::vector<dead_letter>> dead_letters(partition_id partition, const std::string& group,
                                                message_offset from, std::size_t most,
                                                std::size_t bytes_max) const override;
  result<std::vector<dead_letter>> trashed_letters(partition_id partition, const std::string& group,
                                                   std::span<const message_offset> offsets,
                                                   std::size_t bytes_max) const override;
  std::vector<trash_usage> trash() const override;
  std::vector<generation_usage> usage() const override;
  std::vector<generation_usage::share> refused_history() const override;
  std::vector<offset_range> erased(partition_id partition) const override;
  bool is_erased(const entry& which) const override;
  result<std::vector<letter_change>> checkpoint_letters(partition_id partition,
                                                        const checkpoint& of, std::size_t from,
                                                        std::size_t bytes_max) const override;
  result<std::vector<lost_file>> lost_files() const override;
  result<void> read_lost(const lost_file& which,
                         const std::function<void(std::string_view)>& line) const override;
  result<std::optional<std::string>> record(const std::string& key) const override;
  result<std::vector<std::pair<std::string, std::string>>>
  records(const std::string& prefix) const override;
  std::unique_ptr<store_pin> pin() const override;
  std::shared_ptr<log_pin> pin_log(partition_id partition) const override;
  store_statistics statistics() const override;
  store_statistics counters() const override;
  int format_version() const override { return directory_->version(); }
  result<void> raise_format_to(int version) override {
    return directory_->raise_format_to(version);
  }
  result<std::uint64_t> disk_free() const override;
  std::uint64_t reserved_bytes() const override;
  bool is_in_memory() const override;
  bool is_on_overlay() const override;

private:
  friend class recovery;

  /// Pins may outlive the store, so their counter is shared.
  struct pins {
    std::mutex mutex; ///< held during a step of tidying
    std::size_t count = 0;
    std::multimap<partition_id, std::weak_ptr<log_pin>> of_logs;
  };
  class pin_holder;
  /// One piece of a partition's log, found under the lock and then read without it.
  struct stretch {
    std::vector<located> entries;
    std::optional<failure> bad; ///< the next entry cannot be read
  };
  /// Where a log shall end.
  struct cut_place {
    log_end end;
    wall_time last_stamp{};
  };
  /// What a sealed generation still holds.
  struct verdict {
    bool keep = false;       ///< neither dead nor nearly dead
    bool read_pages = false; ///< the verdict needed pages to be read
    /// Dead entries that are not erased count as live: backups and traces may still want them.
    bool keeps_dead = false;
    std::uint64_t needed = 0; ///< messages that groups need
    std::uint64_t live_bytes = 0;
    std::vector<std::pair<partition_id, table_entry>> live; ///< at most one step's worth
    std::vector<std::uint32_t> emptied_pages;
  };

  // ---- store.cpp: the writer's common parts
  /// For the dates of copies.
  [[nodiscard]] static wall_time now();
  [[nodiscard]] result<void> usable() const;
  /// Ends all writing. @returns `why`
  failure poison(failure why);
  [[nodiscard]] result<void> poisoned_by(result<void> outcome);
  [[nodiscard]] result<void> check_writable(std::span<const entry> entries) const;
  /// Asserts that the entries of one partition go on where its log ends. @returns its new end
  static log_end check_chain(std::span<const entry> entries, log_end end);
  /// Likewise, of any partitions, from the ends of their logs.
  void check_chains(std::span<const entry> entries) const;
  [[nodiscard]] result<void> write_small(const write_set& what);
  void log(const std::string& line) const;
  /// The index of a copy that lives here or is being filled. @pre there is such a copy
  [[nodiscard]] partition_index& index_of(partition_id partition);
  [[nodiscard]] const partition_index& index_of(partition_id partition) const;
  /// The indexes of all such copies.
  [[nodiscard]] std::vector<const partition_index*> indexes() const;
  /// Releases the entries of a copy whose end is on the disk.
  /// @pre `mutex_` is held
  void let_go_of(partition_index& ended);
  /// Records a copy's end durably. @errors `storage_failed`: the store has ended
  [[nodiscard]] result<void> record_end(partition_id partition, copy_id copy);
  /// @errors `unknown_partition`: the partition is not being filled; the failure that ended the
  /// store
  [[nodiscard]] result<filling*> filling_of(partition_id partition);

  /// Flags the generations in which `next` needs less than the checkpoint before it.
  void flag_changed(const partition_index& index, const checkpoint& next);

  // ---- filling.cpp
  /// @errors `disk_full`: the filling's history would take space that publishing needs
  [[nodiscard]] result<void> check_history_fits(filling& which, std::span<const entry> entries);

  // ---- usage.cpp
  [[nodiscard]] std::optional<generation_usage> usage_of_sealed(std::uint64_t& from) const;
  [[nodiscard]] generation_usage usage_of_active() const;

  // ---- erase.cpp
  /// Looks at the next generations for deleted bytes. @returns whether any was left to look at
  [[nodiscard]] result<bool> find_erased();
  [[nodiscard]] bool has_erased_in_active() const;
  /// By the summaries of its pages alone.
  [[nodiscard]] bool may_have_erased(const sealed_generation& generation) const;
  [[nodiscard]] result<bool> has_erased(const sealed_generation& generation) const;

  // ---- room.cpp
  /// The free bytes that such writes must leave.
  [[nodiscard]] std::uint64_t reserved_from(write_class writes) const;
  /// The free bytes beyond those. Any thread.
  [[nodiscard]] std::uint64_t room_for(write_class writes) const;
  [[nodiscard]] bool is_low(std::uint64_t least) const;
  /// @errors `disk_full`
  [[nodiscard]] result<void> check_room(std::uint64_t bytes, write_class writes) const;
  /// Likewise, by the class of these entries.
  [[nodiscard]] result<void> check_room(std::uint64_t bytes, std::span<const entry> entries) const;
  /// Whether the disk has just had so much space that a commit need not ask again.
  [[nodiscard]] bool has_ample_room(std::uint64_t bytes);
  [[nodiscard]] disk_pressure measure_pressure() const;

  // ---- letters.cpp
  using checkpoint_name = std::pair<copy_name, log_index>;
  void put_letter(partition_index& index, const dead_letter_put& change);
  void remove_letter(partition_index& index, const dead_letter_removed& change);
  /// Writes the letters that wait in memory, if they are many and there is room.
  [[nodiscard]] result<void> write_pending_letters();
  /// One synced write with the waiting letters of at least these replicas. @errors `disk_full`
  [[nodiscard]] result<void> commit_with_letters(const state_batch& batch,
                                                 std::span<const copy_name> replicas);
  void delete_obsolete_letters(const partition_index& index, const checkpoint& next,
                               state_batch& batch);
  [[nodiscard]] result<void> tidy_letters();
  [[nodiscard]] result<std::optional<dead_letter>>
  letter_at(const checkpoint_name& of, const std::string& group, message_offset offset) const;

  // ---- commit.cpp
  using sequences = std::span<const std::uint64_t>; ///< valid until the next commit
  /// Makes sure of room for a commit of so many bytes. @errors `disk_full`, `storage_failed`
  [[nodiscard]] result<void> reserve(std::uint64_t bytes);
  /// Likewise for these entries, in the next generation if the active one is due.
  [[nodiscard]] result<void> prepare_commit(std::span<const entry> entries);
  /// One synced write to the active generation. @returns the entries' sequence numbers
  /// @errors `disk_full` (nothing was written), `storage_failed`: the store has ended
  [[nodiscard]] result<sequences> commit(const frame_content& content);
  [[nodiscard]] result<sequences> commit_to_database(const frame_content& content);
  /// Only the active generation takes writes, so any failure here is final.
  /// @errors `storage_failed`
  [[nodiscard]] result<void> write_active(generation_batch& batch);
  /// Commits entries that were checked, and shows them to readers. @errors as `commit`
  [[nodiscard]] result<void> append(std::span<const entry> entries);
  void index_entries(std::span<const entry> entries, const sequences& places);
  /// For the later step of a call: `disk_full` would say that nothing was written, so it ends the
  /// store.
  [[nodiscard]] result<void> past_return(result<void> outcome);

  // ---- seal.cpp
  /// Also seals a hurt generation: once sealed, its damage concerns only its own partitions, also
  /// at a start.
  [[nodiscard]] result<void> seal_if_due();
  [[nodiscard]] bool is_active_too_large() const;
  [[nodiscard]] bool is_active_at_its_end() const;
  [[nodiscard]] result<void> seal();
  table_of_contents build_table(generation_batch& batch) const;
  void prepare_next();
  /// Bytes that the active generation takes, padding included.
  [[nodiscard]] std::uint64_t active_room() const;
  [[nodiscard]] result<generation_ptr> take_next();
  void retire_active(table_of_contents table, generation_ptr next);
  /// The record of a generation that takes over now.
  [[nodiscard]] generation_record begun_record(const generation& next) const;
  /// @pre the generation is recorded; `mutex_` is held, if there are readers
  void make_active(generation_ptr next);

  // ---- truncate.cpp
  [[nodiscard]] result<void> cut_sealed(partition_index& index, std::uint64_t number,
                                        log_index keep);
  [[nodiscard]] result<void> cut_active(partition_index& index, const cut_place& place,
                                        std::span<const entry> replacement);
  [[nodiscard]] result<cut_place> place_of_cut(const partition_index& index, log_index keep) const;
  void end_log_at(partition_index& index, const cut_place& place);
  /// Gives up a log that was cut in part and cannot be cut further. @returns `why` as `damaged`
  failure give_up(partition_index& index, const failure& why);

  // ---- tidy.cpp
  void compact_state();
  /// What a round of tidying does with the generations that logs' pins hold.
  enum class pinned : std::uint8_t { stay, go };
  /// @returns nothing: there was no work; else whether the next step may follow at once
  [[nodiscard]] result<std::optional<bool>> tidy_generations(pinned those);
  /// @pre `pins_->mutex` is held
  [[nodiscard]] std::vector<std::shared_ptr<log_pin>>
  pins_on(const sealed_generation& generation) const;
  [[nodiscard]] std::uint64_t rewrite_limit(std::uint64_t generation_bytes) const;
  /// @returns whether the active generation was sealed
  [[nodiscard]] result<bool> seal_if_dead();
  /// @param live_limit a generation with so many live bytes is kept
  [[nodiscard]] result<verdict> judge(const sealed_generation& generation,
                                      std::uint64_t live_limit) const;
  [[nodiscard]] result<void> judge_page(const partition_index& index, const sealed_part& part,
                                        const page_summary& summary, verdict& so_far) const;
  [[nodiscard]] result<bool> tidy_one(sealed_generation& generation, std::uint64_t live_limit);
  [[nodiscard]] result<bool> drop_or_keep(sealed_generation& generation, std::uint64_t live_limit);
  [[nodiscard]] result<void> move_live(const sealed_generation& from,
                                       std::span<const std::pair<partition_id, table_entry>> live);
  [[nodiscard]] result<void> destroy(sealed_generation& generation);
  void forget(std::uint64_t number, std::map<partition_id, dropped_books> books);
  [[nodiscard]] result<dropped_books> books_without(const partition_index& index,
                                                    const sealed_part& part) const;
  [[nodiscard]] result<bool> has_newer_copy(const partition_index& index, const sealed_part& part,
                                            log_index of) const;

  /// @returns whether room is about to become free
  [[nodiscard]] result<bool> tidy_segments();
  [[nodiscard]] std::uint64_t first_of_tail() const;

  // ---- store_read.cpp
  template <class F>
  auto look(partition_id partition, F find) const
      -> result<decltype(find(std::declval<const partition_index&>(), std::declval<page_view&>()))>;
  [[nodiscard]] stretch find_stretch(const partition_index& index, log_index from,
                                     std::size_t bytes_max, page_view& pages) const;
  void prefetch(partition_id partition, log_index from, std::size_t bytes_max) const;
  [[nodiscard]] result<entry> fetch(partition_id partition, const located& where,
                                    caching how = caching::fill) const;
  [[nodiscard]] result<std::optional<entry>> find_with(partition_id partition,
                                                       message_offset offset, caching how) const;

  // ---- lost.cpp
  [[nodiscard]] std::string lost_folder() const;
  /// The first place at or after `next`, and what is missing between `from` and it.
  [[nodiscard]] std::optional<log_place> place_after(const partition_index& index, log_index from,
                                                     log_index next, page_view& pages) const;
  /// The index to go on from when a page at or after `next` is unreadable; nothing: all are
  /// readable.
  [[nodiscard]] std::optional<log_index> behind_bad_page(partition_id partition,
                                                         log_index next) const;
  /// For the writer alone. @errors `damaged`, `storage_failed`
  [[nodiscard]] result<page> read_whole_page(const sealed_part& part,
                                             const page_summary& summary) const;

  store_options options_;
  level_context levels_;
  mutable open_generations open_;
  std::unique_ptr<data_directory> directory_;
  std::unique_ptr<state_db> state_;
  mutable page_cache pages_;
  std::map<partition_id, recovered_partition> recovered_;
  std::shared_ptr<pins> pins_ = std::make_shared<pins>();

  /// Guards the members below. Only the writer changes them, so only the writer may read unlocked.
  mutable std::mutex mutex_;
  std::map<partition_id, partition_index> partitions_;
  std::map<partition_id, filling> fillings_; ///< never of a partition that is in `partitions_`
  std::map<partition_id, epoch> promised_;
  std::map<std::uint64_t, sealed_generation> sealed_;
  generation_ptr active_;
  /// The small store before a later checkpoint deleted letters of these; kept while there are pins.
  std::map<checkpoint_name, state_snapshot> replaced_checkpoints_;
  std::map<partition_id, refused_filling> refused_fillings_;
  std::uint64_t shown_active_room_ = 0; ///< `active_room`, for other threads
  store_statistics counters_;
  std::vector<std::string> worker_said_; ///< for the log, which only the writer calls

  // The writer's alone.
  std::unique_ptr<segment_writer> segments_;      ///< null: the Env is no `journal_disk`
  std::vector<std::uint64_t> database_sequences_; ///< of the last commit, in format version 1
  std::uint64_t next_sequence_ = 1;
  std::uint64_t active_first_sequence_ = 1;
  std::uint64_t active_bytes_ = 0; ///< of its entries
  std::uint64_t active_entries_ = 0;
  std::map<copy_name, letter_index> letters_of_ended_;  ///< that may still be on the disk
  std::chrono::steady_clock::time_point ample_until_{}; ///< of `has_ample_room`
  bool active_has_ended_ = false;                       ///< as `sealed_generation::has_ended`
  bool spares_may_have_erased_ = false;
  std::optional<std::uint64_t> erasing_from_; ///< the next generation that `find_erased` looks at
  disk_pressure pressure_ = disk_pressure::none; ///< at the last step of tidying
  bool is_active_judged_ = false; ///< nothing in the active generation has died since
  std::future<result<generation_ptr>> next_;
  std::optional<failure> poisoned_;

  std::atomic<std::uint64_t> removing_bytes_ = 0; ///< of the generations that `remover_` has

  // Last, so that their threads end before the members they use. A destruction waits for readers
  // and for the disk, so the next generation must not wait behind it.
  job_queue preparer_;
  job_queue remover_;
};

/// The failure that tells people where a chain breaks off.
[[nodiscard]] failure hole_at(partition_id partition, log_index index);
/// The first index of [from, to] that was not dropped; nothing: all were.
[[nodiscard]] std::optional<log_index> first_not_dropped(const partition_index& index,
                                                         log_index from, log_index to);

} // namespace waybill
