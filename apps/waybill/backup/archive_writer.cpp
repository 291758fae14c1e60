// The system calls that make an archive's files, markers and folders durable.
#include "apps/waybill/backup/archive_writer.hpp"

#include "apps/waybill/backup/archive_reader.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <fstream>
#include <sys/file.h>
#include <sys/stat.h>

namespace waybill::cli {

namespace fs = std::filesystem;

namespace {

/// The disk starts on this much while the next is read, so that the final sync is short.
constexpr std::uint64_t writeback_bytes = 1u << 20;
/// Older parts of a file leave the page cache, where they would displace the node's journal.
constexpr std::uint64_t cached_archive_bytes = 16U << 20U;
constexpr std::size_t checkpoint_part_bytes = 4u << 20;
/// A base has this name while it is being removed, and after a crash meanwhile.
constexpr const char* removed_base_name = "removed.tmp";

failure unwritable(const fs::path& path, int error = errno) {
  const bool is_full = error == ENOSPC || error == EDQUOT;
  return {is_full ? ec::disk_full : ec::storage_failed,
          "`" + path.string() + "` cannot be written: " + std::generic_category().message(error) +
              (is_full ? "; free some space, and the backup resumes from its last file" : "")};
}

result<void> sync_folder(const fs::path& folder) {
  const descriptor opened{::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!opened || ::fsync(opened.get()) != 0)
    return unwritable(folder);
  return {};
}

/// Files hold message bodies and password hashes, so only their owner may read them.
result<void> make_private_folder(const fs::path& folder) {
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return unwritable(folder);
  return sync_folder(folder / "..");
}

/// Null: the path may hold an archive.
const char* objection_to_archive(const fs::path& path) {
  std::error_code error; // creating the directory or its lock reports it
  if (path.empty())
    return "is empty: name a directory for the backup";
  if (fs::is_regular_file(path, error))
    return "is a file: name a directory for the backup";
  if (fs::exists(path / "FORMAT", error))
    return "is a node's data directory: name another directory for the backup";
  if (fs::exists(path / archive_file_name(1), error))
    return "is one base of a backup: name the directory above it";
  return nullptr;
}

descriptor create_private_file(const fs::path& path) {
  return descriptor{
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600)};
}

bool write_all(const descriptor& file, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto taken = ::write(file.get(), bytes.data(), bytes.size());
    if (taken < 0 && errno != EINTR)
      return false;
    bytes.remove_prefix(taken < 0 ? 0 : static_cast<std::size_t>(taken));
  }
  return true;
}

} // namespace

result<descriptor> lock_archive(const fs::path& archive) {
  if (const auto* const why = objection_to_archive(archive))
    return failure{ec::bad_argument, "`" + archive.string() + "` " + why};
  fs::path folder;
  for (const auto& name : archive) {
    folder /= name;
    if (std::error_code error; !fs::is_directory(folder, error))
      if (auto made = make_private_folder(folder); !made)
        return made.error();
  }
  const auto path = archive / "LOCK";
  descriptor lock{::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) {
    std::error_code error; // the next removal reports it
    fs::remove_all(archive / removed_base_name, error);
    return lock;
  }
  if (errno != EWOULDBLOCK)
    return unwritable(path);
  return failure{ec::directory_held, "another `waybill backup run` is writing to `" +
                                         archive.string() + "`: stop it, or wait until it ends"};
}

std::string first_host(const descriptor& lock, const std::string& own) {
  std::string stored(256, '\0');
  const auto bytes = ::pread(lock.get(), stored.data(), stored.size(), 0);
  if (bytes > 0)
    return stored.substr(0, static_cast<std::size_t>(bytes));
  static_cast<void>(write_all(lock, own)); // otherwise the next run tries again
  return own;
}

void note_damage(const fs::path& base, std::size_t faults) {
  std::error_code ignored;
  if (faults == 0)
    fs::remove(base / damaged_marker, ignored);
  else
    std::ofstream{base / damaged_marker} << archive_file_name(1) << '\n';
}

result<void> write_marker(const fs::path& base, const char* marker, std::uint64_t number) {
  const auto temporary = base / "marker.tmp";
  const auto file = create_private_file(temporary);
  if (!file || !write_all(file, archive_file_name(number) + "\n") || ::fsync(file.get()) != 0 ||
      ::rename(temporary.c_str(), (base / marker).c_str()) != 0)
    return unwritable(base / marker);
  return {}; // a marker that a power cut takes back is merely older
}

result<void> mark_diverged(const fs::path& base, std::uint64_t number) {
  const auto written = write_marker(base, diverged_marker, number);
  return written ? sync_folder(base) : written;
}

result<void> remove_base(const fs::path& base) {
  const auto removed = base.parent_path() / removed_base_name;
  std::error_code error;
  fs::remove_all(removed, error);
  if (!error)
    fs::rename(base, removed, error);
  if (error)
    return unwritable(base, error.value());
  if (auto synced = sync_folder(base.parent_path()); !synced)
    return synced;
  fs::remove_all(removed, error);
  if (error)
    return unwritable(removed, error.value());
  return {};
}

