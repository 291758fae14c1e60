// Judges receipts by the stored entries, the dropped ranges and the findings of the replicas.
#include "actors/rules/books/receipts.hpp"

#include <algorithm>

namespace waybill {

const epoch_begin* writer_of(std::span<const epoch_begin> epochs, log_index index) {
  const auto next = std::ranges::upper_bound(epochs, index, {}, &epoch_begin::first);
  return next == epochs.begin() ? nullptr : &*std::prev(next);
}

bool is_in_log(std::span<const epoch_begin> written, const log_position& at) {
  const auto* const writer = writer_of(written, at.index);
  return writer ? writer->written == at.written : !written.empty();
}

bool is_in_log(const std::optional<entry>& there, const recovered_partition& log,
               const log_position& at) {
  if (there)
    return position_of(*there) == at;
  // Dropped entries lie at or before the checkpoint, which remembers the epochs that wrote them.
  return at.index == log_index{} || (log.checkpointed && at.index <= log.checkpointed->at.index &&
                                     is_in_log(log.checkpointed->epochs, at));
}

namespace {

/// Finds exactly this message at the place, or says what lies there instead.
verify_result judge_place(const log_position& there, const offset_range& offsets,
                          message_offset offset, const log_position& claimed) {
  if (there == claimed && offset >= offsets.first && offset < offsets.end)
    return {verify_finding::in_log, {}};
  return {verify_finding::different, "index " + std::to_string(there.index.value) +
                                         " holds offsets " + std::to_string(offsets.first.value) +
                                         " to " + std::to_string(offsets.end.value) + " of epoch " +
                                         std::to_string(there.written.value) + " with hash " +
                                         to_string(there.hash)};
}

} // namespace

verify_result judge_receipt(const entry& there, message_offset offset,
                            const log_position& claimed) {
  auto found = judge_place(position_of(there), offsets_of(there), offset, claimed);
  if (found.found == verify_finding::in_log && there.kind == entry_kind::prepared)
    found.transaction = message_outcome::unknown;
  return found;
}

verify_result judge_compacted(verify_result original, std::span<const log_place> runs,
                              message_offset offset, const log_position& claimed) {
  const auto run = std::ranges::upper_bound(runs, offset, {},
                                            [](const log_place& each) { return each.offsets.end; });
  if (run != runs.end() && run->offsets.first <= offset) {
    auto found = judge_place(run->at, run->offsets, offset, claimed);
    found.transaction = original.transaction;
    found.compaction = compaction_fate::carried;
    return found;
  }
  if (original.found == verify_finding::in_log || original.found == verify_finding::dropped)
    return {verify_finding::dropped,
            "removed by compaction",
            {},
            original.transaction,
            compaction_fate::superseded};
  return original;
}

verify_result judge_unreadable(const std::optional<log_place>& known, message_offset offset,
                               const log_position& claimed, const std::string& why) {
  if (!known || known->at.index != claimed.index)
    return {verify_finding::unknown, "nothing can be read at its position: " + why};
  auto found = judge_place(known->at, known->offsets, offset, claimed);
  if (found.found == verify_finding::in_log)
    found = {verify_finding::lost, "it was in the log, and can no longer be read: " + why};
  return found;
}

verify_result judge_receipt(const dropped_books& dropped, std::span<const epoch_begin> epochs,
                            message_offset offset, const log_position& claimed) {
  const auto range = std::ranges::find_if(dropped.ranges, [&](const dropped_range& each) {
    return claimed.index >= each.entries.first && claimed.index <= each.entries.last;
  });
  if (range == dropped.ranges.end())
    return {verify_finding::unknown, "the entry is missing: audit this partition at once"};
  const auto* const writer = writer_of(epochs, claimed.index);
  if (!writer)
    return {
        verify_finding::unknown,
        "its position was dropped so long ago that the epoch that wrote it is no longer recorded"};
  if (writer->written != claimed.written)
    return {verify_finding::different, "epoch " + std::to_string(writer->written.value) +
                                           " wrote that position; the receipt is from epoch " +
                                           std::to_string(claimed.written.value) +
                                           ": it was lost when its leader was replaced"};
  const auto first = std::max(range->offsets.first, writer->first_offset);
  const auto end = writer == &epochs.back() ? range->offsets.end
                                            : std::min(range->offsets.end, writer[1].first_offset);
  if (offset < first || offset >= end)
    return {verify_finding::different, "the entries that were dropped there held other offsets"};
  return {verify_finding::dropped,
          "settled by every group, or removed by the topic's retention; then dropped"};
}

namespace {

bool proves(const replica_finding& each) {
  return each.found == verify_finding::in_log || each.found == verify_finding::dropped;
}

/// Whether the replica says that the message is not at the receipt's place.
bool objects(const replica_finding& each) {
  return each.has_answered && !proves(each) && each.found != verify_finding::behind;
}

/// @param first the words that name the first replica
verify_result judge(std::vector<replica_finding> all, const std::string& first) {
  verify_result result{all.front().found, all.front().detail, {}};
  const auto proof =
      std::ranges::find_if(all, [](const auto& each) { return each.has_answered && proves(each); });
  const auto objection = std::ranges::find_if(all, objects);
  const bool counts = proof == all.begin() || result.found == verify_finding::lost;
  if (counts && proof != all.end() && objection != all.end()) {
    const bool is_lost = objection->found == verify_finding::lost; // on that replica only
    result.found = is_lost ? verify_finding::unknown : objection->found;
    result.detail = (proof == all.begin() ? first : "node " + proof->node) +
                    " has it, but the replica on node " + objection->node +
                    " does not: " + objection->detail;
  }
  result.replicas = std::move(all);
  return result;
}

} // namespace

verify_result judge_replicas(std::vector<replica_finding> all) {
  return judge(std::move(all), "the leader");
}

verify_result judge_leaderless(std::vector<replica_finding> all) {
  std::erase_if(all, [](const replica_finding& each) { return each.node.empty(); });
  std::ranges::stable_sort(all, {}, [](const replica_finding& each) {
    return !each.has_answered ? 2 : proves(each) ? 0 : 1;
  });
  if (all.empty() || !all.front().has_answered)
    return {verify_finding::unknown,
            "the partition has no leader now, and no node with a replica of it responds; try again",
            std::move(all)};
  const auto first = "node " + all.front().node;
  return judge(std::move(all), first);
}

} // namespace waybill
