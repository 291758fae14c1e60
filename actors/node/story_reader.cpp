// Reads a log in pieces for a message's story, or to find the messages with a key.
#include "actors/node/story_reader.hpp"

#include "actors/node/offset_log.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <ranges>

namespace waybill {

namespace {

constexpr std::size_t story_piece_bytes = 4u << 20;
constexpr std::uint64_t window = 4'096; ///< entries; a search goes back by so many at a time

bool is_late(walk_end until) { return std::chrono::steady_clock::now() >= until; }

/// The message's own entry, or the first entry after the dropped range that held it.
result<log_index> beginning_of(const store& data, partition_id partition, message_offset offset) {
  const auto own = data.entry_with(partition, offset);
  if (!own)
    return own.error();
  if (*own)
    return (*own)->index;
  const auto dropped = data.dropped(partition);
  if (!dropped)
    return dropped.error();
  for (const auto& range : dropped->ranges)
    if (range.offsets.first <= offset && offset < range.offsets.end)
      return log_index{range.entries.last.value + 1};
  return failure{ec::damaged, "the message is missing: audit this partition at once"};
}

/// A piece has the message if its own entry was dropped.
result<void> tell_carried(const store& data, const story_question& asked, log_index first,
                          storyteller& teller) {
  offset_log log{data, asked.partition};
  if (piece_with(log.pieces(), asked.offset) == nullptr)
    return {};
  const auto carried = log.at(asked.offset);
  if (!carried)
    return carried.error();
  const auto& run = carried->found;
  return run && run->index < first ? teller.entry(*run) : result<void>{};
}

/// Adds the offsets of one entry's messages with this key, ascending.
result<void> add_offsets_with(const std::string& key, const entry& e,
                              std::vector<message_offset>& to) {
  const auto read = make_cached_entry(e);
  if (!read)
    return read.error();
  const auto plain = plain_batch((*read)->batch);
  if (!plain)
    return plain.error();
  const auto messages = read_batch(plain->view());
  if (!messages)
    return messages.error();
  for (std::uint64_t i = 0; i < messages->size(); ++i)
    if ((*messages)[i].key == key)
      to.push_back(message_offset{e.first_offset.value + i});
  return {};
}

/// Adds the carried messages with this key whose original entries were dropped.
result<void> add_carried(offset_log& log, const dropped_books& dropped, const std::string& key,
                         std::vector<message_offset>& to, walk_end until) {
  for (const auto& piece : log.pieces()) {
    if (is_late(until))
      return failure{ec::timed_out, "the search takes longer than storage.request-timeout allows: "
                                    "use `waybill browse --key`"};
    const auto runs = log.unpack(piece);
    if (!runs)
      return runs.error();
    for (const auto& e : *runs) {
      const auto range = std::ranges::lower_bound(
          dropped.ranges, e.index, {}, [](const dropped_range& each) { return each.entries.last; });
      if (range == dropped.ranges.end() || range->entries.first > e.index)
        continue;
      if (auto added = add_offsets_with(key, e, to); !added)
        return added;
    }
  }
  return {};
}

result<std::vector<message_offset>> offsets_with(const store& data, partition_id partition,
                                                 index_range entries, const std::string& key) {
  std::vector<message_offset> offsets;
  while (entries.first <= entries.last) {
    const auto piece = data.read(partition, entries.first, story_piece_bytes);
    if (!piece)
      return piece.error();
    if (piece->empty())
      break;
    for (const auto& e : *piece) {
      if (e.message_count == 0 || e.index > entries.last)
        continue;
      if (const auto added = add_offsets_with(key, e, offsets); !added)
        return added.error();
    }
    entries.first = log_index{piece->back().index.value + 1};
  }
  return offsets;
}

} // namespace

result<message_story> read_story(const store& data, const story_question& asked, walk_end until) {
  const auto pin = data.pin();
  const auto first = beginning_of(data, asked.partition, asked.offset);
  if (!first)
    return first.error();
  storyteller teller{asked};
  if (const auto told = tell_carried(data, asked, *first, teller); !told)
    return told.error();
  wall_time told_until{};
  for (auto next = *first; next <= asked.last && !teller.is_over();) {
    const auto piece = data.read(asked.partition, next, story_piece_bytes);
    if (!piece)
      return piece.error();
    if (piece->empty())
      break;
    for (const auto& e : *piece) {
      if (e.index > asked.last || teller.is_over())
        break;
      if (const auto told = teller.entry(e); !told)
        return told.error();
    }
    next = log_index{piece->back().index.value + 1};
    if (next <= asked.last && !teller.is_over() && is_late(until)) {
      told_until = piece->back().stamped;
      break;
    }
  }
  auto story = teller.close();
  story.told_until = told_until;
  if (asked.is_deleted) {
    story.key.clear();
    story.came_from.clear();
  }
  return story;
}

result<found_messages> find_messages(const store& data, partition_id partition, log_index last,
                                     const std::string& key, std::uint32_t most, walk_end until) {
  const auto pin = data.pin();
  const auto dropped = data.dropped(partition);
  if (!dropped)
    return dropped.error();
  const auto is_erased = [erased = data.erased(partition)](message_offset offset) {
    return is_in_set(erased, offset);
  };
  found_messages found;
  for (auto end = last.value; end > 0;) {
    const auto hole = std::ranges::find_if(dropped->ranges, [end](const dropped_range& each) {
      return each.entries.first.value <= end && end <= each.entries.last.value;
    });
    if (hole != dropped->ranges.end()) {
      end = hole->entries.first.value - 1;
      continue;
    }
    const log_index first{end - std::min(end, window) + 1};
    auto offsets = offsets_with(data, partition, {first, log_index{end}}, key);
    if (!offsets)
      return offsets.error();
    std::erase_if(*offsets, is_erased);
    for (const auto each : *offsets | std::views::reverse)
      if (found.newest.size() < most)
        found.newest.push_back(each);
      else
        ++found.others;
    end = first.value - 1;
    if (end == 0 || !is_late(until))
      continue;
    found.reached = first;
    if (const auto reached = data.read(partition, first, 1); reached && !reached->empty())
      found.told_from = reached->front().stamped;
    return found;
  }
  if (offset_log log{data, partition}; found.newest.size() < most)
    if (const auto added = add_carried(log, *dropped, key, found.newest, until); !added)
      return added.error();
  std::ranges::sort(found.newest, std::greater{});
  return found;
}

} // namespace waybill
