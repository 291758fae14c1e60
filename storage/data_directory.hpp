// The data directory itself: one process at a time, and a format that this program knows. `LOCK` is
// locked while the store is open; `HOLDER` names the process that holds the lock. `FORMAT` is
// written last into a new directory, and says that the directory is complete.
#pragma once

#include "storage/level.hpp"
#include "storage/model/error.hpp"
#include "storage/store.hpp"

#include <atomic>
#include <memory>
#include <optional>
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
  /// @errors `bad_argument`: the directory has `restore_marker`
  [[nodiscard]] result<void> check_restore_finished() const;
  /// Of the format: 1 to `newest_format`; 0 before it is written. Any thread.
  [[nodiscard]] int version() const { return version_; }
  /// Gives a new directory `version_if_new`, as far as the Env can hold it, and one of version 1
  /// version 2, with the files that these need. Others keep their files. @errors `storage_failed`
  [[nodiscard]] result<void> write_format(int version_if_new = newest_format);
  /// See `store::raise_format_to`. @pre `write_format` has succeeded
  [[nodiscard]] result<void> raise_format_to(int version);

private:
  data_directory(const level_context& levels, std::string path);
  [[nodiscard]] result<void> look_for_strangers() const;
  [[nodiscard]] result<void> take_lock();
  [[nodiscard]] result<void> read_format();
  [[nodiscard]] result<void> sync_names() const;
  [[nodiscard]] result<void> write_version(int version);
  [[nodiscard]] int newest_version() const { return levels_.disk() ? newest_format : 1; }

  const level_context& levels_;
  std::string path_;
  leveldb::FileLock* lock_ = nullptr;
  std::atomic<int> version_{0};
  std::optional<failure> sync_failed_; ///< a failed sync is never tried again
};

} // namespace waybill
