// One run of a copy: a few threads copy the partitions in turn, another acknowledges behind them,
// and the caller's thread looks for new messages and decides when the run is over.
#pragma once

#include "apps/waybill/copy/acknowledger.hpp"
#include "apps/waybill/copy/partition_copier.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

namespace waybill::cli::copying {

struct run_options {
  bool follow = false;
  /// Without `follow`, the run ends after this long without progress.
  milliseconds stall_timeout{};
  std::function<bool()> is_interrupted;
  std::function<void(const std::string&)> note; ///< called from any thread
};

struct run_progress {
  copy_counts counts;
  double fraction = 0; ///< of the messages that were there at the start
};

class copy_run {
public:
  /// `j.stop` must belong to `stop`. @throws client_error: the group cannot be consumed
  copy_run(const job& j, std::stop_source stop, run_options options);

  /// Blocks until the messages that were there at the start are copied and acknowledged; with
  /// `follow`, until it is interrupted.
  /// @returns why the run is incomplete
  [[nodiscard]] std::optional<failure> run();
  /// Any thread.
  [[nodiscard]] run_progress progress() const;

private:
  using clock = std::chrono::steady_clock;
  struct slot {
    std::unique_ptr<partition_copier> copier; ///< null: the partition has had no leader yet
    message_offset begin, end;                ///< of the messages that were there at the start
    message_offset furthest;                  ///< of all positions that the copier has had
    copied_mark mark;
    copy_counts counts;
    bool is_busy = false; ///< in the queue, or with a worker
    clock::time_point not_before{};
    std::optional<message_offset> undecided; ///< the message at which the copier waits
    clock::time_point undecided_since{};     ///< or since that was last noted
  };

  void survey();
  void start_copiers(const topic_info& topic);
  [[nodiscard]] bool awaits_parent(std::uint32_t partition) const;
  [[nodiscard]] bool is_copied() const;
  [[nodiscard]] bool is_acknowledged();
  [[nodiscard]] std::optional<failure> stalled() const;
  [[nodiscard]] std::optional<failure> watch();
  void work();
  void track_undecided(std::uint32_t partition);
  void acknowledge();
  void attempt(const std::function<void()>& task);

  const job& job_;
  std::stop_source stop_;
  const run_options options_;
  acknowledger acknowledger_;
  bool was_led_ = false; ///< an earlier survey has found a leader in every partition

  mutable std::mutex mutex_;
  std::condition_variable_any changed_;
  std::vector<slot> slots_; ///< by source partition
  std::deque<std::uint32_t> queue_;
  clock::time_point progressed_at_ = clock::now(), noted_at_{};
  std::optional<failure> fatal_, passing_;
};

} // namespace waybill::cli::copying
