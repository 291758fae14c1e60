// Merges the messages of several partitions by time of publication, keeping each partition's order.
// Source: a merge of sorted runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace waybill {

enum class time_order : bool { oldest_first, newest_first };

/// @tparam Item has `published`. Within a lane the order stays as it came, whatever the clocks say.
/// Among equal times the lower lane counts as older.
template <class Item>
class time_merge {
public:
  explicit time_merge(std::size_t lanes, time_order order = time_order::oldest_first)
      : order_{order}, waiting_(lanes) {
    for (std::size_t lane = 0; lane < lanes; ++lane)
      lacking_.insert(lane);
  }
  void add_lane() {
    lacking_.insert(waiting_.size());
    waiting_.emplace_back();
  }
  /// Appends the items to the lane.
  void add(std::size_t lane, std::vector<Item> items) {
    auto& queue = waiting_[lane];
    const bool was_empty = queue.empty();
    for (auto& each : items)
      queue.push_back(std::move(each));
    if (was_empty && !queue.empty())
      show(lane);
  }
  /// The lane gets no more items until `open_again`.
  void end(std::size_t lane) {
    ended_.insert(lane);
    lacking_.erase(lane);
  }
  /// Lanes that had ended may have more.
  void open_again() {
    for (const auto lane : std::exchange(ended_, {}))
      if (waiting_[lane].empty())
        lacking_.insert(lane);
  }
  /// A lane that needs items before the next item is known; none: `take` can answer.
  [[nodiscard]] std::optional<std::size_t> lacks() const {
    return lacking_.empty() ? std::nullopt : std::optional{*lacking_.begin()};
  }
  /// The lane's next item; null: none waits.
  [[nodiscard]] const Item* peek(std::size_t lane) const {
    return waiting_[lane].empty() ? nullptr : &waiting_[lane].front();
  }
  struct taken {
    std::size_t lane = 0;
    Item item;
  };
  /// The next item of all lanes; none: no item waits.
  std::optional<taken> take() {
    if (heads_.empty())
      return std::nullopt;
    const auto head = order_ == time_order::oldest_first ? heads_.begin() : std::prev(heads_.end());
    const auto lane = head->second;
    heads_.erase(head);
    auto& queue = waiting_[lane];
    std::optional<taken> next{taken{lane, std::move(queue.front())}};
    queue.pop_front();
    if (!queue.empty())
      show(lane);
    else if (!ended_.contains(lane))
      lacking_.insert(lane);
    return next;
  }

private:
  void show(std::size_t lane) {
    const auto at = waiting_[lane].front().published.time_since_epoch().count();
    heads_.emplace(at, lane);
    lacking_.erase(lane);
  }
  time_order order_;
  std::vector<std::deque<Item>> waiting_;
  std::set<std::pair<std::int64_t, std::size_t>> heads_; ///< of lanes in which something waits
  std::set<std::size_t> lacking_, ended_;
};

} // namespace waybill
