// The one writer of a node's store, on a thread of its own, because LevelDB blocks. Group commit:
// all that waits in the mailbox goes into one synced write. Source: docs/internals/architecture.md,
// docs/internals/storage.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// Ends with `storage_failed` after the first write that fails, and the node stops with it. The
/// disk's state is unknown then, so nothing is tried again.
[[nodiscard]] storage_writer_actor spawn_storage_writer(caf::actor_system& system,
                                                        context_ptr node);

} // namespace waybill
