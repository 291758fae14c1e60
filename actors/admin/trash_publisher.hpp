// Publishes a page of a trash item's messages to another topic. They leave the item only once they
// are confirmed there, so a failure in between repeats messages and loses none.
#pragma once

#include "actors/context.hpp"
#include "net/model/calls.hpp"

namespace waybill {

struct trash_source {
  partition_id partition;
  partition_leader_actor leader;
};

struct trash_publisher_args {
  context_ptr node;
  session_port_ptr port; ///< gets the answer to `call`: a `restore_step`, or a failure
  call_id call;
  model::restore_item_request request;
  std::string user; ///< who asks
  trash_entry item;
  trash_source source;
  topic_view target;
};

/// Starts an actor that ends with its answer.
void publish_from_trash(caf::actor_system& system, trash_publisher_args args);

/// Tells the node's edge counts that so many of the item's messages are no longer dropped.
void count_restored(const node_context& node, const trash_entry& item, std::uint64_t messages);

} // namespace waybill
