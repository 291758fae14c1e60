// Locking the data directory, and the version of what lies in it.
#include "storage/data_directory.hpp"

#include "storage/segments/synced_mark.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <format>

namespace waybill {
namespace {

constexpr const char* format_begins = "waybill data directory, version ";

std::string format_text(int version) { return format_begins + std::to_string(version) + "\n"; }

std::string describe_process() {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) != 0)
    host[0] = '\0';
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  return std::format("process {} on {} since {:%FT%TZ}", ::getpid(), host.data(), now);
}

} // namespace

data_directory::data_directory(const level_context& levels, std::string path)
    : levels_{levels}, path_{std::move(path)} {}

data_directory::~data_directory() {
  if (lock_)
    levels_.env()->UnlockFile(lock_);
}

result<std::unique_ptr<data_directory>> data_directory::open(const level_context& levels,
                                                             const std::string& path) {
  std::unique_ptr<data_directory> opened{new data_directory{levels, path}};
  if (auto ours = opened->look_for_strangers(); !ours)
    return ours.error();
  levels.make_directories(path);
  levels.make_directories(path + "/journal");
  if (auto locked = opened->take_lock(); !locked)
    return locked.error();
  if (auto read = opened->read_format(); !read)
    return read.error();
  return opened;
}

/// A directory whose set-up was cut off by a power failure has some of our files and no FORMAT.
result<void> data_directory::look_for_strangers() const {
  constexpr std::array<std::string_view, 8> ours{
      "journal", "state", "LOCK", "HOLDER", "RUNNING", "FORMAT.new", "lost+found", restore_marker};
  if (levels_.env()->FileExists(path_ + "/FORMAT"))
    return {};
  std::vector<std::string> names;
  if (!levels_.env()->GetChildren(path_, &names).ok())
    return {}; // missing or unusable: creating and locking the directory will tell
  std::ranges::sort(names);
  for (const auto& name : names)
    if (name != "." && name != ".." && std::ranges::find(ours, name) == ours.end())
      return failure{ec::bad_argument,
                     "the directory " + path_ +
                         " is not empty and is not a node's data directory: it holds `" + name +
                         "` and no FORMAT; give the node its own directory (node.data-dir)"};
  return {};
}

result<void> data_directory::take_lock() {
  auto& env = *levels_.env();
  const auto holder = path_ + "/HOLDER";
  const auto status = env.LockFile(path_ + "/LOCK", &lock_);
  if (!status.ok()) {
    lock_ = nullptr;
    // LevelDB begins the text with "lock" only if it has opened the file and the lock is refused.
    if (status.ToString().find("lock " + path_) == std::string::npos)
      return failure{ec::storage_failed, "the data directory " + path_ +
                                             " cannot be used: " + status.ToString() +
                                             "; check its owner and permissions"};
    std::string who;
    if (!leveldb::ReadFileToString(&env, holder, &who).ok() || who.empty())
      who = "another process";
    return failure{ec::directory_held, "the data directory " + path_ + " is in use by " + who +
                                           " (" + status.ToString() +
                                           "): stop it, or give this node its own directory"};
  }
  // For people only: the lock alone decides whether the directory is held.
  leveldb::WriteStringToFile(&env, describe_process(), holder);
  return {};
}

result<void> data_directory::check_restore_finished() const {
  const auto marker = path_ + "/" + std::string{restore_marker};
  if (!levels_.env()->FileExists(marker))
    return {};
  std::string advice;
  if (!leveldb::ReadFileToString(levels_.env(), marker, &advice).ok() || advice.empty())
    advice = "run the same `waybill restore` command again";
  return failure{ec::bad_argument, "the data directory " + path_ + " is incomplete, as its file " +
                                       std::string{restore_marker} +
                                       " says: " + advice.substr(0, advice.find('\n'))};
}

result<void> data_directory::read_format() {
  auto& env = *levels_.env();
  if (!env.FileExists(path_ + "/FORMAT"))
    return {};
  std::string text;
  if (const auto status = leveldb::ReadFileToString(&env, path_ + "/FORMAT", &text); !status.ok())
    return read_failure(status, path_ + "/FORMAT");
  for (int version = 1; version <= newest_format; ++version) {
    if (text != format_text(version))
      continue;
    if (version > newest_version())
      return failure{ec::version_unsupported,
                     "the data directory " + path_ +
                         " has format version 2 or later, which cannot be written through a custom "
                         "leveldb::Env: start the node without one"};
    version_ = version;
    return {};
  }
  if (text.starts_with(format_begins))
    return failure{ec::version_unsupported,
                   "the data directory " + path_ + " has the format '" +
                       text.substr(0, text.find('\n')) +
                       "', which this program does not support: start the version that wrote it"};
  return failure{ec::damaged, path_ + "/FORMAT does not say what this directory is"};
}

/// Syncs the names of the directory and its ancestors, because some of them may be new.
result<void> data_directory::sync_names() const {
  for (auto end = path_.size(); end != std::string::npos; end = path_.rfind('/', end - 1)) {
    if (end == 0)
      return levels_.sync_directory("/");
    if (auto synced = levels_.sync_directory(path_.substr(0, end)); !synced)
      return synced;
  }
  return levels_.sync_directory(".");
}

result<void> data_directory::write_format(int version_if_new) {
  // An earlier start may have ended before it synced the name.
  if (version_ >= std::min(2, newest_version()))
    return levels_.sync_directory(path_);
  if (levels_.disk())
    if (auto made = synced_mark::create(levels_, journal(), 0); !made)
      return made.error();
  return write_version(has_format() ? 2 : std::min(version_if_new, newest_version()));
}

result<void> data_directory::raise_format_to(int version) {
  if (sync_failed_)
    return *sync_failed_;
  const auto possible = std::min(version, newest_version());
  if (version_ >= possible)
    return {};
  auto written = write_version(possible);
  if (!written && written.error().code == ec::storage_failed)
    sync_failed_ = written.error();
  return written;
}

result<void> data_directory::write_version(int version) {
  auto& env = *levels_.env();
  const auto temporary = path_ + "/FORMAT.new";
  leveldb::WritableFile* opened = nullptr;
  auto status = env.NewWritableFile(temporary, &opened);
  if (status.ok()) {
    const std::unique_ptr<leveldb::WritableFile> file{opened};
    status = file->Append(format_text(version));
    if (status.ok())
      status = file->Sync();
    if (status.ok())
      status = file->Close();
  }
  if (status.ok())
    status = env.RenameFile(temporary, path_ + "/FORMAT");
  // Nothing has changed while the new file lacks its name.
  if (!status.ok() && read_failure(status, path_).code == ec::disk_full && version_ > 1)
    return failure{ec::disk_full, path_ + "/FORMAT cannot be written: free some disk space"};
  if (!status.ok())
    return write_failure(status, path_ + "/FORMAT");
  if (auto synced = sync_names(); !synced)
    return synced;
  version_ = version;
  return {};
}

} // namespace waybill
