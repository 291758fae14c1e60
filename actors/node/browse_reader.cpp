// Walks a log forwards or backwards for one look, and finds offsets by time.
#include "actors/node/browse_reader.hpp"

#include "actors/node/offset_log.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/filter/expression.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <numeric>

namespace waybill {

namespace {

offset_range overlap(const offset_range& a, const offset_range& b) {
  return {std::max(a.first, b.first), std::min(a.end, b.end)};
}

class look {
public:
  look(const store& data, partition_id partition, const browse_wish& wish,
       const filter_expression* expression)
      : data_{data}, partition_{partition}, wish_{wish}, filter_{wish, expression} {}

  /// Examines the message `next` and its neighbours within `left`. @returns the examined messages
  result<offset_range> at(message_offset next, offset_range left) {
    const auto erased = std::ranges::upper_bound(erased_, next, {}, &offset_range::end);
    if (erased != erased_.end() && erased->first <= next)
      return gone_.emplace_back(overlap(*erased, left));
    if (erased != erased_.end())
      left.end = std::min(left.end, erased->first);
    if (erased != erased_.begin())
      left.first = std::max(left.first, std::prev(erased)->end);
    const auto looked_up = log_.at(next);
    if (!looked_up)
      return looked_up.error();
    const auto& [found, removed] = *looked_up;
    if (removed.first < removed.end)
      return overlap(removed, left);
    if (const auto all = log_.pieces();
        piece_with(all, next) == nullptr) { // stay between the pieces
      const auto later = pieces_from(all, next);
      if (!later.empty())
        left.end = std::min(left.end, later.front().offsets.first);
      if (later.size() < all.size())
        left.first = std::max(left.first, all[all.size() - later.size() - 1].offsets.end);
    }
    if (found)
      return take(*found, overlap(offsets_of(*found), left));
    const auto hole = hole_at(next);
    if (!hole)
      return hole.error();
    const auto seen = overlap(*hole, left);
    gone_.push_back(seen);
    return seen;
  }
  [[nodiscard]] bool is_full() const { return filter_.is_full(); }

  /// The messages found, in the order of the log.
  browsed_messages close() {
    std::ranges::sort(found_, {}, [](const chunk& each) { return each.messages.front().offset; });
    browsed_messages all;
    all.found = std::move(found_);
    std::ranges::sort(entries_, {}, &log_position::index);
    all.entries = std::move(entries_);
    all.gone = to_set(std::move(gone_));
    for (const auto& each : to_set(std::move(prepared_)))
      all.transactions.push_back({each, message_outcome::unknown});
    std::ranges::sort(errors_, {}, &filter_error::offset);
    all.filter_errors = std::move(errors_);
    return all;
  }

private:
  /// The range that was dropped with this message.
  [[nodiscard]] result<offset_range> hole_at(message_offset offset) {
    if (!dropped_) {
      auto now = data_.dropped(partition_);
      if (!now)
        return now.error();
      dropped_ = std::move(now->ranges);
    }
    const auto found = std::ranges::partition_point(
        *dropped_, [offset](const dropped_range& each) { return each.offsets.end <= offset; });
    if (found == dropped_->end() || offset < found->offsets.first)
      return failure{ec::damaged, "message " + std::to_string(offset.value) +
                                      " is missing: audit this partition at once"};
    return found->offsets;
  }

  result<offset_range> take(const entry& e, const offset_range& within) {
    const auto read = make_cached_entry(e);
    if (!read)
      return read.error();
    const auto& batch = (*read)->batch;
    if (within == offsets_of(e) &&
        filter_.takes_whole(e.message_count, plain_bytes_of(batch.view()))) {
      std::vector<std::uint32_t> all(e.message_count);
      std::iota(all.begin(), all.end(), 0u);
      const bool as_it_is = wish_.accepts_compressed || wish_.only_places;
      if (auto added = add(e, as_it_is ? batch : plain_batch(batch), all, all); !added)
        return added.error();
      return within;
    }
    const auto plain = plain_batch(batch);
    if (!plain)
      return plain.error();
    const auto messages = read_batch(plain->view());
    if (!messages)
      return messages.error();
    if (messages->size() != e.message_count)
      return failure{ec::damaged, "entry " + std::to_string(e.index.value) + " has " +
                                      std::to_string(messages->size()) + " messages, not " +
                                      std::to_string(e.message_count)};
    const auto choice = filter_.choose(*messages, e.first_offset, within);
    if (choice.positions.empty())
      return choice.seen;
    errors_.insert(errors_.end(), choice.errors.begin(), choice.errors.end());
    std::vector<std::uint32_t> places(choice.positions.size());
    std::iota(places.begin(), places.end(), 0u);
    auto cut = wish_.only_places ? result<std::string>{std::string{}}
                                 : cut_batch(plain->view(), choice.positions);
    if (!cut)
      return cut.error();
    if (auto added = add(e, shared_bytes{*std::move(cut)}, choice.positions, places); !added)
      return added.error();
    return choice.seen;
  }

