// Reads the data that is no longer in memory, on a thread of its own. So a slow group, an audit or
// a long list of dead letters never slows the writers. Source: docs/internals/storage.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// @param which `role::storage_reader`, `role::onlooker`, `role::fetcher`, `role::compactor`, or
/// `role::auditor`; the auditor also
///   keeps the alarms for the lists of lost messages
[[nodiscard]] storage_reader_actor
spawn_storage_reader(caf::actor_system& system, context_ptr node,
                     caf::atom_value which = role::storage_reader);

} // namespace waybill
