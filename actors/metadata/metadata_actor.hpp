// The one actor that follows the coordinator. It keeps the node's replica of the cluster's
// metadata, writes back what the coordinator has lost, and passes news on to the node's other
// parts. Runs on its own thread. Source: docs/internals/metadata.md.
#pragma once

#include "actors/context.hpp"
#include "actors/metadata/metadata_client.hpp"

namespace waybill {

/// From a `metadata_client`: a request, or with `news` a subscription to the prefix `request.key`.
struct metadata_call {
  metadata_request request{};
  metadata_client::answer_handler then{};
  metadata_client::news_handler news{};
  std::function<void()> resume{}; ///< instead, from the actor itself by way of another thread
};
using metadata_call_ptr = std::shared_ptr<const metadata_call>;

} // namespace waybill

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::metadata_call_ptr)

namespace waybill {

/// METADATA: answers as a coordinator does that never loses records and never restarts.
/// - Requests wait until the replica has been compared with the coordinator.
/// - `put` gives a record its revision, and answers with the text as it was asked for. Records
///   whose absence is no deletion are on the node's disk by then.
/// - Followers and `list` get the records that the node goes by.
/// - `get` of a topic's evidence also answers from the replica.
using metadata_actor = coordinator_actor::extend_with<record_follower_actor>::extend<
    caf::reacts_to<metadata_call_ptr>,
    // From another node's, by way of the peer relay.
    caf::reacts_to<atom::deliver, std::string>,
    // To itself: now and then, and to begin a step.
    caf::reacts_to<atom::tick>, caf::reacts_to<atom::replay>>;

/// Reads the node's replica from its store before it returns.
[[nodiscard]] metadata_actor spawn_metadata_actor(caf::actor_system& system, context_ptr node);

} // namespace waybill
