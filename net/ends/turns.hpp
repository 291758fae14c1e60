// A lock that is given out in the order of asking. With a plain mutex, a thread that writes without
// a pause would keep the relay from the database.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace waybill::relaying {

class turns {
public:
  void lock() {
    std::unique_lock held{mutex_};
    const auto mine = drawn_++;
    passed_.wait(held, [&] { return served_ == mine; });
  }
  void unlock() {
    const std::lock_guard held{mutex_};
    ++served_;
    passed_.notify_all();
  }

private:
  std::mutex mutex_;
  std::condition_variable passed_;
  std::uint64_t drawn_ = 0, served_ = 0;
};

} // namespace waybill::relaying
