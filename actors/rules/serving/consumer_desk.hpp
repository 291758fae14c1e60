// A leader's desk for consumers: joining, settling, proposals, and deliveries.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/ack_rides.hpp"
#include "actors/rules/serving/desk_context.hpp"
#include "actors/rules/serving/group_desk.hpp"
#include "actors/rules/serving/group_filters.hpp"
#include "actors/rules/serving/length_limits.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>

namespace waybill {

/// What a redelivery policy has decided about a nack.
struct judged_nack {
  std::shared_ptr<const void> lease; ///< the delivery that was judged: see `held_message`
  std::optional<milliseconds> delay; ///< none: as the nack or the group says
  after_failure then = after_failure::again;
};

/// A *borrower* is a consumer without a session: a client over HTTP. It gets its leases from one
/// `lend` and never another message, so its id names those deliveries alone. Any node may speak for
/// it. It ends with its last lease, or with this leader.
class consumer_desk final : public partition_observer {
public:
  struct hosts {
    client_host& clients;
    message_host& messages;
  };
  consumer_desk(const desk_context& context, group_desk& groups, hosts with)
      : context_{context}, groups_{groups}, clients_{with.clients}, messages_{with.messages} {}

  // ---- Calls of consumers
  /// Makes the group if there is none. Answers the group's lease, before the first delivery.
  /// @errors `not_allowed`: this consumer or another one wants the group for itself;
  /// `bad_argument`: the filter is wrong, or not the group's
  void join(const join_request& request, answer_to<milliseconds> answer);
  /// As `join`, and also answers whether it has created the group.
  void subscribe(const join_request& request, answer_to<join_result> answer);
  void leave(consumer_id who, leaving how);
  void set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes);
  /// Delivers one ready message whatever the consumer's credit, and then answers. One call at a
  /// time. @errors `not_leader`: the consumer has not joined; `bad_argument`: another call waits
  void take(consumer_id who, answer_to<taken_message> answer);
  /// Answers once the outcome is committed. @pre the consumer `has_joined`
  void settle(const settle_request& request, settlement_to answer);
  /// Likewise for a nack that a policy has judged. No turn follows: the consumer may be leaving.
  void settle(const settle_request& request, const judged_nack& judged, settlement_to answer);
  [[nodiscard]] bool has_joined(consumer_id who) const { return consumers_.contains(who); }
  /// For a call that comes without a session. None: it is of a borrower of this group, and may be
  /// settled. Else its answer.
  [[nodiscard]] std::optional<settle_outcome> not_borrowed(const std::string& group,
                                                           const settle_request& request) const;

  // ---- Steps of a turn
  void pass_time();
  /// Applies the groups' filters to the next messages, and reads their priorities.
  void examine();
  /// Appends what the delivery rules want committed.
  void propose();
  void deliver();
  /// Proposes the dead letters of what has expired, or exceeds a length limit.
  void enforce_limits();

  [[nodiscard]] length_limits& lengths() noexcept { return lengths_; }

  /// A batch of so many bytes was appended: acks that wait for one are appended too.
  void ride_with_batch(std::uint64_t bytes);

private:
  friend struct planted_mistakes; // defined by the simulation alone

  struct settlement {
    settle_outcome outcome;
    settlement_to answer;
  };

  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void ends(const failure& told) override;

  [[nodiscard]] result<milliseconds> enter(const join_request& request);
  [[nodiscard]] std::optional<failure> objection_to(const join_request& request) const;
  void forget(consumer_id who);
  void lend(const settle_request& request, const settlement_to& answer);
  void hold(const settle_request& request, const settlement_to& answer);
  void end_if_spent(consumer_id who);
  void answer_takes(const std::vector<delivery_order>& orders);
  void end_fruitless_takes();
  void answer_take(consumer_id who, std::optional<message_offset> offset);
  [[nodiscard]] settling settling_of(const settle_request& request);
  void answer_when_committed(std::uint64_t question, settling done, settlement_to answer);
  [[nodiscard]] bool may_wait(const settle_request& request);
  [[nodiscard]] bool fill_letters();
  void read(message_offset offset);
  void applied_group(const group_record& record);

  const desk_context& context_;
  group_desk& groups_;
  client_host& clients_;
  message_host& messages_;
  std::set<consumer_id> consumers_;
  std::set<consumer_id> borrowers_;         ///< are among `consumers_`
  std::set<consumer_id> gatherers_;         ///< have acknowledged several messages in one call
  std::map<std::string, consumer_id> sole_; ///< by group
  std::map<consumer_id, answer_to<taken_message>> takes_;
  std::multimap<proposal_number, settlement> settlements_; ///< wait for their proposal's commit
  std::optional<proposal> filling_;   ///< waits for the messages of its dead letters
  std::size_t proposals_waiting_ = 0; ///< appended and not committed
  std::set<message_offset> reading_;
  ack_rides rides_;
  group_filters filters_{context_, messages_};
  length_limits lengths_{context_, messages_};
};

} // namespace waybill
