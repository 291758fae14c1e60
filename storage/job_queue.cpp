// A pool of threads that grows and shrinks.
#include "storage/job_queue.hpp"

#include <chrono>
#include <system_error>

#include <pthread.h>

namespace waybill {

namespace {

constexpr std::chrono::seconds thread_idle_max{30};

} // namespace

job_queue::job_queue() : options_{.waiting_max = SIZE_MAX - 1}, keeps_thread_{true} {
  const std::lock_guard lock{mutex_};
  start_thread();
}

bool job_queue::add(std::function<void()> job) {
  const std::lock_guard lock{mutex_};
  const auto jobs = busy_ + waiting_.size();
  if (is_stopped_ || jobs >= options_.threads_max + options_.waiting_max)
    return false;
  if (jobs >= threads_.size() && threads_.size() < options_.threads_max) {
    try {
      start_thread();
    } catch (const std::system_error&) {
      return false;
    }
  }
  waiting_.push_back(std::move(job));
  changed_.notify_one();
  return true;
}

void job_queue::stop() {
  {
    const std::lock_guard lock{mutex_};
    is_stopped_ = true;
  }
  changed_.notify_all();
  for (auto& each : std::exchange(threads_, {}))
    each.join();
  if (ended_.joinable())
    ended_.join();
  waiting_.clear();
}

/// @pre the lock is held
void job_queue::start_thread() {
  thread_list one(1);
  one.front() = std::thread{[this, own = one.begin()] { work(own); }};
  threads_.splice(threads_.end(), one);
}

void job_queue::work(thread_list::iterator own) {
  if (options_.thread_name)
    ::pthread_setname_np(::pthread_self(), options_.thread_name);
  std::unique_lock lock{mutex_};
  const auto has_work = [this] { return is_stopped_ || !waiting_.empty(); };
  for (;;) {
    if (keeps_thread_)
      changed_.wait(lock, has_work);
    else if (!changed_.wait_for(lock, thread_idle_max, has_work))
      break;
    if (is_stopped_ && (waiting_.empty() || options_.at_stop == waiting_jobs::dropped))
      return;
    auto job = std::move(waiting_.front());
    waiting_.pop_front();
    ++busy_;
    lock.unlock();
    std::exchange(job, nullptr)(); // destroyed without the lock
    lock.lock();
    --busy_;
  }
  auto previous = std::exchange(ended_, std::move(*own));
  threads_.erase(own);
  lock.unlock();
  if (previous.joinable())
    previous.join();
}

} // namespace waybill
