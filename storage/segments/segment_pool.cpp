// Making, keeping and removing blank segments.
#include "storage/segments/segment_pool.hpp"

#include "storage/disk_reads.hpp"
#include "storage/segments/segment_files.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <thread>
#include <utility>

namespace waybill {

failure no_room_for(const leveldb::Status& status, const std::string& path) {
  return {ec::disk_full, "the disk has no space for " + path + " (" + status.ToString() +
                             "): free some space, then try again"};
}

failure open_failure(const leveldb::Status& status, const std::string& path) {
  if (!is_any_of(lack_of_descriptors, status))
    return write_failure(status, path);
  return {ec::overloaded, path + " cannot be opened (" + status.ToString() +
                              "): raise the process's limit of open files"};
}

segment_pool::segment_pool(const level_context& levels, pool_options options)
    : levels_{levels}, options_{std::move(options)}, names_{std::random_device{}()} {
  if (auto left = levels_.children(options_.folder); left && !left->empty())
    worker_.run([this, names = std::move(*left)] {
      for (const auto& name : names)
        discard(options_.folder + "/" + name);
    });
  levels_.env()->CreateDir(options_.folder); // it may exist; the first blank reveals other failures
  writes_in_place_ = levels_.disk()->writes_in_place(options_.folder);
}

/// A file that stays is removed by the next start.
void segment_pool::discard(const std::string& path) const { levels_.env()->RemoveFile(path); }

std::string segment_pool::unused_path() {
  const std::lock_guard lock{mutex_};
  return options_.folder + "/" + segment_name(names_());
}

void segment_pool::prepare(const blank_order& order, double due) {
  due_ = prepared_.valid() ? std::max(due, due_.load()) : due;
  if (!prepared_.valid())
    prepared_ = worker_.ask([this, order] { return make(order); });
}

result<blank_segment> segment_pool::take(const blank_order& order) {
  due_ = 1;
  if (!prepared_.valid())
    return make(order);
  auto made = prepared_.get();
  if (!made)
    return make(order); // the shortage may be long past, and nothing rested on that file
  // Somebody may have emptied the folder to make room.
  if (made->bytes >= order.bytes_min && levels_.env()->FileExists(made->path))
    return made;
  discard(made->path);
  return make(order);
}

std::optional<blank_segment> segment_pool::take_spare(std::uint64_t bytes_min) {
  for (;;) {
    std::unique_lock lock{mutex_};
    const auto found = std::ranges::find_if(
        spares_, [bytes_min](const blank_segment& each) { return each.bytes >= bytes_min; });
    if (found == spares_.end())
      return std::nullopt;
    auto spare = std::move(*found);
    spares_.erase(found);
    lock.unlock();
    std::unique_ptr<journal_file> file;
    if (levels_.disk()->open(spare.path, file_use::reuse, file).ok())
      return spare;
    discard(spare.path);
  }
}

result<blank_segment> segment_pool::make(const blank_order& order) {
  if (auto spare = take_spare(order.bytes_min))
    return *std::move(spare);
  // A blank takes a small share of the room, so that no alarm comes much earlier for it.
  const auto share = options_.room() / 8 / journal_block_bytes * journal_block_bytes;
  blank_segment made{unused_path(), std::max(std::min(order.bytes, share), order.bytes_min), false};
  constexpr double urgent_lag = 0.2;
  const auto pace = [this](double written) {
    if (written > due_)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    return due_ >= std::min(written + urgent_lag, 1.0);
  };
  const auto create = [&] {
    return writes_in_place_ ? levels_.create_file(made.path, made.bytes, order.how, pace)
                            : levels_.create_file(made.path, 0, file_fill::allocated);
  };
  auto status = create();
  if (status.IsNotFound() && levels_.env()->CreateDir(options_.folder).ok())
    status = create();
  if (status.ok())
    return made;
  discard(made.path);
  return is_any_of(lack_of_room, status) ? no_room_for(status, made.path)
                                         : open_failure(status, made.path);
}

bool segment_pool::recycle(const std::string& path) {
  std::uint64_t bytes = 0;
  if (!writes_in_place_ || !levels_.env()->GetFileSize(path, &bytes).ok() ||
      bytes < options_.spare_bytes_min)
    return false;
  {
    const std::lock_guard lock{mutex_};
    auto held = bytes;
    for (const auto& each : spares_)
      held += each.bytes;
    if (!keeps_spares_ || held > options_.spares_bytes_max)
      return false;
  }
  blank_segment spare{unused_path(), bytes / journal_block_bytes * journal_block_bytes, true};
  if (!levels_.env()->RenameFile(path, spare.path).ok())
    return false;
  const std::lock_guard lock{mutex_};
  spares_.push_back(std::move(spare));
  return true;
}

std::uint64_t segment_pool::spare_bytes() {
  const std::lock_guard lock{mutex_};
  std::uint64_t bytes = 0;
  for (const auto& each : spares_)
    bytes += each.bytes;
  return bytes;
}

void segment_pool::keep_spares() {
  const std::lock_guard lock{mutex_};
  keeps_spares_ = true;
}

/// A blank that was made while there was more room goes too.
bool segment_pool::give_up_spares() {
  due_ = 1; // removals wait for the same thread
  std::optional<blank_segment> oversized;
  if (prepared_.valid() &&
      prepared_.wait_for(std::chrono::seconds{0}) == std::future_status::ready) {
    auto made = prepared_.get();
    if (made && made->bytes > options_.room() / 4 + 2 * journal_block_bytes)
      oversized = *std::move(made);
    else
      prepared_ = worker_.ask([made] { return made; });
  }
  const std::lock_guard lock{mutex_};
  keeps_spares_ = false;
  if (oversized)
    spares_.push_back(*std::move(oversized));
  if (spares_.empty())
    return false;
  worker_.run([this, gone = std::exchange(spares_, {})] {
    for (const auto& each : gone)
      discard(each.path);
  });
  return true;
}

} // namespace waybill
