// A round asks the siblings in order, and ends at the first that is complete or has a lower number.
// So only one partition asks all others, even when all leaders start at once.
#include "actors/rules/serving/sibling_groups.hpp"

#include "actors/rules/serving/growth_handler.hpp"
#include "storage/model/backoff.hpp"

#include <algorithm>

namespace waybill {
namespace {

constexpr backoff round_pauses{milliseconds{100}, milliseconds{10'000}};
constexpr milliseconds keep_max = std::chrono::hours{24};
/// While a large topic's leaders start, each request would rebuild the node's view of the topic.
constexpr milliseconds start_per_partition{2};

std::uint32_t partition_count(const topic_layout& layout) {
  return layout.counts.empty() ? 1 : layout.counts.back();
}

} // namespace

sibling_groups::sibling_groups(desk_context& context, group_desk& groups, growth_host* host)
    : context_{context}, groups_{groups}, host_{host},
      self_{context.lead().terms().partition.number}, count_{partition_count(
                                                          context.lead().terms().layout)},
      is_complete_{host == nullptr || count_ < 2} {}

/// After a failover, connected consumers go first, and elections do not wait behind these requests.
/// A new topic's partition keeps nothing until it misses a group, which spares it two entries.
void sibling_groups::leads() {
  const auto& lead = context_.lead();
  const bool is_first = lead.log().last().index <= log_index{1};
  asks_at_ =
      context_.time().steady + std::max(is_first ? milliseconds{0} : lead.terms().broadcast_grace,
                                        start_per_partition * count_);
  if (!is_first || lead.awaited_parent())
    begin_keeping();
}

void sibling_groups::begin_keeping() {
  if (!keeps_until_ && context_.has_version_0_3() &&
      context_.lead().terms().broadcast_grace > milliseconds{0})
    keeps_until_ = context_.time().steady + keep_max;
}

void sibling_groups::removing(const std::string& group) {
  if (is_complete_)
    return;
  if (removed_.size() >= context_.bounds().delivery.groups_max)
    removed_.erase(removed_.begin());
  removed_.insert(group);
}

/// A Kafka group may read only some partitions, so its coordinator decides where it exists.
parent_response sibling_groups::describe() const {
  parent_response response{.is_complete = is_complete_};
  for (const auto& name : context_.groups().group_names())
    if (const auto policy = context_.groups().policy_of(name);
        policy && policy->kind == group_kind::leases && !groups_.is_removing(name))
      response.groups.push_back({name, *policy});
  return response;
}

void sibling_groups::ask_if_due() {
  auto& lead = context_.lead();
  if (!lead.is_leading())
    return;
  if (context_.time().steady < asks_at_)
    return lead.wake_at(asks_at_);
  if (lead.refusal() || context_.closed() || !context_.has_version_0_3())
    return;
  if (next_ == self_)
    ++next_;
  is_asking_ = true;
  host_->ask_parent(next_, {},
                    lead.time().on_answer([this](const result<parent_response>& response) {
                      is_asking_ = false;
                      if (context_.lead().is_leading())
                        take(response);
                      context_.turn();
                    }));
}

/// A group that expires is awaited and not created: it may have expired here, and a broadcast
/// instance must then hear of its gap.
void sibling_groups::take(const result<parent_response>& response) {
  if (response) {
    for (const auto& each : response->groups) {
      if (context_.groups().has_group(each.name) || removed_.contains(each.name))
        continue;
      has_missing_ = true;
      begin_keeping();
      if (each.policy.expires == milliseconds{0})
        groups_.inherit(each.name, each.policy);
    }
    if (response->is_complete || next_ < self_)
      return end_round(response->is_complete);
  }
  has_silent_ = has_silent_ || !response;
  if (++next_ == self_)
    ++next_;
  if (next_ >= count_)
    end_round(!has_silent_);
}

void sibling_groups::end_round(bool has_heard_all) {
  is_complete_ = has_heard_all && !has_missing_;
  if (is_complete_)
    removed_.clear();
  has_silent_ = has_missing_ = false;
  next_ = 0;
  pause_ = round_pauses.after(pause_);
  asks_at_ = context_.time().steady + pause_;
}

} // namespace waybill
