// How prepared batches, decisions and the steps of transactions change a partition's groups.
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

void groups_state::apply_prepared(message_offset first, std::vector<transaction_name> names,
                                  const undecided_message& of_entry) {
  WAYBILL_ASSERT(first.value + names.size() == content_->next.value);
  content_->transactions.prepare(first, std::move(names), of_entry);
}

void groups_state::apply_anchor(const entry& e) { content_->transactions.home().add_anchor(e); }

void groups_state::apply_part(const publish_body& body, const entry& e, groups_listener* listener) {
  content_->transactions.prepare(offsets_of(e));
  if (!content_->transactions.parts().add_batch(body, e)) // nothing else would ever decide it
    apply(decision_record{.rolled_back = {offsets_of(e)}}, listener);
}

decision_record groups_state::apply(const decision_record& r, groups_listener* listener) {
  auto done = content_->transactions.decide(r);
  content_->lowest_needed.reset();
  for (const auto& range : done.rolled_back) {
    for (auto& [name, each] : content_->groups) {
      each.roll_back(range);
      if (listener != nullptr)
        listener->settled(each, range);
    }
    auto& timed = content_->timed;
    timed.erase(timed.lower_bound(range.first), timed.lower_bound(range.end));
    content_->dormant.remove(range);
    content_->forget_times(range);
  }
  content_->forget_rolled_back(done.rolled_back);
  if (listener != nullptr)
    for (const auto& range : done.committed)
      listener->committed(range);
  content_->prune();
  return done;
}

decision_record groups_state::apply(const decision_record& r, const entry& e,
                                    groups_listener* listener) {
  // An end also covers the batches that were not committed yet when it was appended.
  decision_record all{r.committed, r.rolled_back};
  for (const auto& step : r.steps)
    if (const auto* const part =
            step.action == transaction_action::end ? transactions().parts().find(step.id) : nullptr)
      for (const auto& each : part->ranges)
        (step.commits ? all.committed : all.rolled_back).push_back(each.messages);
  auto done = all == decision_record{} ? all : apply(all, listener);
  for (const auto& step : r.steps)
    if (content_->apply(step, e, listener))
      done.steps.push_back(step);
  for (const auto& each : r.pages)
    if (auto ranges = content_->apply(each, pageable_end()); !ranges.empty())
      done.pages.push_back({each.action, each.end, std::move(ranges)});
  return done;
}

bool groups_state::content::apply(const transaction_step& step, const entry& e,
                                  groups_listener* listener) {
  if (step.action >= transaction_action::begin && step.action <= transaction_action::reset) {
    const bool is_applied = transactions.home().apply(step, e.stamped);
    if (is_applied && step.action == transaction_action::finish) // it waits for no group
      settled_by_all.add(just(step.id.anchor));
    return is_applied;
  }
  auto& parts = transactions.parts();
  std::vector<held_acks> released;
  if (const auto* const part =
          step.action == transaction_action::end ? parts.find(step.id) : nullptr)
    released = part->acks;
  const bool is_applied = may_hold(step) && parts.apply(step, e);
  if (!is_applied && step.action == transaction_action::hold_acks)
    released = {step.acks};
  for (const auto& each : released)
    if (const auto* const g = listener != nullptr ? find(each.group) : nullptr)
      listener->released(*g, each.messages);
  return is_applied;
}

/// An earlier entry may have removed the group, or settled the messages.
bool groups_state::content::may_hold(const transaction_step& step) {
  if (step.action == transaction_action::hold_position) {
    const auto* const g = find(step.position.group);
    return g != nullptr && g->policy().kind == group_kind::offsets &&
           step.position.number.fence >= g->position().fence;
  }
  if (step.action != transaction_action::hold_acks)
    return true;
  const auto* const g = find(step.acks.group);
  return g != nullptr && std::ranges::all_of(step.acks.messages, [&](offset_range each) {
           return each.end <= next && g->settled().inside(each).empty();
         });
}

// ---- Pages of rollbacks -------------------------------------------------------------------------

message_offset groups_state::pageable_end() const {
  auto end = transactions().undecided_offsets().first_inside({}).value_or(content_->next);
  for (const auto& [name, each] : content_->groups)
    end = std::min(end, each.first_needed());
  for (const auto& [id, part] : transactions().parts().all())
    for (const auto& each : part.positions) // its commit may go back, and cannot be refused
      end = std::min(end, each.offset);
  return end;
}

std::vector<offset_range> groups_state::pinned_rollbacks() const {
  if (!content_->groups.empty() || transactions().pages().empty())
    return {};
  return without(transactions().rolled_back().ranges(), content_->settled_by_all.ranges());
}

offset_set groups_state::content::with_unloaded(offset_set gone) const {
  gone.unite(offset_set{transactions.unloaded()});
  return gone;
}

/// `settled_by_all` keeps every rolled-back message that some replica may have dropped.
std::vector<offset_range> groups_state::content::apply(const page_change& change,
                                                       message_offset end_max) {
  const bool is_first = transactions.pages().empty();
  auto ranges = transactions.apply(change, end_max);
  if (is_first && !ranges.empty() && groups.empty())
    settled_by_all.unite(not_kept(transactions.rolled_back()));
  if (change.action == page_action::load)
    for (const auto& range : ranges) // a group may have started behind the unloaded page
      unclaimed.remove(range);
  const auto first = first_kept();
  if (change.action != page_action::unload || !first)
    return ranges;
  const auto released = not_kept(offset_set{ranges});
  for (const auto& range : ranges)
    if (range.first > *first && released.inside(range).empty() &&
        !settled_by_all.contains(message_offset{range.first.value - 1}) &&
        !settled_by_all.contains(range.end))
      settled_by_all.remove(range);
  return ranges;
}

} // namespace waybill
