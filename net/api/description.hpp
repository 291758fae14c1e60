// Finds the operations that a request's path stands for.
#pragma once

#include "net/api/openapi/operation.hpp"

#include <map>

namespace waybill::api {

struct routed {
  const operation* to = nullptr;
  std::map<std::string, std::string, std::less<>> values{}; ///< of the path's variables, decoded
};

/// The operations at a path, one for each method. A fixed word counts before a variable.
/// @throws problem `bad_argument`: the path cannot be decoded
[[nodiscard]] std::vector<routed> routes_at(std::string_view path);

} // namespace waybill::api
