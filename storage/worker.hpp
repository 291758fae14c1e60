// A thread for long tasks that must not hold up the storage writer: opening the next generation,
// removing old ones.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace waybill {

class worker {
public:
  worker();
  /// Waits for the running task; waiting tasks are not run.
  ~worker();
  worker(const worker&) = delete;
  worker& operator=(const worker&) = delete;
  /// Tasks run in the order given. A task may use only objects that outlive the worker.
  void run(std::function<void()> what);
  /// Like `run`, for a task with an answer.
  template <class Task>
  [[nodiscard]] auto ask(Task task) {
    auto promise = std::make_shared<std::promise<decltype(task())>>();
    auto answer = promise->get_future();
    run([promise, task = std::move(task)] { promise->set_value(task()); });
    return answer;
  }

private:
  void work();
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> waiting_;
  bool stopping_ = false;
  std::thread thread_;
};

} // namespace waybill
