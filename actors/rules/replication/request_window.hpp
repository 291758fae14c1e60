// Lets work for thousands of partitions begin a few at a time. Pure.
// Source: docs/internals/replication.md ("Many elections at once").
#pragma once

#include "storage/model/assert.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

namespace waybill {

/// Work waits, in order, while `most` requests are under way. Requests themselves never wait here,
/// so what has begun ends before more begins. Whoever adds work bounds it: once for each partition.
class request_window {
public:
  explicit request_window(std::size_t most) : most_{most} {}

  /// Runs `work` at once if there is room and nothing waits. It may make any number of requests.
  void when_free(std::function<void()> work) {
    waiting_.push_back(std::move(work));
    run();
  }
  void asked() noexcept { ++under_way_; }
  void answered() {
    WAYBILL_ASSERT(under_way_ > 0); // each request is answered once
    --under_way_;
    run();
  }
  /// Whether the other side answers. While it does not, nothing waits: else each window's worth of
  /// work would wait out a time-out of its own.
  void set_answering(bool is_answering) {
    is_answering_ = is_answering;
    run();
  }

private:
  void run() {
    if (std::exchange(is_running_, true))
      return; // work has added work
    while (!waiting_.empty() && (under_way_ < most_ || !is_answering_)) {
      const auto next = std::move(waiting_.front());
      waiting_.pop_front();
      next();
    }
    is_running_ = false;
  }

  std::size_t most_;
  std::size_t under_way_ = 0;
  std::deque<std::function<void()>> waiting_;
  bool is_answering_ = true, is_running_ = false;
};

} // namespace waybill
