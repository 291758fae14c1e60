// Evaluates a group's filter on the messages that the delivery rules ask about.
#include "actors/rules/serving/group_filters.hpp"

namespace waybill {

bool group_filters::examine() {
  const auto examined = context_.leases().examine(
      context_.time(),
      [this](const std::string& group, const std::string& filter, message_offset offset) {
        return verdict_of(group, filter, offset);
      },
      examined_max, [this](message_offset offset) { return messages_.gap_end(offset); });
  if (examined >= examined_max)
    context_.lead().wake_at(context_.time().steady);
  return examined > 0;
}

std::optional<filter_verdict> group_filters::verdict_of(const std::string& group,
                                                        const std::string& filter,
                                                        message_offset offset) {
  const auto* const message = messages_.view_of(offset);
  if (!message)
    return std::nullopt;
  auto found = parsed_.find(group);
  if (found == parsed_.end())
    found =
        parsed_
            .emplace(group, parsed_filter{filter_expression::parse(filter),
                                          context_.groups().policy_of(group)->has_strict_filter})
            .first;
  const auto& [expression, is_strict] = found->second;
  if (!expression) // a leader of another release has accepted it
    return filter_verdict{filter_outcome::invalid, expression.error().detail};
  return is_strict ? expression->evaluate(*message) : expression->evaluate_leniently(*message);
}

} // namespace waybill
