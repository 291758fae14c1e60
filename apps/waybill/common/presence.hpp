// Whether a node can exist at all at an address on this machine. When nothing listens, the command
// knows at once and need not wait.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

struct place {
  std::string host;
  std::uint16_t port = 0;
};

enum class presence {
  possible, ///< something listens, or the address is another machine's
  starting, ///< nothing listens, but a `waybilld` was just started here and serves nowhere yet
  none
};

/// Looks again and again for as long as the answer is `none`, `patience` at the most.
[[nodiscard]] presence look_for_node(const std::vector<place>& servers,
                                     std::chrono::milliseconds patience);
/// Whether this machine has a process of that name, no older than the given age, without a thread
/// called `thread_lacking`. A process does not count if its `--net.listen` names a port that none
/// of `servers` has.
[[nodiscard]] bool has_young_process(std::string_view name, std::chrono::seconds age_max,
                                     std::string_view thread_lacking,
                                     const std::vector<place>& servers);

} // namespace waybill::cli
