// What sessions refuse of filters and other group settings, before they ask a leader. Each check
// answers why; none: the call is fine.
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
  if (!node.has_version(cluster_version_0_2))
    return needs_version(cluster_version_0_2, "a filter");
  const auto parsed = filter_expression::parse(text);
  return parsed ? std::nullopt : std::optional{parsed.error()};
}

[[nodiscard]] inline std::optional<failure> bad_settings(const group_settings& settings,
                                                         const node_context& node) {
  if (settings.is_broadcast && !node.has_version(cluster_version_0_2))
    return needs_version(cluster_version_0_2, "a broadcast");
  if (settings.expires != milliseconds{0} && !node.has_version(cluster_version_0_2))
    return needs_version(cluster_version_0_2, "a group that expires");
  if (settings.priority != 0 && !node.has_version(cluster_version_0_2))
    return needs_version(cluster_version_0_2, "a consumer's priority");
  // Any replica may come to lead, and must then apply the filter.
  if (!settings.filter.empty() && !node.has_version(cluster_version_0_3))
    if (const auto parsed = filter_expression::parse(settings.filter);
        parsed && !parsed->syntax_of_0_3().empty())
      return needs_version(cluster_version_0_3,
                           "a filter with " + std::string{parsed->syntax_of_0_3()});
  return bad_filter(settings.filter, node);
}

} // namespace waybill
