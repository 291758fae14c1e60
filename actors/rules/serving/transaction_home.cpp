// Anchors, decisions, timeouts and finishing.
#include "actors/rules/serving/transaction_home.hpp"

#include "actors/rules/books/receipts.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/backoff.hpp"
#include "storage/model/transaction_entries.hpp"

namespace waybill {

namespace {

constexpr milliseconds home_look_interval{100};
constexpr backoff end_retries{milliseconds{50}, milliseconds{2'000}};

/// A message that says what `waybill transaction list` and `browse` should show.
shared_bytes anchor_body(const transaction_request& request, const registered_name& name) {
  transaction_name shown{request.protocol, name.name};
  if (name.kind != name_kind::producer || objection_to(shown))
    shown.id = "-";
  const auto batch = batch_of_prepared({message_view{{}, {}, request.protocol}}, {shown});
  return encode_publish_body({std::string{anchor_producer}, {}, {}, {}, batch, {}, request.user});
}

} // namespace

std::optional<failure> too_many_partitions(std::size_t count) {
  if (count <= transaction_partitions_max)
    return std::nullopt;
  return not_applied({ec::limit_reached, "the transaction has " + std::to_string(count) +
                                             " partitions: split it into ones of at most " +
                                             std::to_string(transaction_partitions_max)});
}

const home_table& transaction_home::table() const {
  return context_.groups().transactions().home();
}

// ---- Taking over --------------------------------------------------------------------------------

void transaction_home::leads() {
  is_home_ = table().is_home() || context_.lead().terms().topic == transactions_topic;
  for (const auto& [anchor, row] : table().all())
    track(row);
}

/// In a cluster, a restore shows as the adoption that follows it. Only a restore to a cut proves
/// that no part has followed a decision which the home lacks.
std::optional<home_reset> transaction_home::due_reset() const {
  const auto& terms = context_.lead().terms();
  const auto& last = table().last_reset();
  // A single node has no other sign of a restore, so it relies on no order between two clocks.
  const bool is_own_mark = !terms.is_clustered && terms.restored.at != wall_time{};
  const bool is_restored = is_own_mark ? terms.restored.at != last.at : terms.restored.at > last.at;
  if (table().is_home() && terms.record.forced <= last.forced &&
      (terms.is_clustered || !is_restored))
    return std::nullopt;
  return home_reset{terms.record.forced,
                    is_own_mark ? terms.restored.at
                                : std::max(context_.lead().stamp(), terms.restored.at),
                    !is_restored || !terms.restored.is_at_cut};
}

std::optional<failure> transaction_home::refusal() const {
  const auto& lead = context_.lead();
  if (auto why = lead.refusal())
    return why;
  if (!is_home_)
    return failure{ec::bad_argument, lead.subject() + " does not decide transactions"};
  if (is_resetting_ || due_reset())
    return failure{ec::partition_offline, lead.subject() + " is starting; try again"};
  return std::nullopt;
}

/// Each leader grants the whole timeout anew, because it cannot trust another's clock.
void transaction_home::track(const home_transaction& row) {
  auto& own = running_[row.id];
  const bool is_decided = row.outcome != transaction_state::undecided;
  own.deadline =
      is_decided || row.is_in_doubt ? milliseconds::max() : context_.time().steady + row.timeout;
  if (is_decided)
    for (const auto& each : row.parts)
      own.unsent.insert(each.partition);
}

void transaction_home::applied(const entry& e, const applied_entry& changes,
                               const own_entry& /*known*/) {
  if (!is_home_ || e.kind != entry_kind::decision)
    return;
  for (const auto& step : std::get<decision_record>(changes.record).steps) {
    if (step.action == transaction_action::begin || step.action == transaction_action::decide)
      track(*table().find(step.id));
    if (step.action == transaction_action::decide)
      send_ends(step.id);
    if (step.action == transaction_action::reset)
      for (const auto& [anchor, row] : table().all())
        if (row.outcome == transaction_state::undecided)
          track(row);
  }
}

void transaction_home::ends(const failure& /*told*/) {
  for (const auto& [id, each] : std::exchange(running_, {}))
    for (const auto& [deadline, then] : each.waiters)
      then();
}

// ---- Beginning and deciding ---------------------------------------------------------------------

void transaction_home::append(decision_record record, on_commit then) {
  for (auto& step : std::exchange(finished_, {}))
    record.steps.push_back(std::move(step));
  context_.append(entry_kind::decision, record, std::move(then));
}

std::optional<failure> transaction_home::objection_to(const transaction_request& request) const {
  if (auto why = too_many_partitions(request.parts.size()))
    return why;
  // A transaction of acks alone makes room, and a full disk refuses the outputs of any other.
  if (auto why = context_.no_room(); why && why->code != ec::disk_full)
    return why;
  if (running_.size() + beginning_ < context_.bounds().delivery.undecided_max)
    return std::nullopt;
  return failure{ec::overloaded,
                 context_.lead().subject() +
                     " has as many unfinished transactions as delivery.undecided-max allows: "
                     "check that all partitions have leaders, and try again"};
}

void transaction_home::begin(const transaction_request& request, const registered_name& name,
                             const reply& answer) {
  if (const auto why = objection_to(request))
    return answer(*why);
  auto& lead = context_.lead();
  ++beginning_;
  lead.append_together([&] {
    const auto anchor = lead.log().next_offset();
    lead.append(entry_kind::prepared, 1, anchor_body(request, name));
    const transaction_step step{.action = transaction_action::begin,
                                .id = {lead.log().last(), lead.terms().partition, anchor},
                                .user = request.user,
                                .parts = request.parts,
                                .timeout = request.timeout,
                                .name = name};
    append({.steps = {step}}, [this, id = step.id, answer](const result<applied_entry>& outcome) {
      --beginning_;
      answer(outcome ? result<transaction_response>{outcome_of(id)} : outcome.error());
    });
  });
}

void transaction_home::decide(transaction_step step, const reply& answer) {
  step.action = transaction_action::decide;
  decision_record record{.steps = {step}};
  (step.commits ? record.committed : record.rolled_back).push_back(just(step.id.anchor));
  append(std::move(record), [this, id = step.id, answer](const result<applied_entry>& outcome) {
    answer(outcome ? result<transaction_response>{outcome_of(id)} : outcome.error());
  });
}

void transaction_home::roll_back(const transaction_id& id, decision_cause cause,
                                 const reply& answer) {
  transaction_step step{.id = id, .producer = table().find(id)->producer, .cause = cause};
  if (cause == decision_cause::timeout && step.producer.id != 0 && context_.has_version_0_4())
    step.name = {.kind = name_kind::producer, .previous = step.producer}; // no other has taken over
  step.producer.epoch.value += step.producer.id != 0 ? 1 : 0;
  decide(std::move(step), answer);
}

/// After a restore or a forced leader, another anchor may have the same offset.
transaction_response transaction_home::outcome_of(const transaction_id& id) const {
  const auto& state = context_.lead().state();
  transaction_response found{.id = id, .index = state.at().index};
  if (const auto* const row = table().find(id)) {
    found.state = row->outcome;
  } else if (const auto* const writer = writer_of(state.epochs(), id.entry.index);
             writer != nullptr && writer->written == id.entry.written &&
             id.entry.index <= state.at().index) {
    const auto stored = context_.lead().rollbacks().state_of(id.anchor);
    found.state = stored ? *stored : transaction_state::undecided; // the part asks again
  }
  return found;
}

void transaction_home::tell_outcome(const transaction_id& id, const reply& answer) const {
  auto found = outcome_of(id);
  if (found.state == transaction_state::unknown)
    answer_as_leader(std::move(found), answer);
  else
    answer(found);
}

void transaction_home::answer_check_back(const transaction_id& id, const reply& answer) const {
  if (const auto* const row = table().find(id);
      row != nullptr && row->outcome == transaction_state::committed)
    return answer(transaction_response{.id = id, .state = transaction_state::undecided});
  tell_outcome(id, answer);
}

void transaction_home::answer_as_leader(result<transaction_response> outcome,
                                        const reply& answer) const {
  context_.confirm_leadership([outcome = std::move(outcome), answer](const result<void>& leads) {
    answer(leads ? outcome : leads.error());
  });
}

void transaction_home::call_parts(const std::vector<listed_part>& parts,
                                  const transaction_request& request,
                                  const answer_to<std::vector<named_entry>>& answer) {
  struct gathered {
    std::size_t missing;
    result<std::vector<named_entry>> outcome{std::vector<named_entry>{}};
  };
  const auto all = std::make_shared<gathered>(gathered{parts.size()});
  if (parts.empty())
    return answer(all->outcome);
  for (const auto& part : parts)
    peers_.call(part.partition, request,
                context_.lead().time().on_answer(
                    [all, part, answer](const result<transaction_response>& told) {
                      if (!told && (all->outcome || !retry_can_help(told.error().code)))
                        all->outcome = told.error();
                      else if (told && all->outcome && !told->is_deleted)
                        all->outcome->push_back({part.partition, told->index});
                      if (--all->missing == 0)
                        answer(all->outcome);
                    }));
}

// ---- Finishing ----------------------------------------------------------------------------------

void transaction_home::send_ends(const transaction_id& id) {
  const auto& row = *table().find(id);
  auto& own = running_.at(id);
  if (own.unsent.empty() && own.calls == 0)
    return finish(id);
  using kind = transaction_request::kind;
  const transaction_request request{.what = row.is_in_doubt ? kind::force_part : kind::end_part,
                                    .id = id,
                                    .commits = row.outcome == transaction_state::committed,
                                    .votes = {{id.home, context_.lead().state().at().index}},
                                    .producer = row.producer};
  own.calls += own.unsent.size();
  for (const auto& each : std::exchange(own.unsent, {}))
    peers_.call(each, request,
                context_.lead().time().on_answer(
                    [this, id, each](const result<transaction_response>& told) {
                      take_end(id, each, told);
                    }));
}

void transaction_home::take_end(const transaction_id& id, partition_id from,
                                const result<transaction_response>& answer) {
  const auto found = running_.find(id);
  if (found == running_.end())
    return;
  auto& own = found->second;
  --own.calls;
  if (!answer) {
    if (own.unsent.empty())
      own.retry_delay = end_retries.after(own.retry_delay);
    own.retry_at = context_.time().steady + own.retry_delay;
    own.unsent.insert(from);
  } else {
    own.ends.push_back({from, answer->index});
  }
  if (own.unsent.empty() && own.calls == 0)
    finish(id);
}

void transaction_home::finish(const transaction_id& id) {
  const auto own = running_.extract(id);
  finished_.push_back({.action = transaction_action::finish, .id = id, .after = own.mapped().ends});
  for (const auto& [deadline, then] : own.mapped().waiters)
    then();
}

void transaction_home::await_parts(const transaction_id& id, std::function<void()> then) {
  const auto found = running_.find(id);
  if (found == running_.end())
    return then();
  found->second.waiters.emplace_back(context_.time().steady + parts_awaited_for, std::move(then));
}

// ---- Time ---------------------------------------------------------------------------------------

void transaction_home::look() {
  auto& lead = context_.lead();
  if (!is_home_ || is_resetting_ || !lead.is_leading())
    return;
  const auto now = context_.time().steady;
  if (const auto reset = due_reset()) {
    is_resetting_ = true;
    return append({.steps = {{.action = transaction_action::reset, .reset = *reset}}},
                  [this](const result<applied_entry>&) { is_resetting_ = false; });
  }
  if (running_.empty() && finished_.empty())
    return;
  if (looks_at_ <= now) {
    looks_at_ = now + home_look_interval;
    for (auto at = running_.begin(); at != running_.end();) {
      const auto id = at->first;
      look_at(id);
      at = running_.upper_bound(id);
    }
    if (!finished_.empty())
      append({}, {});
  }
  lead.wake_at(looks_at_);
}

void transaction_home::look_at(const transaction_id& id) {
  const auto now = context_.time().steady;
  auto& own = running_.at(id);
  while (!own.waiters.empty() && own.waiters.front().first <= now) {
    const auto then = std::move(own.waiters.front().second);
    own.waiters.pop_front();
    then();
  }
  if (own.deadline <= now) {
    own.deadline = milliseconds::max();
    roll_back(id, decision_cause::timeout, [](const result<transaction_response>&) {});
  } else if (table().find(id)->outcome != transaction_state::undecided && own.retry_at <= now) {
    send_ends(id);
  }
}

} // namespace waybill
