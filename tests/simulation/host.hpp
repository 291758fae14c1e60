// A machine: its disk, which survives, and the process that runs on it, which does not.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "model_store.hpp"

#include <deque>
#include <functional>
#include <memory>

namespace waybill::simulation {

struct scene;
class node;

class host {
public:
  host(scene& s, std::uint64_t node_number);
  ~host();
  host(const host&) = delete;
  host& operator=(const host&) = delete;

  const std::uint64_t number;
  std::unique_ptr<model_store> disk;
  std::function<std::unique_ptr<model_store>(std::uint64_t)> make_disk; ///< none: a modelled one
  std::unique_ptr<node> process;                                        ///< none: it does not run
  process_id id;        ///< of the process that runs, or ran last
  bool is_full = false; ///< something else leaves less than the minimum of free space
  milliseconds slow_until{}, paused_until{}, clock_ahead{};
  milliseconds seen_gone_until{}, seen_alive_until{}; ///< the coordinator's list is wrong about it

  milliseconds kept_down_until{}; ///< no process starts before

  [[nodiscard]] std::string title() const; ///< for the trace
  [[nodiscard]] moment now() const;
  /// Its process runs, and does not stand still: it answers.
  [[nodiscard]] bool is_awake() const;
  /// Whether the coordinator's list names this process of the node.
  [[nodiscard]] bool is_listed(process_id which) const;
  /// Free space is below the minimum: something else has taken it, or the node's own data have.
  [[nodiscard]] bool is_disk_full() const { return is_full || disk->is_short_of_room(); }
  /// The nodes hear of cluster version 12 one after the other.
  [[nodiscard]] bool has_version_0_4() const;
  /// Something is not on the disk yet.
  [[nodiscard]] bool is_writing() const { return !waiting_.empty(); }
  void start();
  /// The process ends, and with it all that was not synced: of the writes under way the first few
  /// may be on the disk.
  void crash();
  /// An empty disk.
  void wipe();
  void pause(milliseconds span);

  /// Runs `what` in the process that runs now, after `delay`; when it stands still, as soon as it
  /// goes on; when it has ended, never.
  void soon(milliseconds delay, std::function<void()> what);
  void run(process_id in, const std::function<void()>& what);

  /// The storage writer: writes in the order of these calls, all that waits at a time; `then` is
  /// told when it is on the disk, or why not.
  using writing = std::function<result<void>(model_store&)>;
  using written = std::function<void(const result<void>&)>;
  void write(writing what, written then);
  void write_checkpoint(checkpoint what, written then);
  /// As the writer's fence: what is handed over for a lower epoch from now on is refused.
  void fence(epoch promised) { fence_ = std::max(fence_, promised); }
  [[nodiscard]] epoch fenced() const noexcept { return fence_; }
  /// The next sync fails: the node ends.
  bool fails_sync = false;

private:
  void begin_sync();
  void end_sync(std::size_t count);

  scene& scene_;
  std::deque<std::pair<writing, written>> waiting_;
  std::size_t syncing_ = 0; ///< the first so many
  epoch fence_;
};

} // namespace waybill::simulation
