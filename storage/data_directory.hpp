// The data directory itself: one process at a time, and a format that this program knows. `LOCK` is
// locked while the store is open; `HOLDER` names the process that holds the lock. `FORMAT` is
// written last into a new directory, and says that the directory is complete.
#pragma once

#include "storage/level.hpp"
#include "storage/model/error.hpp"

#include <memory>
#include <string>

namespace leveldb {
class FileLock;
}

namespace waybill {

class data_directory {
public:
  /// Creates the directory if missing, locks it, and reads its format. A directory with other files
  /// and no `FORMAT` is foreign, and is not touched.
  /// @errors `bad_argument` (foreign), `directory_held`, `version_unsupported`, `damaged`,
  /// `storage_failed`
  [[nodiscard]] static result<std::unique_ptr<data_directory>> open(const level_context& levels,
                                                                    const std::string& path);
  ~data_directory();
  data_directory(const data_directory&) = delete;
  data_directory& operator=(const data_directory&) = delete;

  [[nodiscard]] std::string journal() const { return path_ + "/journal"; }
  [[nodiscard]] std::string state() const { return path_ + "/state"; }
  /// True if the directory was set up completely: its small store must then exist.
  [[nodiscard]] bool has_format() const { return version_ != 0; }
  /// Of the format: 1 or 2; 0 before it is written.
  [[nodiscard]] int version() const { return version_; }
  /// Writes the newest version that the Env can hold, with the files that this one needs. A
  /// directory that has that version keeps its files. @errors `storage_failed`
  [[nodiscard]] result<void> write_format();

private:
  data_directory(const level_context& levels, std::string path);
  [[nodiscard]] result<void> look_for_strangers() const;
  [[nodiscard]] result<void> take_lock();
  [[nodiscard]] result<void> read_format();
  [[nodiscard]] result<void> sync_names() const;
  [[nodiscard]] int newest_version() const { return levels_.disk() ? 2 : 1; }

  const level_context& levels_;
  std::string path_;
  leveldb::FileLock* lock_ = nullptr;
  int version_ = 0;
};

} // namespace waybill