  /// @param positions in the entry, and `places` in `batch`
  result<void> add(const entry& e, const result<shared_bytes>& batch,
                   const std::vector<std::uint32_t>& positions,
                   const std::vector<std::uint32_t>& places) {
    if (!batch)
      return batch.error();
    chunk one;
    one.partition = partition_.number;
    one.published = e.stamped;
    if (!wish_.only_places)
      one.batch = *batch;
    for (std::size_t i = 0; i < positions.size(); ++i)
      one.messages.push_back(
          {message_offset{e.first_offset.value + positions[i]}, places[i], 0, 0});
    if (e.kind == entry_kind::prepared)
      for (const auto& each : one.messages)
        prepared_.push_back(just(each.offset));
    found_.push_back(std::move(one));
    entries_.push_back(position_of(e));
    return {};
  }

  const store& data_;
  const partition_id partition_;
  const browse_wish& wish_;
  message_filter filter_;
  offset_log log_{data_, partition_};
  const std::vector<offset_range> erased_ = data_.erased(partition_);
  chunks found_;
  std::vector<log_position> entries_;
  std::vector<offset_range> gone_, prepared_;
  std::vector<filter_error> errors_;
  std::optional<std::vector<dropped_range>> dropped_; ///< valid as long as the store is pinned
};

/// The group that a redrive meant this message for; empty: it came for all.
result<std::string> meant_for_group(const store& data, partition_id partition,
                                    message_offset offset) {
  const auto found = data.glance_at(partition, offset);
  if (!found)
    return found.error();
  if (!*found || (*found)->kind != entry_kind::redrive)
    return std::string{};
  auto record = decode_redrive_record((*found)->body.view());
  return record ? result<std::string>{std::move(record->group)} : record.error();
}

} // namespace

result<message_offset> first_since(const store& data, partition_id partition, wall_time at) {
  const auto end = data.current(partition);
  if (!end)
    return end.error();
  auto answer = end->next_offset;
  std::uint64_t low = 1, high = end->last.index.value; // the entry lies in [low, high], or is none
  while (low <= high) {
    const auto middle = low + (high - low) / 2;
    const auto found = data.read(partition, log_index{middle}, 1);
    if (!found)
      return found.error();
    if (found->empty() || found->front().index.value > high) {
      high = middle - 1;
    } else if (found->front().stamped >= at) {
      answer = found->front().first_offset;
      high = middle - 1;
    } else {
      low = found->front().index.value + 1;
    }
  }
  const auto carried = offset_log{data, partition}.first_carried_since(at);
  if (!carried)
    return carried.error();
  return std::min(answer, carried->value_or(answer));
}

result<browsed_messages> browse(const store& data, partition_id partition, message_offset end,
                                const browse_wish& wish) {
  std::optional<filter_expression> expression;
  if (!wish.filter.empty()) {
    auto parsed = filter_expression::parse(wish.filter);
    if (!parsed)
      return parsed.error();
    expression = *std::move(parsed);
  }
  const auto pin = data.pin();
  const bool goes_back = wish.from == browse_wish::start::before;
  auto from = wish.offset;
  if (wish.from == browse_wish::start::time) {
    const auto found = first_since(data, partition, wish.at);
    if (!found)
      return found.error();
    from = std::min(*found, end);
  }
  const offset_range all = goes_back ? offset_range{message_offset{}, std::min(from, end)}
                                     : offset_range{from, std::max(from, end)};
  auto left = all;
  look now{data, partition, wish, expression ? &*expression : nullptr};
  while (left.first < left.end && !now.is_full()) {
    const auto next = goes_back ? message_offset{left.end.value - 1} : left.first;
    const auto seen = now.at(next, left);
    if (!seen)
      return seen.error();
    if (goes_back)
      left.end = seen->first;
    else
      left.first = seen->end;
  }
  auto found = now.close();
  found.first = goes_back ? left.end : all.first;
  found.next = goes_back ? all.end : left.first;
  found.end = end;
  if (!wish.wants_groups || found.found.empty())
    return found;
  auto group = meant_for_group(data, partition, found.found.front().messages.front().offset);
  if (!group)
    return group.error();
  found.only_for = *std::move(group);
  return found;
}

} // namespace waybill
