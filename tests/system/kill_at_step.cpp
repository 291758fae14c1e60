// For LD_PRELOAD: kills the process just before its N-th sync or rename, where N is the value of
// WAYBILL_KILL_AT_STEP. Counting up from 1 stops a program between any two of its durable steps.
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <dlfcn.h>

namespace {

void* after_step(const char* name) {
  static std::atomic<long> steps{0};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const char* const fatal = std::getenv("WAYBILL_KILL_AT_STEP");
  if (fatal && ++steps == std::strtol(fatal, nullptr, 10))
    std::raise(SIGKILL);
  return ::dlsym(RTLD_NEXT, name);
}

} // namespace

extern "C" int fsync(int file) { return reinterpret_cast<int (*)(int)>(after_step("fsync"))(file); }

extern "C" int fdatasync(int file) {
  return reinterpret_cast<int (*)(int)>(after_step("fdatasync"))(file);
}

extern "C" int rename(const char* from, const char* to) {
  return reinterpret_cast<int (*)(const char*, const char*)>(after_step("rename"))(from, to);
}
