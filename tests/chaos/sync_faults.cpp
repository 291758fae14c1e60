// For LD_PRELOAD: fdatasync and fsync that take their time, fail or lie, as the first line of the
// file WAYBILL_SYNC_FAULTS says at each call: `DELAY_MS ERRNO`; ERRNO 0 is none, -1 lies: it
// answers at once that all is well. Without the file, or with an empty one, they are the system's
// own. A call that is made to fail creates the directory WAYBILL_SYNC_FAULTS.failed.
//
// What a file has kept for certain stands in its attribute `user.waybill.synced`: its size when the
// last call began that succeeded. Whoever cuts the power truncates it to that.
//
// What was written over since then is kept beside WAYBILL_SYNC_FAULTS, in the files NAME.0, NAME.1
// and so on: the place, in 8 bytes, and what stood there. The attribute `user.waybill.overwritten`
// says `NAME COUNT`. Whoever cuts the power puts them back, the last one first.
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <dlfcn.h>
#include <fcntl.h>
#include <iterator>
#include <mutex>
#include <string>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace {

constexpr int lie = -1;
constexpr const char* overwritten = "user.waybill.overwritten";

template <class Function>
Function* real(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

/// No write comes between a file's sync and the forgetting of what it has covered.
std::mutex& lock_of(const struct stat& file) {
  static std::array<std::mutex, 61> locks;
  return locks[file.st_ino % locks.size()];
}

/// The files that hold what was written over in one file.
struct old_bytes {
  std::string name;
  unsigned long count = 0;

  std::string path(unsigned long number) const { return name + '.' + std::to_string(number); }
};

old_bytes old_bytes_of(int file) {
  char text[1'024] = {};
  if (::fgetxattr(file, overwritten, text, sizeof text - 1) <= 0)
    return {};
  char* blank = std::strrchr(text, ' ');
  return {{text, blank}, std::strtoul(blank, nullptr, 10)};
}

/// What cannot be kept, for lack of descriptors, stays as it is written: a disk may do that too.
void keep_old_bytes(int file, off_t at, std::size_t size, const char* beside) {
  std::string kept(sizeof at + size, '\0');
  std::memcpy(kept.data(), &at, sizeof at);
  const auto got = ::pread(file, kept.data() + sizeof at, size, at);
  if (got <= 0)
    return;
  auto old = old_bytes_of(file);
  if (old.count == 0)
    old.name = std::string{beside} + '-' + std::to_string(::gettid()) + '-' +
               std::to_string(std::chrono::steady_clock::now().time_since_epoch().count());
  const int to =
      ::open(old.path(old.count).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (to < 0)
    return;
  const auto bytes = sizeof at + static_cast<std::size_t>(got);
  const bool is_kept = ::write(to, kept.data(), bytes) == static_cast<ssize_t>(bytes);
  ::close(to);
  const auto text = old.name + ' ' + std::to_string(old.count + 1);
  if (is_kept)
    ::fsetxattr(file, overwritten, text.data(), text.size(), 0);
}

void forget_old_bytes(int file) {
  const auto old = old_bytes_of(file);
  ::fremovexattr(file, overwritten);
  for (unsigned long number = 0; number < old.count; ++number)
    ::unlink(old.path(number).c_str());
}

ssize_t write_over(int file, const iovec* parts, int count, off_t at) {
  const auto write = real<decltype(::pwritev)>("pwritev");
  const char* beside = std::getenv("WAYBILL_SYNC_FAULTS");
  struct stat found {};
  if (!beside || ::fstat(file, &found) != 0 || !S_ISREG(found.st_mode))
    return write(file, parts, count, at);
  std::size_t size = 0;
  for (int i = 0; i < count; ++i)
    size += parts[i].iov_len;
  const std::lock_guard alone{lock_of(found)};
  if (at < found.st_size)
    keep_old_bytes(file, at, size, beside);
  return write(file, parts, count, at);
}

/// @returns the error that the call is to fail with; 0: none; or `lie`
int suffer() {
  const char* path = std::getenv("WAYBILL_SYNC_FAULTS");
  const int file = path ? ::open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0)
    return 0;
  char text[64] = {};
  const auto size = ::read(file, text, sizeof text - 1);
  ::close(file);
  if (size <= 0)
    return 0;
  char* rest = text;
  const long delay = std::strtol(rest, &rest, 10);
  const timespec span{delay / 1'000, delay % 1'000 * 1'000'000};
  ::nanosleep(&span, nullptr);
  const auto error = static_cast<int>(std::strtol(rest, nullptr, 10));
  if (error > 0)
    ::mkdir((std::string{path} + ".failed").c_str(), S_IRWXU);
  return error;
}

void note_synced(int file, off_t size) {
  char text[24];
  const auto* end = std::to_chars(text, std::end(text), size).ptr;
  const int before = errno;
  // Where the file system has no attributes, nobody cuts the power.
  ::fsetxattr(file, "user.waybill.synced", text, static_cast<std::size_t>(end - text), 0);
  forget_old_bytes(file);
  errno = before;
}

int sync(const char* name, int file) {
  const int error = suffer();
  if (error == lie)
    return 0;
  if (error != 0) {
    errno = error;
    return -1;
  }
  struct stat found {};
  const bool is_file = ::fstat(file, &found) == 0 && S_ISREG(found.st_mode);
  const auto call = real<int(int)>(name);
  if (!is_file)
    return call(file);
  const std::lock_guard alone{lock_of(found)};
  const int status = call(file);
  if (status == 0)
    note_synced(file, found.st_size);
  return status;
}

} // namespace

extern "C" int fdatasync(int file) { return sync("fdatasync", file); }
extern "C" int fsync(int file) { return sync("fsync", file); }

extern "C" ssize_t pwritev(int file, const iovec* parts, int count, off_t at) {
  return write_over(file, parts, count, at);
}

extern "C" ssize_t pwrite(int file, const void* bytes, std::size_t size, off_t at) {
  const iovec all{const_cast<void*>(bytes), size};
  return write_over(file, &all, 1, at);
}
