// A leader's desk for redelivery policies: an extension decides what becomes of a message that its
// consumer could not process. The decision goes into the record that is committed.
#pragma once

#include "actors/partition/leading/client_lines.hpp"
#include "actors/rules/serving/served_partition.hpp"

#include <map>
#include <memory>

namespace waybill {

class policy_desk final : public control_observer {
public:
  policy_desk(const leader_scope& scope, served_partition& served, client_lines& clients)
      : scope_{scope}, served_{served}, clients_{clients} {}

  /// @returns whether a policy is asked about this call: then this desk settles it
  [[nodiscard]] bool takes(const settle_request& request, const settlement_to& answer);
  /// Settles a consumer's nacks without their policies' answers, before the consumer leaves.
  void settle_unjudged(consumer_id who);

private:
  struct question {
    settle_request nack;
    std::shared_ptr<const void> lease; ///< the delivery that the nack speaks of
    settlement_to answer;
  };

  void ends(const failure& told) override;
  void answered(std::uint64_t number, const redelivery& answer);
  void settle(const question& asked, const redelivery& answer);

  const leader_scope& scope_;
  served_partition& served_;
  client_lines& clients_;
  std::map<std::uint64_t, question> questions_; ///< by number
  std::uint64_t next_number_ = 1;
};

} // namespace waybill
