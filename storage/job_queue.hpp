// Threads for jobs that block or take long, with a queue in front of them.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace waybill {

/// What `job_queue::stop` does with the jobs that have not begun.
enum class waiting_jobs : std::uint8_t { dropped, run };

struct job_queue_options {
  std::size_t threads_max = 1;
  std::size_t waiting_max = 0; ///< jobs that no thread is free for
  waiting_jobs at_stop = waiting_jobs::dropped;
  const char* thread_name = nullptr; ///< at most 15 characters; null: the creating thread's
};

/// Any thread. Jobs begin in the order given. A job may use only objects that outlive the queue.
class job_queue {
public:
  /// One thread, which starts now and stays, and no bound: no job is refused before `stop`.
  job_queue();
  /// Threads start when they are needed, and end when they are idle.
  explicit job_queue(const job_queue_options& options) : options_{options} {}
  /// The same, with at most one thread.
  explicit job_queue(std::size_t waiting_max) : options_{.waiting_max = waiting_max} {}
  ~job_queue() { stop(); }
  job_queue(const job_queue&) = delete;
  job_queue& operator=(const job_queue&) = delete;

  /// @returns false, and the job does not run, if the queue is full or stopped, or the system
  /// refuses a thread
  [[nodiscard]] bool add(std::function<void()> job);
  /// As `add`, for a queue without a bound. A stopped queue drops the job.
  void run(std::function<void()> job) { static_cast<void>(add(std::move(job))); }
  /// As `run`, for a job with an answer.
  template <class Job>
  [[nodiscard]] auto ask(Job job) {
    auto promise = std::make_shared<std::promise<decltype(job())>>();
    auto answer = promise->get_future();
    run([promise, job = std::move(job)] { promise->set_value(job()); });
    return answer;
  }
  /// Waits for the running jobs. Only the owner calls it, and never from a job.
  void stop();

private:
  using thread_list = std::list<std::thread>;
  void start_thread();
  void work(thread_list::iterator own);

  const job_queue_options options_;
  const bool keeps_thread_ = false;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> waiting_;
  thread_list threads_;
  std::thread ended_; ///< joined by the next thread that ends, or by `stop`
  std::size_t busy_ = 0;
  bool is_stopped_ = false;
};

} // namespace waybill
