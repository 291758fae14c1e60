// A leader's handler for its partition's parts of transactions. Only a transaction's home ends a
// part. Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/delivery/part_table.hpp"
#include "actors/rules/serving/offset_handler.hpp"

namespace waybill {

class part_handler final : public control_observer {
public:
  static constexpr milliseconds check_back_interval{5'000};

  part_handler(const desk_context& context, offset_handler& offsets, peer_host& peers)
      : context_{context}, offsets_{offsets}, peers_{peers} {}

  /// Works on a full disk. @pre the request is for a part, and the leader leads
  void handle(const transaction_request& request, const answer_to<transaction_response>& answer);
  /// Why a Kafka producer's transactional batch is refused; none: it has an open part.
  [[nodiscard]] std::optional<failure> objection_to(const transaction_producer& producer) const;

  /// Whether the home no longer knows the transaction, so that an operator has to decide.
  [[nodiscard]] bool is_orphan(const transaction_id& id) const { return orphans_.contains(id); }
  /// @pre `is_orphan`
  void end_orphan(const transaction_id& id, transaction_state outcome);

  /// A step of each turn: asks the homes about parts that have lasted, so that none can hang.
  void check_back();

private:
  friend struct planted_mistakes; // of the simulation
  using reply = answer_to<transaction_response>;

  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;

  void open(const transaction_request& request, const reply& answer);
  void hold_position(const transaction_request& request, const reply& answer);
  void seal(const transaction_id& id, const reply& answer);
  void end(transaction_step step, const reply& answer);
  void append_holds(const transaction_part& part, const transaction_step& ending);
  /// Answers by whether the step has taken effect.
  void append(const transaction_step& step, const reply& answer);
  void ask_home(const transaction_id& id);
  void take_outcome(const transaction_id& id, const transaction_response& told);
  [[nodiscard]] failure not_open() const;
  [[nodiscard]] const part_table& table() const;

  const desk_context& context_;
  offset_handler& offsets_;
  peer_host& peers_;
  std::set<transaction_id> sealing_, ending_; ///< appended, and not applied
  std::set<transaction_id> lasting_;          ///< were there at the last check-back
  std::set<transaction_id> asking_, orphans_;
  std::optional<milliseconds> checks_at_;
};

} // namespace waybill
