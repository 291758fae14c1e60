// A key has one undecided transaction at most, and none begins after one has committed.
#include "actors/rules/serving/transaction_keys.hpp"

#include "actors/rules/delivery/request_keys.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Until then a concurrent repeat waits for the first request, instead of replacing it.
constexpr milliseconds key_replaced_after{2'000};

failure left_to_operator(const transaction_id& id) {
  return {ec::in_doubt, "the decision about transaction " + to_string(id) +
                            " may have been lost: an operator has to commit it or roll it back"};
}

bool has_all_votes(const home_transaction& row, const std::vector<named_entry>& votes) {
  std::set<partition_id> voters;
  for (const auto& each : votes)
    voters.insert(each.partition);
  return std::ranges::all_of(
      row.parts, [&voters](const listed_part& each) { return voters.contains(each.partition); });
}

} // namespace

std::optional<failure> transaction_keys::objection_to(const transaction_request& request,
                                                      const registered_name* known) const {
  const failure busy{ec::overloaded, "another request with this key is in progress; try again"};
  if (beginning_.contains(request.name))
    return busy;
  const auto now = context_.lead().stamp();
  if (known == nullptr) {
    const auto& keys = home_.table().keys();
    if (keys.rows().size() + beginning_.size() < home_table::names_max || keys.rows().empty() ||
        keys.oldest_use() + request_keys::kept_min <= now)
      return std::nullopt;
    return failure{ec::overloaded, context_.lead().subject() + " has had " +
                                       std::to_string(home_table::names_max) +
                                       " keys within ten minutes; try again later"};
  }
  const auto &asked = request.request, &last = known->request;
  if (std::tie(asked.number, asked.attempt) < std::tie(last.number, last.attempt))
    return failure{ec::too_old_to_know, "a later request has used this transaction's key"};
  if (asked.number == last.number && asked.digest != last.digest)
    return failure{ec::number_reused,
                   "the key was used for a transaction with other contents: use a new key"};
  if (asked.number == last.number && known->last && known->outcome == transaction_state::unknown)
    return failure{ec::in_doubt, "an operator has committed what was stored of transaction " +
                                     to_string(*known->last) + ", and its inputs have returned"};
  const auto* const row = known->last ? home_.table().find(*known->last) : nullptr;
  if (row == nullptr || row->outcome != transaction_state::undecided)
    return std::nullopt;
  if (row->is_in_doubt)
    return left_to_operator(row->id);
  return asked == last && now < row->begun + key_replaced_after ? std::optional{busy}
                                                                : std::nullopt;
}

void transaction_keys::begin(const transaction_request& request,
                             const transaction_home::reply& answer) {
  if (request.name.empty())
    return home_.begin(request, {}, answer);
  const auto* const known = home_.table().keys().find(request.name);
  if (const auto why = objection_to(request, known))
    return answer(*why);
  const auto last = known != nullptr ? known->last : std::nullopt;
  if (last && known->outcome == transaction_state::committed &&
      known->request.number == request.request.number)
    return answer(
        transaction_response{.id = *last, .state = known->outcome, .receipts = known->receipts});
  beginning_.insert(request.name);
  if (last && known->outcome == transaction_state::undecided)
    return home_.roll_back(*last, decision_cause::replaced,
                           [this, request, answer](const result<transaction_response>& decided) {
                             beginning_.erase(request.name);
                             if (const auto why = decided ? home_.refusal() : decided.error())
                               answer(*why);
                             else
                               begin(request, answer);
                           });
  home_.begin(request, {.kind = name_kind::key, .name = request.name, .request = request.request},
              [this, key = request.name, answer](const result<transaction_response>& begun) {
                beginning_.erase(key);
                answer(begun);
              });
}

bool transaction_keys::is_replaced(const transaction_request& request) const {
  const auto* const known = home_.table().keys().find(request.name);
  return beginning_.contains(request.name) || (known != nullptr && known->last != request.id);
}

void transaction_keys::decide(const transaction_request& request,
                              const transaction_home::reply& answer) {
  const transaction_home::reply decided = [this, request,
                                           answer](result<transaction_response> outcome) {
    if (outcome)
      outcome->is_replaced = is_replaced(request);
    if (outcome && request.awaits_parts)
      home_.await_parts(request.id, [outcome, answer] { answer(outcome); });
    else
      answer(outcome);
  };
  const auto* const row = home_.table().find(request.id);
  if (row != nullptr && request.commits && row->is_in_doubt)
    return answer(left_to_operator(row->id));
  if (row == nullptr || row->outcome != transaction_state::undecided)
    return home_.tell_outcome(request.id, decided);
  transaction_step step{.id = request.id,
                        .commits = request.commits && has_all_votes(*row, request.votes)};
  if (step.commits) {
    step.after = request.votes;
    step.receipts = request.receipts;
  }
  home_.decide(std::move(step), decided);
}

} // namespace waybill
