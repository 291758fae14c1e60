// Carries work from any thread to a KJ loop. One wake-up of the loop serves many items.
// Source: docs/internals/architecture.md.
#pragma once

#include "net/wake_signal.hpp"

#include <functional>
#include <mutex>
#include <vector>

namespace waybill::frontend {

class loop_queue {
public:
  loop_queue();
  loop_queue(const loop_queue&) = delete;
  loop_queue& operator=(const loop_queue&) = delete;

  /// To be run on the loop, in the order of the calls. Any thread; never blocks for long.
  void push(std::function<void()> work);
  /// Runs arriving work until the promise is dropped. Call once, on the loop.
  [[nodiscard]] kj::Promise<void> run(kj::UnixEventPort& loop);
  /// Discards the waiting work, and all that is pushed later.
  void close();

private:
  std::mutex guard_;
  std::vector<std::function<void()>> waiting_;
  bool awake_ = false; ///< the loop has been told and has not looked yet
  bool is_closed_ = false;
  wake_signal signal_;
};

} // namespace waybill::frontend
