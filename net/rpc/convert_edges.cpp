// Writes the edge counts of all nodes as the contract's structs.
#include "net/rpc/convert_parts.hpp"

namespace waybill::rpc {

namespace {

void put_edge_counts(wire::NodeEdges::Builder to, const edge_counts& from) {
  to.setSince(millis(from.since));
  auto gateways = to.initGateways(static_cast<kj::uint>(from.gateways.size()));
  for (kj::uint i = 0; i < gateways.size(); ++i) {
    const auto& counts = from.gateways[i];
    auto one = gateways[i];
    one.setProtocol(text(edge_protocol_names[i]));
    one.setConfirmed(counts.confirmed);
    one.setFanout(counts.fanout);
    one.setUnconfirmed(counts.unconfirmed);
    one.setStored(counts.stored);
    one.setUnroutable(counts.unroutable);
    one.setReturned(counts.returned);
    one.setQueueDeleted(counts.queue_deleted);
  }
  auto dropped = to.initDropped(static_cast<kj::uint>(from.dropped.size()));
  for (kj::uint i = 0; i < dropped.size(); ++i) {
    dropped[i].setReason(text(drop_reason_names[i]));
    dropped[i].setMessages(from.dropped[i]);
  }
}

} // namespace

void write(wire::EdgesOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<std::vector<node_edges>>(to, from);
  if (!found)
    return;
  auto nodes = to.initOk(static_cast<kj::uint>(found->size()));
  for (kj::uint at = 0; const auto& each : *found) {
    auto one = nodes[at++];
    one.setNode(text(each.node));
    one.setWhyUnknown(text(each.why_unknown));
    if (each.counts)
      put_edge_counts(one, *each.counts);
  }
}

} // namespace waybill::rpc
