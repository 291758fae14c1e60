// Serves a `protocol_definition` on the frontend.
#pragma once

#include "net/frontend/server.hpp"

namespace waybill::frontend {

/// Its listener's key is `listener_key_of` its name.
[[nodiscard]] protocol_entry custom_protocol(protocol_definition definition);
[[nodiscard]] inline std::string listener_key_of(std::string_view protocol_name) {
  return "the protocol " + std::string{protocol_name};
}

} // namespace waybill::frontend
