// Cuts committed entries and checkpoints into slices, and notices a reader whose log has diverged.
#include "actors/rules/backup/log_serving.hpp"

#include "actors/rules/books/receipts.hpp"
#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// A short read may pin a nearly full disk, as a short audit may.
constexpr std::size_t slices_without_space_max = 256;

log_point point_after(const entry& e) { return {position_of(e), offsets_of(e).end, e.stamped}; }

log_slice diverged_at(const log_position& after, log_index commit) {
  return {.commit = commit,
          .diverged = "the log no longer has entry " + std::to_string(after.index.value) +
                      " of epoch " + std::to_string(after.written.value) +
                      ": a leader was forced, or the cluster was restored"};
}

/// A restored cluster may use an epoch again, so a hash counts wherever one is left.
result<bool> has_other_hash(const store& data, partition_id partition, const log_position& after,
                            const dropped_books& dropped) {
  for (const auto& range : dropped.ranges)
    if (range.entries.first.value == after.index.value + 1)
      return range.before != after.hash;
  const auto there = data.entry_at(partition, after.index);
  if (!there)
    return there.error();
  return *there && position_of(**there) != after;
}

} // namespace

std::optional<result<log_slice>> answer_without_store(const log_position& commit,
                                                      std::span<const epoch_begin> epochs,
                                                      const log_position& after) {
  if (after == commit)
    return log_slice{.commit = commit.index};
  if (after.index > commit.index && after.written >= commit.written)
    return failure{ec::not_leader,
                   "the leader's log ends at entry " + std::to_string(commit.index.value) +
                       ", before entry " + std::to_string(after.index.value) +
                       " that was read earlier: the leader is out of date, or the cluster was "
                       "restored"};
  if (after.index >= commit.index || (after.index.value > 0 && !is_in_log(epochs, after)))
    return diverged_at(after, commit.index);
  return std::nullopt;
}

std::optional<failure> refusal_of_state(const log_position& commit,
                                        std::span<const epoch_begin> epochs,
                                        const log_position& after) {
  const auto known = answer_without_store(commit, epochs, after);
  if (known && !*known)
    return known->error();
  if (known && !(*known)->diverged.empty())
    return failure{ec::not_found, (*known)->diverged};
  return std::nullopt;
}

result<log_slice> serve_log(const store& data, partition_id partition, const log_position& after,
                            const log_point& commit) {
  const log_index next{after.index.value + 1};
  auto entries = data.read(partition, next, slice_bytes);
  if (!entries)
    return entries.error();
  std::erase_if(*entries, [&](const entry& each) { return each.index > commit.at.index; });
  log_slice slice{.commit = commit.at.index};
  if (entries->empty() || entries->front().index != next) {
    const auto dropped = data.dropped(partition);
    if (!dropped)
      return dropped.error();
    const auto differs = has_other_hash(data, partition, after, *dropped);
    if (!differs)
      return differs.error();
    if (*differs)
      return diverged_at(after, commit.at.index);
    if (std::ranges::any_of(dropped->ranges, [&](const dropped_range& each) {
          return each.entries.first <= next && commit.at.index <= each.entries.last;
        }))
      slice.end = commit;
  } else if (entries->front().previous != after.hash) {
    return diverged_at(after, commit.at.index);
  }
  if (entries->empty())
    return slice;
  slice.end = point_after(entries->back());
  if (data.format_version() >= 5) // the release before serves them
    std::erase_if(*entries, [&data](const entry& each) { return data.is_erased(each); });
  if (entries->empty())
    return slice;
  slice.end = point_after(entries->back());
  slice.count = static_cast<std::uint32_t>(entries->size());
  slice.entries = encode_entries(*entries);
  return slice;
}

void log_read_ahead::serve(partition_id partition, const log_position& after,
                           const log_point& commit,
                           const std::function<void(const result<log_slice>&)>& respond) {
  const bool is_ready = next_ && next_->partition == partition && next_->after == after &&
                        next_->read_in == commit.at.written &&
                        next_->slice.commit <= commit.at.index;
  auto slice =
      is_ready ? result<log_slice>{next_->slice} : serve_log(data_, partition, after, commit);
  if (is_ready) {
    slice->commit = commit.at.index;
    clear();
  }
  respond(slice);
  if (next_ || !slice || slice->count == 0 || slice->end.at.index >= slice->commit)
    return;
  // An error is left to the request that needs the slice.
  if (auto next = serve_log(data_, partition, slice->end.at, commit); next && next->count > 0)
    next_ = {partition, slice->end.at, commit.at.written, *std::move(next)};
}

result<state_slice> state_snapshots::read(partition_id partition, const state_request& request,
                                          milliseconds now) {
  auto number = request.snapshot;
  if (number == 0) {
    if (open_.size() >= open_max)
      return failure{ec::overloaded, "this node is sending " + std::to_string(open_max) +
                                         " checkpoints to backups already; try again later"};
    auto pin = data_.pin_log(partition);
    auto newest = data_.newest_checkpoint(partition);
    if (!newest)
      return newest.error();
    if (!*newest || (*newest)->state.at.index <= request.newer_than)
      return state_slice{};
    pin->narrow_to({log_index{request.after.index.value + 1}, (*newest)->state.at.index});
    shared_bytes encoded{encode_checkpoint(**newest)};
    number = ++newest_;
    open_.emplace(number,
                  snapshot{partition, std::move(pin), **std::move(newest), std::move(encoded)});
  }
  const auto found = open_.find(number);
  if (found == open_.end() || found->second.partition != partition)
    return failure{ec::not_found, "the node no longer holds the checkpoint that was being read"};
  found->second.used = now;
  auto slice = next_slice(found->second, request);
  if (slice)
    slice->snapshot = number;
  if (!slice || slice->is_last)
    open_.erase(found);
  return slice;
}

result<state_slice> state_snapshots::next_slice(snapshot& from,
                                                const state_request& request) const {
  if (++from.slices > slices_without_space_max)
    if (const auto free = data_.disk_free(); free && *free / 2 < disk_free_min_)
      return failure{ec::limit_reached,
                     "the leader's disk has less free space than twice storage.disk-free-min, and "
                     "reading a large checkpoint delays the deletion of old data: free some space"};
  const auto all = from.encoded.view();
  const auto rest = all.substr(std::min<std::uint64_t>(request.checkpoint_from, all.size()));
  state_slice slice{.checkpoint_bytes = all.size(),
                    .checkpoint = from.encoded.slice(rest.substr(0, slice_bytes)),
                    .is_last = false};
  if (rest.size() > slice_bytes)
    return slice;
  const auto letters =
      data_.checkpoint_letters(from.partition, from.state, request.letters_from, slice_bytes);
  if (!letters)
    return letters.error();
  for (const auto& each : *letters)
    if (const auto* lost = std::get_if<dead_letter_removed>(&each))
      return failure{ec::damaged, "dead letter " + std::to_string(lost->offset.value) +
                                      " of group \"" + lost->group +
                                      "\" is missing on the leader: audit this partition"};
  std::uint64_t held = 0;
  for (const auto& [group, offsets] : stored_dead_letters(from.state.state))
    held += offsets.size();
  slice.letter_count = static_cast<std::uint32_t>(letters->size());
  slice.is_last = request.letters_from + letters->size() >= held;
  if (!letters->empty())
    slice.letters = shared_bytes{encode_letters(*letters)};
  return slice;
}

void state_snapshots::expire(milliseconds now) {
  std::erase_if(open_, [now](const auto& each) { return now - each.second.used >= idle_max; });
}

} // namespace waybill
