// Which waiting messages a group drops to stay within its length limits: the oldest, as with
// RabbitMQ's `drop-head`. It ends with the leader. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/body_sizes.hpp"
#include "actors/rules/delivery/group.hpp"

namespace waybill {

/// Nobody knows which messages the consumers of an earlier leader held. So those *inherited* ones
/// count only against a limit that is lower than that leader's, and not while they may be held.
class drop_head {
public:
  /// @param inherited_end an earlier leader may have delivered the messages before it
  void begin(const group& g, message_offset inherited_end, const moment& now);
  void tick(const moment& now) {
    if (leases_end_ && *leases_end_ <= now.steady)
      leases_end_.reset();
  }
  /// When `excess` has more to say, on the steady clock.
  [[nodiscard]] std::optional<milliseconds> next_tick() const {
    return awaits_leases_ ? leases_end_ : std::nullopt;
  }
  /// Those of the waiting messages that have to go.
  [[nodiscard]] offset_set excess(const group_policy& policy, offset_set waiting,
                                  const body_sizes& sizes);

private:
  [[nodiscard]] offset_set take_inherited(const group_policy& policy, offset_set& waiting) const;

  message_offset inherited_end_;
  std::optional<milliseconds> leases_end_; ///< of the earlier leader's consumers
  bool awaits_leases_ = false;
  /// What the earlier leader has kept the waiting messages within.
  std::uint64_t length_max_ = UINT64_MAX, bytes_max_ = UINT64_MAX;
};

[[nodiscard]] std::uint64_t body_bytes_in(const offset_set& messages, const body_sizes& sizes);

} // namespace waybill
