// Counts the syncs that a data directory costs. Its Env lies between LevelDB and the working Env,
// and sees every file that LevelDB or the store writes.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace leveldb {
class Env;
}

namespace waybill {

/// Any thread. Outlives the files that were opened through its Env.
class sync_counter {
public:
  /// The calls that the Env below makes for one sync of LevelDB's MANIFEST. A real file system's
  /// Env syncs the directory as well.
  enum class manifest_costs : std::uint8_t { one = 1, two = 2 };
  sync_counter(leveldb::Env* below, manifest_costs manifest);
  ~sync_counter();
  sync_counter(const sync_counter&) = delete;
  sync_counter& operator=(const sync_counter&) = delete;

  [[nodiscard]] leveldb::Env* env() const noexcept;
  /// Counts syncs that bypassed the Env.
  void add(std::uint64_t calls) noexcept { calls_.fetch_add(calls, std::memory_order_relaxed); }
  /// Calls of `fdatasync` and `fsync` so far, those that failed included.
  [[nodiscard]] std::uint64_t calls() const noexcept {
    return calls_.load(std::memory_order_relaxed);
  }

private:
  class counting_env;
  std::atomic<std::uint64_t> calls_{0};
  std::unique_ptr<counting_env> env_;
};

} // namespace waybill
