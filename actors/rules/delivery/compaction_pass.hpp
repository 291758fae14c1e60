// One pass of compaction over a partition, in bounded steps. It first maps each key of the dirty
// range to its last offset, and then makes the pieces in ascending order. Pure, but for the source.
// Source: docs/internals/compaction.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/last_offsets.hpp"
#include "storage/model/pieces.hpp"

#include <deque>
#include <functional>

namespace waybill {

struct compaction_sizes {
  std::uint64_t map_bytes = 64U << 20U;
  std::uint64_t piece_bytes = 1U << 20U;
  std::uint64_t step_bytes = 4U << 20U; ///< that one step reads
};

struct compaction_plan {
  std::deque<piece_summary> pieces{}; ///< to be rewritten, ascending
  offset_range dirty{};               ///< beyond the horizon
  offset_set visible{};               ///< of `dirty`: what some reader may still get
  message_offset dropped_below{};     ///< earlier messages are left as the trash has them
  message_offset log_end{};
  milliseconds tombstone_keep{};
  compaction_sizes sizes{};
};

struct compaction_source {
  /// Original entries of about so many bytes, from the first stored message at or after the offset.
  std::function<result<std::vector<entry>>(message_offset, std::uint64_t)> read;
  std::function<result<std::optional<entry>>(log_index)> entry_at;
};

/// What one piece is made from.
struct piece_input {
  struct run {
    carried_run stored; ///< may reach beyond `offsets`
    std::vector<message_view> messages;
  };
  offset_range offsets{};
  tally replaced{};
  std::vector<run> runs{};
  wall_time now{};
};

/// Holds a piece's bytes against its input: each carried message equals its original, and each
/// other one may go. A wrong piece would lose messages on all replicas alike. @errors `internal`
[[nodiscard]] result<void> check_piece(std::string_view body, const piece_input& input,
                                       const compaction_plan& plan, const last_offsets& last);

/// Any thread, but one at a time.
class compaction_pass {
public:
  explicit compaction_pass(compaction_plan plan)
      : plan_{std::move(plan)}, mapped_end_{plan_.dirty.first} {}

  /// @pre the previous piece has taken effect, and was not the last
  /// @errors those of the source; `not_found`: a message is missing; `internal`: the check fails
  [[nodiscard]] result<compaction_step> step(const compaction_source& source, wall_time now);

private:
  [[nodiscard]] result<piece_input> read_dirty(const compaction_source& source,
                                               message_offset from) const;
  [[nodiscard]] result<piece_input> read_pieces(const compaction_source& source);
  void map_keys(const piece_input& input);

  compaction_plan plan_; ///< what is left to do
  message_offset mapped_end_;
  last_offsets last_;
};

} // namespace waybill
