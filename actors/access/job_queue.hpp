// A thread for slow or blocking jobs, with a bounded queue.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace waybill {

/// Any thread. The queue's own thread starts with the first job.
class job_queue {
public:
  explicit job_queue(std::size_t waiting_max) : waiting_max_{waiting_max} {}
  ~job_queue() { stop(); }
  job_queue(const job_queue&) = delete;
  job_queue& operator=(const job_queue&) = delete;

  /// @returns false: too many jobs wait, or the queue has stopped; the job does not run
  [[nodiscard]] bool add(std::function<void()> job) {
    const std::lock_guard lock{guard_};
    if (is_stopped_ || waiting_.size() >= waiting_max_)
      return false;
    waiting_.push_back(std::move(job));
    if (!thread_.joinable())
      thread_ = std::thread{[this] { run(); }};
    changed_.notify_one();
    return true;
  }

  /// Waits for the running job, and drops the waiting ones.
  void stop() {
    {
      const std::lock_guard lock{guard_};
      is_stopped_ = true;
    }
    changed_.notify_one();
    if (thread_.joinable())
      thread_.join();
    waiting_.clear();
  }

private:
  void run() {
    for (std::unique_lock lock{guard_};;) {
      changed_.wait(lock, [this] { return is_stopped_ || !waiting_.empty(); });
      if (is_stopped_)
        return;
      const auto job = std::move(waiting_.front());
      waiting_.pop_front();
      lock.unlock();
      job();
      lock.lock();
    }
  }

  const std::size_t waiting_max_;
  std::mutex guard_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> waiting_;
  bool is_stopped_ = false;
  std::thread thread_;
};

} // namespace waybill
