// Questions that the replicated half of the delivery state answers alone.
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>

namespace waybill {

bool groups_state::has_group(std::string_view group) const {
  return content_->find(group) != nullptr;
}

result<void> groups_state::check_create(const group_record& r, std::size_t others) const {
  if (content_->groups.contains(r.group))
    return {};
  if (const auto count = counted_groups() + others;
      r.policy.kind != group_kind::offsets && count >= content_->bounds.groups_max)
    return failure{ec::limit_reached,
                   "This partition has " + std::to_string(count) +
                       " groups, the most that delivery.groups-max allows, so group " + r.group +
                       " cannot be created: delete one first."};
  if (const auto count = group_count() + others; count >= all_groups_max(content_->bounds))
    return failure{ec::limit_reached,
                   "This partition has " + std::to_string(count) +
                       " groups with Kafka's idle ones, 50 times delivery.groups-max, so group " +
                       r.group + " cannot be created: delete some, or set kafka.group-expiry."};
  return {};
}

std::size_t groups_state::counted_groups() const { return group_count() - content_->kafka_groups; }

std::size_t groups_state::group_count() const { return content_->groups.size(); }

const transaction_table& groups_state::transactions() const { return content_->transactions; }

const timed_messages& groups_state::timed() const { return content_->timed; }

const expiry_runs& groups_state::expiries() const { return content_->expiries; }

std::size_t groups_state::timed_count() const {
  return timed().size() - content_->dormant.count() + expiries().excess();
}

const trash_list& groups_state::trash() const { return content_->trash; }

message_offset groups_state::reopenable_from() const { return content_->reopenable_from(); }

std::uint64_t groups_state::unclaimed_below(message_offset end) const {
  if (content_->unclaimed.empty())
    return 0;
  const offset_range before{message_offset{}, end};
  return tally_of(common(content_->unclaimed.inside(before), settled_by_every_group(before))).count;
}

std::uint64_t groups_state::unreceived_below(message_offset end) const {
  return tally_of(content_->unreceived_in_trash(end)).count;
}

std::optional<message_offset> groups_state::first_settled(std::string_view group,
                                                          message_offset from) const {
  const auto* const found = content_->find(group);
  return found != nullptr ? found->settled().first_inside(from) : from;
}

message_offset groups_state::first_unsettled(std::string_view group, message_offset from) const {
  const auto* const found = content_->find(group);
  return found ? found->settled().first_outside(from) : message_offset{};
}

std::uint64_t groups_state::unread_below(std::string_view group, message_offset end) const {
  const auto* const found = content_->find(group);
  std::uint64_t unread = 0;
  if (found)
    for (const auto& open : found->settled().outside({message_offset{}, end}))
      unread += open.end.value - open.first.value;
  return unread;
}

std::uint64_t groups_state::unread_below(message_offset end) const {
  auto unread = unclaimed_below(end);
  for (const auto& [name, each] : content_->groups)
    unread += unread_below(name, end);
  if (content_->groups.empty())
    for (const auto& open : content_->settled_in_common().outside({message_offset{}, end}))
      unread += open.end.value - open.first.value;
  return unread;
}

std::optional<message_offset> groups_state::first_due(std::string_view group, wall_time now) const {
  constexpr int passed_over_max = 1'000;
  const auto* const found = content_->find(group);
  if (!found)
    return std::nullopt;
  const auto& settled = found->settled();
  auto next = settled.floor();
  for (int i = 0; i < passed_over_max && next < content_->next; ++i) {
    if (const auto& undecided = transactions().undecided_offsets(); undecided.contains(next)) {
      next = settled.first_outside(undecided.first_outside(next));
      continue;
    }
    const auto timed = content_->timed.find(next);
    if (timed == content_->timed.end() || timed->second.not_before <= now)
      return next;
    next = settled.first_outside(after(next));
  }
  return std::nullopt;
}

std::optional<message_offset> groups_state::kept_from() const { return content_->kept_from; }

std::vector<std::string> groups_state::group_names() const {
  std::vector<std::string> names;
  for (const auto& [name, each] : content_->groups)
    names.push_back(name);
  return names;
}

bool groups_state::is_closed() const { return content_->is_closed; }

bool groups_state::is_empty() const {
  if (content_->groups.empty())
    return owed_or_promised().empty();
  if (!transactions().undecided_offsets().empty() || !content_->unclaimed.empty())
    return false;
  return std::ranges::all_of(content_->groups, [this](const auto& each) {
    return each.second.unsettled(content_->next) == 0;
  });
}

std::vector<books_mark::part> groups_state::digests(bool has_sums) const {
  std::vector<books_mark::part> all;
  for (const auto& [name, each] : content_->groups)
    all.push_back({name, each.digest(has_sums)});
  return all;
}

std::optional<seek_effect>
groups_state::effect_of(const group_record& seek, const std::vector<offset_range>& unloaded) const {
  const auto* const found = content_->find(seek.group);
  return found ? std::optional{content_->effect_of(*found, seek, unloaded)} : std::nullopt;
}

std::optional<std::pair<wall_time, std::string_view>> groups_state::next_let_go() const {
  std::optional<std::pair<wall_time, std::string_view>> first;
  for (const auto& name : content_->may_have_skipped)
    if (const auto& skipped = content_->find(name)->skipped();
        !skipped.empty() && (!first || skipped.begin()->first < first->first))
      first = {skipped.begin()->first, name};
  return first;
}

std::optional<group_counts> groups_state::counts_of(std::string_view group) const {
  const auto* const found = content_->find(group);
  return found ? std::optional{found->counts()} : std::nullopt;
}

std::vector<message_offset> groups_state::dead_letters_of(std::string_view group) const {
  std::vector<message_offset> held;
  if (const auto* const found = content_->find(group))
    for (const auto& range : found->dead_letter_ranges())
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        held.push_back(offset);
  return held;
}

const std::map<log_index, transfer_state>*
groups_state::transfers_of(std::string_view group) const {
  const auto* const found = content_->find(group);
  return found ? &found->transfers() : nullptr;
}

const std::map<message_offset, attempts_state>*
groups_state::attempts_of(std::string_view group) const {
  const auto* const found = content_->find(group);
  return found ? &found->attempts() : nullptr;
}

std::optional<group_policy> groups_state::policy_of(std::string_view group) const {
  const auto* const found = content_->find(group);
  return found ? std::optional{found->policy()} : std::nullopt;
}

std::vector<offset_range> groups_state::settled_by_every_group(offset_range within) const {
  if (content_->groups.empty())
    return {};
  offset_ranges all{within};
  for (const auto& [name, each] : content_->groups)
    all = common(all, each.settled().inside(within));
  return all;
}

} // namespace waybill
