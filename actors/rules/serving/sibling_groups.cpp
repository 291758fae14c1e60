// A round asks the siblings in order, and ends at the first that is complete or has a lower number.
// So only one partition asks all others, even when all leaders start at once.
#include "actors/rules/serving/sibling_groups.hpp"

#include "actors/rules/delivery/offset_reading.hpp"
#include "actors/rules/serving/growth_handler.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>

namespace waybill {
namespace {

constexpr backoff round_pauses{milliseconds{100}, milliseconds{10'000}};
/// While a large topic's leaders start, each request would rebuild the node's view of the topic.
constexpr milliseconds start_per_partition{2};
/// A removal reaches the siblings within this time, or has failed.
constexpr milliseconds removal_duration_max{60'000};
// In grace periods. A Kafka group may be meant for only some partitions, so that wait must end.
constexpr int kafka_wait_max = 30, alarm_after = 60;

} // namespace

sibling_groups::sibling_groups(desk_context& context, group_desk& groups, growth_host* host)
    : context_{context}, groups_{groups}, host_{host},
      self_{context.lead().terms().partition.number} {
  set(context.lead().terms().layout);
  is_complete_ = host == nullptr ? grace() == milliseconds{0} : count_ < 2;
}

void sibling_groups::set(const topic_layout& layout) {
  if (host_ != nullptr && !layout.counts.empty())
    count_ = std::max(count_, layout.counts.back());
}

/// After a failover, connected consumers go first, and elections do not wait behind these requests.
/// Subscriptions wait for a new topic's punctual leader, so that keeps nothing without a reason.
void sibling_groups::leads() {
  const auto& lead = context_.lead();
  const bool is_first = lead.log().last().index <= log_index{1};
  const auto topic_age = std::chrono::abs(lead.time().wall() - lead.terms().topic_created);
  may_be_late_ =
      !is_first || lead.awaited_parent() || (host_ != nullptr && topic_age >= leader_wait / 2);
  const auto grace_until =
      steady() + (is_first || !lead.terms().is_clustered ? milliseconds{0} : grace());
  asks_at_ = std::max(grace_until, steady() + start_per_partition * count_);
  unreachable_at_ = steady() - milliseconds{1};
}

void sibling_groups::removing(const std::string& group) {
  if (count_ < 2)
    return;
  std::erase_if(removed_, [this](const auto& each) {
    return each.second + removal_duration_max <= steady();
  });
  if (removed_.size() >= context_.bounds().delivery.groups_max)
    removed_.erase(removed_.begin());
  removed_[group] = steady();
}

parent_response sibling_groups::describe() const {
  parent_response response{.is_complete = is_complete_};
  for (const auto& name : context_.groups().group_names())
    if (const auto policy = context_.groups().policy_of(name); policy && !groups_.is_removing(name))
      response.groups.push_back({name, *policy});
  return response;
}

/// Keeping costs two entries, so it begins with the first message that could be settled.
void sibling_groups::look_for_groups() {
  auto& lead = context_.lead();
  if (!lead.is_leading())
    return;
  if (host_ != nullptr)
    look_at_links();
  if (is_complete_)
    return;
  if (!lead.is_coordinator_up() || context_.retention().is_in_doubt)
    awaits_kafka_since_.reset(); // Kafka's coordinator does nothing without its records
  if (!keeps_since_ && may_be_late_ && grace() > milliseconds{0} &&
      (context_.groups().kept_from() || first_unread(context_.groups()) < lead.log().next_offset()))
    keeps_since_ = steady();
  if (!is_asking_)
    ask_if_due();
}

void sibling_groups::look_at_links() {
  const auto at = host_->unreachable_at(steady());
  if (at <= unreachable_at_)
    return;
  unreachable_at_ = at;
  rounds_count_at_ = at + leader_wait;
  may_be_late_ = true;
  awaits_kafka_since_.reset(); // the coordinator may be out of reach too
  if (!std::exchange(is_complete_, false))
    return;
  pause_ = {};
  asks_at_ = steady() + start_per_partition * count_;
}

void sibling_groups::ask_if_due() {
  auto& lead = context_.lead();
  if (steady() < asks_at_)
    return lead.wake_at(asks_at_);
  if (lead.refusal() || context_.closed())
    return;
  if (!round_)
    round_ = {.began = steady(), .next = self_ == 0 ? 1U : 0U};
  if (host_ == nullptr)
    return end_round(true);
  is_asking_ = true;
  host_->ask_parent(round_->next, {},
                    lead.time().on_answer([this](const result<parent_response>& response) {
                      is_asking_ = false;
                      if (context_.lead().is_leading())
                        take(response);
                      context_.turn();
                    }));
}

void sibling_groups::take(const result<parent_response>& response) {
  auto& next = round_->next;
  if (response) {
    for (const auto& each : response->groups)
      take(each);
    if (!response->is_complete && next < self_ && !round_->has_missing)
      obstacle_ = "it waits for partition " + std::to_string(next);
    if (response->is_complete || next < self_)
      return end_round(response->is_complete);
  } else if (!std::exchange(round_->has_silent, true) && !round_->has_missing) {
    obstacle_ = "partition " + std::to_string(next) + " does not respond";
  }
  if (++next == self_)
    ++next;
  if (next >= count_)
    end_round(!round_->has_silent);
}

/// Some groups are only awaited. Kafka's coordinator decides where its groups exist. A group that
/// expires may have expired here, and a broadcast instance must then hear of its gap.
void sibling_groups::take(const inherited_group& group) {
  const bool is_kafka = group.policy.kind == group_kind::offsets;
  if (context_.groups().has_group(group.name) || (is_kafka && !may_be_late_))
    return;
  const bool expires = group.policy.expires > milliseconds{0};
  if (is_kafka) {
    awaits_kafka_since_ = awaits_kafka_since_.value_or(steady());
    if (*awaits_kafka_since_ + kafka_wait_max * grace() <= steady())
      return;
  }
  round_->has_missing = true;
  obstacle_ = "it lacks the group \"" + group.name + "\"";
  may_be_late_ = true;
  const auto removed = removed_.find(group.name);
  if (!is_kafka && !expires &&
      (removed == removed_.end() || removed->second + removal_duration_max <= steady()))
    groups_.inherit(group.name, group.policy);
}

void sibling_groups::end_round(bool has_heard_all) {
  const bool counts = round_->began >= rounds_count_at_;
  if (!counts)
    obstacle_ = "its node has no link to another node";
  is_complete_ = has_heard_all && !round_->has_missing && counts;
  round_.reset();
  if (is_complete_) {
    keeps_since_.reset();
    awaits_kafka_since_.reset();
  }
  pause_ = round_pauses.after(pause_);
  asks_at_ = steady() + pause_;
  report();
}

void sibling_groups::report() {
  std::string text;
  if (keeps_since_ && *keeps_since_ + alarm_after * grace() <= steady())
    text = "keeps settled messages for new groups: ";
  if (!text.empty())
    text += obstacle_;
  if (std::exchange(reported_, text) != text)
    context_.tell(&partition_observer::lacks_groups, text);
}

} // namespace waybill
