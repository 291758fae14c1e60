// The segments of one generation: their names, and reading from them. Source:
// docs/internals/storage.md.
#pragma once

#include "storage/level.hpp"
#include "storage/segments/journal_disk.hpp"
#include "storage/segments/segment_scan.hpp"

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// Sequence numbers, or bytes of a file, from `first` to before `end`.
struct sequence_range {
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

/// `journal/000007/entries`, of a generation's path.
[[nodiscard]] std::string segment_folder(const std::string& generation);
/// A number as 16 hex digits.
[[nodiscard]] std::string segment_name(std::uint64_t number);

/// Any thread.
class segment_files {
public:
  /// @pre `levels` has a `journal_disk`
  segment_files(const level_context& levels, std::string folder, std::uint64_t generation)
      : levels_{levels}, folder_{std::move(folder)}, generation_{generation} {}

  [[nodiscard]] const std::string& folder() const { return folder_; }
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  [[nodiscard]] std::string path_of(std::uint64_t name) const;
  /// Ascending.
  [[nodiscard]] std::vector<std::uint64_t> names() const;
  /// Takes the names from the folder. @errors `storage_failed`, `overloaded`
  [[nodiscard]] result<void> list();
  /// @pre the name is the highest
  void add(std::uint64_t name);

  /// @errors `damaged`: missing or unreadable; `overloaded`
  [[nodiscard]] result<std::string> read(sequence_range bytes);
  void prefetch(sequence_range bytes);
  /// The parts of `expected` that no file is long enough for, ascending.
  [[nodiscard]] std::vector<sequence_range> missing(sequence_range expected) const;
  /// Visits all records. @param synced all of the journal before this number was synced
  /// @returns zeros if there is no segment. @errors as `read`, and the visitor's
  [[nodiscard]] result<segment_end> scan(std::uint64_t synced,
                                         const journal_visitor& visitor) const;
  /// Closes the files that were kept open for reading.
  void close();

private:
  using file_ptr = std::shared_ptr<const journal_file>;
  [[nodiscard]] result<std::pair<std::uint64_t, file_ptr>> file_with(std::uint64_t sequence);

  const level_context& levels_;
  const std::string folder_;
  const std::uint64_t generation_;
  mutable std::mutex mutex_;
  std::vector<std::uint64_t> names_;
  std::vector<std::pair<std::uint64_t, file_ptr>> open_; ///< the one used last at the end
};

/// What a failed read of a segment means: `overloaded` for a shortage of the process, else
/// `damaged`.
[[nodiscard]] failure unreadable_file(const leveldb::Status& status, const std::string& path);
/// `journal_file::read`, tried twice before the bytes count as damaged. @errors as
/// `unreadable_file`
[[nodiscard]] result<void> read_file(const journal_file& file, const std::string& path,
                                     sequence_range bytes, std::string& to);

} // namespace waybill
