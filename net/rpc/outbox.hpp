// Carries work from any thread to the KJ loop. Sessions' messages for a connection wait here, and
// one wake-up of the loop serves many. Source: docs/internals/architecture.md.
#pragma once

#include "net/wake_signal.hpp"

#include <functional>
#include <mutex>
#include <vector>

namespace waybill::rpc {

class outbox {
public:
  outbox();
  outbox(const outbox&) = delete;
  outbox& operator=(const outbox&) = delete;

  /// To be run on the loop, in the order of the calls. Any thread; never blocks for long.
  void push(std::function<void()> work);
  /// Runs arriving work until the promise is dropped. Call once, on the loop.
  [[nodiscard]] kj::Promise<void> run(kj::UnixEventPort& loop);

private:
  std::mutex guard_;
  std::vector<std::function<void()>> waiting_;
  bool awake_ = false; ///< the loop has been told and has not looked yet
  wake_signal signal_;
};

} // namespace waybill::rpc
