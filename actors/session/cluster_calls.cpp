// Passes the calls about the cluster to the partition supervisor or the version keeper.
#include "actors/session/cluster_calls.hpp"

#include "actors/node/version_keeper.hpp"

namespace waybill {

namespace {

node_list shown(node_list nodes, const list_nodes_call& what) {
  if (what.only_addresses)
    for (auto& each : nodes) {
      each.record.actors.clear();
      each.record.rack.clear();
      each.reachable = false;
    }
  return nodes;
}

/// A change takes several requests to the coordinator.
milliseconds change_timeout(const admin_calls& session) { return session.patience() * 4; }

template <class Call, class... Message>
void forward_to_supervisor(admin_calls& session, call_id call, const Call& request,
                           const Message&... message) {
  session.forward(call, request,
                  session.self->request(session.partitions(), change_timeout(session), message...));
}

} // namespace

void serve(admin_calls& session, call_id call, const list_nodes_call& request) {
  session.self->request(session.partitions(), session.patience(), atom::nodes_v)
      .then([&session, call,
             request](const node_list& nodes) { session.answer(call, shown(nodes, request)); },
            admin_calls::pass_error{&session, call});
}

void serve(admin_calls& session, call_id call, const finalize_call& request) {
  const auto keeper = find_role<version_keeper_actor>(session.self->system(), role::version_keeper);
  const auto timeout = change_timeout(session);
  if (request.dry_run)
    session.forward(call, request, session.self->request(keeper, timeout, atom::verify_v));
  else
    session.forward(call, request, session.self->request(keeper, timeout, atom::finalize_v));
}

void serve(admin_calls& session, call_id call, const set_membership_call& request) {
  forward_to_supervisor(session, call, request, atom::nodes_v, request.node, request.state);
}

void serve(admin_calls& session, call_id call, const move_partition_call& request) {
  forward_to_supervisor(session, call, request, atom::move_v, request.wish);
}

void serve(admin_calls& session, call_id call, const force_leader_call& request) {
  forward_to_supervisor(session, call, request, atom::force_v, request.topic, request.partition,
                        request.node);
}

void serve(admin_calls& session, call_id call, const adopt_call& request) {
  forward_to_supervisor(session, call, request, atom::adopt_v, request.wish);
}

} // namespace waybill
