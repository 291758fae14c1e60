// From a request about a part to its entries. Answers come from the applied state.
#include "actors/rules/serving/part_handler.hpp"

#include "actors/rules/delivery/transaction_table.hpp"

namespace waybill {

const part_table& part_handler::table() const { return context_.groups().transactions().parts(); }

failure part_handler::not_open() const {
  return not_applied({ec::already_decided, "the transaction is not open in " +
                                               context_.lead().subject() +
                                               ": abort it, and begin a new one"});
}

void part_handler::handle(const transaction_request& request, const reply& answer) {
  using kind = transaction_request::kind;
  if (request.what == kind::open_part)
    open(request, answer);
  else if (request.what == kind::hold_position)
    hold_position(request, answer);
  else if (request.what == kind::seal_part)
    seal(request.id, answer);
  else
    end({.id = request.id,
         .producer = request.producer,
         .commits = request.commits,
         .cause =
             request.what == kind::force_part ? decision_cause::manual : decision_cause::client,
         .after = request.votes},
        answer);
}

void part_handler::append(const transaction_step& step, const reply& answer) {
  context_.append(entry_kind::decision, decision_record{.steps = {step}},
                  [this, id = step.id, answer](const result<applied_entry>& outcome) {
                    if (!outcome)
                      answer(outcome.error());
                    else if (has_applied_step(*outcome))
                      answer(transaction_response{.id = id, .index = table().find(id)->sealed});
                    else
                      answer(not_open());
                  });
}

void part_handler::open(const transaction_request& request, const reply& answer) {
  const auto& id = request.id;
  if (table().find(id) != nullptr)
    return answer(transaction_response{id});
  if (const auto why = context_.closed())
    return answer(*why);
  append({.action = transaction_action::open,
          .id = id,
          .producer = request.producer,
          .user = request.user,
          .after = {{id.home, id.entry.index}}},
         answer);
}

std::optional<failure> part_handler::objection_to(const transaction_producer& producer) const {
  if (const auto* const part = table().open_part_of(producer);
      part != nullptr && !sealing_.contains(part->id) && !ending_.contains(part->id))
    return std::nullopt;
  if (!table().is_fenced(producer))
    return not_open();
  return failure{ec::fenced, "the transaction of producer " + std::to_string(producer.id) +
                                 " has timed out, or another producer has taken its "
                                 "transactional id: create a new producer"};
}

void part_handler::hold_position(const transaction_request& request, const reply& answer) {
  if (const auto same = offsets_.check_log(request.log); !same)
    return answer(same.error());
  const transaction_step step{
      .action = transaction_action::hold_position, .id = request.id, .position = request.position};
  const reply held = [this, id = request.id, group = request.position.group,
                      answer](const result<transaction_response>& done) {
    // A change of the group's kind that has not seen this hold drops it.
    if (done && offsets_.is_changing(group))
      return answer(failure{ec::overloaded, "group \"" + group + "\" is being changed; try again"});
    const auto* const part = table().find(id);
    if (done || done.error().code != ec::already_decided || part == nullptr ||
        part->sealed != log_index{})
      return answer(done);
    answer(failure{ec::fenced, "a later member or commit of the group has reached " +
                                   context_.lead().subject() + " first; try again"});
  };
  offsets_.prepare_hold(step.position, [this, step, held](const result<void>& ready) {
    if (ready)
      append(step, held);
    else
      held(ready.error());
  });
}

/// A forced leader may lack some of the part's batches. A deleted topic or group does not stop the
/// rest of the transaction, and a topic in the trash gets the outcome in case it is restored.
void part_handler::seal(const transaction_id& id, const reply& answer) {
  const auto* const part = table().find(id);
  if (part != nullptr && part->sealed != log_index{})
    return answer(transaction_response{.id = id, .index = part->sealed});
  if (const auto why = context_.closed(); why && part == nullptr)
    return why->code == ec::unknown_topic ? answer(transaction_response{.is_deleted = true})
                                          : answer(*why);
  if (part != nullptr && part->opened_in < context_.lead().terms().record.forced)
    return answer(not_open());
  sealing_.insert(id);
  append({.action = transaction_action::seal, .id = id, .commits = context_.has_version_0_4()},
         [this, id, answer](const result<transaction_response>& sealed) {
           sealing_.erase(id);
           answer(sealed);
         });
}

// ---- The end ------------------------------------------------------------------------------------

/// It is appended even without a part: a leader that has been replaced may not know the part.
void part_handler::end(transaction_step step, const reply& answer) {
  step.action = transaction_action::end;
  const auto* const part = ending_.insert(step.id).second ? table().find(step.id) : nullptr;
  decision_record record{.steps = {step}};
  context_.lead().append_together([&] {
    if (part != nullptr) {
      for (const auto& each : part->ranges)
        (step.commits ? record.committed : record.rolled_back).push_back(each.messages);
      // An operator cannot know that every output is stored, so the inputs have to return.
      if (step.commits && step.cause != decision_cause::manual)
        append_holds(*part, step);
    }
    context_.append(entry_kind::decision, record,
                    [this, id = step.id, answer](const result<applied_entry>& outcome) {
                      ending_.erase(id);
                      const transaction_response ended{.id = id,
                                                       .index = context_.lead().state().at().index};
                      answer(outcome ? result<transaction_response>{ended} : outcome.error());
                    });
  });
}

/// They become ordinary acks and commits. If a failover keeps these and loses the end, the next
/// leader appends them again, and no seek can have come between.
void part_handler::append_holds(const transaction_part& part, const transaction_step& ending) {
  if (part.acks.empty() && part.positions.empty())
    return;
  auto outcome = ending;
  outcome.action = transaction_action::outcome;
  context_.append(entry_kind::decision, decision_record{.steps = {outcome}});
  delivery_record acks;
  for (const auto& each : part.acks)
    acks.groups.push_back({each.group, each.messages, {}, {}, {}});
  if (!acks.groups.empty())
    context_.append(entry_kind::delivery, acks);
  for (const auto& each : part.positions)
    offsets_.commit_held(each, part.user);
}

void part_handler::end_orphan(const transaction_id& id, transaction_state outcome) {
  end({.id = id,
       .commits = outcome == transaction_state::committed,
       .cause = decision_cause::manual},
      [](const result<transaction_response>&) {});
}

void part_handler::applied(const entry& e, const applied_entry& changes,
                           const own_entry& /*known*/) {
  if (e.kind != entry_kind::decision)
    return;
  for (const auto& step : std::get<decision_record>(changes.record).steps)
    if (step.action == transaction_action::end && orphans_.erase(step.id) > 0)
      context_.tell(&partition_observer::orphans_changed, orphans_.size());
}

// ---- Check-back ---------------------------------------------------------------------------------

void part_handler::check_back() {
  if (table().all().empty() || !context_.lead().is_leading())
    return;
  const auto now = context_.time().steady;
  if (!checks_at_ || *checks_at_ <= now) {
    checks_at_ = now + check_back_interval;
    const auto earlier = std::exchange(lasting_, {});
    for (const auto& [id, part] : table().all())
      lasting_.insert(lasting_.end(), id);
    for (const auto& id : earlier)
      if (lasting_.contains(id) && asking_.insert(id).second)
        ask_home(id);
  }
  context_.lead().wake_at(*checks_at_);
}

/// Silence decides nothing.
void part_handler::ask_home(const transaction_id& id) {
  peers_.call(
      id.home, {transaction_request::kind::outcome, id},
      context_.lead().time().on_answer([this, id](const result<transaction_response>& told) {
        asking_.erase(id);
        if (told && !context_.lead().refusal())
          take_outcome(id, *told);
      }));
}

void part_handler::take_outcome(const transaction_id& id, const transaction_response& told) {
  const auto* const part = table().find(id);
  if (part == nullptr || told.state == transaction_state::undecided || ending_.contains(id))
    return;
  transaction_step step{.id = id, .commits = told.state == transaction_state::committed};
  if (step.commits) // a part outlasts a commit only if an operator has forced something
    step.cause = decision_cause::manual;
  if (told.state != transaction_state::unknown) {
    step.after = {{id.home, told.index}};
  } else if (part->sealed != log_index{} && !part->ranges.empty()) {
    // It may have been committed. Any other part loses no message by a rollback.
    if (orphans_.insert(id).second)
      context_.tell(&partition_observer::orphans_changed, orphans_.size());
    return;
  }
  end(std::move(step), [](const result<transaction_response>&) {});
}

} // namespace waybill
