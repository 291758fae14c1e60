// The edge counts of all nodes: one call, and a copy of its answer.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"

namespace waybill {

using client_parts::admin_answer;

namespace {

/// Protocols and reasons that only a newer node knows are left out.
edge_counts read_edge_counts(wire::NodeEdges::Reader from) {
  edge_counts counts{client_parts::to_time(from.getSince())};
  for (const auto each : from.getGateways())
    for (std::size_t i = 0; i < edge_protocol_names.size(); ++i)
      if (client_parts::to_text(each.getProtocol()) == edge_protocol_names[i])
        counts.gateways[i] = {.confirmed = each.getConfirmed(),
                              .fanout = each.getFanout(),
                              .unconfirmed = each.getUnconfirmed(),
                              .stored = each.getStored(),
                              .unroutable = each.getUnroutable(),
                              .returned = each.getReturned(),
                              .queue_deleted = each.getQueueDeleted()};
  for (const auto each : from.getDropped())
    for (std::size_t i = 0; i < drop_reason_names.size(); ++i)
      if (client_parts::to_text(each.getReason()) == drop_reason_names[i])
        counts.dropped[i] = each.getMessages();
  return counts;
}

admin_answer<std::vector<node_edges>> read_edges(wire::EdgesOutcome::Reader outcome) {
  if (outcome.isError())
    return client_parts::refusal<std::vector<node_edges>>(outcome.getError());
  if (!outcome.isOk())
    return client_parts::strange<std::vector<node_edges>>();
  std::vector<node_edges> all;
  for (const auto each : outcome.getOk()) {
    node_edges one{client_parts::to_text(each.getNode()), std::nullopt,
                   client_parts::to_text(each.getWhyUnknown())};
    if (one.why_unknown.empty())
      one.counts = read_edge_counts(each);
    all.push_back(std::move(one));
  }
  return {std::move(all), false};
}

} // namespace

std::vector<node_edges> client::audit_edges() {
  return client_parts::call<std::vector<node_edges>>(
      impl_->core, "audit_edges", [](wire::Session::Client session, bool) {
        return client_parts::asked<std::vector<node_edges>>(session.auditEdgesRequest(),
                                                            read_edges);
      });
}

} // namespace waybill
