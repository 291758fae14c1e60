// The interfaces of what a node has once: links, alarm desk, and node supervisor.
#pragma once

#include "actors/messages/coordinator.hpp"
#include "actors/messages/replicas.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace waybill {

/// What nodes say of themselves when they meet.
struct node_greeting {
  std::uint32_t protocol = 0;
  std::string node;
  process_id process;
  peer_actor partitions;
};

/// PEER RELAY: carries the bytes of `peer_board`. The sender is another node's relay.
using peer_relay_actor = caf::typed_actor<
    // Its node and process, after a new link. The first is answered with the second.
    caf::reacts_to<atom::join, std::string, std::uint64_t>,
    caf::reacts_to<atom::announce, std::string, std::uint64_t>,
    caf::reacts_to<atom::deliver, std::string>>;

/// LINK SUPERVISOR: a node's door to the others, and its links to them; known by
/// `node.actor-listen`.
using link_supervisor_actor = record_follower_actor::extend<
    // From another node's link. Answers with its own greeting, or `version_unsupported`.
    caf::replies_to<atom::hello, node_greeting>::with<node_greeting>,
    // Likewise, now and then: a sign of life. Answers its clock.
    caf::replies_to<atom::ping>::with<std::int64_t>,
    // From another node's relay, for this node's. Only over links of the newest version.
    caf::reacts_to<atom::join, std::string, std::uint64_t>,
    // From a link: what has become of its node.
    caf::reacts_to<atom::peer, peer_news>,
    // To itself.
    caf::reacts_to<atom::tick>>;

/// ALARM DESK: collects alarms and hands them to sinks; the same alarm twice is told once.
using alarm_desk_actor = caf::typed_actor<
    caf::reacts_to<atom::alarm, alarm_report>,
    // From an admin session: what a client tells of itself.
    caf::replies_to<atom::alarm, told_alarms>::with<done>,
    // The alarms that are raised now.
    caf::replies_to<atom::list>::with<std::vector<alarm_report>>,
    // From an admin session: the news behind this number. Where there is none it is waited for, so
    // long at the most. `overloaded`: too many wait.
    caf::replies_to<atom::follow, std::uint64_t, milliseconds>::with<alarm_news_ptr>,
    // To itself: what is over by time.
    caf::reacts_to<atom::tick>>;

/// NODE SUPERVISOR: the root. Starts everything in order, restarts what fails, stops in order.
using node_supervisor_actor = caf::typed_actor<
    // Answers when every topic's partitions have been started.
    caf::replies_to<atom::open>::with<done>,
    // To itself: start this child again, by its role.
    caf::reacts_to<atom::create, caf::atom_value>,
    // Answers when everything has ended cleanly.
    caf::replies_to<atom::stop>::with<done>>;

} // namespace waybill
