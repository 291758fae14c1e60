// Compares definitions with a cluster: what to create, what to change, what cannot be done. Pure.
#pragma once

#include "net/admin/definitions/export.hpp"

namespace waybill::admin {

/// A new topic keeps its messages this long until all its groups exist. Otherwise the first group
/// could settle a message that the second has not seen. The odd value marks the topic as
/// unfinished, so that a later plan finishes what an interrupted one has begun.
inline constexpr milliseconds keep_for_new_groups{600'001};

/// Of the topic that the request creates. All is off if that is refused.
[[nodiscard]] retention_settings requested_retention(const topic_request& request);

/// A new or unfinished topic, and the groups that must not miss its first messages.
struct topic_with_groups {
  topic_definition topic;
  std::vector<group_definition> groups;
};

struct planned_change {
  std::string action; ///< `create` or `update`
  std::string
      kind; ///< `topic`, `group`, `user`, `vhost`, `policy`, `exchange`, `queue` or `binding`
  std::string name;
  std::vector<std::string> details{}; ///< `keep: 1h -> 2h`
  bool can_drop_messages = false;
  /// Of an update, only what differs.
  std::variant<topic_with_groups, topic_definition, group_definition, user_definition,
               model::amqp_definitions>
      request{};
  bool keeps_later_changes = false; ///< what somebody sets after the plan was made stays

  [[nodiscard]] bool is_new() const { return action == "create"; }
};

struct unlisted_object {
  std::string kind, name;
};

struct definitions_plan {
  std::vector<planned_change> changes;   ///< in the order in which they must be made
  std::vector<unlisted_object> unlisted; ///< in the cluster, and not in the definitions
  std::vector<std::string> conflicts;    ///< sentences that begin with a path
};

enum class plan_scope : std::uint8_t {
  everything,
  missing ///< what exists is not compared
};

[[nodiscard]] definitions_plan plan_definitions(const definitions& wanted,
                                                const cluster_state& state, plan_scope scope);

/// How an existing object differs from the one that this request creates; empty: it does not.
[[nodiscard]] std::vector<std::string> differences(const topic_request& request,
                                                   const topic_info& topic);
[[nodiscard]] std::vector<std::string> differences(const user_update& request,
                                                   const user_info& user);

} // namespace waybill::admin
