// A node's door to the others, and its links to them: says where it is, learns who else is there,
// and tells the partition supervisor whom it can reach. Source: docs/design.md, section 3.
#pragma once

#include "actors/context.hpp"
#include "actors/links/link_terms.hpp"

namespace waybill {

/// Which messages a node speaks with others; raised when they change.
inline constexpr std::uint32_t node_protocol = 7;

struct link_supervisor_args {
  context_ptr node;
  node_record record;  ///< of this node: where it listens
  std::string cluster; ///< `coordinator.root`
  link_terms terms{};
};

/// What of it other nodes ask first: who greets is given this.
using link_door_actor =
    caf::typed_actor<caf::replies_to<atom::hello, node_greeting>::with<node_greeting>,
                     caf::replies_to<atom::ping>::with<std::int64_t>>;

/// Listens at `record.actors`. Ends with `bad_argument` if it cannot.
[[nodiscard]] link_supervisor_actor spawn_link_supervisor(caf::actor_system& system,
                                                          link_supervisor_args args);

[[nodiscard]] node_greeting greeting_of(const node_context& node, caf::local_actor& self);

} // namespace waybill
