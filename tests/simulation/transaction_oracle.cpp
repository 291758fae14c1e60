// The outcome of each prepared message, and the checks against it.
#include "transaction_oracle.hpp"

#include "scene.hpp"

namespace waybill::simulation {

// ---- The log ------------------------------------------------------------------------------------

void transaction_oracle::read(const entry& e, const std::vector<message_view>& prepared) {
  auto offset = e.first_offset;
  for (const auto& each : prepared) {
    transactions_.emplace(offset, transaction{std::string{each.body}, position_of(e)});
    offset = after(offset);
  }
  counts_.undecided += prepared.size();
  seen_.saw("message prepared", prepared.size());
}

void transaction_oracle::read(const entry& e, const decision_record& record) {
  for (const auto what : {choice::commit, choice::rollback})
    for (const auto& range : what == choice::commit ? record.committed : record.rolled_back)
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        decide(e, offset, what);
}

void transaction_oracle::decide(const entry& e, message_offset offset, choice what) {
  const auto found = transactions_.find(offset);
  demand(found != transactions_.end(), "a decision names a message that was not prepared");
  auto& t = found->second;
  demand(asked_.contains({t.id, what}), "a decision is in the log that nobody asked for");
  const auto wanted = what == choice::commit ? outcome::committed : outcome::rolled_back;
  if (t.ended != outcome::undecided) {
    demand(t.ended == wanted || t.ended_at < e.index, "one entry decides a message both ways");
    return seen_.saw("decision in the log that comes too late");
  }
  t.ended = wanted;
  t.ended_at = e.index;
  --counts_.undecided;
  ++(what == choice::commit ? counts_.committed : counts_.rolled_back);
  if (what == choice::rollback)
    rolled_back_.add(just(offset));
  seen_.saw(what == choice::commit ? "transaction committed" : "transaction rolled back");
  seen_.saw("transaction decided under a later leader", e.written != t.entry.written);
}

void transaction_oracle::read(const entry& e, const retention_record& record) {
  for (auto& [offset, t] : transactions_) {
    if (offset >= record.dropped_below)
      break;
    if (t.ended != outcome::undecided)
      continue;
    t.ended = outcome::expired;
    t.ended_at = e.index;
    --counts_.undecided;
    ++counts_.expired;
    seen_.saw("undecided message dropped by retention");
  }
}

void transaction_oracle::forget_log() {
  transactions_.clear();
  rolled_back_ = {};
  counts_ = {};
  counts_after_.clear();
}

// ---- Clients ------------------------------------------------------------------------------------

const transaction_oracle::transaction*
transaction_oracle::find(const prepared_receipt& receipt) const {
  const auto found = transactions_.find(receipt.offset);
  return found != transactions_.end() && found->second.entry == receipt.entry ? &found->second
                                                                              : nullptr;
}

/// An outcome never changes here, so an answer that agrees with it is never contradicted.
void transaction_oracle::answered(const prepared_receipt& receipt, choice asked, ec answer) const {
  const auto* const t = find(receipt);
  if (!t) {
    seen_.saw("decision with a receipt of another log");
    return demand(answer != ec::none && answer != ec::already_decided,
                  "a receipt of another log is taken for a transaction");
  }
  if (answer != ec::none && answer != ec::already_decided && answer != ec::too_old_to_know)
    return;
  demand(t->ended != outcome::undecided, "a decision is answered before it is committed");
  demand(answer != ec::too_old_to_know, "the outcome of a recent transaction is forgotten");
  const bool has_won = (t->ended == outcome::committed) == (asked == choice::commit);
  demand(has_won == (answer == ec::none), "an answer contradicts the first decision");
  seen_.saw("opposed decision refused", !has_won);
}

void transaction_oracle::listed(const prepared_receipt& receipt, log_index applied) const {
  const auto* const t = find(receipt);
  demand(t && t->id == receipt.id, "a transaction is listed with another receipt or id");
  demand(t->ended_at > applied, "a decided transaction is listed as undecided");
}

// ---- Replicas -----------------------------------------------------------------------------------

void transaction_oracle::check_released(message_offset offset, log_index applied) const {
  const auto found = transactions_.find(offset);
  if (found == transactions_.end())
    return;
  const auto& t = found->second;
  demand(t.ended_at <= applied, "an undecided message is delivered or buried");
  demand(t.ended == outcome::committed, "a rolled-back message is delivered or buried");
  seen_.saw("committed message delivered or buried");
}

void transaction_oracle::check_counts(const transaction_table& table, log_index applied) const {
  const auto& own = table.counts();
  const counts found{table.undecided().size(), own.committed.count, own.rolled_back.count,
                     own.expired.count};
  demand(own.prepared.count ==
             found.undecided + found.committed + found.rolled_back + found.expired,
         "the books of the transactions do not balance");
  demand(found == counts_after_.at(applied.value - 1),
         "a replica counts other outcomes than the first decisions");
}

void transaction_oracle::check_states(const transaction_table& table) const {
  for (const auto& [offset, t] : transactions_) {
    const auto state = table.state_of(offset);
    const auto expected = t.ended == outcome::undecided   ? transaction_state::undecided
                          : t.ended == outcome::committed ? transaction_state::committed
                                                          : transaction_state::rolled_back;
    demand(state == expected, "a transaction has another state than its first decision");
  }
}

} // namespace waybill::simulation
