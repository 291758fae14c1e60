// Lookups of entries in memory, and chunks made of them.
#include "actors/partition/delivery_pump.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace waybill {

namespace {

constexpr std::uint64_t ahead_bytes_max = 4u << 20;

bool holds(const cached_entry& what, message_offset offset) {
  return what.content.first_offset <= offset && offset < offsets_of(what.content).end;
}

} // namespace

void delivery_pump::keep_ahead(const std::vector<cached_entry_ptr>& read) {
  is_ahead_used_ = true;
  std::size_t fresh = 0;
  std::uint64_t fresh_bytes = 0;
  for (const auto& each : read) {
    const auto bytes = bytes_held_by(*each);
    if (fresh > 0 && fresh_bytes + bytes > ahead_bytes_max)
      break; // small compressed batches of many messages: the rest is read again when needed
    ++fresh;
    fresh_bytes += bytes;
    if (find_ahead(each->content.first_offset))
      continue;
    ahead_.push_back(each);
    ahead_bytes_ += bytes;
  }
  // What was read last stays: the first of it was asked for.
  while (ahead_.size() > std::max<std::size_t>(fresh, 1) && ahead_bytes_ > ahead_bytes_max) {
    ahead_bytes_ -= bytes_held_by(*ahead_.front());
    ahead_.pop_front();
  }
}

cached_entry_ptr delivery_pump::loaded_piece::run_from(message_offset offset) const {
  const auto found = std::ranges::upper_bound(
      runs, offset, {}, [](const auto& each) { return offsets_of(each->content).end; });
  return found == runs.end() ? nullptr : *found;
}

void delivery_pump::keep_piece(const piece_summary& piece, std::vector<cached_entry_ptr> runs) {
  constexpr std::size_t pieces_max = 16;
  is_ahead_used_ = true;
  if (std::ranges::find(pieces_, piece.entry, &loaded_piece::entry) != pieces_.end())
    return;
  for (; pieces_.size() >= pieces_max || piece_bytes_ > 2 * ahead_bytes_max; pieces_.pop_front())
    piece_bytes_ -= pieces_.front().bytes;
  auto& added =
      pieces_.emplace_back(loaded_piece{piece.entry, std::move(runs), sizeof(loaded_piece)});
  for (const auto& each : added.runs)
    added.bytes += sizeof(cached_entry) + bytes_held_by(*each);
  piece_bytes_ += added.bytes;
}

std::optional<message_offset> delivery_pump::gap_end(const piece_summary& piece,
                                                     message_offset offset) {
  if (piece.carried.count == 0)
    return piece.offsets.end;
  const auto loaded = std::ranges::find(pieces_, piece.entry, &loaded_piece::entry);
  if (loaded == pieces_.end())
    return std::nullopt;
  is_ahead_used_ = true;
  const auto run = loaded->run_from(offset);
  return run ? std::max(offset, run->content.first_offset) : piece.offsets.end;
}

void delivery_pump::drop_ahead() {
  pieces_.clear();
  piece_bytes_ = 0;
  ahead_.clear();
  ahead_bytes_ = 0;
}

void delivery_pump::let_go() {
  held_.clear();
  if (!decoded_.messages.empty())
    decoded_ = {};
}

cached_entry_ptr delivery_pump::find_ahead(message_offset offset) const {
  const auto found =
      std::ranges::find_if(ahead_, [&](const auto& each) { return holds(*each, offset); });
  return found == ahead_.end() ? nullptr : *found;
}

cached_entry_ptr delivery_pump::find(message_offset offset) {
  if (auto after = held_.upper_bound(offset); after != held_.begin())
    if (const auto& [first, what] = *--after; holds(*what, offset))
      return what;
  auto found = cache_.find(partition_, offset);
  if (!found) {
    found = find_ahead(offset);
    // A replaced piece comes first: its runs contain those of the later one, as originals do.
    for (auto each = pieces_.begin(); !found && each != pieces_.end(); ++each)
      if (auto run = each->run_from(offset); run && holds(*run, offset))
        found = std::move(run);
    is_ahead_used_ = is_ahead_used_ || found != nullptr;
  }
  if (found) {
    fill_sizes(*found);
    held_.insert_or_assign(found->content.first_offset, found); // the cache may let it go
  }
  return found;
}

shared_bytes delivery_pump::plain_of(const cached_entry& what) const {
  auto plain = plain_.of(what);
  WAYBILL_ASSERT(plain); // checked on arrival, and by its hash when it was read
  return *std::move(plain);
}

void delivery_pump::fill_sizes(cached_entry& what) const {
  if (!what.sizes.empty())
    return;
  auto sizes = message_sizes(plain_of(what).view());
  WAYBILL_ASSERT(sizes && sizes->size() == what.content.message_count); // checked on arrival
  what.sizes = *std::move(sizes);
}

