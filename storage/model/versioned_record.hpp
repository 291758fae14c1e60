// The coordinator's records, as its callers and followers get them.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// A record of the cluster's facts. Version 0: there is none.
struct versioned_record {
  std::uint64_t version = 0;
  std::string value;
};
using versioned_list = std::vector<std::pair<std::string, versioned_record>>;

} // namespace waybill
