// This node's link to one other: connects, notices when it breaks, finds out whether the other's
// process has ended, and begins again. On a thread of its own, for it waits for connections.
// Source: docs/design.md, section 3.
#pragma once

#include "actors/context.hpp"
#include "actors/links/link_hub.hpp"

namespace waybill {

/// NODE LINK.
using node_link_actor = caf::typed_actor<
    // From the link supervisor: the other has greeted it (it is the one that connects), or is heard
    // no more.
    caf::reacts_to<atom::peer, peer_news>,
    // From the other node's link supervisor: its partition supervisor is another one now.
    caf::reacts_to<atom::hello, node_greeting>,
    // To itself: the next step.
    caf::reacts_to<atom::tick>>;

struct node_link_args {
  context_ptr node;
  link_supervisor_actor parent; ///< told of all that becomes of the other
  std::shared_ptr<link_hub> hub;
  std::string peer;
  node_record record;
  link_terms terms{};
};

/// Of two nodes the one with the lesser name connects: there is one connection between them,
/// whoever starts first.
[[nodiscard]] inline bool connects_to(std::string_view self, std::string_view peer) {
  return self < peer;
}

[[nodiscard]] node_link_actor spawn_node_link(caf::actor_system& system, node_link_args args);

} // namespace waybill
