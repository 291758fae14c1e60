// A leader's messages to sessions.
#include "actors/partition/leading/client_lines.hpp"

#include "actors/figures/figures_board.hpp"

namespace waybill {

void client_lines::publish(publish_desk& to, const publisher_actor& session,
                           const publish_request& request) {
  const bool is_refused = request.refused.code != ec::none;
  const bool has_room =
      !is_refused && memory_reservation{load_->memory}.try_resize(request.body.size());
  const auto bytes = has_room ? request.body.size() : 0;
  unanswered_.resize(unanswered_.bytes() + bytes);
  receipt_to answer = [this, session, bytes](publish_outcome outcome) {
    unanswered_.resize(unanswered_.bytes() - bytes);
    add_receipt(session, std::move(outcome));
  };
  if (is_refused || has_room)
    return to.publish(request, std::move(answer));
  auto refused = request;
  refused.refused = {ec::overloaded,
                     "the uncommitted messages of " + scope_.name() +
                         " have reached what its leader's memory.bytes-max allows; try again later",
                     request_effect::not_applied, failure_remedy::wait};
  to.publish(refused, std::move(answer));
}

void client_lines::publish(publish_desk& to, const publisher_actor& session,
                           const publish_request& request, const ticket_ptr& ticket) {
  if (const auto& pool = *scope_.node->figures->memory->producers; pool.used > pool.limit)
    to.forget_old_producers();
  receipt_to answer = [this, session, ticket](publish_outcome outcome) {
    if (ticket->is_halted && is_backpressure(outcome.why.code))
      *ticket->is_halted = true;
    add_receipt(session, std::move(outcome));
  };
  if (!ticket->is_halted || !*ticket->is_halted)
    return to.publish(request, std::move(answer),
                      ticket->is_lowest ? lost_batches::skipped : lost_batches::reported);
  auto refused = request;
  refused.refused = behind_refused_batch();
  to.publish(refused, std::move(answer));
}

settlement_to client_lines::settlements_for(consumer_id who) {
  return [this, session = sessions_.at(who)](settle_outcome outcome) {
    settlements_[session].push_back(std::move(outcome));
  };
}

void client_lines::add_receipt(const publisher_actor& session, publish_outcome&& outcome) {
  if (receipts_.empty() || receipts_.back().first != session)
    receipts_.emplace_back(session, publish_outcomes{});
  receipts_.back().second.push_back(std::move(outcome));
}

void client_lines::send_receipts() {
  for (auto& [session, outcomes] : receipts_)
    scope_.self->send(session, atom::published_v, std::move(outcomes));
  receipts_.clear();
}

void client_lines::send_settlements() {
  for (auto& [session, outcomes] : settlements_)
    scope_.self->send(session, atom::settled_v, std::move(outcomes));
  settlements_.clear();
}

/// Question 0 answers no call.
void client_lines::tell_lapsed(const lapsed_leases& leases) {
  settlements_[sessions_.at(leases.consumer)].push_back({0, {ec::none, {}}, {leases.messages}});
}

void client_lines::deliver(consumer_id who, chunks messages) {
  scope_.self->send(sessions_.at(who), atom::deliver_v, std::move(messages));
}

void client_lines::add(consumer_id who, const receiver_actor& session) {
  sessions_[who] = session;
  consumers_[session.address()] = who;
  scope_.self->monitor(session);
}

std::optional<consumer_id> client_lines::consumer_of(const caf::actor_addr& session) const {
  const auto found = consumers_.find(session);
  return found == consumers_.end() ? std::nullopt : std::optional{found->second};
}

void client_lines::end_subscription(consumer_id who, const failure& why) {
  scope_.self->send(sessions_.at(who), atom::ended_v, scope_.partition.number, to_error(why));
}

/// The session stays monitored. It ends soon, and taking one of thousands of monitors off is slow.
void client_lines::left(consumer_id who) {
  if (const auto found = sessions_.extract(who))
    consumers_.erase(found.mapped().address());
}

} // namespace waybill
