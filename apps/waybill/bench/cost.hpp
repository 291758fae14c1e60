// The cost of a measurement, as the difference between two readings. A reading has the node's
// processor time, memory and syncs, and this process's processor time. The machine's time that went
// to neither process counts too.
#pragma once

#include "net/client/client.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

namespace waybill::cli::bench {

/// Processor time of a whole machine since it started, in seconds.
struct machine_times {
  double busy = 0;
  double stolen = 0; ///< by the hypervisor
};
/// @param stat the content of /proc/stat
/// @returns nothing if the content has another form
[[nodiscard]] std::optional<machine_times> parse_machine_times(std::string_view stat,
                                                               double ticks_per_second);

struct reading {
  std::chrono::steady_clock::time_point at{};
  node_stats node;
  double client = 0;           ///< seconds of processor time of this process
  machine_times machine{};     ///< of the machine that this process runs on
  bool shares_machine = false; ///< with the node
};
/// The reading at the start of a measurement; the node's memory peak counts from here. The
/// reading's time is taken after the node was asked. @throws client_error
[[nodiscard]] reading read_before(client& depot);
/// The reading at the end. Its time is taken before the node is asked. @throws client_error
[[nodiscard]] reading read_after(client& depot);

struct cost {
  double seconds = 0;            ///< of wall-clock time
  double server = 0;             ///< seconds of processor time of the node's process
  double client = 0;             ///< and of this process
  std::optional<double> other{}; ///< of neither; unknown if the node runs elsewhere
  double stolen = 0;             ///< by the hypervisor
  std::uint64_t memory_peak_bytes = 0;
  std::uint64_t syncs = 0; ///< calls of fdatasync and fsync by the node's store
};
/// @errors `stopping`: the node was started again in between
[[nodiscard]] result<cost> cost_between(const reading& before, const reading& after);
/// The share of the machine (0 to 1) that went to other processes; unknown if the node runs
/// elsewhere.
[[nodiscard]] std::optional<double> noise_of(const cost& c, unsigned cores);
/// Above this share, a figure says more about the other processes than about the node.
constexpr double noise_max = 0.12;

} // namespace waybill::cli::bench
