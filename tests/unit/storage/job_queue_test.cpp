// The job queue's order and bound, and what becomes of waiting jobs when it stops.
#include "storage/job_queue.hpp"

#include <catch2/catch.hpp>

#include <atomic>
#include <latch>
#include <vector>

using namespace waybill;

TEST_CASE("a queue with one thread runs its jobs in order", "[job_queue]") {
  std::vector<int> done;
  job_queue queue;
  for (int i = 0; i < 3; ++i)
    queue.run([&done, i] { done.push_back(i); });
  CHECK(queue.ask([&done] { return done; }).get() == std::vector{0, 1, 2});
}

TEST_CASE("a full queue refuses a job, and can finish the others when it stops", "[job_queue]") {
  std::latch running{2}, released{1};
  std::atomic<int> done{0};
  job_queue queue{{.threads_max = 2, .waiting_max = 1, .at_stop = waiting_jobs::run}};
  for (int i = 0; i < 2; ++i)
    CHECK(queue.add([&] {
      running.count_down();
      released.wait();
      ++done;
    }));
  running.wait();
  CHECK(queue.add([&done] { ++done; }));
  CHECK_FALSE(queue.add([] {}));
  released.count_down();
  queue.stop();
  CHECK(done == 3);
  CHECK_FALSE(queue.add([] {}));
}

TEST_CASE("a queue that stops drops its waiting jobs by default", "[job_queue]") {
  std::latch running{1};
  bool has_run = false;
  job_queue queue;
  queue.run([&] {
    running.count_down();
    while (queue.add([&has_run] { has_run = true; }))
      std::this_thread::yield();
  });
  running.wait();
  queue.stop();
  CHECK_FALSE(has_run);
}
