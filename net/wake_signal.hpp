// Wakes a KJ loop from any thread.
#pragma once

#include "net/loop_event.hpp"

#include <kj/async-unix.h>

#include <cstdint>
#include <functional>
#include <utility>

#include <sys/eventfd.h>
#include <unistd.h>

namespace waybill {

/// An eventfd that is never read: KJ waits for edges, and every write makes one. Its counter of 64
/// bits does not fill.
class wake_signal {
public:
  wake_signal() : event_{::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)} {}
  ~wake_signal() {
    if (exists())
      ::close(event_);
  }
  wake_signal(const wake_signal&) = delete;
  wake_signal& operator=(const wake_signal&) = delete;

  /// False: the system gave no descriptor.
  [[nodiscard]] bool exists() const noexcept { return event_ >= 0; }

  /// Any thread, also before `serve`.
  void raise() const noexcept {
    const std::uint64_t one = 1;
    [[maybe_unused]] const auto written = ::write(event_, &one, sizeof one);
  }

  /// Calls `look` on the loop after each `raise`, or once for several, until it returns false.
  [[nodiscard]] kj::Promise<void> serve(kj::UnixEventPort& loop, std::function<bool()> look) const {
    return kj::newAdaptedPromise<void, watcher>(loop, event_, std::move(look));
  }

private:
  class watcher {
  public:
    watcher(kj::PromiseFulfiller<void>& done, kj::UnixEventPort& loop, int event,
            std::function<bool()> look)
        : done_{done}, edges_{loop, event, kj::UnixEventPort::FdObserver::OBSERVE_READ},
          look_{std::move(look)} {
      raised_.await(edges_.whenBecomesReadable());
    }

  private:
    /// An edge is lost only between the one that is awaited and its `look`, which sees both.
    void wake() {
      try {
        raised_.cancel();
        if (look_())
          raised_.await(edges_.whenBecomesReadable());
        else
          done_.fulfill();
      } catch (...) {
        done_.rejectIfThrows([] { throw; });
      }
    }

    kj::PromiseFulfiller<void>& done_;
    kj::UnixEventPort::FdObserver edges_;
    std::function<bool()> look_;
    promise_event<void> raised_{[this] { wake(); }};
  };

  int event_;
};

} // namespace waybill
