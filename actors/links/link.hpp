// One connection between this node and another, from its greeting to its end. It belongs to whoever
// holds the bell's lock, except for the messages that wait to be sent.
#pragma once

#include "actors/links/far_actors.hpp"
#include "actors/links/link_hub.hpp"
#include "actors/rules/links/link_gathering.hpp"
#include "actors/rules/links/link_lanes.hpp"
#include "actors/rules/links/link_silence.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/error.hpp"

#include <atomic>
#include <future>
#include <mutex>

namespace waybill {

/// Wakes the hub's thread, if it sleeps. A lent thread lets it sleep, and writes in its place.
class link_bell final : public lent_thread::errand {
public:
  link_bell();
  ~link_bell();
  link_bell(const link_bell&) = delete;
  link_bell& operator=(const link_bell&) = delete;
  /// There is something to do. Any thread.
  void ring() {
    if (is_asleep_.exchange(false))
      ring_now();
  }
  /// Writes what waits, if that is little. Else rings. Not on the hub's thread.
  void run() override;
  [[nodiscard]] bool is_asleep() const noexcept { return is_asleep_; }

  // ---- The hub's thread -------------------------------------------------------------------------
  /// Guards all links. The thread holds it except while it sleeps.
  [[nodiscard]] std::mutex& links_guard() noexcept { return links_guard_; }
  /// @param write answers whether nothing is left for the thread; none: nobody else may write
  /// @pre `links_guard` is held
  void let_others_write(std::function<bool()> write) { write_ = std::move(write); }
  /// From now on the thread must be woken. It misses no work if it looks for work after this call.
  void falls_asleep() { is_asleep_ = true; }
  /// @param has_rung whether the socket is readable: the waker may write to it only later
  void wakes_up(bool has_rung);
  [[nodiscard]] int socket() const noexcept { return socket_; } ///< to wait for

private:
  void ring_now();
  const int socket_;
  std::atomic<bool> is_asleep_{false};
  std::mutex links_guard_;
  std::function<bool()> write_;
};

/// The messages that wait to be sent over one link. Actors put them here, and some outlive the
/// link.
class link_outlet {
public:
  explicit link_outlet(std::shared_ptr<link_bell> bell) : bell_{std::move(bell)} {}
  void begin(std::uint64_t gathered_bytes_max);
  void push(link_lane lane, link_message what);
  void take(link_batch& to);
  void close();
  [[nodiscard]] std::uint64_t bytes();
  [[nodiscard]] bool is_empty();

private:
  const std::shared_ptr<link_bell> bell_;
  std::mutex guard_;
  link_lanes lanes_;
  bool is_closed_ = false;
};

class link {
public:
  /// Waits for the other node's greeting; there is none if the other node has called.
  using waiter = std::promise<result<far_door>>;
  struct call {
    std::string wanted;
    std::set<std::string> interface;
    waiter greeted;
    std::uint32_t protocol = 0; ///< 0: the highest
  };

  link(caf::actor_system& system, const link_hub_options& hub, std::uint64_t number,
       std::unique_ptr<link_stream> line, std::shared_ptr<link_bell> bell,
       std::optional<call> by_us, milliseconds now);
  ~link();
  link(const link&) = delete;
  link& operator=(const link&) = delete;

  [[nodiscard]] std::uint64_t number() const noexcept { return number_; }
  [[nodiscard]] int socket() const noexcept { return line_->socket(); }
  /// The node at the other end; empty: it has not greeted yet.
  [[nodiscard]] const std::string& peer() const noexcept { return peer_; }

  /// Reads the bytes that have come. @returns whether the link goes on; else `why` has the reason
  [[nodiscard]] bool read(milliseconds now);
  /// Writes the waiting messages, as far as the line takes them.
  [[nodiscard]] bool write(milliseconds now);
  /// Likewise, if they are few. @returns whether nothing is left to write, or to end
  [[nodiscard]] bool write_little(milliseconds now);
  /// Checks the time that has passed.
  /// @param polled all bytes that had come by then were read, so a long sleep makes no node seem
  ///   silent
  [[nodiscard]] bool look(milliseconds now, milliseconds polled);
  /// The line took less than there was: wait until it takes more.
  [[nodiscard]] bool is_blocked() const noexcept { return is_blocked_; }
  [[nodiscard]] bool has_output() {
    return !batch_.is_done() || !outlet_->is_empty() || line_->has_output();
  }

  struct reason {
    std::string words;       ///< a sentence for people; empty: nothing to report
    bool is_refusal = false; ///< the input was wrong, and did not just end
  };
  [[nodiscard]] const reason& why() const noexcept { return why_; }
  /// Tells all actors and callers that depend on the link.
  void end();

private:
  bool refuse(std::string words);
  bool break_off(std::string words);
  bool read_once(milliseconds now);
  bool line_ended();
  std::optional<std::string> take(std::string_view message);
  std::optional<std::string> greeted(std::string_view message);
  void greet();

  caf::actor_system& system_;
  const link_hub_options& hub_;
  const std::uint64_t number_;
  const std::unique_ptr<link_stream> line_;
  const std::shared_ptr<link_outlet> outlet_;
  std::optional<call> by_us_;
  link_greeting own_;
  std::string peer_;
  std::shared_ptr<far_actors> actors_; ///< none: the other node has not greeted yet

  std::vector<char> came_; ///< small until there was a greeting
  std::size_t there_ = 0;  ///< bytes in `came_`
  link_gathering gathering_;
  link_batch batch_;
  bool is_blocked_ = false;
  link_silence silence_;
  const milliseconds began_;
  bool is_heard_ = false;  ///< something has come
  milliseconds checked_{}; ///< the last check of the other node against the terms
  std::optional<limit_gauge> waiting_;
  reason why_;
};

} // namespace waybill
