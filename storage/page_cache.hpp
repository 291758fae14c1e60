// A cache of the pages of sealed generations' tables. It is bounded in bytes and evicts the least
// recently used page.
#pragma once

#include "storage/generation.hpp"
#include "storage/table.hpp"

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace waybill {

using page_ptr = std::shared_ptr<const page>;
/// Names a page by place and content, because a truncation can free a page number for reuse.
struct page_place {
  std::uint64_t generation = 0;
  std::uint32_t number = 0;
  hash128 content;
  friend auto operator<=>(const page_place&, const page_place&) = default;
};

/// Any thread.
class page_cache {
public:
  explicit page_cache(std::uint64_t bytes_max) : bytes_max_{bytes_max} {}
  [[nodiscard]] page_ptr find(page_place place);
  void put(page_place place, page_ptr content);
  /// Forgets the pages of a destroyed generation.
  void forget_generation(std::uint64_t number);
  [[nodiscard]] std::uint64_t bytes() const;

private:
  struct held {
    page_place place;
    page_ptr content;
  };
  void drop(std::map<page_place, std::list<held>::iterator>::iterator which);

  const std::uint64_t bytes_max_;
  mutable std::mutex mutex_;
  std::list<held> by_use_; ///< the newest first
  std::map<page_place, std::list<held>::iterator> places_;
  std::uint64_t bytes_ = 0;
};

/// The pages that one index lookup uses. A page must not be read under the index's lock, so a miss
/// is only noted. `load_missing` then reads the page, and the lookup starts again. Found pages stay
/// until the view ends, so a lookup must need few pages.
class page_view {
public:
  explicit page_view(page_cache& cache) : cache_{cache} {}
  /// Null: the page is not in memory, and the lookup must give up.
  [[nodiscard]] const page* find(const generation_ptr& where, const page_summary& summary);
  [[nodiscard]] bool misses() const { return static_cast<bool>(missing_from_); }
  void begin() { missing_from_.reset(); }
  /// @errors `damaged`, `storage_failed`, `not_found` (the generation is gone: look again)
  [[nodiscard]] result<void> load_missing();

private:
  page_cache& cache_;
  /// So that a small cache cannot starve a lookup.
  std::vector<std::pair<page_place, page_ptr>> held_;
  generation_ptr missing_from_;
  page_summary missing_;
};

} // namespace waybill
