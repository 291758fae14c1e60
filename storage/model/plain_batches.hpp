// A cache of decompressed batches. A consumer that settles a few messages at a time gets the next
// few from the same batch. Source: docs/publishing.md.
#pragma once

#include "storage/model/entry_cache.hpp"

#include <cstdint>
#include <list>
#include <map>
#include <mutex>

namespace waybill {

/// Holds at most `bytes_max` of plain batches, and evicts the least recently used. Any thread.
class plain_batches {
public:
  explicit plain_batches(std::uint64_t bytes_max) : bytes_max_{bytes_max} {}
  /// The entry's batch in readable form. A batch that came plain is not cached.
  /// @errors `damaged`
  [[nodiscard]] result<shared_bytes> of(const cached_entry& what);
  [[nodiscard]] std::uint64_t bytes() const;

private:
  struct held {
    hash128 entry; ///< the chain hash, which differs in another log
    shared_bytes batch;
  };
  using by_use = std::list<held>; ///< most recently used first
  [[nodiscard]] std::optional<shared_bytes> find(const hash128& entry);
  void keep(const hash128& entry, const shared_bytes& batch);
  const std::uint64_t bytes_max_;
  mutable std::mutex guard_;
  by_use held_;
  std::map<hash128, by_use::iterator> places_;
  std::uint64_t bytes_ = 0;
};

} // namespace waybill
