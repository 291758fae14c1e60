// Dead letters: their changes, their part in a checkpoint, and reading them.
// Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include "storage/model/bytes.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {
namespace {

constexpr std::uint64_t pending_letter_bytes_max = 4u << 20;
/// Of one step of deleting an ended replica's letters.
constexpr std::size_t deleted_letters_max = 10'000;
/// Offsets that a reader takes from the index under one lock.
constexpr std::size_t listed_letters_max = 256;

failure no_replica_of(partition_id partition) {
  return {ec::unknown_partition, "this node has no replica of partition " + name_of(partition)};
}

partition_id partition_changed_by(const letter_change& change) {
  return std::visit([](const auto& each) { return each.partition; }, change);
}

} // namespace

// ---- Writing ------------------------------------------------------------------------------------

result<void> store_impl::write_dead_letters(std::span<const letter_change> changes) {
  if (auto fine = usable(); !fine)
    return fine;
  for (const auto& change : changes)
    if (const auto partition = partition_changed_by(change); !partitions_.contains(partition))
      return no_replica_of(partition);
  for (const auto& change : changes) {
    auto& index = partitions_.at(partition_changed_by(change));
    if (const auto* put = std::get_if<dead_letter_put>(&change))
      put_letter(index, *put);
    else
      remove_letter(index, std::get<dead_letter_removed>(change));
  }
  return write_pending_letters();
}

void store_impl::put_letter(partition_index& index, const dead_letter_put& change) {
  if (change.is_restored) {
    const std::lock_guard lock{mutex_};
    return index.letters.move(change.group, change.letter.offset, letter_place::group);
  }
  state_batch batch;
  const auto letter = batch.put_dead_letter(index.copy, change);
  const auto is_stored_already = [&] {
    const auto stored = state_->letter({index.id, index.copy}, letter.group, letter.offset);
    return stored && *stored == change.letter;
  };
  if (!index.letters.is_hidden(letter.group, letter.offset) || !is_stored_already())
    state_->add_pending(std::move(batch));
  const std::lock_guard lock{mutex_};
  index.letters.put(letter);
}

void store_impl::remove_letter(partition_index& index, const dead_letter_removed& change) {
  std::unique_lock lock{mutex_};
  if (change.is_trashed)
    return index.letters.move(change.group, change.offset, letter_place::trash);
  const auto gone = index.letters.remove(change.group, change.offset);
  lock.unlock();
  if (!gone)
    return;
  state_batch batch;
  batch.remove_dead_letter({index.id, index.copy}, *gone);
  state_->add_pending(std::move(batch));
}

/// Without room they stay in memory. The log since the checkpoints bounds them, and it takes no
/// further letters on such a disk.
result<void> store_impl::write_pending_letters() {
  const auto bytes = state_->pending_bytes();
  if (bytes < pending_letter_bytes_max || !check_room(bytes, write_class::payload))
    return {};
  return poisoned_by(state_->commit_with_pending({}));
}

/// One partition's letters must not keep another one from its checkpoint, which may make room.
result<void> store_impl::commit_with_letters(const state_batch& batch,
                                             std::span<const copy_name> replicas) {
  if (check_room(batch.bytes() + state_->pending_bytes(), write_class::payload))
    return poisoned_by(state_->commit_with_pending(batch));
  const auto letters = state_->pending_bytes(replicas);
  if (auto room = check_room(batch.bytes() + letters,
                             letters > 0 ? write_class::control : write_class::state);
      !room)
    return room;
  return poisoned_by(state_->commit_with_pending(batch, replicas));
}

void store_impl::rewind_dead_letters(partition_id partition) {
  const std::lock_guard lock{mutex_};
  if (const auto index = partitions_.find(partition); index != partitions_.end())
    index->second.letters.rewind();
}

/// The deletions belong in the checkpoint's own write: no replay would repeat them. A snapshot
/// keeps the letters for whoever is sending the former checkpoint.
void store_impl::delete_obsolete_letters(const partition_index& index, const checkpoint& next,
                                         state_batch& batch) {
  const copy_name replica{index.id, index.copy};
  const auto obsolete = index.letters.obsolete_at(next.state);
  for (const auto& letter : obsolete)
    batch.remove_dead_letter(replica, letter);
  if (obsolete.empty() || !index.checkpointed)
    return;
  auto before = state_->snapshot();
  const std::lock_guard lock{mutex_};
  replaced_checkpoints_.try_emplace({replica, index.checkpointed->index}, std::move(before));
}