std::optional<std::uint32_t> delivery_pump::size_of(message_offset offset) {
  const auto found = find(offset);
  if (!found)
    return std::nullopt;
  return found->sizes[offset.value - found->content.first_offset.value];
}

std::optional<std::uint64_t> delivery_pump::key_of(message_offset offset) {
  const auto found = find(offset);
  if (!found)
    return std::nullopt;
  if (found->keys.empty()) {
    auto keys = message_keys(plain_of(*found).view());
    WAYBILL_ASSERT(keys && keys->size() == found->content.message_count); // checked on arrival
    found->keys = *std::move(keys);
  }
  return found->keys[offset.value - found->content.first_offset.value];
}

const message_view* delivery_pump::view_of(message_offset offset) {
  if (offset < decoded_.first || offset.value - decoded_.first.value >= decoded_.messages.size()) {
    const auto found = find(offset);
    if (!found)
      return nullptr;
    decoded_ = {found->content.first_offset, plain_of(*found)};
    auto messages = read_batch(decoded_.plain.view());
    WAYBILL_ASSERT(messages && messages->size() == found->content.message_count); // as on arrival
    decoded_.messages = *std::move(messages);
  }
  return &decoded_.messages[offset.value - decoded_.first.value];
}

std::optional<delivery_pump::whole_message> delivery_pump::message_at(message_offset offset,
                                                                      epoch_list epochs) {
  const auto found = find(offset);
  if (!found)
    return std::nullopt;
  const auto position =
      static_cast<std::uint32_t>(offset.value - found->content.first_offset.value);
  auto bytes = extract_message(plain_of(*found).view(), position);
  WAYBILL_ASSERT(bytes); // checked on arrival, and by its hash when it was read
  return whole_message{*std::move(bytes), found->content.stamped,
                       origin_of(found->content, epochs)};
}

std::map<consumer_id, chunks> delivery_pump::pack(const std::vector<delivery_order>& orders,
                                                  epoch_list epochs) {
  // Per entry and consumer: a compressed one is taken apart for all of them in turn.
  // A consumer's offsets ascend, except where a lower priority begins: that starts a new run.
  struct ascending_run {
    std::size_t number = 0;
    message_offset last{};
  };
  using chunk_key = std::tuple<std::size_t, message_offset, consumer_id>;
  std::map<chunk_key, std::vector<const delivery_order*>> together;
  std::map<consumer_id, ascending_run> runs;
  std::map<message_offset, cached_entry_ptr> sources;
  cached_entry_ptr source;
  for (const auto& order : orders) {
    if (!source || !holds(*source, order.offset)) {
      source = find(order.offset);
      WAYBILL_ASSERT(source);
      sources[source->content.first_offset] = source;
    }
    const auto first = source->content.first_offset;
    auto& run = runs[order.consumer];
    if (std::exchange(run.last, order.offset) > order.offset)
      ++run.number;
    together[{run.number, first, order.consumer}].push_back(&order);
  }
  std::map<consumer_id, chunks> result;
  for (const auto& [key, some] : together) {
    const auto& from = *sources.at(std::get<message_offset>(key));
    result[std::get<consumer_id>(key)].emplace_back(make_chunk(from, some)).origin =
        origin_of(from.content, epochs);
  }
  return result;
}

chunk delivery_pump::make_chunk(const cached_entry& from,
                                const std::vector<const delivery_order*>& orders) const {
  chunk result;
  result.partition = partition_.number;
  result.topic = partition_.topic;
  result.published = from.content.stamped;
  result.messages.reserve(orders.size());
  std::vector<std::uint32_t> positions;
  positions.reserve(orders.size());
  std::uint64_t wanted = 0;
  for (const auto* order : orders) {
    const auto position =
        static_cast<std::uint32_t>(order->offset.value - from.content.first_offset.value);
    positions.push_back(position);
    result.messages.push_back(
        {order->offset, position, order->attempt, from.sizes[position], order->is_first});
    wanted += from.sizes[position];
  }
  // Most of the batch: as it lies there, without a copy. Less: only what goes out, which is plain.
  if (wanted * 2 >= plain_bytes_of(from.batch.view()) || orders.size() == from.sizes.size()) {
    result.batch = from.batch;
    return result;
  }
  auto cut = cut_batch(plain_of(from).view(), positions);
  WAYBILL_ASSERT(cut);
  result.batch = shared_bytes{*std::move(cut)};
  for (std::uint32_t place = 0; auto& each : result.messages)
    each.position = place++;
  return result;
}

} // namespace waybill
