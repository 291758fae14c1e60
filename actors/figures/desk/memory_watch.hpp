// Raises `memory-full` while publishers are held back. It only reads counters, so it depends on no
// thread that may be waiting for a disk or a peer.
#pragma once

#include "actors/figures/desk/desk_scope.hpp"
#include "actors/limit_gauge.hpp"

namespace waybill {

class memory_watch {
public:
  /// Begins to watch. @param scope outlives this
  explicit memory_watch(desk_scope& scope);

private:
  void look();

  desk_scope& scope_;
  standing_alarm alarm_;
  limit_gauge producers_;
  std::uint64_t denials_;
  milliseconds denied_at_{};
};

} // namespace waybill
