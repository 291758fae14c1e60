// A leader's handler for decisions about prepared messages, and for lists of undecided ones.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/serving/part_handler.hpp"
#include "actors/rules/serving/transaction_home.hpp"

#include <optional>
#include <vector>

namespace waybill {

class transaction_handler final : public control_observer {
public:
  transaction_handler(const desk_context& context, transaction_home& home, part_handler& parts)
      : context_{context}, home_{home}, parts_{parts} {}

  /// Answers from the committed state alone: at once if all messages are decided, and otherwise
  /// once an entry with the decisions is committed. Works on a full disk, like an ack.
  /// A single decision is refused with `already_decided`, `not_allowed` (another user's, or one
  /// that its home decides), `not_found` (the receipt is not of this log) or `too_old_to_know`.
  /// @errors `limit_reached` (`decisions_per_request_max`), `overloaded`; as `closed`
  void decide(const decide_request& request, answer_to<decide_result> answer);
  void list(const undecided_request& request, const answer_to<undecided_list>& answer) const;

  /// A step of each turn: appends the decisions that have gathered.
  void propose();

private:
  struct accepted_decision {
    std::uint32_t index = 0;
    message_offset offset;
    bool commits = false;
  };
  struct call {
    std::vector<accepted_decision> accepted{};
    decide_result result{};
    answer_to<decide_result> answer{};
  };

  void ends(const failure& told) override;

  /// @returns whether the answer must wait for a commit
  bool check_receipts(const decide_request& request, call& into) const;
  [[nodiscard]] bool fits_epochs(const transaction_decision& decision) const;
  [[nodiscard]] failure foreign_receipt(message_offset offset) const;
  /// For an anchor, or a message of a part. @pre the message is undecided
  [[nodiscard]] std::optional<failure> objection_to_operator(const transaction_decision& decision,
                                                             const std::string& user) const;
  /// @returns false: the message is neither an anchor nor in a part
  bool decide_as_operator(const accepted_decision& decision);
  void gather(call waiting);
  /// @param effect of the entry that the call has waited for
  void finish(call& done, const decision_record& effect) const;
  [[nodiscard]] std::optional<failure> objection_to(const accepted_decision& decision) const;
  /// Fills in what is known of a transaction across partitions.
  void add_whole(listed_transaction& row) const;
  [[nodiscard]] std::string id_of(message_offset offset) const;
  [[nodiscard]] const transaction_table& table() const { return context_.groups().transactions(); }

  const desk_context& context_;
  transaction_home& home_;
  part_handler& parts_;
  std::vector<call> gathered_;     ///< for the next entry
  offset_set commits_, rollbacks_; ///< of `gathered_`; disjoint
  std::size_t entries_waiting_ = 0;
};

} // namespace waybill
