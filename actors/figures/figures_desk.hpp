// The actor that records a node's series, tells its figures to other nodes, and gathers theirs. It
// reads the board, and never asks a leader. It has a thread of its own, so that no leader waits
// while it works. Source: docs/console.md.
#pragma once

#include "actors/context.hpp"
#include "actors/figures/cluster_picture.hpp"

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::picture_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::group_parts)

namespace waybill {

/// FIGURES DESK. No node's silence holds an answer up for more than half a second.
using figures_desk_actor = figures_source_actor::extend<
    // From the HTTP API: the figures of all nodes, asked for no longer ago than this.
    caf::replies_to<atom::list, milliseconds>::with<picture_ptr>,
    // Likewise, after that: what each node knows of one group.
    caf::replies_to<atom::find, group_wish_ptr>::with<group_parts>,
    // To itself: the timer with this number.
    caf::reacts_to<atom::tick, std::uint64_t>>;

[[nodiscard]] figures_desk_actor spawn_figures_desk(caf::actor_system& system, context_ptr node);

} // namespace waybill
