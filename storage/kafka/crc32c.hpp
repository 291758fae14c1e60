// The checksum of Kafka's record batches: CRC-32C (Castagnoli).
#pragma once

#include <cstdint>
#include <string_view>

namespace waybill::kafka {

/// Uses the processor's instruction on x86-64 with SSE 4.2, and otherwise `crc32c_by_table`.
[[nodiscard]] std::uint32_t crc32c(std::string_view bytes);
[[nodiscard]] std::uint32_t crc32c_by_table(std::string_view bytes);

} // namespace waybill::kafka
