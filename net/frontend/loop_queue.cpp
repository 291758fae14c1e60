// A queue of closures, and the signal that wakes the loop for them.
#include "net/frontend/loop_queue.hpp"

#include <kj/debug.h>

#include <utility>

namespace waybill::frontend {

loop_queue::loop_queue() { KJ_REQUIRE(signal_.exists(), "cannot create an eventfd"); }

void loop_queue::push(std::function<void()> work) {
  bool wakes = false;
  {
    const std::lock_guard lock{guard_};
    if (is_closed_)
      return;
    waiting_.push_back(std::move(work));
    wakes = !std::exchange(awake_, true);
  }
  if (wakes)
    signal_.raise();
}

kj::Promise<void> loop_queue::run(kj::UnixEventPort& loop) {
  return signal_.serve(loop, [this, batch = std::vector<std::function<void()>>{}]() mutable {
    {
      const std::lock_guard lock{guard_};
      batch.swap(waiting_);
      awake_ = false;
    }
    for (const auto& work : batch)
      work();
    batch.clear();
    return true;
  });
}

void loop_queue::close() {
  std::vector<std::function<void()>> discarded; // their destructors may push
  const std::lock_guard lock{guard_};
  is_closed_ = true;
  discarded.swap(waiting_);
}

} // namespace waybill::frontend
