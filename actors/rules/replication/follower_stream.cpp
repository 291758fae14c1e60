// Tracks the messages to one follower, in the order of sending, until they are answered.
#include "actors/rules/replication/follower_stream.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

void follower_stream::begin(const log_position& matched, milliseconds now) {
  lose();
  next_after_ = matched;
  heard_ = now;
}

void follower_stream::lose() {
  next_after_.reset();
  under_way_.clear();
  bytes_ = 0;
  told_ = {};
}

std::optional<log_position> follower_stream::next(const log_position& last) const {
  if (!next_after_ || next_after_->index >= last.index)
    return std::nullopt;
  const bool has_room = under_way_.size() < options_.messages_max && bytes_ < options_.bytes_max;
  return under_way_.empty() || has_room ? next_after_ : std::nullopt;
}

void follower_stream::sent(const log_position& last, log_index committed, std::uint64_t bytes,
                           milliseconds now) {
  WAYBILL_ASSERT(next_after_);
  WAYBILL_ASSERT(last.index > next_after_->index || last == *next_after_);
  next_after_ = last;
  told_ = std::max(told_, committed);
  under_way_.push_back({.last = last, .bytes = bytes, .sent = now});
  bytes_ += bytes;
}

bool follower_stream::answered(const log_position& at, milliseconds now) {
  const auto found = std::ranges::find(under_way_, at, &message::last);
  if (found == under_way_.end())
    return false; // sent before the last `begin`, or answered already
  const auto behind = std::next(found);
  for (auto each = under_way_.begin(); each != behind; ++each)
    bytes_ -= each->bytes;
  under_way_.erase(under_way_.begin(), behind);
  heard_ = now;
  return true;
}

milliseconds follower_stream::waiting(milliseconds now) const {
  if (under_way_.empty())
    return {};
  return std::max(milliseconds{}, now - std::max(heard_, under_way_.front().sent));
}

} // namespace waybill