base_writer::base_writer(fs::path folder, const base_index& index) : folder_{std::move(folder)} {
  contents_.self = {folder_.filename(), index.last.number + 1};
  contents_.previous = index.last.number > 0 ? index.last : index.follows;
}

base_writer::~base_writer() { ::unlink(temporary().c_str()); }

result<void> base_writer::put_topic(topic_id id, const archived_topic& topic) {
  return put({section_kind::topic, {id, topic.partitions}, {}, topic.created, topic.name}, {});
}

result<void> base_writer::put_deletion(topic_id id, wall_time noticed) {
  return put({section_kind::topic_deleted, {id, 0}, {}, noticed}, {});
}

result<void> base_writer::put_catalog(std::string_view bytes, wall_time read) {
  return put({section_kind::catalog, {}, {}, read}, bytes);
}

result<void> base_writer::put_run(partition_id partition, const log_run& run,
                                  std::span<const entry> entries, const shared_bytes& bytes) {
  if (version_ == archive_version::before_history &&
      std::ranges::any_of(entries, [](const entry& e) { return needs_format_5(e); }))
    raise_version();
  return put({section_kind::entries, partition, run}, bytes.view());
}

result<void> base_writer::begin_state(partition_id partition, const checkpoint& state,
                                      const shared_bytes& bytes) {
  if (needs_format_5(state.state))
    raise_version();
  for (std::size_t done = 0; done < bytes.size(); done += checkpoint_part_bytes) {
    const auto kind = done == 0 ? section_kind::state_begin : section_kind::checkpoint;
    if (auto taken = put({kind, partition}, bytes.view().substr(done, checkpoint_part_bytes));
        !taken)
      return taken;
  }
  return {};
}

result<void> base_writer::put_letters(partition_id partition, const shared_bytes& bytes) {
  return put({section_kind::letters, partition}, bytes.view());
}

result<void> base_writer::finish_state(partition_id partition, const log_point& at) {
  return put({section_kind::state_end, partition, {at, at}}, {});
}

result<void> base_writer::put(archive_section section, std::string_view bytes) {
  if (bytes.size() > section_bytes_max)
    return failure{ec::limit_reached,
                   "an archive cannot hold an entry of " + std::to_string(bytes.size()) + " bytes"};
  if (auto begun = begin_file(); !begun)
    return begun;
  section.bytes = static_cast<std::uint32_t>(bytes.size());
  section.hash = hash_of(bytes);
  if (auto written = write(bytes); !written)
    return written;
  contents_.sections.push_back(section);
  if (written_ >= file_bytes || contents_.sections.size() >= file_sections_max)
    if (auto finished = finish_file({}); !finished)
      return finished;
  return after_section ? after_section(section) : result<void>{};
}

result<void> base_writer::begin_file() {
  if (file_)
    return {};
  if (contents_.self.number == 1)
    if (auto made = make_private_folder(folder_); !made)
      return made;
  file_ = create_private_file(temporary());
  if (!file_)
    return unwritable(temporary());
  written_ = flushed_ = 0;
  return write(archive_header(version_));
}

result<void> base_writer::write(std::string_view bytes) {
  if (!write_all(file_, bytes))
    return unwritable(temporary());
  written_ += bytes.size();
  if (written_ - flushed_ >= writeback_bytes) {
    // Only starts the writing; the final sync reports its errors.
    ::sync_file_range(file_.get(), static_cast<off_t>(flushed_),
                      static_cast<off_t>(written_ - flushed_), SYNC_FILE_RANGE_WRITE);
    flushed_ = written_;
    if (written_ > cached_archive_bytes)
      ::posix_fadvise(file_.get(), 0, static_cast<off_t>(written_ - cached_archive_bytes),
                      POSIX_FADV_DONTNEED);
  }
  return {};
}

result<void> base_writer::finish_file(wall_time reached) {
  if (auto begun = begin_file(); !begun)
    return begun;
  contents_.written = std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
  contents_.reached = reached;
  if (auto written = write(encode_contents(contents_)); !written)
    return written;
  // The version may have risen since the file began.
  if (::lseek(file_.get(), 0, SEEK_SET) != 0 || !write_all(file_, archive_header(version_)))
    return unwritable(temporary());
  const auto path = folder_ / archive_file_name(contents_.self.number);
  if (::fsync(file_.get()) != 0 || ::rename(temporary().c_str(), path.c_str()) != 0)
    return unwritable(path);
  file_ = {};
  if (auto synced = sync_folder(folder_); !synced)
    return synced;
  contents_.previous = contents_.self;
  ++contents_.self.number;
  contents_.sections.clear();
  return write_marker(folder_, last_file_marker, last().number);
}

} // namespace waybill::cli
