// The file `SYNCED`: how far the journal was synced. A later frame proves that of every frame but
// the last; this file proves it of the last. Bytes: docs/internals/format.md.
#pragma once

#include "storage/level.hpp"
#include "storage/segments/journal_disk.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace waybill {

/// One thread. The mark may lag behind the journal, and never runs ahead of it.
class synced_mark {
public:
  /// All of the journal before the answer was synced.
  /// @errors `damaged`: missing, or without a whole place; `overloaded`
  [[nodiscard]] static result<std::uint64_t> read(const level_context& levels,
                                                  const std::string& journal);
  /// Replaces the file, durably. A backup that has linked the old one keeps its own mark.
  /// @errors `storage_failed`
  [[nodiscard]] static result<synced_mark>
  create(const level_context& levels, const std::string& journal, std::uint64_t sequence);

  /// Unsynced: the mark outlives a kill at once, and a power cut after `sync`.
  /// @errors `storage_failed`
  [[nodiscard]] result<void> advance(std::uint64_t sequence);
  /// Does nothing if the mark has not moved. @errors `storage_failed`
  [[nodiscard]] result<void> sync();

private:
  synced_mark(const level_context& levels, std::string path)
      : levels_{&levels}, path_{std::move(path)} {}

  const level_context* levels_;
  std::string path_;
  std::unique_ptr<journal_file> file_;
  std::uint64_t place_ = 0; ///< 0 or 1; the other one keeps the mark that was synced last
  bool has_moved_ = false;
};

} // namespace waybill
