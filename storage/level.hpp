// What all LevelDB databases of a data directory have in common: the Env, the cache, the options,
// and how a Status becomes a failure. Only .cpp files see LevelDB's own headers.
#pragma once

#include "storage/model/error.hpp"
#include "storage/segments/journal_disk.hpp"
#include "storage/sync_counter.hpp"

#include <cstdint>

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace leveldb {
class Cache;
class DB;
class Env;
class Logger;
class Status;
struct Options;
} // namespace leveldb

namespace waybill {

/// Shared by the databases of one directory; outlives them.
class level_context {
public:
  /// @param env null: LevelDB's default
  level_context(leveldb::Env* env, std::uint64_t write_buffer_bytes,
                std::uint64_t block_cache_bytes);
  ~level_context();
  level_context(const level_context&) = delete;
  level_context& operator=(const level_context&) = delete;

  [[nodiscard]] leveldb::Env* env() const noexcept { return syncs_.env(); }
  /// Where segments lie. Null: the Env is no `journal_disk`, so entries stay in LevelDB.
  [[nodiscard]] journal_disk* disk() const noexcept { return disk_; }
  /// Calls of `fdatasync` and `fsync` so far, of files and of directories. Any thread.
  [[nodiscard]] std::uint64_t sync_calls() const noexcept { return syncs_.calls(); }
  /// Large blocks, no compression, everything checked. Never creates a database.
  [[nodiscard]] leveldb::Options journal_options() const;
  [[nodiscard]] leveldb::Options state_options() const;
  /// Creates the directory and those above it, where they are missing.
  void make_directories(const std::string& path) const;
  /// `journal_disk::create`, with its sync counted. @pre there is a `disk`
  [[nodiscard]] leveldb::Status create_file(const std::string& path, std::uint64_t bytes,
                                            file_fill how, const fill_pacer& pace = {}) const;
  /// Syncs a file of the `disk`, counted. @errors `storage_failed`
  [[nodiscard]] result<void> sync_file(journal_file& file, const std::string& path) const;
  /// Makes a directory's names durable; an Env without a `disk` has its own rules.
  /// @errors `storage_failed`
  [[nodiscard]] result<void> sync_directory(const std::string& path) const;
  /// Likewise, with the disk's own answer. @pre there is a `disk`
  [[nodiscard]] leveldb::Status sync_names(const std::string& path) const;
  /// Names in a directory, without `.` and `..`; none when it does not exist.
  /// @errors `storage_failed`: the directory cannot be read, so its content is unknown
  [[nodiscard]] result<std::vector<std::string>> children(const std::string& path) const;
  /// True if a database was created at `path` and still has its CURRENT file.
  [[nodiscard]] bool has_database(const std::string& path) const;

  /// Records a reader's `storage_failed`, which must end the writer too. Any thread.
  failure note(failure why) const;
  /// The first `storage_failed` that was noted.
  [[nodiscard]] std::optional<failure> failed() const;

private:
  journal_disk* disk_;
  std::unique_ptr<leveldb::Env> reads_;
  mutable sync_counter syncs_;
  std::uint64_t write_buffer_bytes_;
  std::unique_ptr<leveldb::Cache> cache_;
  std::unique_ptr<leveldb::Logger> logger_;
  mutable std::mutex mutex_;
  mutable std::optional<failure> failed_;
};

/// After a write: always `storage_failed`, for what is on the disk is then unknown.
[[nodiscard]] failure write_failure(const leveldb::Status& status, const std::string& where);
/// After opening or reading. `damaged`: the data cannot be read or trusted (disk_reads.hpp
/// decides). `overloaded`, `disk_full`: a temporary shortage, so a repeat may succeed.
/// `storage_failed`: opening needed a write, which failed.
[[nodiscard]] failure read_failure(const leveldb::Status& status, const std::string& where);

} // namespace waybill
