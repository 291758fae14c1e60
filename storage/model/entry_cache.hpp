// The newest message entries of all partitions, kept in memory so that delivery need not read the
// disk. Source: docs/internals/storage.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace waybill {

/// An entry with messages, and what its partition's leader has found out about it.
struct cached_entry {
  entry content;
  shared_bytes batch; ///< as it came, perhaps compressed; inside the entry's body where it can be
  /// Bytes of each message; filled by the leader when it first delivers.
  std::vector<std::uint32_t> sizes;
  std::vector<std::uint64_t> keys; ///< key numbers; likewise, for an ordered group
};
using cached_entry_ptr = std::shared_ptr<cached_entry>;

/// The entry's bytes in memory: its body, and a size and a key per message. A compressed batch may
/// hold very many messages.
[[nodiscard]] std::uint64_t bytes_held_by(const cached_entry& what);

/// The batch of an entry of kind `messages`, or of a redrive that sends back. @errors `damaged`
[[nodiscard]] result<cached_entry_ptr> make_cached_entry(const entry& e);

/// Holds at most `bytes_max` of entries, and evicts the oldest first. Any thread.
class entry_cache {
public:
  explicit entry_cache(std::uint64_t bytes_max) : bytes_max_{bytes_max} {}
  void put(const cached_entry_ptr& what);
  /// The entry with this message; null when it is not here.
  [[nodiscard]] cached_entry_ptr find(partition_id partition, message_offset offset) const;
  /// Forgets a partition's entries, because its log may differ from now on.
  void forget(partition_id partition);
  [[nodiscard]] std::uint64_t bytes() const;

private:
  using place = std::pair<partition_id, message_offset>; ///< by first offset
  void evict_over(std::uint64_t bytes_max);
  const std::uint64_t bytes_max_;
  mutable std::mutex guard_;
  std::map<place, cached_entry_ptr> entries_;
  std::deque<std::pair<place, cached_entry_ptr>> by_age_; ///< some may have been forgotten since
  std::uint64_t bytes_ = 0;
};

} // namespace waybill
