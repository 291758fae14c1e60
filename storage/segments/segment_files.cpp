// Finding a segment by a sequence number, and keeping a few of them open.
#include "storage/segments/segment_files.hpp"

#include "storage/disk_reads.hpp"
#include "storage/model/assert.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>

namespace waybill {
namespace {

constexpr std::size_t segment_name_digits = 16;
/// For each generation. Readers at more places than these open their files anew.
constexpr std::size_t open_segments_max = 4;

} // namespace

std::string segment_folder(const std::string& generation) { return generation + "/entries"; }

std::string segment_name(std::uint64_t number) {
  std::array<char, segment_name_digits + 1> text{};
  std::snprintf(text.data(), text.size(), "%016" PRIx64, number);
  return text.data();
}

failure unreadable_file(const leveldb::Status& status, const std::string& path) {
  return read_failure(
      is_any_of(shortages, status) ? status : leveldb::Status::Corruption(status.ToString()), path);
}

result<void> read_file(const journal_file& file, const std::string& path, sequence_range bytes,
                       std::string& to) {
  auto status = file.read(bytes.first, bytes.end - bytes.first, to);
  if (!status.ok())
    status = file.read(bytes.first, bytes.end - bytes.first, to);
  if (!status.ok())
    return unreadable_file(status, path);
  return {};
}

std::string segment_files::path_of(std::uint64_t name) const {
  return folder_ + "/" + segment_name(name);
}

std::vector<std::uint64_t> segment_files::names() const {
  const std::lock_guard lock{mutex_};
  return names_;
}

result<void> segment_files::list() {
  const auto children = levels_.children(folder_);
  if (!children)
    return children.error();
  const std::lock_guard lock{mutex_};
  names_.clear();
  for (const auto& each : *children)
    if (each.size() == segment_name_digits &&
        each.find_first_not_of("0123456789abcdef") == std::string::npos)
      names_.push_back(std::stoull(each, nullptr, 16));
  std::ranges::sort(names_);
  return {};
}

void segment_files::add(std::uint64_t name) {
  const std::lock_guard lock{mutex_};
  WAYBILL_ASSERT(names_.empty() || names_.back() < name);
  names_.push_back(name);
}

void segment_files::close() {
  const std::lock_guard lock{mutex_};
  open_.clear();
}

auto segment_files::file_with(std::uint64_t sequence)
    -> result<std::pair<std::uint64_t, file_ptr>> {
  std::unique_lock lock{mutex_};
  const auto behind = std::ranges::upper_bound(names_, sequence);
  if (behind == names_.begin())
    return failure{ec::damaged, "no segment in " + folder_ + " holds sequence number " +
                                    std::to_string(sequence)};
  const auto name = *std::prev(behind);
  const auto kept = std::ranges::find(open_, name, [](const auto& each) { return each.first; });
  if (kept != open_.end()) {
    std::rotate(kept, std::next(kept), open_.end());
    return open_.back();
  }
  lock.unlock(); // a slow disk must not hold up the writer's `add`
  std::unique_ptr<journal_file> file;
  if (const auto status = levels_.disk()->open(path_of(name), file_use::read, file); !status.ok())
    return unreadable_file(status, path_of(name));
  lock.lock();
  if (open_.size() == open_segments_max)
    open_.erase(open_.begin());
  return open_.emplace_back(name, std::move(file));
}

result<std::string> segment_files::read(sequence_range bytes) {
  const auto found = file_with(bytes.first);
  if (!found)
    return found.error();
  const auto& [name, file] = *found;
  std::string content;
  const auto path = path_of(name);
  if (auto read = read_file(*file, path, {bytes.first - name, bytes.end - name}, content); !read)
    return read.error();
  if (content.size() < bytes.end - bytes.first)
    return failure{ec::damaged, path + " is damaged: it ends before byte " +
                                    std::to_string(bytes.end - name) + ", which was written"};
  return content;
}

void segment_files::prefetch(sequence_range bytes) {
  if (const auto found = file_with(bytes.first))
    found->second->prefetch(bytes.first - found->first, bytes.end - bytes.first);
}

std::vector<sequence_range> segment_files::missing(sequence_range expected) const {
  std::vector<sequence_range> gaps;
  auto covered = expected.first;
  for (const auto name : names()) {
    if (name > covered)
      gaps.push_back({covered, name});
    std::uint64_t bytes = 0;
    if (!levels_.env()->GetFileSize(path_of(name), &bytes).ok())
      bytes = 0;
    covered = name + bytes;
  }
  if (covered < expected.end)
    gaps.push_back({covered, expected.end});
  return gaps;
}

result<segment_end> segment_files::scan(std::uint64_t synced,
                                        const journal_visitor& visitor) const {
  const auto all = names();
  segment_end last;
  for (std::size_t i = 0; i < all.size(); ++i) {
    segment_source source{path_of(all[i]), generation_, all[i], 0, std::nullopt, synced, {}};
    if (i + 1 < all.size())
      source.next = all[i + 1];
    std::unique_ptr<journal_file> file;
    auto opened = levels_.disk()->open(source.path, file_use::scan, file);
    if (opened.ok())
      opened = levels_.env()->GetFileSize(source.path, &source.file_bytes);
    source.read = [&](std::uint64_t at, std::size_t bytes, std::string& to) -> result<void> {
      if (!opened.ok())
        return unreadable_file(opened, source.path);
      return read_file(*file, source.path, {at, at + bytes}, to);
    };
    auto scanned = scan_segment(source, visitor);
    if (scanned)
      last = std::move(*scanned);
    else if (auto taken = visitor.gap(scanned.error()); !taken)
      return taken.error();
  }
  return last;
}

} // namespace waybill
