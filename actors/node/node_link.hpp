// This node's link to one other node. It connects, notices a break, finds out whether the other
// process has ended, and begins again. Runs on its own thread, because it waits for connections.
// Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"
#include "actors/links/link_hub.hpp"

namespace waybill {

/// NODE LINK.
using node_link_actor = caf::typed_actor<
    // From the link supervisor: the other node, if it is the one that connects, has greeted or is
    // no longer heard.
    caf::reacts_to<atom::peer, peer_news>,
    // From the other node's link supervisor: that node has a new partition supervisor.
    caf::reacts_to<atom::hello, node_greeting>,
    // To itself: the next step.
    caf::reacts_to<atom::tick>>;

struct node_link_args {
  context_ptr node;
  link_supervisor_actor parent; ///< gets all news of the other node
  std::shared_ptr<link_hub> hub;
  std::string peer;
  node_record record;
  link_terms terms{};
  peer_relay_actor relay{}; ///< this node's
};

/// Of two nodes the one with the lesser name connects. So they have one connection, whichever
/// starts first.
[[nodiscard]] inline bool connects_to(std::string_view self, std::string_view peer) {
  return self < peer;
}

[[nodiscard]] node_link_actor spawn_node_link(caf::actor_system& system, node_link_args args);

} // namespace waybill
