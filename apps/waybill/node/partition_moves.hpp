// What the commands share that move partitions, or show their state.
#pragma once

#include "apps/waybill/command.hpp"
#include "net/admin/placement.hpp"

#include <atomic>

namespace waybill::cli {

/// `leading`, `recovering`, `offline`; `not confirming`: the partition has a leader, and waits for
/// replicas.
[[nodiscard]] std::string state_text(const partition_info& p);

/// `up`, `down` or `unreachable`, and `draining` or `removed` if it is.
[[nodiscard]] std::string state_text(const node_load& load);

/// Shows the progress of moves on a terminal while it lives. A signal ends the waiting.
class shown_moves {
public:
  explicit shown_moves(context& c);
  [[nodiscard]] moving_hooks hooks();

private:
  std::atomic<std::size_t> done_ = 0, of_ = 0; // read by the progress thread
  progress shown_;
};

} // namespace waybill::cli
