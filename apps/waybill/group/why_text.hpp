// Why a group is stuck, as `waybill group why` tells it.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "net/admin/diagnosis.hpp"

#include <string>

namespace waybill::cli {

/// Fits 80 columns.
[[nodiscard]] std::string why_text(const std::string& topic, const group_diagnosis& found);

} // namespace waybill::cli
