// A shim around SQLite's own VFS, which does the locks and the shared memory.
#include "tests/ends/forgetful_disk.hpp"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <sqlite3.h>
#include <unistd.h>

namespace waybill::ends_test {
namespace {

sqlite3_vfs* real_vfs = nullptr;
sqlite3_vfs shim_vfs;
std::atomic<bool> power_is_off{false};
std::atomic<std::int64_t> syncs_left{-1}; // negative: no end
std::mutex copying;

/// Lies behind the real VFS's own file object, whose methods are replaced by `methods`.
struct watched_file {
  sqlite3_io_methods methods;
  const sqlite3_io_methods* real;
  const char* name;
};

watched_file& watched(sqlite3_file* file) {
  return *reinterpret_cast<watched_file*>(reinterpret_cast<char*>(file) + real_vfs->szOsFile);
}

int write_file(sqlite3_file* file, const void* bytes, int count, sqlite3_int64 at) {
  return power_is_off ? SQLITE_IOERR_WRITE : watched(file).real->xWrite(file, bytes, count, at);
}

int sync_file(sqlite3_file* file, int) {
  const std::lock_guard lock{copying};
  if (syncs_left.fetch_sub(1) == 0)
    power_is_off = true;
  if (power_is_off)
    return SQLITE_IOERR_FSYNC;
  // Read through SQLite's own descriptor: closing another one would drop the file's locks.
  const auto& mine = watched(file);
  sqlite3_int64 size = 0;
  mine.real->xFileSize(file, &size);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  constexpr sqlite3_int64 piece = 65'536;
  for (sqlite3_int64 at = 0; at < size; at += piece)
    mine.real->xRead(file, bytes.data() + at, static_cast<int>(std::min(piece, size - at)), at);
  const auto copy = std::string{mine.name} + ".synced";
  const auto fresh = copy + std::to_string(::getpid());
  std::ofstream{fresh, std::ios::binary} << bytes;
  return ::rename(fresh.c_str(), copy.c_str()) == 0 ? SQLITE_OK : SQLITE_IOERR_FSYNC;
}

int open_file(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* given) {
  const int status = real_vfs->xOpen(real_vfs, name, file, flags, given);
  if (status != SQLITE_OK || (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0)
    return status;
  auto& mine = watched(file);
  mine = {*file->pMethods, file->pMethods, name};
  mine.methods.xWrite = write_file;
  mine.methods.xSync = sync_file;
  file->pMethods = &mine.methods;
  return SQLITE_OK;
}

int delete_file(sqlite3_vfs*, const char* name, int syncs_folder) {
  if (power_is_off)
    return SQLITE_IOERR_DELETE;
  ::unlink((std::string{name} + ".synced").c_str());
  return real_vfs->xDelete(real_vfs, name, syncs_folder);
}

} // namespace

forgetful_disk::forgetful_disk() {
  power_is_off = false;
  syncs_left = -1;
  real_vfs = sqlite3_vfs_find(nullptr);
  shim_vfs = *real_vfs;
  shim_vfs.zName = "forgetful";
  shim_vfs.szOsFile += sizeof(watched_file);
  shim_vfs.xOpen = open_file;
  shim_vfs.xDelete = delete_file;
  sqlite3_vfs_register(&shim_vfs, 1);
}

forgetful_disk::~forgetful_disk() {
  sqlite3_vfs_unregister(&shim_vfs);
  sqlite3_vfs_register(real_vfs, 1);
}

void forgetful_disk::switch_off() {
  const std::lock_guard lock{copying};
  power_is_off = true;
}

void forgetful_disk::switch_off_after(std::uint64_t syncs) {
  syncs_left = static_cast<std::int64_t>(syncs);
}

bool forgetful_disk::is_off() const { return power_is_off; }

void forgetful_disk::restart(const std::string& file) {
  for (const auto* ending : {"", "-wal", "-shm", "-journal"}) {
    const auto each = file + ending;
    std::filesystem::remove(each);
    if (std::filesystem::exists(each + ".synced"))
      std::filesystem::copy_file(each + ".synced", each);
  }
  syncs_left = -1;
  power_is_off = false;
}

} // namespace waybill::ends_test
