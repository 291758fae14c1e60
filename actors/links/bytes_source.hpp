// A reader of messages that can hand out a large value without copying it.
#pragma once

#include "storage/model/types.hpp"

#include <caf/error.hpp>

namespace waybill {

class bytes_source {
public:
  /// Reads what was written as a string.
  [[nodiscard]] virtual caf::error read(shared_bytes& x) = 0;

protected:
  ~bytes_source() = default;
};

} // namespace waybill
