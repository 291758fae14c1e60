// Keeps the node at its cluster's version, and raises that on request. Runs on its own thread,
// because it syncs the directory's format. Source: docs/upgrading.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// VERSION KEEPER. Ends with `version_unsupported` in a cluster that is too old for this release.
using version_keeper_actor = record_follower_actor::extend<
    // From an admin session: fails with what would stop `finalize` now.
    caf::replies_to<atom::verify>::with<done>,
    // Likewise: answers when every node has the newest format and the record is raised.
    caf::replies_to<atom::finalize>::with<done>,
    // To itself.
    caf::reacts_to<atom::tick>>;

/// The version that a node last ran at on this directory; none: no node has, or nobody can tell.
[[nodiscard]] std::optional<version_record> stored_cluster_version(const store& data);
/// The key and the value in the store by which `stored_cluster_version` answers so.
[[nodiscard]] record_list::value_type cluster_version_line(const version_record& own);
/// Sets the `cluster_version` and `is_bootstrapping` that a node starts with, from its store alone.
/// @pre `migrate_data` has succeeded
[[nodiscard]] result<void> load_cluster_version(node_context& node);

[[nodiscard]] version_keeper_actor spawn_version_keeper(caf::actor_system& system,
                                                        context_ptr node);

} // namespace waybill
