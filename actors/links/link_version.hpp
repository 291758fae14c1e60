// Tells the code that writes or reads a message which version its link has.
#pragma once

#include <cstdint>

namespace waybill {

struct versioned_stream {
  const std::uint32_t link_version;
};

} // namespace waybill
