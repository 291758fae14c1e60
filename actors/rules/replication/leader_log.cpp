// Builds a leader's entries, and looks them up until they are committed.
#include "actors/rules/replication/leader_log.hpp"

#include <algorithm>

namespace waybill {

leader_log::leader_log(partition_id partition, epoch leading, const recovered_partition& found)
    : partition_{partition}, leading_{leading}, last_{found.last}, next_offset_{found.next_offset},
      last_stamp_{found.last_stamp} {}

const entry& leader_log::append(entry_kind kind, std::uint32_t messages, shared_bytes body,
                                wall_time now) {
  entry e;
  e.partition = partition_;
  e.index = log_index{last_.index.value + 1};
  e.written = leading_;
  e.kind = kind;
  e.first_offset = next_offset_;
  e.message_count = messages;
  e.stamped = last_stamp_ = std::max(last_stamp_, now);
  e.previous = last_.hash;
  e.body = std::move(body);
  e.hash = chain_hash(e);
  last_ = position_of(e);
  next_offset_ = offsets_of(e).end;
  uncommitted_.push_back(std::move(e));
  return uncommitted_.back();
}

std::optional<entry> leader_log::take(log_index committed) {
  if (uncommitted_.empty() || uncommitted_.front().index > committed)
    return std::nullopt;
  auto first = std::move(uncommitted_.front());
  uncommitted_.pop_front();
  return first;
}

leader_log::part leader_log::kept_from(log_index first) const {
  const auto skipped = uncommitted_.empty() || first <= uncommitted_.front().index
                           ? 0
                           : std::min<std::uint64_t>(first.value - uncommitted_.front().index.value,
                                                     uncommitted_.size());
  return {uncommitted_.begin() + static_cast<std::ptrdiff_t>(skipped), uncommitted_.end()};
}

leader_log::part leader_log::piece_from(log_index first, std::uint64_t bytes_max) const {
  const auto kept = kept_from(first);
  auto end = kept.begin();
  if (kept.empty() || kept.front().index != first)
    return {end, end};
  for (std::uint64_t bytes = 0; end != kept.end() && bytes < bytes_max; ++end)
    bytes += entry_header_bytes + end->body.size();
  return {kept.begin(), end};
}

std::optional<log_position> leader_log::position_at(log_index index, const log_position& applied,
                                                    const entry_reader& read) const {
  if (index == log_index{})
    return log_position{};
  if (index > last_.index)
    return std::nullopt;
  if (index == applied.index)
    return applied;
  if (const auto kept = piece_from(index, 1); !kept.empty())
    return position_of(kept.front());
  return position_by(read, index);
}

} // namespace waybill
