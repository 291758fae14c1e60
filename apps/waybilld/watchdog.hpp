// Reports again and again that the node is well, but only when every part of the node has answered.
// The listener (the service manager) ends a process that stays silent.
#pragma once

#include "storage/model/error.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace waybill {

using std::chrono::milliseconds;

struct watchdog_options {
  milliseconds interval; ///< from one question to the next, and how long an answer may take
  /// Asks the node; a failure names the part that has not answered.
  std::function<result<void>(milliseconds)> ask;
  std::function<void()> well; ///< called after each good answer
  /// A line for people, when answers begin to fail and when they are good again.
  std::function<void(const std::string&)> log;
};

/// The watchdog makes all its calls from a thread of its own.
class watchdog {
public:
  explicit watchdog(watchdog_options options);
  /// Waits for a question that is under way.
  ~watchdog();
  watchdog(const watchdog&) = delete;
  watchdog& operator=(const watchdog&) = delete;

private:
  void run();
  void look();

  watchdog_options options_;
  bool unwell_ = false; ///< the last answer was a failure
  std::mutex guard_;
  std::condition_variable changed_;
  bool ending_ = false;
  std::thread thread_;
};

} // namespace waybill
