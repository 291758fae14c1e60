// Looks at the disk's free space, and tells what has changed.
#include "actors/node/disk_monitor.hpp"

#include "actors/backlog_board.hpp"
#include "actors/figures/figures_board.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <utility>

namespace waybill {

namespace {

constexpr std::uint64_t unseen_bytes_max = 1u << 20;
/// A smaller backlog is not why a disk is full.
constexpr std::uint64_t backlog_bytes_min = 1U << 20U;
/// A node that restarts often must erase too.
constexpr milliseconds first_erasing_after = std::chrono::minutes{10};

/// On the file system of the machine's temporary files, where trials and tests run. Nobody expects
/// data to last there, so no alarm needs to remain.
bool is_temporary(const std::string& directory) {
  std::error_code unknown;
  const auto temporary = std::filesystem::temp_directory_path(unknown);
  struct stat own {};
  struct stat other {};
  return !unknown && ::stat(directory.c_str(), &own) == 0 &&
         ::stat(temporary.c_str(), &other) == 0 && own.st_dev == other.st_dev;
}

/// In a container /tmp shares its file system with all else, so only the path tells.
bool is_below_temporary(const std::string& directory) {
  std::error_code unknown;
  const auto temporary = std::filesystem::temp_directory_path(unknown);
  const auto below = std::filesystem::relative(directory, temporary, unknown);
  return !below.empty() && *below.begin() != "..";
}

} // namespace

std::uint64_t free_bytes_min_of(const node_context& node) {
  return std::max(node.bounds.storage.disk_free_min, node.data->reserved_bytes() / 4 * 5);
}

disk_monitor::disk_monitor(caf::local_actor& self, node_context& node)
    : self_{self}, node_{node}, space_{alarms_of(self), "storage.disk-free-min", "",
                                       near_limit{node.bounds.storage.disk_free_min,
                                                  near_limit::bites::below}},
      watch_{free_bytes_min_of(node)}, erase_at_{now_of(self).steady +
                                                 std::min(first_erasing_after,
                                                          node.bounds.storage.erase_interval)} {
  look();
  const bool is_on_overlay = node_.data->is_on_overlay();
  if (!is_on_overlay && !node_.data->is_in_memory())
    return;
  alarm_report report{"data-in-memory", node_.node, alarm_level::notice,
                      "the data directory " + node_.label.data_dir +
                          " is in memory (tmpfs or ramfs): a restart of the machine loses every "
                          "message that this node has confirmed",
                      true};
  if (is_on_overlay) {
    report.name = "data-in-container";
    report.detail =
        "the data directory " + node_.label.data_dir +
        " is on overlayfs: removing the container loses every message that this node has confirmed";
  }
  if (is_on_overlay ? is_below_temporary(node_.label.data_dir) : is_temporary(node_.label.data_dir))
    tell_event(self_, std::move(report));
  else
    raise_alarm(self_, std::move(report));
}

void disk_monitor::tick() {
  look();
  watch_pending();
  watch_backlogs();
  erase_if_due();
  node_.figures->tell(disk_figures{node_.data->counters(), free_bytes_, node_.pending_bytes});
}

/// The release before keeps deleted messages in its tail.
void disk_monitor::erase_if_due() {
  const auto now = now_of(self_).steady;
  if (now < erase_at_ || !node_.has_version(cluster_version_0_4))
    return;
  erase_at_ = now + node_.bounds.storage.erase_interval;
  node_.data->begin_erasing();
}

void disk_monitor::written(std::uint64_t bytes) {
  unseen_bytes_ += bytes;
  if (unseen_bytes_ >= unseen_bytes_max)
    look();
}

void disk_monitor::refused(const failure& why) {
  watch_.refused(now_of(self_).steady);
  announce("the store has refused a write (" + why.detail + ")");
}

void disk_monitor::look() {
  unseen_bytes_ = 0;
  const auto free = node_.data->disk_free();
  if (!free)
    return;
  free_bytes_ = *free;
  space_.look(free_bytes_);
  node_.is_disk_nearly_full = free_bytes_ < watch_.minimum() / 2 * 3;
  watch_.look(free_bytes_, now_of(self_).steady);
  if (watch_.is_full() == node_.disk_full)
    return;
  const bool is_configured = watch_.minimum() == node_.bounds.storage.disk_free_min;
  announce("free space on the data directory's disk (" + std::to_string(free_bytes_) +
           " bytes) is below " +
           (is_configured ? "storage.disk-free-min" : "the store's own reserve") + " (" +
           std::to_string(watch_.minimum()) + " bytes)");
}

void disk_monitor::announce(const std::string& cause) {
  const bool is_full = watch_.is_full();
  if (node_.disk_full.exchange(is_full) == is_full)
    return;
  raise_alarm(self_, {"disk-full", "storage.disk-free-min", alarm_level::critical,
                      is_full ? cause + ": publishing is refused until space is freed"
                              : "there is free space again: publishing has resumed",
                      is_full});
}

/// Clears the alarm, because the leader that raised it sees only growth.
void disk_monitor::watch_pending() {
  const auto pending = node_.pending_bytes.load();
  const near_limit most{node_.bounds.storage.pending_bytes_max};
  if (node_.pending_near && most.is_roomy(pending) && node_.pending_near.exchange(false))
    raise_alarm(self_, {"limit-near", "storage.pending-bytes-max", alarm_level::warning,
                        "the node's pending disk writes are back at " + std::to_string(pending) +
                            " bytes or less",
                        false});
}

/// With three replicas the disk holds about three times what this node leads. The alarm then comes
/// while more than half of the space is left.
void disk_monitor::watch_backlogs() {
  const auto unread = node_.backlogs->read();
  const auto room = free_bytes_ - std::min(free_bytes_, watch_.minimum());
  if (!growing_.is_raised() && unread.bytes > std::max(room / 4, backlog_bytes_min))
    growing_.raise(
        "topic " + unread.largest_topic + " has " + std::to_string(unread.largest_bytes >> 20U) +
        " MiB of unread messages on this node, which no setting deletes, and " +
        std::to_string(room >> 20U) + " MiB of disk space are left: see `waybill topic set " +
        unread.largest_topic + " --retain-age AGE`, and kafka.retain-age for new topics");
  else if (growing_.is_raised() && unread.bytes <= std::max(room / 8, backlog_bytes_min / 2))
    growing_.take_back("unread messages take little of the disk again");
}

} // namespace waybill
