// Runs the transactions that protocols have gathered: it begins one, writes and holds its parts,
// and asks for the decision. One for each loop, and on it. Source: docs/internals/transactions.md.
#pragma once

#include "net/frontend/home_client.hpp"
#include "net/frontend/transaction_plan.hpp"

namespace waybill::frontend {

class transaction_runner {
public:
  explicit transaction_runner(loop& on) : loop_{on}, homes_{on} {}

  /// Checks no grants: that is `client_context::transact`. The transaction runs to its end even if
  /// its client leaves, so that no part has to wait for the timeout.
  /// @param then is called later, unless the loop stops first
  void run(transaction_plan plan, callback<transaction_report> then);
  [[nodiscard]] home_client& homes() { return homes_; }
  /// Closes the sessions that have been idle.
  void tick();

private:
  class writer;
  class operation;
  /// The topic, and the plan's producer, user and sender.
  using writer_key = std::tuple<std::string, topic_id, std::string, std::string, std::string>;

  [[nodiscard]] std::shared_ptr<writer> writer_for(const transaction_plan& plan,
                                                   const transaction_output& output);
  task<> run_and_report(transaction_plan plan, callback<transaction_report> then);

  loop& loop_;
  home_client homes_;
  std::map<writer_key, std::shared_ptr<writer>> writers_;
};

} // namespace waybill::frontend
