// Rows by key, of which the least recently used are forgotten first. A plain value.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <set>

namespace waybill {

/// A `Row` has the member `wall_time used`.
template <class Key, class Row>
class aging_map {
public:
  /// Null: there is none.
  [[nodiscard]] const Row* find(const Key& key) const {
    const auto found = rows_.find(key);
    return found == rows_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const std::map<Key, Row>& rows() const noexcept { return rows_; }
  /// @pre there is a row
  [[nodiscard]] wall_time oldest_use() const { return by_use_.begin()->first; }

  void put(const Key& key, const Row& row) {
    if (const auto* const old = find(key))
      by_use_.erase({old->used, key});
    by_use_.emplace(row.used, key);
    rows_.insert_or_assign(key, row);
  }

  /// Forgets the rows that were last used before that time, and the oldest beyond `count_max`.
  template <class IsNeeded>
  void forget(wall_time before, std::size_t count_max, IsNeeded is_needed) {
    for (auto at = by_use_.begin();
         at != by_use_.end() && (at->first < before || rows_.size() > count_max);) {
      if (is_needed(rows_.at(at->second))) {
        ++at;
      } else {
        rows_.erase(at->second);
        at = by_use_.erase(at);
      }
    }
  }

private:
  std::map<Key, Row> rows_;
  std::set<std::pair<wall_time, Key>> by_use_;
};

} // namespace waybill
