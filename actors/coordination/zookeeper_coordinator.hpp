// The coordinator of a cluster: it keeps the cluster's facts in ZooKeeper.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/context.hpp"
#include "actors/coordination/zookeeper_session.hpp"

namespace waybill {

/// Keys are nodes of the same names below `root`. A record's parent nodes are made with it. They go
/// with their last child, except the uppermost. A key with other keys below it is no record.
///
/// While no server answers, a request waits for at most two thirds of `storage.request-timeout`,
/// and then gets `timed_out`. `not_allowed`: the nodes belong to another user or secret. The alarm
/// `coordinator-lost` stands while no server answers or one refuses.
///
/// `get` and `list` may lack the last moments; the answer of `put` never lacks the write.
[[nodiscard]] coordinator_actor
spawn_zookeeper_coordinator(caf::actor_system& system, context_ptr node, zookeeper_options options);

} // namespace waybill
