// A pool that grows and shrinks.
#include "net/api/workers.hpp"

#include <system_error>
#include <utility>

#include <pthread.h>

namespace waybill::api {

namespace {

constexpr std::chrono::seconds worker_idles{30};

} // namespace

workers::~workers() {
  {
    const std::lock_guard lock{guard_};
    is_ending_ = true;
  }
  changed_.notify_all();
  for (auto& each : threads_)
    each.join();
  if (ended_.joinable())
    ended_.join();
}

bool workers::add(std::function<void()> job) {
  const std::lock_guard lock{guard_};
  const auto jobs = busy_ + queued_.size();
  if (is_ending_ || jobs >= most_.threads_max + most_.queued_max)
    return false;
  if (jobs >= threads_.size() && threads_.size() < most_.threads_max) {
    const auto own = threads_.emplace(threads_.end());
    try {
      *own = std::thread{[this, own] { run(own); }};
    } catch (const std::system_error&) { // the system has no further thread
      threads_.erase(own);
      return false;
    }
  }
  queued_.push_back(std::move(job));
  changed_.notify_one();
  return true;
}

void workers::run(std::list<std::thread>::iterator own) {
  ::pthread_setname_np(::pthread_self(), "http-call");
  std::unique_lock lock{guard_};
  while (changed_.wait_for(lock, worker_idles, [this] { return is_ending_ || !queued_.empty(); })) {
    if (queued_.empty())
      return;
    auto job = std::move(queued_.front());
    queued_.pop_front();
    ++busy_;
    lock.unlock();
    std::exchange(job, nullptr)();
    lock.lock();
    --busy_;
  }
  auto before = std::exchange(ended_, std::move(*own));
  threads_.erase(own);
  lock.unlock();
  if (before.joinable())
    before.join();
}

} // namespace waybill::api
