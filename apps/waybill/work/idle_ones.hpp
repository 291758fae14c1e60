// Things that one thread at a time uses and that are costly to make: processes, connections.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

namespace waybill::cli {

/// Any thread. Holds no more than were in use at once.
template <class Thing>
class idle_ones {
public:
  /// Null: none is idle.
  [[nodiscard]] std::unique_ptr<Thing> take() {
    const std::lock_guard lock{mutex_};
    if (all_.empty())
      return nullptr;
    auto one = std::move(all_.back());
    all_.pop_back();
    return one;
  }
  void keep(std::unique_ptr<Thing> one) {
    const std::lock_guard lock{mutex_};
    all_.push_back(std::move(one));
  }

private:
  std::mutex mutex_;
  std::vector<std::unique_ptr<Thing>> all_;
};

} // namespace waybill::cli
