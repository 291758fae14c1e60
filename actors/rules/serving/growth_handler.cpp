// A child only asks, and a parent only answers from its applied state. Silence changes nothing.
#include "actors/rules/serving/growth_handler.hpp"

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "storage/model/backoff.hpp"

namespace waybill {
namespace {

constexpr backoff parent_pauses{milliseconds{10}, milliseconds{250}};
/// Until then the topic's record may only be on its way to this node.
constexpr milliseconds record_lag_max{3'000};
/// So long after a failover, producers that send no count may not have come back yet.
constexpr milliseconds producers_return_within{10'000};

} // namespace

void growth_handler::look() {
  auto& lead = context_.lead();
  if ((layout_.counts.size() < 2 && state().counts.empty()) || !lead.is_leading())
    return;
  const auto unborn = lead.awaited_parent();
  if (!unborn)
    look_at_counts();
  if (is_asking_ || (!unborn && gates_.empty()))
    return;
  if (context_.time().steady < asks_at_)
    return lead.wake_at(asks_at_);
  if (unborn)
    ask(*unborn, request_to(*unborn),
        [this, parent = *unborn](const result<parent_response>& told) {
          if (told)
            be_born(parent, *told);
        });
  else if (const auto parent = state().parent)
    look_at_gates(*parent);
}

// ---- As a child ---------------------------------------------------------------------------------

parent_request growth_handler::request_to(const partition_parent& parent) const {
  const auto& born_with = context_.lead().terms().layout.counts;
  parent_request request{state().parent ? state().counts : born_with, layout_.grace};
  std::erase_if(request.counts, [&parent](std::uint32_t each) { return each > parent.count; });
  return request;
}

void growth_handler::ask(const partition_parent& parent, const parent_request& request,
                         const answer_to<parent_response>& then) {
  is_asking_ = true;
  host_->ask_parent(
      parent.number, request,
      context_.lead().time().on_answer([this, then](const result<parent_response>& told) {
        is_asking_ = false;
        pause_ = parent_pauses.after(pause_);
        asks_at_ = context_.time().steady + pause_;
        if (context_.lead().is_leading())
          then(told);
        context_.turn();
      }));
}

/// The birth comes last. If a failover loses it, the next leader appends everything again.
void growth_handler::be_born(const partition_parent& parent, const parent_response& told) {
  is_asking_ = true;
  context_.lead().append_together([&] {
    for (const auto& [group, terms] : told.removed) {
      context_.append(entry_kind::group,
                      group_record{group_action::create, group.name, group.policy, {}});
      group_record removal{group_action::remove, group.name, {}, {}};
      removal.discard = terms;
      removal.scope = context_.recorded(purge_scope::group);
      context_.append(entry_kind::group, removal);
    }
    for (const auto& [name, policy] : told.groups) {
      context_.append(entry_kind::group, group_record{group_action::create, name, policy, {}});
      // Without a position, `auto.offset.reset=latest` would skip the first messages.
      if (policy.kind == group_kind::offsets)
        context_.append(entry_kind::group, group_record{group_action::commit, name, {}, {}});
    }
    context_.append(entry_kind::growth,
                    growth_record{request_to(parent).counts, {}, parent, told.index},
                    [this](const result<applied_entry>& outcome) {
                      is_asking_ = false;
                      if (!outcome || !context_.lead().is_leading())
                        return;
                      leads();
                      host_->born();
                    });
  });
}

void growth_handler::leads() {
  if (context_.lead().state().next_offset() > message_offset{})
    knows_producers_at_ = context_.time().steady + producers_return_within;
  if (state().parent)
    for (const auto& each : context_.groups().group_names())
      reset_gate(each);
}

void growth_handler::applied(const entry& /*e*/, const applied_entry& changes,
                             const own_entry& /*known*/) {
  using enum group_action;
  const auto* const record = std::get_if<group_record>(&changes.record);
  if (record == nullptr || !state().parent || !context_.lead().is_leading())
    return;
  if (const auto action = record->action; action == create || action == update ||
                                          action == remove || action == seek || action == restore)
    reset_gate(record->group);
}

void growth_handler::reset_gate(const std::string& group) {
  if (const auto policy = context_.groups().policy_of(group); !policy || !policy->ordered) {
    if (gates_.erase(group) > 0 && policy)
      context_.leases().set_gate(group, gate_state::open);
    return;
  }
  gates_[group] = {++closings_, {group, state().parent.value_or(partition_parent{}).number}};
  context_.leases().set_gate(group, gate_state::unknown);
  asks_at_ = pause_ = {};
}

/// A consumer that stays for one request must not get an outdated answer.
void growth_handler::joined(const join_request& request) {
  if (!gates_.contains(request.group))
    return;
  context_.leases().set_gate(request.group, gate_state::unknown);
  asks_at_ = {};
}

/// A gate stays closed without consumers, because a seek reaches the partitions one by one.
void growth_handler::look_at_gates(const partition_parent& parent) {
  auto request = request_to(parent);
  for (const auto& [group, each] : gates_)
    if (context_.leases().fill_of(group).value_or(group_fill{}).consumers > 0)
      request.gated.push_back(group);
  if (!request.gated.empty())
    ask(parent, request,
        std::bind_front(&growth_handler::take_gates, this, request.gated, closings_));
}

void growth_handler::take_gates(const std::vector<std::string>& asked, std::uint64_t closings,
                                const result<parent_response>& told) {
  for (const auto& group : asked) {
    const auto found = gates_.find(group);
    if (found == gates_.end() || found->second.closing > closings)
      continue;
    if (!told)
      found->second.why.message.reset();
    else if (const auto why = std::ranges::find(told->closed, group, &closed_gate::group);
             why != told->closed.end())
      found->second.why = *why;
    else
      gates_.erase(found);
    context_.leases().set_gate(group,
                               gates_.contains(group) ? gate_state::closed : gate_state::open);
  }
}

std::optional<closed_gate> growth_handler::gate_of(const std::string& group) const {
  const auto found = gates_.find(group);
  return found == gates_.end() ? std::nullopt : std::optional{found->second.why};
}

// ---- As a parent --------------------------------------------------------------------------------

/// A closed partition does not split while its topic may be deleted as an empty one.
void growth_handler::split(const count_history& counts, milliseconds grace) {
  if (counts.size() < 2 || counts.back() <= context_.appended_count() ||
      (context_.closed() && !is_trash_topic_name(context_.lead().terms().topic)))
    return;
  auto& applied = context_.lead().state();
  const bool needs_grace =
      has_unrouted_batch_ || context_.time().steady < knows_producers_at_ ||
      applied.sequences().count() > 0 ||
      std::ranges::any_of(applied.keeper().marks(), [](const retention_mark& each) {
        return each.highest_time != wall_time{};
      });
  context_.note_split(counts.back());
  context_.append(entry_kind::growth, growth_record{counts, needs_grace ? grace : milliseconds{0}});
}

void growth_handler::look_at_counts() {
  split(layout_.counts, layout_.grace);
  if (state().count() <= (layout_.counts.empty() ? 0 : layout_.counts.back()))
    return raises_at_.reset();
  const auto now = context_.time().steady;
  if (raises_at_ && *raises_at_ <= now)
    host_->raise_counts(state().counts);
  if (!raises_at_ || *raises_at_ <= now)
    raises_at_ = now + record_lag_max;
  context_.lead().wake_at(*raises_at_);
}

void growth_handler::answer_child(const parent_request& request,
                                  const answer_to<parent_response>& answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (request.counts.empty()) {
    context_.turn(); // an idle leader has not noticed that it was unreachable
    return answer(siblings_.describe());
  }
  split(request.counts, request.grace);
  if (state().count() < request.counts.back())
    return answer(context_.is_splitting());
  if (!request.gated.empty())
    return answer_gates(request, answer);
  parent_response response{context_.lead().state().at().index};
  for (const auto& each : context_.groups().group_names())
    response.groups.push_back({each, context_.groups().policy_of(each).value_or(group_policy{})});
  const auto& trash = context_.groups().trash();
  for (const auto& [id, each] : trash.items())
    if (const auto& label = each.label;
        label.policy && label.terms.cause == discard_cause::group_deleted &&
        !label.terms.is_automatic && !context_.groups().has_group(label.group) &&
        trash.removal_of(label.group) == &label && context_.has_version_0_4())
      response.removed.push_back({{label.group, *label.policy}, label.terms});
  answer(std::move(response));
}

std::optional<closed_gate> growth_handler::own_gate(const std::string& group,
                                                    const partition_split& at) const {
  const auto& groups = context_.groups();
  closed_gate closed{group, context_.lead().terms().partition.number};
  if (!groups.has_group(group) || context_.lead().state().last_stamp() < at.grace_until)
    return closed;
  const auto& arrivals = context_.leases().arrivals();
  for (auto next = groups.first_unsettled(group, {}); next < at.end;
       next = groups.first_unsettled(group, after(next)))
    if (const auto timed = groups.timed().find(next);
        timed == groups.timed().end() ||
        arrivals.until_due(next, timed->second, context_.time()).count() <= 0) {
      closed.message = next;
      return closed;
    }
  return std::nullopt;
}

/// Only an entry ends the grace period, since the next leader's clock may be behind. The stamps
/// stand still while they are ahead of the clock, so the monotonic clock decides when.
void growth_handler::end_grace(const partition_split& at) {
  auto& lead = context_.lead();
  if (lead.state().last_stamp() >= at.grace_until)
    return;
  const auto now = context_.time().steady;
  const auto due = now + (at.grace_until - lead.stamp());
  auto& end = grace_ends_.try_emplace(at.count, due).first->second;
  end = std::min(end, due);
  if (now < end || std::exchange(is_ending_grace_, true))
    return;
  context_.leases().advance(at.grace_until);
  context_.append(entry_kind::delivery, delivery_record{},
                  [this](const result<applied_entry>&) { is_ending_grace_ = false; });
}

/// The keys may have come through this partition from its own parent, which is asked in turn.
void growth_handler::answer_gates(const parent_request& request,
                                  const answer_to<parent_response>& answer) {
  auto& lead = context_.lead();
  const auto found =
      std::ranges::lower_bound(state().splits, request.counts.back(), {}, &partition_split::count);
  const auto at = found == state().splits.end() ? partition_split{} : *found;
  end_grace(at);
  const auto parent = state().parent;
  auto further = parent ? request_to(*parent) : parent_request{};
  parent_response own;
  for (const auto& group : request.gated)
    if (auto closed = own_gate(group, at))
      own.closed.push_back(*std::move(closed));
    else
      further.gated.push_back(group);
  if (!parent || further.gated.empty())
    return answer(std::move(own));
  host_->ask_parent(parent->number, further,
                    lead.time().on_answer([own, answer](result<parent_response> told) {
                      if (told)
                        std::ranges::copy(own.closed, std::back_inserter(told->closed));
                      answer(told);
                    }));
}

} // namespace waybill
