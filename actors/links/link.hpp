// One connection between this node and another: from its greeting to its end. Belongs to the hub's
// thread, but for what waits to be sent.
#pragma once

#include "actors/links/far_actors.hpp"
#include "actors/links/link_hub.hpp"
#include "actors/rules/links/link_gathering.hpp"
#include "actors/rules/links/link_lanes.hpp"
#include "actors/rules/links/link_silence.hpp"

#include <atomic>
#include <future>
#include <mutex>

namespace waybill {

/// Wakes the hub's thread, if it sleeps.
class link_bell {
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
  // ---- The hub's thread
  /// From now on it has to be woken: whoever looks for work after this misses none.
  void falls_asleep() { is_asleep_ = true; }
  /// @param has_rung what its socket says: who has woken it may write to that later than now
  void wakes_up(bool has_rung);
  [[nodiscard]] int socket() const noexcept { return socket_; } ///< to wait for

private:
  void ring_now();
  const int socket_;
  std::atomic<bool> is_asleep_{false};
};

/// What waits to be sent over one link; actors put it there, of which some outlive the link.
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
  /// Who waits for the other's greeting; none: the other one has called.
  using waiter = std::promise<result<far_door>>;
  struct call {
    std::string wanted;
    std::set<std::string> interface;
    waiter greeted;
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

  /// Reads what has come. @returns whether the link goes on; else `why` says why not
  [[nodiscard]] bool read(milliseconds now);
  /// Writes what waits, as far as the line takes it.
  [[nodiscard]] bool write(milliseconds now);
  /// Looks at the time that has passed.
  /// @param polled what had come by then was read: who sleeps long takes nobody for silent
  [[nodiscard]] bool look(milliseconds now, milliseconds polled);
  /// The line took less than there was: wait until it takes more.
  [[nodiscard]] bool is_blocked() const noexcept { return is_blocked_; }
  [[nodiscard]] bool has_output() {
    return !batch_.is_done() || !outlet_->is_empty() || line_->has_output();
  }

  struct reason {
    std::string words;       ///< a sentence for people; none: nobody needs to know
    bool is_refusal = false; ///< what came was wrong, and did not just end
  };
  [[nodiscard]] const reason& why() const noexcept { return why_; }
  /// Tells all who have to do with it.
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
  std::shared_ptr<far_actors> actors_; ///< none: it has not greeted yet

  std::vector<char> came_; ///< small until there was a greeting
  std::size_t there_ = 0;  ///< bytes of it
  link_gathering gathering_;
  link_batch batch_;
  bool is_blocked_ = false;
  link_silence silence_;
  const milliseconds began_;
  bool is_heard_ = false;  ///< something has come
  milliseconds checked_{}; ///< whether the other may still be there
  std::optional<limit_gauge> waiting_;
  reason why_;
};

} // namespace waybill
