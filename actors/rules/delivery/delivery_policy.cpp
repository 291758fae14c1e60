// What a group's policy may say: the ranges of the page of limits.
#include "actors/rules/delivery/groups_state.hpp"

#include "config/limits.hpp"
#include "storage/model/assert.hpp"

namespace waybill {
namespace {

/// The field must lie in the range of the limit that is its default for new groups.
std::optional<failure> outside(std::string_view field, std::string_view key,
                               const limit_value& value) {
  const auto* const limit = find_limit(key);
  WAYBILL_ASSERT(limit);
  if (limit->in_range(value))
    return std::nullopt;
  return failure{ec::bad_argument, "The policy's " + std::string{field} + " is " +
                                       to_string(value) + "; it must be between " +
                                       to_string(limit->low) + " and " + to_string(limit->high) +
                                       "."};
}

} // namespace

result<void> groups_state::check_policy(const group_policy& p, const delivery_limits& limits) {
  for (const auto& wrong :
       {outside("lease", "delivery.lease", p.lease),
        outside("attempts", "delivery.attempts-max", std::uint64_t{p.attempts_max}),
        outside("delay", "delivery.delay", p.delay), outside("factor", "delivery.factor", p.factor),
        outside("longest delay", "delivery.delay-max", p.delay_max),
        outside("jitter", "delivery.jitter", p.jitter)}) {
    if (wrong)
      return *wrong;
  }
  if (p.lease > limits.lease_max)
    return failure{ec::bad_argument, "The policy's lease is " + to_string(limit_value{p.lease}) +
                                         "; delivery.lease-max allows " +
                                         to_string(limit_value{limits.lease_max}) + "."};
  if (p.delay > p.delay_max)
    return failure{ec::bad_argument, "The policy's delay is " + to_string(limit_value{p.delay}) +
                                         ", longer than its longest delay, " +
                                         to_string(limit_value{p.delay_max}) + "."};
  constexpr milliseconds expires_max = std::chrono::days{3'653};
  if (p.expires < milliseconds{0} || p.expires > expires_max)
    return failure{ec::bad_argument,
                   "The policy's expiry must be between 0 (never) and ten years."};
  if (p.fail_for < milliseconds{0} || p.fail_for > expires_max)
    return failure{ec::bad_argument, "The policy's fail-for must be between 0 and ten years."};
  if (p.priorities > priority_max)
    return failure{ec::bad_argument, "The policy's highest priority is " +
                                         std::to_string(p.priorities) +
                                         "; it must be between 0 (none) and 255."};
  if (p.priorities > 0 && p.ordered)
    return failure{ec::bad_argument,
                   "A group cannot be ordered and have priorities: turn one of the two off."};
  if (p.kind == group_kind::offsets &&
      (!p.filter.empty() || p.expires > milliseconds{0} || p.max_length || p.max_bytes))
    return failure{ec::bad_argument, "A group that Kafka's clients use cannot have a filter, an "
                                     "expiry or a length limit: use another group."};
  return {};
}

} // namespace waybill
