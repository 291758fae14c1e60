// Calls about a cluster: its nodes, the places of partitions, a forced leader.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"
#include "net/client/node_search.hpp"

namespace waybill {

using client_parts::admin_answer;
using client_parts::to_text;

namespace {

using nodes = std::vector<node_info>;

admin_answer<nodes> read_nodes(wire::NodesOutcome::Reader outcome) {
  if (outcome.which() == wire::NodesOutcome::ERROR)
    return client_parts::refusal<nodes>(outcome.getError());
  if (outcome.which() != wire::NodesOutcome::OK)
    return client_parts::strange<nodes>();
  nodes all;
  for (const auto each : outcome.getOk())
    all.push_back({to_text(each.getName()), to_text(each.getClients()), to_text(each.getActors()),
                   to_text(each.getRack()), client_parts::to_time(each.getStarted()),
                   each.getReachable(), to_text(each.getRelease()), each.getClusterVersion(),
                   each.getFormat()});
  return {std::move(all), false};
}

admin_answer<void> read_move(wire::Done::Reader outcome) {
  if (outcome.which() == wire::Done::ERROR)
    return client_parts::refusal<void>(outcome.getError());
  if (outcome.which() != wire::Done::OK)
    return client_parts::strange<void>();
  return {result<void>{}, false};
}

admin_answer<forced_info> read_forced(wire::ForceLeaderOutcome::Reader outcome) {
  if (outcome.which() == wire::ForceLeaderOutcome::ERROR)
    return client_parts::refusal<forced_info>(outcome.getError());
  if (outcome.which() != wire::ForceLeaderOutcome::OK)
    return client_parts::strange<forced_info>();
  const auto ok = outcome.getOk();
  return {forced_info{ok.getEpoch(), ok.getLastIndex(),
                      client_parts::to_position(ok.getCommitted()), ok.getHasCommitted(),
                      ok.getNextOffset()},
          false};
}

admin_answer<adoption_info> read_adoption(wire::AdoptOutcome::Reader outcome) {
  if (outcome.which() == wire::AdoptOutcome::ERROR)
    return client_parts::refusal<adoption_info>(outcome.getError());
  if (outcome.which() != wire::AdoptOutcome::OK)
    return client_parts::strange<adoption_info>();
  adoption_info told;
  for (const auto topic : outcome.getOk().getTopics()) {
    auto& to = told.topics.emplace_back();
    to.id = topic.getId();
    to.was = to_text(topic.getWas());
    to.name = to_text(topic.getName());
    to.hindrance = to_text(topic.getHindrance());
    to.was_deleted = topic.getWasDeleted();
    for (const auto each : topic.getPartitions()) {
      auto& p = to.partitions.emplace_back();
      p.partition = each.getNumber();
      p.leader = to_text(each.getLeader());
      for (const auto node : each.getReplicas())
        p.replicas.push_back(to_text(node));
      p.next_offset = message_offset{each.getNextOffset()};
      p.found = each.getFound();
      p.may_lack = each.getMayLack();
    }
  }
  for (const auto node : outcome.getOk().getSilent())
    told.silent.push_back(to_text(node));
  told.plan = outcome.getOk().getPlan();
  told.is_other = outcome.getOk().getIsOther();
  return {std::move(told), false};
}

auto finalize_request(bool dry_run) {
  return [dry_run](wire::Session::Client session, bool) {
    auto request = session.finalizeClusterRequest();
    request.setDryRun(dry_run);
    return client_parts::asked<void>(std::move(request), read_move);
  };
}

} // namespace

void client::finalize() {
  client_parts::call<void>(impl_->core, "finalize", finalize_request(false));
}

void client::check_finalize() {
  client_parts::call<void>(impl_->core, "check_finalize", finalize_request(true));
}

adoption_info client::adopt_copies(const adoption_wish& wish) {
  return client_parts::call<adoption_info>(
      impl_->core, "adopt_copies", [wish](wire::Session::Client session, bool) {
        auto request = session.adoptCopiesRequest();
        request.setDryRun(wish.dry_run);
        request.setReplicas(wish.replicas);
        request.setShown(wish.shown);
        auto topics = request.initTopics(static_cast<kj::uint>(wish.topics.size()));
        for (kj::uint i = 0; i < topics.size(); ++i)
          topics.set(i, wish.topics[i]);
        auto names = request.initNames(static_cast<kj::uint>(wish.names.size()));
        for (kj::uint i = 0; i < names.size(); ++i) {
          names[i].setTopic(wish.names[i].first);
          names[i].setName(wish.names[i].second);
        }
        return client_parts::asked<adoption_info>(kj::mv(request), read_adoption);
      });
}

std::vector<node_info> client::list_nodes() {
  return client_parts::call<nodes>(
      impl_->core, "list_nodes", [](wire::Session::Client session, bool) {
        return client_parts::asked<nodes>(session.listNodesRequest(), read_nodes);
      });
}

known_cluster client::cluster() {
  const auto ask = [core = impl_->core](wire::Session::Client session, bool) {
    return client_parts::find_nodes(kj::mv(session))
        .then([core](const std::vector<known_node>& found) {
          core->known.learn(found);
          return admin_answer<known_cluster>{core->known.cluster(), false};
        });
  };
  return client_parts::call<known_cluster>(impl_->core, "cluster", ask);
}

void client::move_partition(const std::string& topic, std::uint32_t partition,
                            const std::vector<std::string>& to) {
  client_parts::call<void>(impl_->core, "move_partition",
                           [topic, partition, to](wire::Session::Client session, bool) {
                             auto request = session.movePartitionRequest();
                             request.setTopic(topic);
                             request.setPartition(partition);
                             auto list = request.initNodes(static_cast<kj::uint>(to.size()));
                             for (kj::uint i = 0; i < list.size(); ++i)
                               list.set(i, to[i]);
                             return client_parts::asked<void>(std::move(request), read_move);
                           });
}

forced_info client::force_leader(const std::string& topic, std::uint32_t partition,
                                 const std::string& node) {
  return client_parts::call<forced_info>(
      impl_->core, "force_leader", [topic, partition, node](wire::Session::Client session, bool) {
        auto request = session.forceLeaderRequest();
        request.setTopic(topic);
        request.setPartition(partition);
        request.setNode(node);
        return client_parts::asked<forced_info>(std::move(request), read_forced);
      });
}

} // namespace waybill
