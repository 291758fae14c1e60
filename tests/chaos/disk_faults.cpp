// For LD_PRELOAD: a disk that is as small as the file WAYBILL_DISK_SIZE says at each call, in
// bytes. Its free space is that size, less the blocks of the files below the directory that is
// asked about. So room comes back only when the process frees it. Without the file the disk is the
// system's own.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <dlfcn.h>
#include <fcntl.h>
#include <ftw.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace {

/// 0: the disk is the system's own.
std::uint64_t ordered_disk_bytes() {
  const char* path = std::getenv("WAYBILL_DISK_SIZE");
  const int file = path ? ::open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0)
    return 0;
  char text[32] = {};
  const auto size = ::read(file, text, sizeof text - 1);
  ::close(file);
  return size > 0 ? std::strtoull(text, nullptr, 10) : 0;
}

std::uint64_t bytes_below(const char* directory) {
  constexpr std::uint64_t stat_block_bytes = 512;
  constexpr int open_directories_max = 8;
  static thread_local std::uint64_t sum = 0; // nftw passes no context
  sum = 0;
  const auto add = [](const char* /*path*/, const struct stat* found, int kind, FTW* /*place*/) {
    if (kind == FTW_F)
      sum += static_cast<std::uint64_t>(found->st_blocks) * stat_block_bytes;
    return 0;
  };
  ::nftw(directory, add, open_directories_max, FTW_PHYS);
  return sum;
}

} // namespace

extern "C" int statvfs(const char* path, struct statvfs* found) noexcept {
  static const auto ask =
      reinterpret_cast<int (*)(const char*, struct statvfs*)>(::dlsym(RTLD_NEXT, "statvfs"));
  const int status = ask(path, found);
  const auto size = status == 0 ? ordered_disk_bytes() : 0;
  if (size > 0) {
    found->f_blocks = size / found->f_frsize;
    found->f_bfree = found->f_bavail = (size - std::min(size, bytes_below(path))) / found->f_frsize;
  }
  return status;
}
