// Where deleted dead letters still take room in the small store. LevelDB frees a deleted value
// only when a compaction happens to pass it, so the store asks for compactions of these key ranges.
// No I/O. Source: docs/internals/storage.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// Both keys belong to it.
struct key_range {
  std::string first, last;
};

/// How short room is on the disk.
enum class disk_pressure : std::uint8_t {
  none,
  low, ///< the dead tail and spares go
  full ///< publishing is refused: much is rewritten to free little
};

class state_garbage {
public:
  /// The bytes that a range takes on the disk.
  using size_of = std::function<std::uint64_t(const key_range&)>;

  /// A start has read this record. @pre keys ascend
  void found(const std::string& key, std::uint64_t bytes);
  /// A letter was written, or deleted.
  void stored(const std::string& key, std::uint64_t bytes);
  void deleted(const std::string& key, std::uint64_t bytes);

  /// Makes all that was deleted so far due, however little it is.
  void hurry() { is_hurried_ = true; }
  /// The ranges that are worth a compaction now; each is returned once.
  [[nodiscard]] std::vector<key_range> take_due(disk_pressure pressure, const size_of& size);
  /// Deleted keys of a range that `take_due` has returned, and that were not written since.
  [[nodiscard]] std::vector<std::string> take_deleted_in(const key_range& range);
  /// The free bytes that a compaction needs for its new files, at the most.
  [[nodiscard]] std::uint64_t room_needed() const;

private:
  [[nodiscard]] std::vector<key_range> take_inherited(disk_pressure pressure, const size_of& size);
  void take_all(std::vector<key_range>& ranges);

  std::uint64_t live_bytes_ = 0;
  /// Divide the keys that the start found. Empty: what earlier processes deleted is compacted.
  std::vector<std::string> borders_{""};
  std::uint64_t found_bytes_ = 0;
  std::optional<std::uint64_t> bytes_at_start_; ///< on the disk
  std::map<std::string, std::uint64_t>
      samples_;               ///< some deleted keys, and the bytes they represent
  std::set<std::string> due_; ///< samples that wait for their compaction
  std::uint64_t unsampled_bytes_ = 0;
  // Since `hurry` last took effect:
  std::map<std::string, key_range> deleted_; ///< by replica: all its deleted keys lie in the range
  std::set<std::string> first_deleted_;      ///< the first few keys, which samples would miss
  bool is_hurried_ = false;
};

} // namespace waybill
