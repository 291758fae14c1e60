// Files that wait to become segments: the next one, made ahead, and spares that dropped generations
// have left. All lie in `journal/spare`, where nothing counts. Source: docs/internals/storage.md.
#pragma once

#include "storage/job_queue.hpp"
#include "storage/level.hpp"
#include "storage/segments/journal_disk.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace waybill {

/// A file without a header.
struct blank_segment {
  std::string path;
  std::uint64_t bytes = 0; ///< that it shall take
  bool was_used = false;   ///< it holds another segment, and not zeros
};

struct blank_order {
  std::uint64_t bytes = 0;     ///< fewer are made when the disk is nearly full
  std::uint64_t bytes_min = 0; ///< but never fewer than these
  file_fill how = file_fill::allocated;
};

struct pool_options {
  std::string folder;
  std::uint64_t spare_bytes_min = 0;  ///< of one file; a smaller one is not worth keeping
  std::uint64_t spares_bytes_max = 0; ///< of all together
  /// Bytes of the disk that segments may still take. Any thread.
  std::function<std::uint64_t()> room;
};

/// `recycle` may come from any thread; all else belongs to the storage writer.
class segment_pool {
public:
  /// Removes what an earlier process has left in the folder, in the background. A crash can leave
  /// one file under two names, so none of them is used again.
  segment_pool(const level_context& levels, pool_options options);
  ~segment_pool() { due_ = 1; }
  segment_pool(const segment_pool&) = delete;
  segment_pool& operator=(const segment_pool&) = delete;

  /// False on a copy-on-write file system: files begin empty there, and none is used again.
  [[nodiscard]] bool writes_in_place() const { return writes_in_place_; }
  /// Begins to make the next blank in the background, unless there is one.
  /// @param due the share of its zeros that should be written by now. Beyond that they go slowly,
  /// because a burst would delay the commits that share the disk.
  void prepare(const blank_order& order, double due);
  /// The prepared blank if it is large enough, else one that is made now.
  /// @errors `disk_full`, `overloaded` (no descriptor), `storage_failed`
  [[nodiscard]] result<blank_segment> take(const blank_order& order);
  /// Takes a dead segment as a spare. @returns false if the file stays where it is
  [[nodiscard]] bool recycle(const std::string& path);
  /// Takes spares from now on.
  void keep_spares();
  /// Removes all spares, and takes none until `keep_spares`. @returns whether there were any
  bool give_up_spares();
  /// Any thread.
  [[nodiscard]] std::uint64_t spare_bytes();
  void discard(const std::string& path) const;

private:
  [[nodiscard]] result<blank_segment> make(const blank_order& order);
  [[nodiscard]] std::optional<blank_segment> take_spare(std::uint64_t bytes_min);
  [[nodiscard]] std::string unused_path();

  const level_context& levels_;
  const pool_options options_;
  bool writes_in_place_ = true;
  std::future<result<blank_segment>> prepared_;
  std::atomic<double> due_ = 0;

  std::mutex mutex_; ///< guards the members below
  std::vector<blank_segment> spares_;
  bool keeps_spares_ = true;
  std::mt19937_64 names_;

  job_queue worker_; ///< last, so that its thread ends before the members it uses
};

/// The answer to a write that found no room and has left nothing behind.
[[nodiscard]] failure no_room_for(const leveldb::Status& status, const std::string& path);
/// `overloaded` if a file could not be opened for want of a descriptor, else `storage_failed`.
[[nodiscard]] failure open_failure(const leveldb::Status& status, const std::string& path);

} // namespace waybill
