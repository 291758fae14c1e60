// Applies the steps of a home.
#include "actors/rules/delivery/home_table.hpp"

namespace waybill {

home_table::home_table(const home_snapshot& from) : reset_{from.reset} {
  for (const auto& each : from.transactions)
    transactions_.emplace(each.id.anchor, each);
  for (const auto& each : from.names)
    names(each.kind).put(each.name, each);
}

home_snapshot home_table::snapshot() const {
  home_snapshot into{.reset = reset_};
  for (const auto& [anchor, each] : transactions_)
    into.transactions.push_back(each);
  for (const auto* const some : {&producers_, &keys_})
    for (const auto& [name, each] : some->rows())
      into.names.push_back(each);
  return into;
}

const home_transaction* home_table::find(const transaction_id& id) const {
  const auto found = transactions_.find(id.anchor);
  return found != transactions_.end() && found->second.id == id ? &found->second : nullptr;
}

void home_table::add_anchor(const entry& e) {
  transactions_[e.first_offset] = {.id = {position_of(e), e.partition, e.first_offset},
                                   .begun = e.stamped};
}

bool home_table::apply(const transaction_step& step, wall_time now) {
  if (step.action == transaction_action::name) {
    store(step.name, now);
    return true;
  }
  if (step.action == transaction_action::reset) {
    reset(step.reset);
    return true;
  }
  if (find(step.id) == nullptr)
    return false;
  auto& row = transactions_.at(step.id.anchor);
  if (row.outcome != transaction_state::undecided)
    return step.action == transaction_action::finish && transactions_.erase(step.id.anchor) > 0;
  if (step.action == transaction_action::begin)
    begin(row, step, now);
  else if (step.action == transaction_action::join)
    row.parts.insert(row.parts.end(), step.parts.begin(), step.parts.end());
  else if (step.action == transaction_action::decide)
    decide(row, step, now);
  else
    return false;
  return true;
}

void home_table::store(registered_name name, wall_time now) {
  name.used = now;
  names(name.kind).put(name.name, name);
  const auto is_unfinished = [this](const registered_name& each) {
    return each.last && find(*each.last) != nullptr;
  };
  producers_.forget(now - producers_kept_for, names_max, is_unfinished);
  keys_.forget(now - keys_kept_for, names_max, is_unfinished);
}

void home_table::begin(home_transaction& row, const transaction_step& step, wall_time now) {
  row.named = step.name.kind;
  row.name = step.name.name;
  row.user = step.user;
  row.producer = step.name.producer;
  row.timeout = step.timeout;
  row.parts = step.parts;
  if (row.named == name_kind::none)
    return;
  auto name = step.name;
  name.last = row.id;
  name.outcome = transaction_state::undecided;
  name.previous = {};
  store(std::move(name), now);
}

void home_table::decide(home_transaction& row, const transaction_step& step, wall_time now) {
  row.outcome = step.commits ? transaction_state::committed : transaction_state::rolled_back;
  row.is_in_doubt = row.is_in_doubt && step.commits;
  if (step.producer.id == row.producer.id) // so the parts learn that the old epoch is over
    row.producer = step.producer;
  const auto* const known =
      row.named == name_kind::none ? nullptr : names(row.named).find(row.name);
  if (known == nullptr || known->last != row.id)
    return;
  auto name = *known;
  name.outcome = row.is_in_doubt ? transaction_state::unknown : row.outcome;
  name.receipts = step.receipts;
  if (step.producer.id != 0) {
    name.previous = step.cause == decision_cause::client ? name.producer : step.name.previous;
    name.producer = step.producer;
  }
  store(std::move(name), now);
}

/// A client that outlives the event could otherwise commit what is left of its transaction.
void home_table::reset(const home_reset& event) {
  reset_ = event;
  producers_ = {};
  for (auto& [anchor, row] : transactions_)
    if (row.outcome == transaction_state::undecided) {
      row.timeout = {};
      row.is_in_doubt = row.is_in_doubt || event.may_lack_decisions;
    }
}

} // namespace waybill
