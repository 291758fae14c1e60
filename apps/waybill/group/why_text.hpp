// Why a group is stuck, as `waybill group why` tells it.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "net/admin/groups.hpp"

#include <string>
#include <vector>

namespace waybill::cli {

/// A finding that several partitions share is told once. Fits 80 columns.
[[nodiscard]] std::string why_text(const std::string& topic,
                                   const std::vector<group_finding>& partitions);

} // namespace waybill::cli
