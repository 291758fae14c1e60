// One random history of transactions across partitions, with its recovery and a restore.
// Source: docs/internals/transactions.md.
#pragma once

#include "history_program.hpp"
#include "world.hpp"

#include <array>

namespace waybill::simulation {

enum class transaction_mistake : std::uint8_t {
  none,
  hold_unchecked,
  hold_in_memory,
  retention_ends_part,
  last_decision_wins,
  no_check_back,
  silence_rolls_back,
  unknown_is_deleted,
  no_highest_anchor,
  no_wait_for_finish,
  timeout_keeps_epoch,
  independent_cuts,
  commit_names_no_votes,
  any_connection,
  connection_outlives_term,
  positions_unnumbered,
  read_stores_no_fence,
  fence_at_end,
  read_ignores_holds
};
/// By their numbers.
inline constexpr std::array<std::string_view, 19> transaction_mistake_names{
    "none",
    "hold-unchecked",
    "hold-in-memory",
    "retention-ends-part",
    "last-decision-wins",
    "no-check-back",
    "silence-rolls-back",
    "unknown-is-deleted",
    "no-highest-anchor",
    "no-wait-for-finish",
    "timeout-keeps-epoch",
    "independent-cuts",
    "commit-names-no-votes",
    "any-connection",
    "connection-outlives-term",
    "positions-unnumbered",
    "read-stores-no-fence",
    "fence-at-end",
    "read-ignores-holds"};

[[nodiscard]] history_outcome
run_transaction_history(std::uint64_t seed, transaction_mistake planted,
                        world::telling told = world::telling::nothing);

} // namespace waybill::simulation
