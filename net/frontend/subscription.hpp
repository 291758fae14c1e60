// An open subscription of one client: its credit, its buffered deliveries, and their settlement. On
// the loop.
#pragma once

#include "net/frontend/client_session.hpp"
#include "net/frontend/delivery_buffer.hpp"

namespace waybill::frontend {

/// Of one settlement.
inline constexpr std::size_t settled_ranges_max = 10'000;

struct subscription_options {
  call_timeout timeout{};
  std::optional<memory_account> memory{}; ///< for buffered deliveries; none: they are not counted
  /// For lists of consumers; none: the credit of the request.
  std::optional<std::uint64_t> prefetch{};
  /// While the pool of `memory` is more than half full, no further messages come as long as some
  /// wait. If the client takes none for a second, they return to their group.
  bool yields_memory = false;
};

/// None of these may destroy the subscription; they defer that with `loop::later`.
class subscription_listener {
public:
  /// The buffer has so many new chunks at its end; 0: the quota allows deliveries again.
  virtual void delivered(std::size_t new_chunks) = 0;
  /// A lease has expired, and the leader sends nothing until it knows that the client lives.
  /// @returns false: the protocol asks its client first, and then calls `confirm_alive`
  [[nodiscard]] virtual bool is_client_alive() { return true; }
  /// What was delivered of this partition is leased no longer, and has left the buffer.
  virtual void leases_ended(std::uint32_t /*partition*/) {}
  /// As in `session_port`.
  virtual void group_created(std::uint32_t /*partition*/) {}
  /// The node has ended the subscription; `not_allowed`: its grant was revoked.
  virtual void ended(const failure& why) = 0;

protected:
  ~subscription_listener() = default;
};

/// Destroying an open one is `close(leaving::vanished)`. Callbacks may be empty. Except for that of
/// the opening, they are called even if the subscription is destroyed first.
class subscription final : public client_session {
public:
  /// For `client_context::subscribe`.
  subscription(std::shared_ptr<client_context> client, subscribe_call request,
               subscription_options options, subscription_listener& listener,
               callback<result<subscription_info>> then);
  ~subscription();

  // ---- Deliveries
  /// Settled messages and expired leases leave it by themselves. Taking from it charges no quota.
  [[nodiscard]] delivery_buffer& buffer() { return buffer_; }
  [[nodiscard]] const delivery_buffer& buffer() const { return buffer_; }
  /// Whether messages wait and the user's quota allows them. If only the quota is in the way, the
  /// listener hears when that is over. Asking says that the client has room.
  [[nodiscard]] bool may_deliver();
  /// As in `delivery_buffer`, and charged to the quota.
  [[nodiscard]] chunks take_chunks(std::uint64_t bytes_max);
  void pop(const delivery_buffer::message_writer& write);
  void confirm_alive();

  // ---- Calls
  void settle(std::uint32_t partition, settle_request request,
              callback<result<settle_outcome>> then);
  /// Also ends a pause.
  void set_credit(std::uint32_t messages, std::uint64_t bytes, callback<result<void>> then);
  /// Answers when no leader will send more.
  void pause(callback<result<void>> then);
  /// Asks for one message, whatever the credit. It is in the buffer before the answer.
  void take(callback<result<taken_message>> then);
  /// @param then for `leaving::closed`: is called when the unsettled messages are free
  void close(leaving how, callback<result<void>> then = {});

private:
  void delivered(chunks what) override;
  void settled(std::uint32_t partition, const std::vector<offset_range>& ranges) override;
  void leases_ended(std::uint32_t partition) override;
  void group_created(std::uint32_t partition) override { listener_.group_created(partition); }
  void ended(const failure& why) override;

  void suspend();
  void return_if_stalled();

  struct credit {
    std::uint32_t messages;
    std::uint64_t bytes;
  };
  subscription_listener& listener_;
  const memory_pool* const yields_to_; ///< null: `yields_memory` is off
  delivery_buffer buffer_;
  std::optional<credit> credit_; ///< as the client wants it; none: it has paused
  /// Set while the leaders have no credit because of the memory. True: they know it.
  std::shared_ptr<bool> suspension_;
  bool has_had_room_ = false; ///< since `stall_timer_` was started
  std::shared_ptr<void> quota_timer_, stall_timer_;
};

} // namespace waybill::frontend
