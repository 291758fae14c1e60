// How mistakes change what the rules of transactions get to see, or their state.
#include "actors/rules/delivery/groups_content.hpp"
#include "planted_mistakes.hpp"
#include "transaction_cluster.hpp"

namespace waybill {

transaction_table& planted_mistakes::table_of(served_partition& of) {
  return of.context().groups().content_->transactions;
}

void planted_mistakes::forget_holds(served_partition& of) {
  auto& table = table_of(of).parts();
  table.held_.clear();
  for (auto& [id, part] : table.parts_)
    part.acks.clear();
}

void planted_mistakes::overrule(served_partition& of, const transaction_request& last) {
  auto& home = table_of(of).home();
  if (const auto* const row = home.find(last.id);
      row != nullptr && row->outcome != transaction_state::undecided)
    home.transactions_.at(last.id.anchor).outcome =
        last.commits ? transaction_state::committed : transaction_state::rolled_back;
}

void planted_mistakes::forget_highest(served_partition& of, const transaction_request& opening) {
  auto& table = table_of(of).parts();
  const auto* const known = table.producers_.find(opening.producer.id);
  if (known == nullptr || table.find(opening.id) != nullptr)
    return;
  auto progress = *known;
  progress.highest = {};
  table.producers_.put(opening.producer.id, progress);
}

void planted_mistakes::end_waits(served_partition& of) {
  auto hidden = std::exchange(of.home_.running_, {});
  for (auto& [id, each] : hidden)
    for (const auto& [deadline, then] : std::exchange(each.waiters, {}))
      then();
  of.home_.running_ = std::move(hidden);
}

void planted_mistakes::lower_epoch(served_partition& of, const transaction_id& id) {
  auto& home = table_of(of).home();
  if (const auto* const known = home.producers_.find(home.find(id)->name)) {
    auto name = *known;
    --name.producer.epoch.value;
    home.producers_.put(name.name, name);
  }
}

void planted_mistakes::drop_fenced_positions(served_partition& of, const transaction_id& id) {
  auto& table = table_of(of).parts();
  const auto* const part = table.find(id);
  if (part == nullptr || part->positions.empty())
    return;
  if (const auto held = part->positions.front(); held.number.fence < table.fence_of(held.group)) {
    table.positions_.erase(table.positions_.find(held.group));
    table.parts_.at(id).positions.clear();
  }
}

namespace simulation {

void transaction_leader::tamper_with(transaction_request& request) {
  using enum transaction_mistake;
  using kind = transaction_request::kind;
  if (cluster_.makes(last_decision_wins) && request.what == kind::decide)
    planted_mistakes::overrule(served_, request);
  if (cluster_.makes(no_highest_anchor) && request.what == kind::open_part)
    planted_mistakes::forget_highest(served_, request);
  if (cluster_.makes(fence_at_end) && request.what == kind::end_part)
    planted_mistakes::drop_fenced_positions(served_, request.id);
  if (cluster_.makes(positions_unnumbered))
    request.position.number.counter = 0;
  if (cluster_.makes(commit_names_no_votes) && request.what == kind::decide)
    for (auto& each : request.votes)
      each.index = {};
}

result<transaction_response>
transaction_leader::tampered(transaction_request::kind asked,
                             const result<transaction_response>& told) const {
  using enum transaction_mistake;
  const bool checks_back = asked == transaction_request::kind::outcome;
  if (cluster_.makes(no_check_back) && checks_back)
    return failure{ec::timed_out, {}};
  if (cluster_.makes(silence_rolls_back) && checks_back && !told)
    return transaction_response{.state = transaction_state::rolled_back};
  if (cluster_.makes(unknown_is_deleted) && !told && told.error().code == ec::partition_offline)
    return transaction_response{.is_deleted = true};
  return told;
}

void transaction_leader::applied(const entry& /*e*/, const applied_entry& changes,
                                 const own_entry& /*known*/) {
  demand_invariants(rules().leases());
  const auto* const record = std::get_if<decision_record>(&changes.record);
  if (record == nullptr || !cluster_.makes(transaction_mistake::timeout_keeps_epoch))
    return;
  for (const auto& step : record->steps)
    if (step.cause == decision_cause::timeout)
      planted_mistakes::lower_epoch(served_, step.id);
}

void transaction_leader::turned() {
  demand_invariants(rules().leases());
  if (cluster_.makes(transaction_mistake::no_wait_for_finish))
    planted_mistakes::end_waits(served_);
}

} // namespace simulation

} // namespace waybill