/// Deletes some of an ended replica's dead letters, which no generation's destruction would remove.
result<void> store_impl::tidy_letters() {
  auto& [ended, letters] = *letters_of_ended_.begin();
  state_->discard_pending(ended);
  state_batch batch;
  for (const auto& letter : letters.take(deleted_letters_max))
    batch.remove_dead_letter(ended, letter);
  if (!batch.empty() || state_->pending_bytes() > 0)
    if (auto written = state_->commit_with_pending(batch, {&ended, 1}); !written)
      return written;
  if (letters.empty())
    letters_of_ended_.erase(letters_of_ended_.begin());
  return {};
}

// ---- Reading ------------------------------------------------------------------------------------

result<std::vector<dead_letter>> store_impl::dead_letters(partition_id partition,
                                                          const std::string& group,
                                                          message_offset from, std::size_t most,
                                                          std::size_t bytes_max) const {
  std::vector<dead_letter> found;
  std::size_t bytes = 0;
  for (;;) {
    std::unique_lock lock{mutex_};
    const auto index = partitions_.find(partition);
    if (index == partitions_.end())
      return no_replica_of(partition);
    const copy_name replica{partition, index->second.copy};
    const auto offsets = index->second.letters.visible(
        group, from, std::min(most - found.size(), listed_letters_max));
    lock.unlock();
    if (offsets.empty())
      return found;
    for (const auto offset : offsets) {
      auto letter = state_->letter(replica, group, offset);
      if (!letter)
        return letter.error();
      if (!*letter)
        continue; // it was removed meanwhile
      bytes += sizeof(dead_letter) + (*letter)->reason.size() + (*letter)->message.size();
      found.push_back(**std::move(letter));
      if (bytes >= bytes_max)
        return found;
    }
    from = message_offset{offsets.back().value + 1};
  }
}

result<std::vector<dead_letter>>
store_impl::trashed_letters(partition_id partition, const std::string& group,
                            std::span<const message_offset> offsets, std::size_t bytes_max) const {
  std::unique_lock lock{mutex_};
  const auto index = partitions_.find(partition);
  if (index == partitions_.end())
    return no_replica_of(partition);
  const copy_name replica{partition, index->second.copy};
  lock.unlock();
  std::vector<dead_letter> found;
  std::size_t bytes = 0;
  for (const auto offset : offsets) {
    auto letter = state_->letter(replica, group, offset);
    if (!letter)
      return letter.error();
    if (!*letter)
      continue;
    bytes += (*letter)->message.size();
    if (!found.empty() && bytes > bytes_max)
      break;
    found.push_back(**std::move(letter));
  }
  return found;
}

std::vector<trash_usage> store_impl::trash() const {
  std::vector<trash_usage> all;
  const std::lock_guard lock{mutex_};
  for (const auto& [id, index] : partitions_)
    for (const auto& each : index.letters.trash())
      all.push_back({id, each.item, each.letter_bytes});
  return all;
}

result<std::optional<dead_letter>> store_impl::letter_at(const checkpoint_name& of,
                                                         const std::string& group,
                                                         message_offset offset) const {
  auto letter = state_->letter(of.first, group, offset);
  if (!letter || *letter)
    return letter;
  std::unique_lock lock{mutex_};
  const auto replaced = replaced_checkpoints_.lower_bound(of);
  if (replaced == replaced_checkpoints_.end() || replaced->first.first != of.first)
    return letter;
  const auto before = replaced->second;
  lock.unlock();
  return state_->letter(of.first, group, offset, before);
}

result<std::vector<letter_change>> store_impl::checkpoint_letters(partition_id partition,
                                                                  const checkpoint& of,
                                                                  std::size_t from,
                                                                  std::size_t bytes_max) const {
  checkpoint_name name{{partition, {}}, of.state.at.index};
  {
    const std::lock_guard lock{mutex_};
    const auto index = partitions_.find(partition);
    if (index == partitions_.end())
      return no_replica_of(partition);
    const auto& written = index->second.checkpointed;
    if (!written || written->index < of.state.at.index)
      return failure{ec::bad_argument, "the checkpoint of partition " + name_of(partition) +
                                           " at entry " + std::to_string(of.state.at.index.value) +
                                           " is not written yet"};
    name.first.copy = index->second.copy;
  }
  std::vector<letter_change> all;
  std::size_t bytes = 0;
  for (const auto& [group, offsets] : stored_dead_letters(of.state)) {
    const auto skipped = std::min(from, offsets.size());
    from -= skipped;
    for (const auto offset : std::span{offsets}.subspan(skipped)) {
      if (!all.empty() && bytes >= bytes_max)
        return all;
      auto letter = letter_at(name, group, offset);
      if (!letter)
        return letter.error();
      if (!*letter) {
        all.emplace_back(dead_letter_removed{partition, group, offset});
        continue;
      }
      bytes += (*letter)->message.size();
      all.emplace_back(dead_letter_put{partition, group, **std::move(letter)});
    }
  }
  return all;
}

} // namespace waybill
