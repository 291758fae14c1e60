// Chooses the messages of a batch that fit into one look.
#include "actors/rules/books/message_filter.hpp"

#include "actors/rules/filter/expression.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// A message's cost besides its bytes, so that a look at empty messages ends too.
constexpr std::uint64_t bytes_of_framing = 32;

std::uint64_t bytes_of(const message_view& m) {
  auto bytes = bytes_of_framing + m.key.size() + m.body.size();
  for (const auto& [name, value] : m.headers)
    bytes += name.size() + value.size();
  return bytes;
}

} // namespace

message_filter::message_filter(const browse_wish& what, const filter_expression* expression)
    : key_{what.key}, expression_{expression}, goes_back_{what.from == browse_wish::start::before},
      messages_left_{std::clamp(what.messages_max, 1u, browsed_messages_max)},
      bytes_left_{std::clamp<std::uint64_t>(what.bytes_max, 1, browsed_bytes_max)} {}

filter_verdict message_filter::verdict_on(const message_view& m) const {
  if (key_ && m.key != *key_)
    return {filter_outcome::filtered, {}};
  return expression_ ? expression_->evaluate(m) : filter_verdict{filter_outcome::matches, {}};
}

message_filter::choice message_filter::choose(const std::vector<message_view>& batch,
                                              message_offset first, offset_range within) {
  choice made;
  auto left = within;
  while (left.first < left.end && !is_full()) {
    const auto next = goes_back_ ? left.end.value - 1 : left.first.value;
    const auto position = static_cast<std::uint32_t>(next - first.value);
    const auto bytes = bytes_of(batch[position]);
    if (has_seen_any_ && bytes > bytes_left_) {
      bytes_left_ = 0;
      break;
    }
    has_seen_any_ = true;
    bytes_left_ -= std::min(bytes, bytes_left_);
    auto verdict = verdict_on(batch[position]);
    if (verdict.outcome == filter_outcome::invalid)
      made.errors.push_back({message_offset{next}, std::move(verdict.reason)});
    if (verdict.outcome != filter_outcome::filtered) {
      made.positions.push_back(position);
      --messages_left_;
    }
    (goes_back_ ? left.end : left.first) = message_offset{goes_back_ ? next : next + 1};
  }
  made.seen =
      goes_back_ ? offset_range{left.end, within.end} : offset_range{within.first, left.first};
  std::ranges::sort(made.positions);
  return made;
}

bool message_filter::takes_whole(std::uint32_t messages, std::uint64_t bytes) {
  if (key_ || expression_ || messages > messages_left_ || bytes > bytes_left_)
    return false;
  has_seen_any_ = true;
  messages_left_ -= messages;
  bytes_left_ -= bytes;
  return true;
}

} // namespace waybill
