// A home's handler for the transactions that a frontend runs in one go. A key lets a repeated
// request find the outcome of its earlier attempts. Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/serving/transaction_home.hpp"

namespace waybill {

/// Both calls are as `transaction_request` says. @pre the home has no `refusal`
class transaction_keys {
public:
  transaction_keys(const desk_context& context, transaction_home& home)
      : context_{context}, home_{home} {}

  void begin(const transaction_request& request, const transaction_home::reply& answer);
  void decide(const transaction_request& request, const transaction_home::reply& answer);

private:
  [[nodiscard]] std::optional<failure> objection_to(const transaction_request& request,
                                                    const registered_name* known) const;
  [[nodiscard]] bool is_replaced(const transaction_request& request) const;

  const desk_context& context_;
  transaction_home& home_;
  std::set<std::string> beginning_; ///< keys with an entry that is not applied
};

} // namespace waybill
