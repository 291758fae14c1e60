// What a store promises (storage/store.hpp), kept in memory: the disks of most simulated nodes.
// Whatever a call has answered well survives a loss of power, but for dead letters that no
// checkpoint covers yet. Damage is found as the real one finds it: at the next start.
#pragma once

#include "storage/store.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>

namespace waybill::simulation {

class model_store : public store {
public:
  // ---- What the world does to it ---------------------------------------------------------------
  /// What was not synced is gone; the next process finds what is damaged.
  virtual void lose_power();
  /// The same in the middle of a write: all of it is there, or nothing.
  virtual void lose_power_in(const std::function<result<void>(model_store&)>& write,
                             std::uint64_t after);
  /// Something that was synced is not what was written: an entry up to `committed`, the newest
  /// checkpoint, a dead letter. @returns what; nothing: it met nothing of value
  virtual const char* harm(partition_id partition, log_index committed, std::uint64_t draw);
  /// The log ends at the newest checkpoint from now on, and looks whole. @pre no process runs
  /// @returns whether anything was there to lose
  bool cut_short(partition_id partition);
  /// Somebody has found it: nothing of this copy is tidied any more.
  void found_damaged(partition_id partition, const failure& why);
  /// What nobody has found yet was never damaged.
  void mend(partition_id partition);
  /// The letters that wait in memory reach the disk, as with another partition's checkpoint.
  void sync_letters();
  /// Of a truncation that power ended: the old tail goes from the top down.
  void truncate_in_part(partition_id partition, log_index keep, std::uint64_t steps);
  /// There is no room for entries and checkpoints. After an entry that found none nothing more is
  /// taken until somebody promises anew, as the storage writer sees to: it would leave a hole.
  bool is_full = false;
  /// A small disk: with so many bytes of entries and dead letters it is short of room. Some way
  /// beyond, it takes no more messages or dead letters. 0: the disk is large.
  std::uint64_t small_bytes = 0;
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] bool is_short_of_room() const;
  /// Whether this disk has replaced another, and cannot hold what is on `other`.
  [[nodiscard]] bool is_too_small_to_fill_from(const model_store& other) const;
  /// Drops what may be dropped below this index: where generations end is chance.
  virtual void drop_below(partition_id partition, log_index index);

  // ---- What a witness sees ---------------------------------------------------------------------
  /// Whether this copy lies there whole, with this entry, or has dropped it by the rules.
  [[nodiscard]] bool holds(partition_id partition, copy_id copy, const log_position& what) const;
  [[nodiscard]] std::optional<copy_id> copy_of(partition_id partition) const;
  [[nodiscard]] bool is_damaged(partition_id partition) const;
  /// Its log was cut short, and has not got back to where it had been.
  [[nodiscard]] bool is_cut_short(partition_id partition) const;
  /// The copy of this name is here, and has lost nothing, whether anybody has found that or not.
  [[nodiscard]] bool has_whole(partition_id partition, copy_id copy) const;
  /// The highest epoch that was ever promised here, also with a copy that has ended.
  [[nodiscard]] epoch promised(partition_id partition) const;
  /// How far the copy of this name ever had the log here, whatever has become of it.
  [[nodiscard]] log_index had(partition_id partition, copy_id copy) const;
  /// This is a new disk in the same node.
  void follows_on(const model_store& old);

