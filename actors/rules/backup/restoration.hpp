// Rebuilds partitions from one base of an archive: each from a state and the entries that it needs,
// and then from the entries after it. Pure, but for the source and the store.
// Source: docs/internals/archive.md.
#pragma once

#include "actors/rules/backup/base_index.hpp"
#include "actors/rules/backup/replica_builder.hpp"

namespace waybill {

/// The sections of one base, with their checksums and chains checked.
class base_source {
public:
  using section_visitor =
      std::function<result<void>(const archive_section& section, const section_ref& where)>;

  virtual ~base_source() = default;
  [[nodiscard]] virtual const base_index& index() const = 0;
  [[nodiscard]] virtual result<void> for_each_section(const section_visitor& visit) = 0;
  [[nodiscard]] virtual result<std::vector<entry>> read_entries(const archive_section& section,
                                                                const section_ref& where) = 0;
  [[nodiscard]] virtual result<checkpoint> read_checkpoint(const archived_state& state) = 0;
  [[nodiscard]] virtual result<std::vector<letter_change>>
  read_letters(const section_ref& where) = 0;
};

/// A time that no restore of this partition can end at, because entries around it are missing.
struct restore_gap {
  partition_id partition;
  wall_time from{}; ///< of the last entry before the gap; the clock's epoch: there is none
  wall_time to{};   ///< of the first state after it; the clock's epoch: there is none
};

class restoration {
public:
  enum class extent : std::uint8_t {
    cut,       ///< after the base's last cut, a log goes on only until it would settle messages
    everything ///< each log is restored as far as it is complete
  };
  /// @param until entries with a later stamp are left out, whatever `most` is, unless a
  ///   restored entry names them
  restoration(base_source& from, std::optional<wall_time> until, extent most = extent::everything)
      : from_{from}, until_{until}, ends_at_cut_{!until && most == extent::cut} {}

  /// Decides what to read, and writes nothing.
  /// @returns the partitions that cannot be restored to that time @errors the source's
  [[nodiscard]] result<std::vector<restore_gap>> plan(std::span<const partition_id> partitions);
  /// That `write` will read.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Whether `write` will read that section's entries.
  [[nodiscard]] bool reads(const archive_section& section) const;

  /// Called after each section with its size. An error ends the writing.
  using progress_handler = std::function<result<void>(std::size_t bytes)>;
  /// Replaces the store's replicas of the planned partitions, and leaves them open in the builder.
  /// After an error they are incomplete. @pre `plan` has returned no gap
  [[nodiscard]] result<void> write(store& data, replica_builder& builder, milliseconds now,
                                   const progress_handler& progress);
  /// The partitions of which `write` has left out entries after the cut.
  [[nodiscard]] std::vector<partition_id> shortened() const;
  /// False: a restored entry may name one that is not restored. @pre `plan` has succeeded
  [[nodiscard]] bool has_whole_transactions() const { return has_whole_transactions_; }

private:
  struct partition_plan {
    const archived_state* state = nullptr; ///< null: the log is replayed from its first entry
    log_index start{};                     ///< the state's
    std::vector<offset_range> needed{};    ///< by the state
    piece_entries pieces{};                ///< likewise
    shipped_log filled{};                  ///< the runs up to the state that are worth reading
    log_point end{};                       ///< the last run to be read, which `until` may cut
    log_index cut{};
    log_index named{}; ///< restored even if it is later than `until`
    bool has_gap = false, has_passed_until = false, is_shortened = false;
    bool is_filling = false;
    std::vector<entry> unfilled{};
    std::size_t unfilled_bytes = 0;

    [[nodiscard]] bool reads(const log_run& run) const;
  };
  struct output {
    store& data;
    replica_builder& builder;
    milliseconds now;
  };

  [[nodiscard]] const archived_state* choose_state(const archived_partition& of) const;
  [[nodiscard]] result<void> plan_transactions(std::span<const partition_id> partitions);
  void survey(partition_plan& plan, const archive_section& section);
  [[nodiscard]] result<void> begin(partition_id id, partition_plan& plan, const output& to);
  [[nodiscard]] result<void> take(const archive_section& section, const section_ref& where,
                                  const output& to);
  [[nodiscard]] result<void> fill(partition_id id, partition_plan& plan, const output& to);
  [[nodiscard]] result<void> finish_filling(partition_id id, partition_plan& plan,
                                            const output& to);
  [[nodiscard]] result<void> append(const output& to);

  base_source& from_;
  std::optional<wall_time> until_;
  bool ends_at_cut_;
  bool has_whole_transactions_ = true;
  std::map<partition_id, partition_plan> plans_;
  std::uint64_t bytes_ = 0;
  std::vector<entry> unappended_;
  std::size_t unappended_bytes_ = 0, unfilled_bytes_ = 0; ///< the latter: of all partitions
};

} // namespace waybill
