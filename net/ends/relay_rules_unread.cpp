// The ranges of ids that are not read yet.
#include "net/ends/relay_rules_unread.hpp"

#include <algorithm>

namespace waybill::relaying {

void unread_rows::begin_pass(row_id highest) {
  if (highest > highest_)
    add_tail(std::exchange(highest_, highest) + 1);
  reached_ = 0;
}

std::optional<id_range> unread_rows::next() const {
  for (const auto& range : ranges_)
    if (range.last > reached_)
      return id_range{std::max(range.first, reached_ + 1), range.last};
  return std::nullopt;
}

void unread_rows::read(id_range asked, const head_page& page) {
  std::vector<id_range> left;
  for (const auto& range : ranges_) {
    if (range.last < asked.first || range.first > asked.last) {
      left.push_back(range);
      continue;
    }
    if (range.first < asked.first)
      left.push_back({range.first, asked.first - 1});
    auto done = std::max(asked.first - 1, std::min(settled_, page.reached));
    for (const auto& row : page.rows) {
      if (row.id - 1 > done)
        left.push_back({done + 1, row.id - 1});
      done = std::max(done, row.id);
    }
    if (done < range.last)
      left.push_back({done + 1, range.last});
  }
  ranges_ = std::move(left);
  reached_ = page.reached;
  while (ranges_.size() > ranges_max_)
    join_nearest();
}

void unread_rows::rewind(row_id from) {
  if (from > highest_)
    return;
  add_tail(from);
  reached_ = std::min(reached_, from - 1);
}

void unread_rows::saw_writers(std::vector<std::string> open) {
  const auto was_open_then = [this](const std::string& name) {
    return name.empty() || std::ranges::find(writers_, name) != writers_.end();
  };
  if (!writers_.empty() && std::ranges::any_of(open, was_open_then))
    return;
  settled_ = open.empty() ? highest_ : watched_;
  writers_ = std::move(open);
  watched_ = highest_;
}

void unread_rows::add_tail(row_id from) {
  while (!ranges_.empty() && ranges_.back().last >= from - 1) {
    from = std::min(from, ranges_.back().first);
    ranges_.pop_back();
  }
  ranges_.push_back({from, highest_});
}

void unread_rows::join_nearest() {
  const auto distance = [this](std::size_t i) { return ranges_[i].first - ranges_[i - 1].last; };
  std::size_t nearest = 1;
  for (std::size_t i = 2; i < ranges_.size(); ++i)
    if (distance(i) < distance(nearest))
      nearest = i;
  ranges_[nearest - 1].last = ranges_[nearest].last;
  ranges_.erase(ranges_.begin() + static_cast<std::ptrdiff_t>(nearest));
}

} // namespace waybill::relaying