  // ---- store -----------------------------------------------------------------------------------
  [[nodiscard]] const std::map<partition_id, recovered_partition>& recovered() const override;
  [[nodiscard]] result<void> begin_copy(partition_id partition, copy_id copy) override;
  [[nodiscard]] result<void> end_copy(partition_id partition) override;
  [[nodiscard]] result<void> write(const write_set& what) override;
  [[nodiscard]] result<void> truncate(partition_id partition, log_index keep,
                                      std::span<const entry> replacement) override;
  [[nodiscard]] result<void> write_dead_letters(std::span<const letter_change> changes) override;
  void rewind_dead_letters(partition_id partition) override;
  [[nodiscard]] result<void>
  write_checkpoints(std::span<const std::pair<partition_id, checkpoint>> checkpoints) override;
  [[nodiscard]] result<bool> tidy() override;
  [[nodiscard]] result<std::string> append_lost(const std::string& name,
                                                std::string_view lines) override;
  [[nodiscard]] result<void> begin_filling(partition_id partition, copy_id copy, checkpoint up_to,
                                           dropped_books dropped) override;
  [[nodiscard]] result<void> fill(partition_id partition, std::span<const entry> entries) override;
  [[nodiscard]] result<void> fill_letters(partition_id partition,
                                          std::span<const letter_change> letters) override;
  [[nodiscard]] result<void> finish_filling(partition_id partition) override;
  [[nodiscard]] result<void> abandon_filling(partition_id partition) override;
  [[nodiscard]] result<std::vector<entry>> read(partition_id partition, log_index from,
                                                std::size_t bytes_max) const override;
  [[nodiscard]] result<std::optional<entry>> entry_with(partition_id partition,
                                                        message_offset offset) const override;
  [[nodiscard]] result<std::optional<entry>> entry_at(partition_id partition,
                                                      log_index index) const override;
  [[nodiscard]] result<std::optional<message_offset>>
  first_message(partition_id partition, message_offset offset) const override;
  [[nodiscard]] result<recovered_partition> current(partition_id partition) const override;
  [[nodiscard]] result<std::optional<checkpoint>>
  newest_checkpoint(partition_id partition) const override;
  [[nodiscard]] result<dropped_books> dropped(partition_id partition) const override;
  [[nodiscard]] result<std::vector<dead_letter>> dead_letters(partition_id partition,
                                                              const std::string& group,
                                                              message_offset from, std::size_t most,
                                                              std::size_t bytes_max) const override;
  [[nodiscard]] result<std::vector<dead_letter>>
  trashed_letters(partition_id partition, const std::string& group,
                  std::span<const message_offset> offsets, std::size_t bytes_max) const override;
  [[nodiscard]] result<std::vector<letter_change>>
  checkpoint_letters(partition_id partition, const checkpoint& of, std::size_t from,
                     std::size_t bytes_max) const override;
  [[nodiscard]] result<std::optional<std::string>> record(const std::string& key) const override;
  [[nodiscard]] result<std::vector<std::pair<std::string, std::string>>>
  records(const std::string& prefix) const override;
  /// A generation has sixteen indexes. An entry counts whole, as its firmest message does.
  [[nodiscard]] std::vector<generation_usage> usage() const override;
  [[nodiscard]] std::unique_ptr<store_pin> pin() const override;
  [[nodiscard]] store_statistics statistics() const override;
  [[nodiscard]] result<std::uint64_t> disk_free() const override;

private:
  using letters = std::map<std::pair<std::string, message_offset>, dead_letter>;
  struct copy {
    copy_id name;
    std::map<log_index, entry> log{}; ///< what was not dropped
    std::optional<checkpoint> newest{};
    dropped_books gone{};
    letters held{};   ///< that readers see
    letters hidden{}; ///< stored, but removed or rewound since the checkpoint
    letters synced{};
    std::set<log_index> bad{};
    log_index cut_from{}; ///< where the log ended before it was cut short
    bool bad_checkpoint = false, has_bad_letter = false;
    std::optional<failure> damage{}; ///< as the last start found it
    [[nodiscard]] bool is_held_at_checkpoint(const letters::key_type& letter) const;
    [[nodiscard]] bool is_trashed_at_checkpoint(const letters::key_type& letter) const;
    [[nodiscard]] bool is_checkpointed(const letters::key_type& letter) const {
      return is_held_at_checkpoint(letter) || is_trashed_at_checkpoint(letter);
    }
    void hide_trashed();
    [[nodiscard]] recovered_partition view(partition_id id, epoch promised) const;
  };
  struct filling {
    copy_id name;
    checkpoint up_to;
    dropped_books gone;
    std::map<log_index, entry> log;
    letters held;
  };
  [[nodiscard]] const copy* find(partition_id partition) const;
  static void append(copy& to, std::span<const entry> entries);
  static void drop(copy& from, log_index index);
  [[nodiscard]] static std::optional<std::string> fault_of(const filling& f);
  void forget(partition_id partition);
  bool is_replacement_ = false;
  [[nodiscard]] std::uint64_t history_bytes() const;
  [[nodiscard]] bool lacks_room(std::span<const entry> entries);

  std::map<partition_id, copy> copies_;
  std::map<partition_id, epoch> promised_; ///< whichever copy lives there
  std::map<partition_id, filling> fillings_;
  std::map<partition_id, recovered_partition> recovered_;
  std::map<std::string, std::string> records_;
  bool was_left_out_ = false;        ///< an entry was, since the last promise
  std::map<copy_id, log_index> had_; ///< copies that are no more, for the witness
};

} // namespace waybill::simulation
