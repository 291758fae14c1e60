// The root of a node's actors: starts them in order, restarts those that fail, and stops them in
// order. Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"
#include "actors/coordination/zookeeper_session.hpp"
#include "actors/links/link_terms.hpp"

#include <optional>

namespace waybill {

/// Where a node of a cluster finds the other nodes, and where they find it.
struct cluster_place {
  zookeeper_options coordinator;
  node_record self;
  link_terms links{};
  std::string listen{}; ///< for other nodes: HOST:PORT, or *:PORT; empty: `self.actors`
};

struct node_supervisor_args {
  context_ptr node;
  alarm_sink_actor log;                 ///< told of alarms; not ended here
  std::optional<cluster_place> cluster; ///< none: a single node, with an embedded coordinator
};

/// Ends by itself, with the reason, when the store fails (`storage_failed`) or a child fails more
/// often than the supervision limits allow. Its spawner monitors it, and ends the process.
[[nodiscard]] node_supervisor_actor spawn_node_supervisor(caf::actor_system& system,
                                                          node_supervisor_args args);

} // namespace waybill
