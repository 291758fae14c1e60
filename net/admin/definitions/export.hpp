// What a cluster has, and the definitions that would create it again. Pure.
#pragma once

#include "net/admin/definitions/definitions.hpp"

#include <map>
#include <set>

namespace waybill::admin {

/// A cluster's definitions, as far as the caller may see them.
struct cluster_state {
  bool is_clustered = true;
  std::map<std::string, topic_info> topics;
  std::map<std::string, std::vector<group_info>> groups; ///< by topic, of those that were asked for
  std::map<std::string, user_info> users;
  std::set<std::string> same_passwords{}; ///< users whose password is the one in the definitions
  model::amqp_definitions amqp;           ///< with the predeclared exchanges
  std::set<std::string> unserved;         ///< topics that wait for `cluster adopt`
  std::vector<std::string> silent;        ///< nodes that have not said which such topics they have
};

/// The topic of a queue that exists.
[[nodiscard]] std::string topic_in(const cluster_state& state, std::string_view vhost,
                                   std::string_view queue);

/// The number that was asked for, or else that of the first partition.
[[nodiscard]] std::uint32_t replicas_of(const topic_info& topic);

/// Sorted by name. Leaves out secrets, and what the node or a connection has created for itself.
[[nodiscard]] definitions definitions_of(const cluster_state& state);

/// @pre `all` is from `definitions_of`, with the settings of every group
/// @throws client_error `bad_argument`: an AMQP name is not UTF-8
[[nodiscard]] json definitions_json(const definitions& all);

} // namespace waybill::admin
