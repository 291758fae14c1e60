// What sessions refuse of filters and expiring groups, before they ask a leader. Each check answers
// why; none: the call is fine.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/cluster_version.hpp"
#include "actors/rules/filter/expression.hpp"

namespace waybill {

/// @param text empty: no filter
[[nodiscard]] inline std::optional<failure> bad_filter(std::string_view text,
                                                       const node_context& node) {
  if (text.empty())
    return std::nullopt;
  if (!node.is_finalized())
    return needs_finalize("a filter");
  const auto parsed = filter_expression::parse(text);
  return parsed ? std::nullopt : std::optional{parsed.error()};
}

[[nodiscard]] inline std::optional<failure> bad_settings(const group_settings& settings,
                                                         const node_context& node) {
  if (settings.is_broadcast && !node.is_finalized())
    return needs_finalize("a broadcast");
  if (settings.expires != milliseconds{0} && !node.is_finalized())
    return needs_finalize("a group that expires");
  return bad_filter(settings.filter, node);
}

} // namespace waybill
