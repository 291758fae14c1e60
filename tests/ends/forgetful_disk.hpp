// Power cuts for SQLite: a VFS that knows what was synced, and forgets the rest.
#pragma once

#include <cstdint>
#include <string>

namespace waybill::ends_test {

/// SQLite's default VFS while it lives; one at a time, and it outlives its connections. Each sync
/// copies the whole file to FILE.synced, so keep the database small. A child process may use it
/// and be killed: `restart` works in the parent.
class forgetful_disk {
public:
  forgetful_disk();
  forgetful_disk(const forgetful_disk&) = delete;
  forgetful_disk& operator=(const forgetful_disk&) = delete;
  ~forgetful_disk();

  /// From now on every write and sync fails. Any thread.
  void switch_off();
  /// Likewise, once so many more syncs have succeeded and the next one begins.
  void switch_off_after(std::uint64_t syncs);
  [[nodiscard]] bool is_off() const;
  /// The power is back, and the database is what was synced. @pre no connection to it is open
  void restart(const std::string& file);
};

} // namespace waybill::ends_test
