// The interfaces of what a node has once: links, alarm desk, and supervisors.
#pragma once

#include "actors/messages/coordinator.hpp"
#include "actors/messages/leader.hpp"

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
    caf::reacts_to<atom::deliver, std::string>,
    // For the metadata actor. Only over links of cluster version 12.
    caf::reacts_to<atom::changed, std::string>>;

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

/// A client's connection, as sessions see it. Every call may come from any thread, and none blocks.
/// After the connection is gone they do nothing.
class session_port {
public:
  virtual ~session_port() = default;
  /// Each call gets exactly one response. For one that has opened a session, it is `opened`.
  virtual void respond(call_id call, session_answer what) = 0;
  /// @param what a `producer_info`, a `subscription_info`, or `done` for an admin session
  virtual void opened(call_id call, caf::actor session, session_answer what) = 0;
  virtual void deliver(subscription_id to, chunks what) = 0;
  /// The consumer is done with these, whatever is still on its way to it. Before the answer to the
  /// call that said so: who has that never sees them again.
  virtual void settled(subscription_id to, std::uint32_t partition,
                       std::vector<offset_range> messages) = 0;
  /// What was delivered of this partition, and not settled, is leased no longer.
  virtual void leases_ended(subscription_id to, std::uint32_t partition) = 0;
  /// The subscription, open already, has had to create its group in this partition too.
  virtual void group_created(subscription_id /*to*/, std::uint32_t /*partition*/) {}
  /// The session behind a producer, a subscription or the login itself has failed or was ended: all
  /// of its calls that wait are answered with this, and so are later ones.
  virtual void session_ended(caf::actor_addr session, failure why) = 0;
};
using session_port_ptr = std::shared_ptr<session_port>;

/// SESSION SUPERVISOR: spawns and watches sessions; the way in for connections.
using session_supervisor_actor = caf::typed_actor<
    // From the partition supervisor: that topic has grown.
    caf::reacts_to<atom::changed, topic_id>,
    // Each responds to the port with `opened`, or with a failure.
    caf::reacts_to<atom::login, session_port_ptr, call_id>,
    caf::reacts_to<atom::open, session_port_ptr, call_id, open_producer_call>,
    caf::reacts_to<atom::subscribe, session_port_ptr, call_id, subscribe_call>,
    // To itself: it has been stopping for long enough.
    caf::reacts_to<atom::tick>,
    // No new sessions; the open ones end: subscriptions give back, producers answer `stopping`.
    caf::replies_to<atom::stop>::with<done>>;

/// NODE SUPERVISOR: the root. Starts everything in order, restarts what fails, stops in order.
using node_supervisor_actor = caf::typed_actor<
    // Answers when every topic's partitions have been started.
    caf::replies_to<atom::open>::with<done>,
    // To itself: start this child again, by its role.
    caf::reacts_to<atom::create, caf::atom_value>,
    // Answers when everything has ended cleanly.
    caf::replies_to<atom::stop>::with<done>>;

} // namespace waybill
