// Room on the disk: how much is free, and which writes may take it. The last bytes are kept for the
// writes that give room back. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include "storage/file_system.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <filesystem>

namespace waybill {
namespace {

/// No acknowledgement or purge is larger.
constexpr std::size_t control_entry_bytes_max = 4u << 20;

bool has_payload(const entry& e) {
  if (e.kind == entry_kind::piece)
    return false;
  if (e.message_count > 0 || e.body.size() > control_entry_bytes_max)
    return true;
  if (e.kind != entry_kind::delivery)
    return false;
  const auto record = decode_delivery_record(e.body.view());
  return !record || std::ranges::any_of(record->groups, [](const group_changes& each) {
    return !each.dead.empty();
  });
}

} // namespace

result<std::uint64_t> store_impl::disk_free() const {
  if (options_.disk_free)
    return options_.disk_free();
  std::error_code wrong;
  if (const auto space = std::filesystem::space(options_.directory, wrong); !wrong)
    return static_cast<std::uint64_t>(space.available);
  // A test's Env may keep its files elsewhere; then the nearest directory that exists answers.
  for (auto where = std::filesystem::absolute(options_.directory);; where = where.parent_path()) {
    const auto space = std::filesystem::space(where, wrong);
    if (!wrong)
      return static_cast<std::uint64_t>(space.available);
    if (wrong != std::errc::no_such_file_or_directory || where == where.parent_path())
      return failure{ec::storage_failed, "checking the free space of " + where.string() +
                                             " failed: " + wrong.message()};
  }
}

bool store_impl::is_in_memory() const {
  return !options_.env && file_system_of(options_.directory) == file_system_kind::memory;
}

bool store_impl::is_on_overlay() const {
  return !options_.env && file_system_of(options_.directory) == file_system_kind::overlay;
}

/// For the buffers that LevelDB is about to turn into tables. LevelDB never recovers from ENOSPC,
/// so that error must not happen.
std::uint64_t store_impl::reserved_bytes() const {
  return 3 * options_.write_buffer_bytes + (8u << 20);
}

/// Entries in segments pass no write buffer, so most of the reserve can serve them.
std::uint64_t store_impl::reserved_from(write_class writes) const {
  if (writes == write_class::payload)
    return reserved_bytes();
  const auto control =
      levels_.disk() ? options_.write_buffer_bytes / 2 + (6u << 20) : reserved_bytes();
  if (writes ==
      write_class::piece) // the other half serves to rewrite what lies among the originals
    return (reserved_bytes() + control) / 2;
  return writes == write_class::control ? control : control / 2;
}

/// If the disk does not answer, the next write deals with that.
std::uint64_t store_impl::room_for(write_class writes) const {
  const auto free = disk_free();
  return free ? *free - std::min(*free, reserved_from(writes)) : 0;
}

bool store_impl::is_low(std::uint64_t least) const {
  const auto free = disk_free();
  return free && *free < least;
}

result<void> store_impl::check_room(std::uint64_t bytes, write_class writes) const {
  const auto free = disk_free();
  if (!free)
    return free.error();
  if (*free < reserved_from(writes) + 2 * bytes)
    return failure{ec::disk_full,
                   "only " + std::to_string(*free >> 20) + " MiB are free on the disk of " +
                       options_.directory.string() + ": free some space, then try again"};
  return {};
}

result<void> store_impl::check_room(std::uint64_t bytes, std::span<const entry> entries) const {
  auto room = check_room(bytes, write_class::payload);
  if (room || std::ranges::any_of(entries, has_payload))
    return room;
  const bool has_piece =
      std::ranges::find(entries, entry_kind::piece, &entry::kind) != entries.end();
  return check_room(bytes, has_piece ? write_class::piece : write_class::control);
}

/// No disk takes the margin within that time. If another program reserves it all at once, the
/// commit still has its preallocated segment, or is refused cleanly. LevelDB's writes always ask.
bool store_impl::has_ample_room(std::uint64_t bytes) {
  constexpr std::uint64_t margin_bytes = 1u << 30;
  constexpr std::chrono::milliseconds valid_for{20};
  if (!segments_ || options_.disk_free || bytes > margin_bytes / 1'024)
    return false;
  if (const auto time = std::chrono::steady_clock::now(); time >= ample_until_) {
    if (room_for(write_class::payload) < margin_bytes + 2 * active_room())
      return false;
    ample_until_ = time + valid_for;
  }
  return true;
}

/// A full disk counts as full until publishing can go on, which takes a tenth more than the
/// minimum.
disk_pressure store_impl::measure_pressure() const {
  const auto near_reserve = reserved_bytes() / 2 * 3;
  const auto minimum = pressure_ == disk_pressure::full ? options_.tail_free_min / 4 * 3
                                                        : options_.tail_free_min / 3 * 2;
  if (is_low(std::max(minimum, near_reserve)))
    return disk_pressure::full;
  return is_low(options_.tail_free_min) ? disk_pressure::low : disk_pressure::none;
}

} // namespace waybill
