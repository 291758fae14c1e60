// Epochs, joins and seals. A timeout can come between any two steps, so each looks at the applied
// state again.
#include "actors/rules/serving/transaction_names.hpp"

#include <algorithm>

namespace waybill {

namespace {

using request_kind = transaction_request::kind;

constexpr std::size_t waiting_per_name_max = 64;

transaction_producer next_producer(const transaction_producer& now, std::uint64_t unused_id) {
  if (now.id == 0 || now.epoch >= granted_epoch_max)
    return {unused_id};
  return {now.id, {now.epoch.value + 1}};
}

/// A restore or a forced leader has made the home forget its producers.
bool may_have_forgotten(const leader_terms& terms) {
  return terms.restored.at != wall_time{} || (terms.is_clustered && terms.record.forced != epoch{});
}

failure name_is_busy() {
  return {ec::overloaded, "the producer's last request or transaction has not ended; try again"};
}

failure name_is_fenced() {
  return {ec::fenced, "the transaction has timed out, or another producer has taken its "
                      "transactional id: create a new producer"};
}

failure has_no_transaction() {
  return {ec::already_decided, "the producer has no such transaction running, or it was rolled "
                               "back: abort, and begin a new one"};
}

/// The client must not look for another home because a part's leader has changed.
failure as_homes_failure(const failure& of_part) {
  return retry_can_help(of_part.code) ? failure{ec::overloaded, of_part.detail} : of_part;
}

} // namespace

const home_transaction* transaction_names::undecided_of(const registered_name& name) const {
  return name.last && name.outcome == transaction_state::undecided ? home_.table().find(*name.last)
                                                                   : nullptr;
}

bool transaction_names::has_owner(const registered_name& name) const {
  return !name.user.empty() && !context_.is_removed_user(name.user);
}

bool transaction_names::may_use_name(const transaction_request& request,
                                     const registered_name& name) const {
  return request.is_administrator || name.user == request.user || !has_owner(name);
}

void transaction_names::handle(const transaction_request& request, const reply& answer) {
  if (request.what == request_kind::describe)
    return answer(describe(request));
  if (const auto [busy, is_free] = busy_.try_emplace(request.name); !is_free) {
    if (busy->second.size() >= waiting_per_name_max)
      return answer(name_is_busy());
    busy->second.emplace_back([this, request, answer] { handle(request, answer); });
    return;
  }
  serve(request, [this, request, answer](const result<transaction_response>& served) {
    if (served && request.what == request_kind::join)
      open_parts(request, served->id, answer);
    else if (served && request.what == request_kind::end)
      home_.await_parts(served->id, [served, answer] { answer(served); });
    else
      answer(served);
    const auto waiting = busy_.extract(request.name);
    for (const auto& each : waiting.mapped())
      each();
  });
}

std::optional<failure> transaction_names::objection_to(const transaction_request& request,
                                                       const registered_name* known) {
  const auto& asking = request.producer;
  const bool opens = request.what == request_kind::open_name;
  if (known != nullptr && !may_use_name(request, *known))
    return failure{ec::not_allowed, "the transactional id belongs to another user: choose another, "
                                    "remove that user, or grant manage on " +
                                        std::string{transactions_topic}};
  if (opens && (known == nullptr || asking.id == 0))
    return std::nullopt;
  if (known != nullptr && asking.id != 0 && asking == known->previous &&
      (opens || request.raises_epoch))
    return std::nullopt;
  // A commit may be a repeat, and after `unknown_producer` clients abort and send everything again.
  const bool may_be_committed = request.what == request_kind::end && request.commits &&
                                may_have_forgotten(context_.lead().terms());
  if (known == nullptr || (!opens && asking.id != known->producer.id))
    return failure{may_be_committed ? ec::fenced : ec::unknown_producer,
                   "the transactional id has expired, or its home was "
                   "restored: initialise the producer again"};
  if (asking != known->producer)
    return name_is_fenced();
  if (opens || request.raises_epoch ||
      connections_.admit(asking, request.connection, context_.time().steady))
    return std::nullopt;
  return failure{ec::out_of_order, outdated_connection};
}

void transaction_names::serve(const transaction_request& request, const reply& answer) {
  if (const auto why = home_.refusal())
    return answer(*why);
  const auto* const known = home_.table().producers().find(request.name);
  if (const auto why = objection_to(request, known))
    home_.answer_as_leader(*why, answer);
  else if (known == nullptr || request.what == request_kind::open_name)
    open(request, known, answer);
  else if (request.what == request_kind::join)
    join(request, *known, answer);
  else
    end(request, *known, answer);
}

bool transaction_names::awaits_finish(const transaction_request& request,
                                      const registered_name& known, const reply& answer) {
  if (!known.last || !home_.is_running(*known.last))
    return false;
  home_.await_parts(*known.last, [this, request, answer, id = *known.last] {
    if (home_.is_running(id))
      answer(name_is_busy());
    else
      serve(request, answer);
  });
  return true;
}

// ---- Opening ------------------------------------------------------------------------------------

/// A new name gets epoch 0, by which Flink recognises it.
void transaction_names::open(const transaction_request& request, const registered_name* known,
                             const reply& answer) {
  const bool is_own = request.producer.id != 0;
  if (const auto* const running = known != nullptr ? undecided_of(*known) : nullptr)
    return home_.roll_back(running->id, is_own ? decision_cause::client : decision_cause::replaced,
                           [this, request, answer](const result<transaction_response>& decided) {
                             if (decided)
                               serve(request, answer);
                             else
                               answer(decided);
                           });
  if (known != nullptr && awaits_finish(request, *known, answer))
    return;
  if (known != nullptr && is_own && request.producer == known->previous && !known->last)
    return home_.answer_as_leader(transaction_response{.producer = known->producer}, answer);
  const auto next =
      next_producer(known != nullptr ? known->producer : transaction_producer{}, request.unused_id);
  connections_.begin_epoch(next, context_.time().steady);
  store({.kind = name_kind::producer,
         .name = request.name,
         .user = known != nullptr && has_owner(*known) ? known->user : request.user,
         .producer = next,
         .previous = request.producer,
         .timeout = request.timeout},
        answer);
}

void transaction_names::store(const registered_name& name, const reply& answer) {
  home_.append({.steps = {{.action = transaction_action::name, .name = name}}},
               [producer = name.producer, answer](const result<applied_entry>& outcome) {
                 if (outcome)
                   answer(transaction_response{.producer = producer});
                 else
                   answer(outcome.error());
               });
}

// ---- Joining ------------------------------------------------------------------------------------

void transaction_names::join(const transaction_request& request, const registered_name& known,
                             const reply& answer) {
  const auto* const running = undecided_of(known);
  if (running == nullptr && !request.may_begin)
    return home_.answer_as_leader(has_no_transaction(), answer);
  if (running == nullptr) {
    auto first = request;
    first.timeout = known.timeout;
    if (!awaits_finish(request, known, answer))
      home_.begin(first, known, answer);
    return;
  }
  transaction_step step{transaction_action::join, running->id};
  std::set<partition_id> unlisted;
  for (const auto& each : request.parts)
    unlisted.insert(each.partition);
  for (const auto& each : running->parts)
    unlisted.erase(each.partition);
  std::ranges::copy_if(request.parts, std::back_inserter(step.parts),
                       [&unlisted](const auto& each) { return unlisted.contains(each.partition); });
  if (const auto why = too_many_partitions(running->parts.size() + step.parts.size()))
    return answer(*why);
  if (step.parts.empty())
    return home_.answer_as_leader(transaction_response{step.id}, answer);
  home_.append({.steps = {step}},
               [this, id = step.id, answer](const result<applied_entry>& outcome) {
                 const auto* const row = home_.table().find(id);
                 if (!outcome)
                   answer(outcome.error());
                 else if (row == nullptr || row->outcome != transaction_state::undecided)
                   answer(name_is_fenced());
                 else
                   answer(transaction_response{id});
               });
}

/// A part refuses to open once the transaction has ended. The client's retry then learns why.
void transaction_names::open_parts(const transaction_request& request, const transaction_id& id,
                                   const reply& answer) {
  home_.call_parts(request.parts,
                   {.what = request_kind::open_part,
                    .id = id,
                    .user = request.user,
                    .producer = request.producer},
                   [id, answer](const result<std::vector<named_entry>>& opened) {
                     if (opened)
                       answer(transaction_response{id});
                     else if (opened.error().code == ec::already_decided)
                       answer(name_is_busy());
                     else
                       answer(as_homes_failure(opened.error()));
                   });
}

// ---- Ending -------------------------------------------------------------------------------------

void transaction_names::end(const transaction_request& request, const registered_name& known,
                            const reply& answer) {
  if (const auto* const running = undecided_of(known))
    return home_.call_parts(
        request.commits ? running->parts : std::vector<listed_part>{},
        {request_kind::seal_part, running->id},
        [this, request, answer, id = running->id](const result<std::vector<named_entry>>& seals) {
          decide(request, id, seals, answer);
        });
  // A timeout may have left the name an epoch that no producer can be given.
  const bool is_raised =
      request.producer != known.producer && known.producer.epoch <= granted_epoch_max;
  if (!request.raises_epoch || is_raised)
    return home_.answer_as_leader(answer_to_end(request), answer);
  if (request.commits)
    return home_.answer_as_leader(has_no_transaction(), answer);
  // The client cannot know whether its first batch has begun a transaction, or still will.
  auto next = known;
  next.previous = request.producer;
  next.producer = next_producer(known.producer, request.unused_id);
  next.outcome = transaction_state::rolled_back;
  store(next, answer);
}

void transaction_names::decide(const transaction_request& request, const transaction_id& id,
                               const result<std::vector<named_entry>>& seals, const reply& answer) {
  if (const auto why = home_.refusal())
    return answer(*why);
  if (!seals && retry_can_help(seals.error().code))
    return answer(as_homes_failure(seals.error()));
  if (home_.table().find(id) == nullptr)
    return answer(name_is_fenced());
  transaction_step step{.id = id,
                        .cause = seals ? decision_cause::client : decision_cause::refused};
  if (seals) {
    step.commits = request.commits;
    step.after = *seals;
    if (request.raises_epoch)
      step.producer = next_producer(request.producer, request.unused_id);
  }
  home_.decide(std::move(step),
               [this, request, answer](const result<transaction_response>& decided) {
                 answer(decided ? answer_to_end(request) : decided);
               });
}

result<transaction_response>
transaction_names::answer_to_end(const transaction_request& request) const {
  const auto* const known = home_.table().producers().find(request.name);
  if (known == nullptr ||
      (request.producer != known->producer && request.producer != known->previous))
    return name_is_fenced();
  if (known->outcome !=
      (request.commits ? transaction_state::committed : transaction_state::rolled_back))
    return has_no_transaction();
  return transaction_response{.id = known->last.value_or(transaction_id{}),
                              .state = known->outcome,
                              .producer = known->producer};
}

// ---- For people ---------------------------------------------------------------------------------

transaction_response transaction_names::describe(const transaction_request& request) const {
  const auto& all = home_.table().producers().rows();
  const auto [first, end] =
      request.name.empty() ? std::pair{all.begin(), all.end()} : all.equal_range(request.name);
  transaction_response found;
  for (auto at = first; at != end; ++at) {
    const auto& each = at->second;
    if (!may_use_name(request, each))
      continue;
    auto& shown = found.names.emplace_back(described_name{each.name, each.producer, each.timeout});
    if (!each.last)
      continue;
    shown.outcome = each.outcome;
    if (const auto* const row =
            home_.is_running(*each.last) ? home_.table().find(*each.last) : nullptr) {
      shown.begun = row->begun;
      if (!request.name.empty())
        shown.parts = row->parts;
    }
  }
  return found;
}

} // namespace waybill
