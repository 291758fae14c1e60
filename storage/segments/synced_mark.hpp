// The file `SYNCED`: how far the journal was synced. A later frame proves that of every frame but
// the last; this file proves it of the last. Bytes: docs/format.md.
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
  /// Makes the file anew, durably, with the mark at 0. @errors `storage_failed`
  [[nodiscard]] static result<void> create(const level_context& levels, const std::string& journal);
  /// @errors `damaged`: missing, or without a whole place; `overloaded`
  [[nodiscard]] static result<synced_mark> open(const level_context& levels,
                                                const std::string& journal, file_use use);

  /// All of the journal before this sequence number was synced.
  [[nodiscard]] std::uint64_t value() const { return value_; }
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
  std::uint64_t value_ = 0;
  std::uint64_t place_ = 0; ///< 0 or 1; the other one keeps the mark that was synced last
  bool has_moved_ = false;
};

} // namespace waybill
