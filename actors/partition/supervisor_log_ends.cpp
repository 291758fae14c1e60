// Before a copy claims of which nobody knows whether its disk still has all that it answered for,
// or whether it is a member still: where the logs of the other members end. What follows from that
// is decided by actors/rules/replication/election, and who is sure by
// actors/rules/replication/sure_copy. Source: docs/design.md, section 4 ("Who asks before it
// claims").
#include "actors/partition/partition_supervisor_state.hpp"

#include <algorithm>
#include <ranges>

namespace waybill {

namespace {

constexpr milliseconds ask_members_again{1'000};

} // namespace

/// This node's own leader as well as another's: then this copy may claim by the record alone.
void partition_supervisor_state::ask_what_is_committed(partition_id id) {
  auto* own = own_of(id);
  if (!own || !is_clustered() || stopping)
    return;
  const auto known = leading.find(id);
  const auto whom = own->leader || known == leading.end() ? own->leader : known->second.leader;
  if (!whom || !own->sure.asks(own->copy, session_number))
    return;
  self->request(whom, node->cluster.session_timeout, atom::session_v)
      .then([this, id, in = session_number](log_index committed) { told(id, in, committed); },
            [this, id, in = session_number](const caf::error&) {
              told(id, in, {});
              self->delayed_send(self, ask_members_again, atom::open_v, id);
            });
}

/// @param committed 0: nobody knows
void partition_supervisor_state::told(partition_id id, std::uint64_t session, log_index committed) {
  auto* own = own_of(id);
  if (!own)
    return;
  const bool is_known = committed != log_index{};
  if (is_known && own->leader)
    own->sure.has_caught_up(own->copy, session);
  else if (is_known && own->follower)
    self->send(own->follower, atom::stored_v, committed, session);
  else if (own->sure.knows_nothing(session))
    ask_what_is_committed(id);
}

void partition_supervisor_state::add_log_ends(const own_copy& own, partition_id id,
                                              candidate& c) const {
  if (const auto here = node->data->current(id); here && !here->damage)
    c.last = here->last;
  if (own.asking && own.asking->current() == own.record.current)
    own.asking->tell(c, now_of(*self).steady);
}

/// Answers make it judge again; and so does time, for nodes that are not ready yet. To who is whole
/// the others' logs say something as well.
void partition_supervisor_state::ask_for_ends(partition_id id) {
  auto& own = *own_of(id);
  const auto now = now_of(*self).steady;
  if (!own.asking || own.asking->current() != own.record.current)
    own.asking.emplace(own.record.current, now, ask_members_again / 2);
  if (!own.asks_again_at || *own.asks_again_at <= now) {
    own.asks_again_at = now + ask_members_again / 2;
    self->delayed_send(self, ask_members_again, atom::open_v, id);
  }
  std::vector<std::string> whom;
  if (own.sure.is_whole(own.copy))
    whom = own.record.replicas;
  for (const auto& each : own.record.in_sync)
    whom.push_back(each.node);
  std::map<std::uint64_t, peer_actor> reachable;
  for (const auto& each : whom)
    if (const auto found = peers.find(each);
        found != peers.end() && found->second.now == peer_news::state::up)
      reachable.emplace(node_number(each), found->second.partitions);
  const auto numbers = std::views::keys(reachable);
  const auto next = own.asking->ask(now, {numbers.begin(), numbers.end()});
  if (next.has_first)
    own.turn.reset();
  for (const auto number : next.whom)
    self->request(reachable.at(number), node->cluster.session_timeout, atom::log_end_v, id)
        .then(
            [this, id, number, in = own.record.current](const replica_end& told) {
              auto* asker = own_of(id);
              if (!asker || !asker->asking)
                return;
              asker->asking->hear(in, number, told);
              judge(id);
            },
            [](const caf::error&) {});
}

/// Whoever looks learns what to do; once, for it is judged again and again.
void partition_supervisor_state::tell_lacking_word(partition_id id, const candidate& c) {
  const auto& own = *own_of(id);
  std::string others;
  for (const auto& each : own.record.in_sync)
    if (each.node != node->node)
      others += (others.empty() ? "" : ", ") + each.node;
  const failure why{ec::partition_offline,
                    subject_of(id) + " has no leader: node " + node->node +
                        (c.is_whole ? " has lost its connection with the coordinator for a while"
                                    : " was started again") +
                        ", and only another member of the in-sync set can tell whether its log "
                        "has all that was confirmed. Start node " +
                        others +
                        "; if it never comes back, `waybill partition force-leader` "
                        "makes node " +
                        node->node + " the leader as it is"};
  if (c.asking_for < c.session_timeout || topic_of(id)->slots[id.number].why.detail == why.detail)
    return;
  no_leader(id, why);
  tell_offline(id);
}

void partition_supervisor_state::ask_to_claim(partition_id id, const replica_name& who) {
  const auto& record = own_of(id)->record;
  const auto member = std::ranges::find(record.in_sync, who, name_of);
  const auto found = peers.find(member->node);
  self->request(found->second.partitions, node->cluster.session_timeout, atom::claim_v, id,
                record.current)
      .then([](done) {}, [](const caf::error&) {}); // it is asked again
}

caf::result<replica_end> partition_supervisor_state::end_of_log(partition_id id) {
  const auto* own = own_of(id);
  if (own && own->is_given_up)
    return replica_end{{node_number(node->node), {}}, {}};
  if (!own || own->copy == copy_id{})
    return to_error({ec::partition_offline, "this node has no copy of the partition yet; repeat"});
  const auto here = node->data->current(id);
  const bool is_being_filled = !here && here.error().code == ec::unknown_partition;
  if (!here && !is_being_filled)
    return to_error(here.error());
  if (is_being_filled || here->damage)
    return replica_end{{node_number(node->node), {}}, {}};
  return replica_end{name_of(self_as_member(*own)), here->last};
}

} // namespace waybill
