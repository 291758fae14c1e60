// Puts a deadline on calls that block on one socket, for a library that has no timeout of its own.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>

namespace waybill::ends {

/// When a deadline has passed, the watchdog asks the server to cancel the call. If the call does
/// not return within a second, it shuts the socket down, which wakes the blocked thread. A missed
/// deadline is final: the connection must not be used again. Deadlines are accurate to 100 ms.
class call_watchdog {
public:
  enum class verdict : std::uint8_t {
    in_time,
    too_slow, ///< the call returned after the request to cancel, so the server is alive
    silent,   ///< the socket was shut down
    stopped   ///< the program is stopping, and the call outlasted `stop_timeout`
  };
  enum class cancellation : std::uint8_t { allowed, forbidden };

  /// What is left to a call once the program is stopping.
  static constexpr std::chrono::seconds stop_timeout{3};

  /// Both functions are called by the watchdog's thread, and must neither block nor throw.
  /// @param socket is duplicated, so its owner may close it at any time
  /// @param is_stopping may be empty
  /// @throws std::system_error there is no descriptor or thread left
  call_watchdog(int socket, std::function<void()> cancel, std::function<bool()> is_stopping);

  /// Replaces the current deadline. Makes no system call.
  void arm(std::chrono::milliseconds timeout, cancellation how);
  /// @returns what became of all deadlines so far
  verdict disarm();

private:
  using clock = std::chrono::steady_clock;
  struct armed_call {
    clock::time_point began, deadline;
    cancellation how;
  };
  struct own_socket {
    explicit own_socket(int original);
    own_socket(const own_socket&) = delete;
    own_socket& operator=(const own_socket&) = delete;
    ~own_socket();
    int descriptor;
  };

  void watch(const std::stop_token& stop);
  void check(clock::time_point now);

  const own_socket socket_;
  const std::function<void()> cancel_;
  const std::function<bool()> is_stopping_;
  std::mutex mutex_; // guards the next three
  std::optional<armed_call> call_;
  std::optional<clock::time_point> stopping_since_;
  verdict verdict_ = verdict::in_time;
  std::jthread thread_;
};

} // namespace waybill::ends
