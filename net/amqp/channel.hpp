// One channel: its frames are served strictly in order. Publishes and acks are served at once. Any
// other method may have to wait for actors, and later frames wait behind it; other channels go on.
// On the loop. Source: docs/amqp.md.
#pragma once

#include "actors/figures/client_info.hpp"
#include "net/amqp/consuming.hpp"
#include "net/amqp/declaring.hpp"
#include "net/amqp/publishing.hpp"
#include "storage/model/tally.hpp"

namespace waybill::amqp {

class channel {
public:
  channel(client_scope& client, channel_number number) : scope_{client, number} {}
  ~channel() { drop_backlog(); }
  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;

  /// @param admitted for a content header: the memory of its message
  void take(const frame& what, read_mark read, memory_reservation admitted);
  /// Writes confirms and deliveries, sends settlements, and acts on a fault.
  void flush();
  [[nodiscard]] bool waits_for_room() const { return consuming_.waits_for_room(); }
  /// Of messages for which the channel waits for the client: to finish them, or to commit.
  [[nodiscard]] std::uint64_t withheld_bytes() const {
    return worker_.is_running() ? 0 : publishing_.gathered_bytes();
  }
  void tick(milliseconds now);
  [[nodiscard]] channel_info describe() const;
  /// The connection ends. The frames that have come are still served, unless it has failed.
  void end(leaving how);

  /// The node has closed the channel, and waits for `close-ok`.
  [[nodiscard]] bool awaits_close_ok() const { return state_ == state::refused; }
  /// Nothing is left to do, and the number is free.
  [[nodiscard]] bool is_closed() const { return state_ == state::closed; }

private:
  enum class state : std::uint8_t { open, refused, closed };
  struct kept_frame {
    frame_type type;
    std::string payload;
    frame_place place;
    memory_reservation admitted;
    std::optional<open_calls::round> declaration{}; ///< it is one of the connection's
  };
  /// @returns false: the frame needs `serve`
  [[nodiscard]] bool serve_at_once(const frame& what, frame_place place,
                                   memory_reservation& admitted);
  void take_while_refused(const frame& what);
  void refuse_unless_fine(verdict why, method_id cause);
  void keep(const frame& what, frame_place place, memory_reservation admitted);
  void release(const kept_frame& what);
  void drop_backlog();
  void wake_worker();
  [[nodiscard]] task<> work();
  [[nodiscard]] task<> serve_next();
  [[nodiscard]] task<verdict> serve(method what);
  [[nodiscard]] task<verdict> serve_consumer(method what);
  [[nodiscard]] task<verdict> serve_plain(method_id which);
  [[nodiscard]] task<> cancel(basic_cancel what);
  [[nodiscard]] task<verdict> commit();
  /// Waits until all earlier publishes and settlements are committed, and writes their confirms.
  [[nodiscard]] task<> drain();
  /// Likewise, but not for acks, which make no message ready.
  [[nodiscard]] task<> drain_but_acks();
  [[nodiscard]] task<> wind_up(leaving how);
  [[nodiscard]] task<> close_for_fault();

  channel_scope scope_;
  counted_one counted_{scope_.all.metrics().channels};
  publishing publishing_{scope_};
  consuming consuming_{scope_};
  declaring declaring_{scope_};
  state state_ = state::open;
  std::deque<kept_frame> backlog_;
  std::optional<frame_place> unsent_; ///< a whole message needs `publishing::send`
  std::optional<leaving> ending_;
  milliseconds ended_at_{}; ///< with `ending_`: the worker may come to it much later
  task<> worker_;
};

} // namespace waybill::amqp
