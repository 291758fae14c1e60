// A queue of closures, and the signal that wakes the loop for them.
#include "net/rpc/outbox.hpp"

#include <kj/debug.h>

#include <utility>

namespace waybill::rpc {

outbox::outbox() { KJ_REQUIRE(signal_.exists(), "cannot create an eventfd"); }

void outbox::push(std::function<void()> work) {
  bool wakes = false;
  {
    const std::lock_guard lock{guard_};
    waiting_.push_back(std::move(work));
    wakes = !std::exchange(awake_, true);
  }
  if (wakes)
    signal_.raise();
}

kj::Promise<void> outbox::run(kj::UnixEventPort& loop) {
  return signal_.serve(loop, [this] {
    std::vector<std::function<void()>> batch;
    {
      const std::lock_guard lock{guard_};
      batch.swap(waiting_);
      awake_ = false;
    }
    for (const auto& work : batch)
      work();
    return true;
  });
}

} // namespace waybill::rpc
