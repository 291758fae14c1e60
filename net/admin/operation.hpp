// What all operations have in common: wrong usage and stopping.
#pragma once

#include "net/admin/answer_json.hpp"
#include "net/client/client.hpp"

#include <functional>

namespace waybill::admin {

/// Wrong usage that no parser of arguments can see.
struct usage_error : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Asked between the steps of a long operation: true ends it.
using stop_check = std::function<bool()>;
/// Waits for `span`, or until a stop is asked for.
void pause(std::chrono::steady_clock::duration span, const stop_check& is_stopped);

} // namespace waybill::admin
