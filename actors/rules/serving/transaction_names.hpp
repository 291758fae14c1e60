// A home's handler for the transactional ids of Kafka's producers. It serves one request of a name
// at a time. Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/serving/connection_order.hpp"
#include "actors/rules/serving/transaction_home.hpp"

namespace waybill {

class transaction_names final : public control_observer {
public:
  using reply = transaction_home::reply;

  transaction_names(const desk_context& context, transaction_home& home)
      : context_{context}, home_{home} {}

  /// `open_name`, `join`, `end` or `describe`, as `transaction_request` says.
  void handle(const transaction_request& request, const reply& answer);

private:
  friend struct planted_mistakes; // of the simulation

  void leads() override { connections_.begin_term(context_.time().steady); }

  /// The name is this request's until it is answered.
  void serve(const transaction_request& request, const reply& answer);
  [[nodiscard]] std::optional<failure> objection_to(const transaction_request& request,
                                                    const registered_name* known);
  /// Serves the request again once the name's last transaction is finished.
  /// @returns false: it is finished already
  bool awaits_finish(const transaction_request& request, const registered_name& known,
                     const reply& answer);
  void open(const transaction_request& request, const registered_name* known, const reply& answer);
  void store(const registered_name& name, const reply& answer);
  void join(const transaction_request& request, const registered_name& known, const reply& answer);
  void open_parts(const transaction_request& request, const transaction_id& id,
                  const reply& answer);
  void end(const transaction_request& request, const registered_name& known, const reply& answer);
  void decide(const transaction_request& request, const transaction_id& id,
              const result<std::vector<named_entry>>& seals, const reply& answer);
  [[nodiscard]] result<transaction_response>
  answer_to_end(const transaction_request& request) const;
  [[nodiscard]] transaction_response describe(const transaction_request& request) const;
  /// A removed user's names go to whoever opens them next.
  [[nodiscard]] bool has_owner(const registered_name& name) const;
  [[nodiscard]] bool may_use_name(const transaction_request& request,
                                  const registered_name& name) const;
  /// Null: the name has none.
  [[nodiscard]] const home_transaction* undecided_of(const registered_name& name) const;

  const desk_context& context_;
  transaction_home& home_;
  connection_order connections_;
  /// The names that are being served, with the requests that wait for them.
  std::map<std::string, std::vector<std::function<void()>>> busy_;
};

} // namespace waybill
