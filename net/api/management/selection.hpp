// The query parameters that every `GET` takes: name, sort, page and columns.
#pragma once

#include "net/api/management/handlers.hpp"

namespace waybill::api::management {

/// @param answer a list, or one object @throws problem `bad_argument`
[[nodiscard]] json selected(json answer, const request& asked);

} // namespace waybill::api::management
