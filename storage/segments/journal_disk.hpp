// What segments need of a disk beyond LevelDB's Env: files that are written at any place. Names are
// made, listed and removed through the Env. Errors are an Env's too, with the system's own words.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace leveldb {
class Status;
}

namespace waybill {

/// Any thread may read.
class journal_file {
public:
  virtual ~journal_file() = default;
  /// Writes all parts one after the other from byte `at` on, or fails.
  [[nodiscard]] virtual leveldb::Status write(std::uint64_t at,
                                              std::span<const std::string_view> parts) = 0;
  /// Sets `to` to `bytes` bytes from `at` on; to fewer where the file ends.
  [[nodiscard]] virtual leveldb::Status read(std::uint64_t at, std::size_t bytes,
                                             std::string& to) const = 0;
  /// A hint that these bytes will be read soon.
  virtual void prefetch(std::uint64_t /*at*/, std::size_t /*bytes*/) const {}
  /// Makes bytes and length durable.
  [[nodiscard]] virtual leveldb::Status sync() = 0;
  /// Shortens the file, unsynced.
  [[nodiscard]] virtual leveldb::Status cut(std::uint64_t bytes) = 0;
};

/// How a new file gets its length. Either way it reads as zeros.
enum class file_fill : std::uint8_t {
  with_zeros, ///< written and synced: a later sync has no metadata to commit
  allocated,  ///< only reserved; where the file system cannot do that, the file is empty
};

/// Called before each piece of zeros, with the share of the file that is written. It may sleep.
/// @returns whether the file is urgent, which makes the next piece larger
using fill_pacer = std::function<bool(double written)>;

enum class file_use : std::uint8_t {
  read,
  scan, ///< reading from the first byte to the last
  write,
  reuse, ///< writing over dead content; refused if the file has another name too
};

/// The machine's, or a test's. An Env that is no `journal_disk` keeps format version 1. Any thread.
class journal_disk {
public:
  virtual ~journal_disk() = default;
  /// Makes a file, in the place of one that has this name. @param pace may be empty
  [[nodiscard]] virtual leveldb::Status create(const std::string& path, std::uint64_t bytes,
                                               file_fill how, const fill_pacer& pace) = 0;
  [[nodiscard]] virtual leveldb::Status open(const std::string& path, file_use use,
                                             std::unique_ptr<journal_file>& file) = 0;
  /// Makes the directory's names durable.
  [[nodiscard]] virtual leveldb::Status sync_directory(const std::string& path) = 0;
  /// False on a copy-on-write file system, where reserved space serves no later write.
  [[nodiscard]] virtual bool writes_in_place(const std::string& path) const = 0;
};

/// The machine's own files.
[[nodiscard]] journal_disk& machine_disk();

} // namespace waybill
