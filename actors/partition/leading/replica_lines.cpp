// A leader's messages to other nodes, and its own timer and end.
#include "actors/partition/leading/replica_lines.hpp"

#include "actors/links/far_actors.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t hand_overs_max = 4; ///< of a node, at a time

} // namespace

replica_lines::replica_lines(const leader_scope& scope, disk_host& disk,
                             const partition_leader_args& args)
    : scope_{scope}, disk_{disk}, leading_{args.leading} {
  for (const auto& each : args.peers)
    hear(each);
}

replica_lines::~replica_lines() { end_offer(); }

void replica_lines::hear(const peer_news& news) {
  lines_[news.node].peer = news.now == peer_state::up ? news.partitions : peer_actor{};
}

void replica_lines::down(const caf::down_msg& down, leader& lead) {
  for (auto& [node, each] : lines_) {
    if (each.follower && each.follower.address() == down.source) {
      each.follower = replica_follower_actor{};
      lead.follower_lost(node, scope_.now());
    } else if (each.carrier && each.carrier.address() == down.source) {
      each.carrier = copy_carrier_actor{};
      lead.checkpoint_sent(node, to_failure(down.reason), scope_.now());
    }
  }
}

replica_follower_actor replica_lines::follower_on(const std::string& node) const {
  return lines_.at(node).follower;
}

void replica_lines::call(const std::string& node, follow_wish wish,
                         host_answer<replica_stand> then) {
  WAYBILL_ASSERT(wish.leading == leading_);
  auto& to = lines_.at(node);
  follow_request call{.partition = scope_.partition,
                      .leading = wish.leading,
                      .node = scope_.node->node,
                      .leader = caf::actor_cast<caf::strong_actor_ptr>(scope_.self),
                      .begin_anew = wish.begin_anew,
                      .written = std::move(wish.written),
                      .forced = wish.forced};
  when_answered<following>(
      scope_.self->request(to.peer, scope_.node->cluster.session_timeout, atom::follow_v,
                           std::move(call)),
      [this, &to, answer = scope_.gate(std::move(then))](const result<following>& how) {
        if (!how)
          return answer(how.error());
        if (!how->follower) // a handle arrives empty if the connection broke meanwhile
          return answer(failure{ec::unreachable, "the follower's node cannot be reached"});
        to.follower = caf::actor_cast<replica_follower_actor>(how->follower);
        scope_.self->monitor(to.follower);
        answer(replica_stand{how->who, how->last, how->committed, how->held_on_full_disk});
      });
}

void replica_lines::send(const std::string& node, replication message) {
  scope_.self->send(lines_.at(node).follower, atom::replicate_v, std::move(message));
}

bool replica_lines::read_for(const std::string& node, log_index from, urgency how,
                             host_answer<entry_list> then) {
  const auto bytes = replication_pace{}.message_bytes;
  const auto room = room_on_line(caf::actor_cast<caf::strong_actor_ptr>(follower_on(node)), bytes);
  if (!room && how == urgency::can_wait)
    return false;
  // The room is held until the entries are sent.
  disk_.read(from, bytes, [room, then](const result<entry_list>& piece, const moment& now) {
    then(piece, now);
  });
  return true;
}

bool replica_lines::send_checkpoint(const std::string& node) {
  if (scope_.node->carriers >= carriers_max)
    return false;
  auto& to = lines_.at(node);
  to.carrier = spawn_copy_carrier(scope_.self->system(),
                                  {scope_.node, scope_.partition, leading_, to.follower});
  scope_.self->monitor(to.carrier);
  return true;
}

void replica_lines::tell_record_changed(const std::string& node) {
  scope_.self->send(lines_.at(node).peer, atom::changed_v, scope_.partition);
}

void replica_lines::ask_to_claim(const std::string& node, host_answer<void> then) {
  when_answered<void>(scope_.self->request(lines_.at(node).peer,
                                           scope_.node->cluster.session_timeout, atom::claim_v,
                                           scope_.partition, leading_),
                      scope_.gate(std::move(then)));
}

bool replica_lines::offer_leadership(const std::string& node, host_answer<void> then) {
  WAYBILL_ASSERT(!is_offering_); // a leader makes one offer at a time
  if (scope_.node->handing_over >= hand_overs_max)
    return false;
  is_offering_ = true;
  ++scope_.node->handing_over;
  ask_to_claim(node, [this, then](const result<void>& has_won, const moment& now) {
    end_offer();
    then(has_won, now);
  });
  return true;
}

void replica_lines::end_offer() {
  if (std::exchange(is_offering_, false))
    --scope_.node->handing_over;
}

void replica_lines::wake_at(milliseconds when) {
  scope_.self->delayed_send(scope_.self, std::max(milliseconds{0}, when - scope_.now().steady),
                            atom::tick_v);
}

void replica_lines::end(const failure& why) {
  for (const auto& each : std::exchange(stoppers_, {}))
    each({});
  scope_.self->quit(why.code == ec::none ? caf::error{} : to_error(why));
}

} // namespace waybill
