// Messages that may be what consumers die of, and how many of them each consumer may hold. It ends
// with the leader. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/group.hpp"

#include <functional>

namespace waybill {

/// A consumer gets one suspect at a time, so that none has to die of another. But some consumers
/// settle nothing before they have several messages. So one that lives on with its suspects gets as
/// many again: it is on *probation*.
class suspect_list {
public:
  /// Whether a consumer holds the message, or is about to.
  using holding = std::function<bool(consumer_id, message_offset)>;
  /// When a consumer last settled a message or got one of these; none: it is about to get one.
  using activity =
      std::function<std::optional<wall_time>(consumer_id, std::span<const message_offset>)>;

  [[nodiscard]] static bool is_suspect(const group_policy& policy, const attempts_state& attempts);

  /// Ready, once the next attempt is recorded.
  [[nodiscard]] const offset_set& waiting() const noexcept { return waiting_; }
  void add(offset_range range) { waiting_.add(range); }
  /// @returns how many were waiting
  std::uint64_t remove(offset_range range) { return waiting_.remove(range); }
  /// These go out with no other suspect, until they are settled.
  [[nodiscard]] const offset_set& solitary() const noexcept { return solitary_; }
  void isolate(offset_range range) { solitary_.add(range); }
  /// These are settled.
  void forget(offset_range range) { solitary_.remove(range); }

  // ---- Probation
  [[nodiscard]] bool may_give(consumer_id who, message_offset offset, const holding& has) const;
  void give(consumer_id who, message_offset offset, const moment& now);
  /// Some may have been settled since.
  [[nodiscard]] std::span<const message_offset> given_to(consumer_id who) const;
  /// A consumer that has settled several suspects at once may have that many again.
  void review(consumer_id who, const moment& now, const holding& has);
  void leave(consumer_id who) { probations_.erase(who); }
  /// Consumers that have survived their suspects may have more.
  void tick(const moment& now, const activity& last_active);
  [[nodiscard]] std::optional<milliseconds> next_tick() const;

private:
  friend class dispatch_checker;
  struct probation {
    std::vector<message_offset> held;
    std::size_t allowed = 1;         ///< at the same time
    milliseconds since{};            ///< the last one was given; on the steady clock
    std::optional<milliseconds> due; ///< `allowed` may grow then
  };
  offset_set waiting_, solitary_;
  std::map<consumer_id, probation> probations_;
};

} // namespace waybill
