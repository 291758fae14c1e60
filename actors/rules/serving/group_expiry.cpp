// Keeps a deadline for each group that expires.
#include "actors/rules/serving/group_expiry.hpp"

#include "actors/rules/delivery/offset_reading.hpp"

#include <algorithm>
#include <vector>

namespace waybill {

namespace {

/// A seek, a purge or a restore has given it one during its grace period. The position that it has
/// inherited in an added partition does not count.
bool has_kafka_position(const replicated_state& state, const std::string& group) {
  const auto position = position_of(state.groups(), group).offset;
  return state.groups().policy_of(group).value_or(group_policy{}).kind == group_kind::offsets &&
         position && !(state.growth().parent && position == message_offset{});
}

} // namespace

void group_expiry::leads() {
  for (const auto& group : context_.groups().group_names())
    restart(group);
}

void group_expiry::applied(const entry&, const applied_entry& changes, const own_entry&) {
  const auto* const record = std::get_if<group_record>(&changes.record);
  if (record && (record->action == group_action::create || record->action == group_action::update ||
                 record->action == group_action::remove || record->action == group_action::restore))
    restart(record->group);
}

void group_expiry::left(consumer_id who) {
  if (const auto found = groups_of_.extract(who); found && deadlines_.contains(found.mapped()))
    restart(found.mapped());
}

void group_expiry::restart(const std::string& group) {
  const auto policy = context_.groups().policy_of(group);
  if (!policy || policy->expires <= milliseconds{0})
    return void(deadlines_.erase(group));
  const auto deadline = context_.time().steady + policy->expires;
  deadlines_[group] = deadline;
  next_ = std::min(next_.value_or(deadline), deadline);
}

void group_expiry::look() {
  if (!next_ || !context_.lead().is_leading())
    return;
  if (*next_ <= context_.time().steady)
    remove_due();
  if (next_)
    context_.lead().wake_at(*next_);
}

/// A group that stays loses its deadline until its next consumer leaves, or its change is applied.
/// Borrowers count as consumers, and a join that is not answered yet waits for a change.
void group_expiry::remove_due() {
  std::vector<std::string> due;
  next_.reset();
  for (auto& [group, deadline] : deadlines_) {
    if (deadline <= context_.time().steady) {
      due.push_back(group);
      deadline = milliseconds::max();
    } else if (deadline != milliseconds::max()) {
      next_ = std::min(next_.value_or(deadline), deadline);
    }
  }
  for (const auto& group : due)
    if (context_.leases().has_holds(group))
      restart(group);
    else if (context_.leases().fill_of(group)->consumers == 0 && !groups_.is_changing(group) &&
             !has_kafka_position(context_.lead().state(), group))
      groups_.expire(group);
}

} // namespace waybill
