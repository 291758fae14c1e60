// Writes the answers about a cluster: its nodes, and adopted replicas.
#include "net/rpc/convert_parts.hpp"

namespace waybill::rpc {

namespace {

void put_names(capnp::List<capnp::Text>::Builder to, const std::vector<std::string>& from) {
  for (kj::uint i = 0; i < to.size(); ++i)
    to.set(i, text(from[i]));
}

void put_adopted(wire::AdoptedPartition::Builder to, const adopted_partition& from) {
  to.setNumber(from.number);
  to.setLeader(text(from.leader));
  put_names(to.initReplicas(static_cast<kj::uint>(from.replicas.size())), from.replicas);
  to.setNextOffset(from.next_offset.value);
  to.setFound(from.found);
  to.setMayLack(from.may_lack);
}

} // namespace

void write(wire::NodesOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<node_list>(to, from);
  if (!found)
    return;
  auto list = to.initOk(static_cast<kj::uint>(found->size()));
  for (kj::uint i = 0; i < list.size(); ++i) {
    const auto& [name, record, reachable, partitions] = (*found)[i];
    list[i].setName(text(name));
    list[i].setClients(text(record.clients));
    list[i].setActors(text(record.actors));
    list[i].setRack(text(record.rack));
    list[i].setStarted(millis(record.started));
    list[i].setReachable(reachable);
    list[i].setRelease(text(record.release));
    list[i].setClusterVersion(record.protocol);
    list[i].setFormat(record.format);
  }
}

void write(wire::AdoptOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<adoption_ptr>(to, from);
  if (!found)
    return;
  auto ok = to.initOk();
  const auto& told = **found;
  auto topics = ok.initTopics(static_cast<kj::uint>(told.topics.size()));
  for (kj::uint i = 0; i < topics.size(); ++i) {
    const auto& topic = told.topics[i];
    topics[i].setId(topic.id.value);
    topics[i].setWas(text(topic.was));
    topics[i].setName(text(topic.name));
    topics[i].setHindrance(text(topic.hindrance));
    topics[i].setWasDeleted(topic.was_deleted);
    auto partitions = topics[i].initPartitions(static_cast<kj::uint>(topic.partitions.size()));
    for (kj::uint k = 0; k < partitions.size(); ++k)
      put_adopted(partitions[k], topic.partitions[k]);
  }
  put_names(ok.initSilent(static_cast<kj::uint>(told.silent.size())), told.silent);
  ok.setPlan(told.plan);
  ok.setIsOther(told.is_other);
}

} // namespace waybill::rpc
