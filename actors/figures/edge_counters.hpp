// Where a node's gateways and leaders leave their edge counts. Both sides of a gateway's equation
// change under one lock, so a reader never sees a confirm without the store that it rests on.
#pragma once

#include "storage/model/edge_counts.hpp"

#include <mutex>

namespace waybill {

/// Any thread.
class edge_counters {
public:
  struct answered_request {
    std::uint64_t confirmed = 0; ///< as the gateway counted the client's messages
    std::uint64_t stored = 0;    ///< the sum of `publish_outcome::messages`
  };
  /// For gateways that answer a request as a whole.
  void count(edge_protocol by, answered_request what);
  /// For gateways that count on each loop: adds the change of one loop's totals.
  /// @pre no batch is half counted
  void advance(edge_protocol of, const gateway_counts& from, const gateway_counts& to);
  void count_dropped(drop_reason why, std::uint64_t messages);
  /// What was dropped before the node started is in none of its counts, and is ignored.
  void count_restored(drop_reason why, wall_time dropped, std::uint64_t messages);

  /// `dropped` includes what the gateways have dropped.
  [[nodiscard]] edge_counts read() const;

private:
  mutable std::mutex guard_;
  edge_counts counts_{
      std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now())};
};

} // namespace waybill
