// A node's door to other nodes, and its links to them. Announces the node's address, learns of
// other nodes, and tells the partition supervisor which are reachable.
// Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"
#include "actors/links/link_terms.hpp"

namespace waybill {

struct link_supervisor_args {
  context_ptr node;
  node_record record;  ///< of this node: where others find it
  std::string cluster; ///< `coordinator.root`
  link_terms terms{};
  std::string listen{}; ///< HOST:PORT, or *:PORT; empty: `record.actors`
};

/// The part of the link supervisor that other nodes ask first. A node that greets gets this handle.
using link_door_actor =
    caf::typed_actor<caf::replies_to<atom::hello, node_greeting>::with<node_greeting>,
                     caf::replies_to<atom::ping>::with<std::int64_t>>;

/// Listens at `listen`. Ends with `bad_argument` if it cannot.
[[nodiscard]] link_supervisor_actor spawn_link_supervisor(caf::actor_system& system,
                                                          link_supervisor_args args);

[[nodiscard]] node_greeting greeting_of(const node_context& node, caf::local_actor& self);

} // namespace waybill
