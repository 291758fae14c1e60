// Reads logs and checkpoints for backups and standbys, and raises the alarms about them. Runs on
// its own thread, so that a backup delays neither consumers nor audits. Source: docs/backup.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// BACKUP SERVICE.
using backup_service_actor = record_follower_actor::extend<
    // From a leader: the entries after the position, up to the leader's commit.
    caf::replies_to<atom::replay, partition_id, log_position, log_point>::with<log_slice>,
    caf::replies_to<atom::checkpoint, partition_id, state_request>::with<state_slice>,
    // To itself.
    caf::reacts_to<atom::tick>>;

[[nodiscard]] backup_service_actor spawn_backup_service(caf::actor_system& system,
                                                        context_ptr node);

} // namespace waybill
