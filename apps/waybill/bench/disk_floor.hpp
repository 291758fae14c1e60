// The floor of a disk: what appending and syncing alone costs, without a broker. No broker that
// syncs before it confirms can be faster.
#pragma once

#include "net/admin/json.hpp"
#include "storage/model/error.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill::cli::bench {

struct disk_floor {
  std::size_t bytes = 0;           ///< of one write
  double per_second = 0;           ///< write + fdatasync, one after the other
  double megabytes_per_second = 0; ///< 10^6 bytes
  std::chrono::nanoseconds median{0};
};

/// Appends to a file of its own in `directory`, and removes the file afterwards. Takes about `span`
/// for each size.
[[nodiscard]] result<std::vector<disk_floor>> measure_floor(const std::string& directory,
                                                            const std::vector<std::size_t>& sizes,
                                                            std::chrono::milliseconds span);
/// The mean of two equally long measurements of the same sizes, taken before and after a run.
[[nodiscard]] std::vector<disk_floor> mean_of(const std::vector<disk_floor>& one,
                                              const std::vector<disk_floor>& other);
/// The share of the floor's speed that was reached. The floor appends, so a journal that writes
/// larger pieces into prepared files may pass it. Nothing beyond twice the floor: then that was
/// measured badly.
[[nodiscard]] std::optional<double> share_of_floor(double speed, double floor);
[[nodiscard]] std::string floor_text(const std::vector<disk_floor>& floors);
[[nodiscard]] json floor_json(const std::vector<disk_floor>& floors);

} // namespace waybill::cli::bench
