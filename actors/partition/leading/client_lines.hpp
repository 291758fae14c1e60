// A leader's lines to the sessions of its clients. Answers of one turn leave together.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/partition_loads.hpp"
#include "actors/rules/serving/publish_desk.hpp"

#include <map>
#include <optional>

namespace waybill {

class client_lines final : public client_host, public control_observer {
public:
  explicit client_lines(const leader_scope& scope) : scope_{scope} {}

  /// Hands a session's batch to `to`. It counts as the partition's memory until it is answered,
  /// even if its sender has given up. Without room, a new batch is refused.
  void publish(publish_desk& to, const publisher_actor& session, const publish_request& request);
  /// Likewise for a batch that its session has found room for.
  void publish(publish_desk& to, const publisher_actor& session, const publish_request& request,
               const ticket_ptr& ticket);
  /// @pre the consumer has joined, for this and for `deliver`
  [[nodiscard]] settlement_to settlements_for(consumer_id who);
  void deliver(consumer_id who, chunks messages);
  /// Watches the session of a consumer that has joined.
  void add(consumer_id who, const receiver_actor& session);
  /// None: the actor is no consumer's session.
  [[nodiscard]] std::optional<consumer_id> consumer_of(const caf::actor_addr& session) const;

  void send_receipts() override;
  void send_settlements() override;

private:
  void add_receipt(const publisher_actor& session, publish_outcome&& outcome);
  void tell_lapsed(const lapsed_leases& leases) override;
  void end_subscription(consumer_id who, const failure& why) override;
  void left(consumer_id who) override;

  const leader_scope& scope_;
  const std::shared_ptr<partition_load> load_ =
      scope_.node->loads->of(scope_.partition, *scope_.node->figures->memory);
  std::map<consumer_id, receiver_actor> sessions_;
  std::map<caf::actor_addr, consumer_id> consumers_;
  memory_reservation unanswered_{load_->memory}; ///< the batches without a ticket
  std::vector<std::pair<publisher_actor, publish_outcomes>> receipts_;
  std::map<receiver_actor, settle_outcomes> settlements_;
};

} // namespace waybill
