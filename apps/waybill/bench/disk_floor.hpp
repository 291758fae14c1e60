// The floor of a disk: what writing and syncing alone costs, without a broker. No broker that
// syncs before it confirms can be faster.
#pragma once

#include "net/admin/json.hpp"
#include "storage/model/error.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace waybill::cli::bench {

struct disk_floor {
  std::size_t bytes = 0;           ///< of one write
  double per_second = 0;           ///< write + fdatasync, one after the other
  double megabytes_per_second = 0; ///< 10^6 bytes
  std::chrono::nanoseconds median{0};
};

struct machine_floors {
  disk_floor confirm;               ///< of 1 KiB, by a minimal server over loopback
  std::array<disk_floor, 3> writes; ///< of 1, 64 and 256 KiB
  disk_floor large;                 ///< the disk's best throughput
};

/// Overwrites a file of 32 MiB in `directory`, which it removes. Takes five times `duration`.
[[nodiscard]] result<machine_floors> measure_floors(const std::string& directory,
                                                    std::chrono::milliseconds duration);
/// The mean of two equally long measurements, taken before and after a run.
[[nodiscard]] machine_floors mean_of(const machine_floors& one, const machine_floors& other);
/// The share of the floor's speed that was reached. A disk's speed varies, so it may exceed 1.
/// Nothing beyond twice the floor: then that was measured badly.
[[nodiscard]] std::optional<double> share_of_floor(double speed, double floor);
[[nodiscard]] std::string floor_text(const machine_floors& floors);
[[nodiscard]] json floor_json(const disk_floor& floor);

} // namespace waybill::cli::bench
