// Threads for calls that block. They begin when they are needed, and end when they are idle.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <mutex>
#include <thread>

namespace waybill::api {

/// Any thread.
class workers {
public:
  struct bounds {
    std::size_t threads_max = 1;
    std::size_t queued_max = 0; ///< jobs that no thread is free for
  };
  explicit workers(bounds most) : most_{most} {}
  /// Waits until every job has run.
  ~workers();
  workers(const workers&) = delete;
  workers& operator=(const workers&) = delete;

  /// @returns false: there is no room, and the job does not run
  [[nodiscard]] bool add(std::function<void()> job);

private:
  void run(std::list<std::thread>::iterator own);

  const bounds most_;
  std::mutex guard_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> queued_;
  std::list<std::thread> threads_;
  std::thread ended_; ///< the next one that ends joins it
  std::size_t busy_ = 0;
  bool is_ending_ = false;
};

} // namespace waybill::api
