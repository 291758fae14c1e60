// Users as JSON, their limits as people write them, and what they may do.
#pragma once

#include "actors/rules/access/grants.hpp"
#include "net/admin/operation.hpp"

namespace waybill::admin {

struct node_visit {
  std::string node;
  visit_info visit;
};
using model::origin_of;

struct user_view {
  const user_info* user = nullptr;
  std::string_view token{};
  const std::vector<node_visit>* visits = nullptr;
};
WAYBILL_HAS_TABLE(user_view);
[[nodiscard]] json user_json(const user_info& who);
[[nodiscard]] json user_json(const user_info& who, const std::vector<node_visit>& visits);
/// With the new token, if there is one.
[[nodiscard]] json user_json(const updated_user& made);
/// @throws client_error `not_found`
[[nodiscard]] user_info user_called(const user_list& all, const std::string& name);
/// @param connections that the user had, for the answer
[[nodiscard]] json remove_user(admin_api& depot, const std::string& name,
                               std::uint64_t connections);
/// @param value a count or a size, or `default`
/// @returns false: there is no such limit, or no such value
[[nodiscard]] bool set_limit(user_update& to, const std::string& name, const std::string& value);

/// @throws usage_error
[[nodiscard]] grant wanted_grant(const std::string& verb, const std::string& what);
struct found_grants {
  std::vector<std::string> fitting;
  std::vector<std::string> alike; ///< what the user's other grants of that verb are for
};
[[nodiscard]] found_grants grants_for(const user_info& who, const grant& wanted);
[[nodiscard]] json may_json(const user_info& who, const std::vector<std::string>& fitting);

} // namespace waybill::admin
