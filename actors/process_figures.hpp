// The resources that this process has used, as the system counts them. Source: proc(5),
// getrusage(2).
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace waybill {

struct process_figures {
  std::uint64_t process = 0; ///< the system's id of the process
  std::string machine;       ///< the system's random id of this boot; empty where it has none
  std::chrono::microseconds cpu_user{0}, cpu_system{0}; ///< of all threads, since the start
  std::uint64_t memory_bytes = 0;                       ///< resident; 0: not known
  std::uint64_t memory_peak_bytes = 0; ///< the most since the start or the last reset
  std::uint64_t open_files = 0;        ///< connections too
  std::uint64_t open_files_max = 0;    ///< as the system allows it now
};

/// Any thread; reads a few small files of the system.
[[nodiscard]] process_figures read_process_figures();
/// Only CPU and memory, which is cheap however many files are open. Any thread.
[[nodiscard]] process_figures read_process_usage();
/// Restarts the count of the peak. Does nothing if the system does not allow it.
void reset_memory_peak();

} // namespace waybill
