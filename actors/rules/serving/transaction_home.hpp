// The leader of a home: it begins transactions, decides them, and brings each outcome to all
// parts. Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/delivery/home_table.hpp"
#include "actors/rules/serving/desk_context.hpp"

namespace waybill {

class transaction_home final : public control_observer {
public:
  using reply = answer_to<transaction_response>;

  transaction_home(const desk_context& context, peer_host& peers)
      : context_{context}, peers_{peers} {}

  /// Why no request is taken now; none: it is.
  [[nodiscard]] std::optional<failure> refusal() const;
  [[nodiscard]] const home_table& table() const;

  // ---- These need a leader without a `refusal`

  /// Answers the id once the anchor and its list of partitions are committed.
  /// @errors `limit_reached`, `bad_argument`, `overloaded`, `disk_full`
  void begin(const transaction_request& request, const registered_name& name, const reply& answer);
  /// Answers once the transaction is decided, by this step or an earlier one.
  /// @pre it is in the `table`
  void decide(transaction_step step, const reply& answer);
  /// Against the client's will, so a name also gets a new epoch. @pre as `decide`
  void roll_back(const transaction_id& id, decision_cause cause, const reply& answer);
  void tell_outcome(const transaction_id& id, const reply& answer) const;
  /// Reports a commit only once all listed parts have ended, since the home ends those itself.
  void answer_check_back(const transaction_id& id, const reply& answer) const;
  void append(decision_record record, on_commit then);

  /// Whether some part may not have ended yet.
  [[nodiscard]] bool is_running(const transaction_id& id) const { return running_.contains(id); }
  /// Calls `then` when all parts have ended, when this leader ends, or after `parts_awaited_for`.
  void await_parts(const transaction_id& id, std::function<void()> then);
  static constexpr milliseconds parts_awaited_for{2'000};

  /// Sends the request to each partition at once. Answers their indexes, or else a failure: one
  /// that no retry helps with, if there is any. The partitions of deleted topics are left out.
  void call_parts(const std::vector<listed_part>& parts, const transaction_request& request,
                  const answer_to<std::vector<named_entry>>& answer);
  /// For an answer that appends nothing. A leader that has been replaced may know too little.
  void answer_as_leader(result<transaction_response> outcome, const reply& answer) const;

  /// A step of each turn: timeouts, and the ends that have to be repeated.
  void look();

private:
  friend struct planted_mistakes; // of the simulation

  struct running {
    milliseconds deadline = milliseconds::max(); ///< of its decision
    std::set<partition_id> unsent{};             ///< have to be told the outcome
    std::vector<named_entry> ends{};             ///< of the others
    std::size_t calls = 0;
    milliseconds retry_at{}, retry_delay{};
    std::deque<std::pair<milliseconds, std::function<void()>>> waiters{}; ///< with their deadlines
  };

  void leads() override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void ends(const failure& told) override;

  [[nodiscard]] std::optional<home_reset> due_reset() const;
  [[nodiscard]] std::optional<failure> objection_to(const transaction_request& request) const;
  [[nodiscard]] transaction_response outcome_of(const transaction_id& id) const;
  void track(const home_transaction& row);
  void look_at(const transaction_id& id);
  void send_ends(const transaction_id& id);
  void take_end(const transaction_id& id, partition_id from,
                const result<transaction_response>& answer);
  void finish(const transaction_id& id);

  const desk_context& context_;
  peer_host& peers_;
  bool is_home_ = false, is_resetting_ = false;
  std::map<transaction_id, running> running_;
  std::vector<transaction_step> finished_; ///< for the next entry
  std::size_t beginning_ = 0;
  milliseconds looks_at_{};
};

/// @errors `limit_reached`
[[nodiscard]] std::optional<failure> too_many_partitions(std::size_t count);

} // namespace waybill
