// The offline migration of data from before cluster version 11, which no node can serve as it is.
// Source: docs/upgrading.md.
#pragma once

#include "actors/context.hpp"
#include "actors/coordination/zookeeper_session.hpp"

namespace waybill {

/// Takes the node's directory to cluster version 11 if it is older, and before that ZooKeeper's
/// records. It turns nothing on that deletes, and continues where it was interrupted. Call it
/// before the node's actors start; it blocks.
/// @param zookeeper none: a single node
/// @param warn takes a line for each thing that the operator should know
/// @errors `version_unsupported`: an older node still runs, and nothing was changed; those of the
///   coordinator and of the store
[[nodiscard]] result<void> migrate_data(caf::actor_system& system, const context_ptr& node,
                                        const std::optional<zookeeper_options>& zookeeper,
                                        const std::function<void(const std::string&)>& warn);

} // namespace waybill
