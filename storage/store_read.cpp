// Reading, from any thread: entries are found under the index's lock, and read without it.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>

namespace waybill {
namespace {

/// A reader that takes so much at once is scanning the log, as a backup or an audit does.
constexpr std::size_t scan_bytes_min = 2U << 20U;
/// For a smaller entry that is cached, a hint costs about as much as the read.
constexpr std::size_t prefetch_bytes_min = 16U << 10U;

failure unknown(partition_id partition) {
  return {ec::unknown_partition, "this node has no replica of partition " + name_of(partition)};
}

} // namespace

failure hole_at(partition_id partition, log_index index) {
  return {ec::damaged, "entry " + std::to_string(index.value) + " of partition " +
                           name_of(partition) + " is missing and was not dropped"};
}

std::optional<log_index> first_not_dropped(const partition_index& index, log_index from,
                                           log_index to) {
  if (from > to)
    return std::nullopt;
  const auto* gone = index.dropped_at(from); // adjacent ranges are merged, so one must cover all
  if (!gone)
    return from;
  if (gone->entries.last < to)
    return log_index{gone->entries.last.value + 1};
  return std::nullopt;
}

class store_impl::pin_holder final : public store_pin {
public:
  explicit pin_holder(std::shared_ptr<pins> counted) : counted_{std::move(counted)} {
    std::lock_guard lock{counted_->mutex};
    ++counted_->count;
  }
  ~pin_holder() override {
    std::lock_guard lock{counted_->mutex};
    --counted_->count;
  }
  pin_holder(const pin_holder&) = delete;
  pin_holder& operator=(const pin_holder&) = delete;

private:
  std::shared_ptr<pins> counted_;
};

std::unique_ptr<store_pin> store_impl::pin() const { return std::make_unique<pin_holder>(pins_); }

std::shared_ptr<log_pin> store_impl::pin_log(partition_id partition) const {
  auto made = std::make_shared<log_pin>();
  const std::lock_guard lock{pins_->mutex};
  pins_->of_logs.emplace(partition, made);
  return made;
}

template <class F>
auto store_impl::look(partition_id partition, F find) const
    -> result<decltype(find(std::declval<const partition_index&>(), std::declval<page_view&>()))> {
  page_view pages{pages_};
  for (;;) {
    pages.begin();
    {
      std::lock_guard lock{mutex_};
      const auto index = partitions_.find(partition);
      if (index == partitions_.end())
        return unknown(partition);
      auto found = find(index->second, pages);
      if (!pages.misses())
        return found;
    }
    if (auto loaded = pages.load_missing(); !loaded && loaded.error().code != ec::not_found)
      return loaded.error();
  }
}

store_impl::stretch store_impl::find_stretch(const partition_index& index, log_index from,
                                             std::size_t bytes_max, page_view& pages) const {
  stretch found;
  std::size_t bytes = 0;
  for (auto next = std::max(from, log_index{1}); found.entries.empty() || bytes <= bytes_max;) {
    const auto here = index.at_or_after(next, active_, pages);
    // Beyond the end: a tail that is just being dropped.
    const bool there = here && (here->what.index <= index.last.index || index.damage);
    if (pages.misses()) {
      if (!found.entries.empty())
        pages.begin(); // enough for now; the next look goes on from there
      return found;
    }
    const auto gap_end = there ? log_index{here->what.index.value - 1} : index.last.index;
    if (const auto hole = first_not_dropped(index, next, gap_end))
      found.bad = index.damage ? *index.damage : hole_at(index.id, *hole);
    else if (!there && index.damage)
      found.bad = index.damage; // the log may have gone on from here
    if (found.bad || !there)
      return found;
    bytes += here->what.bytes - entry_header_bytes;
    next = log_index{here->what.index.value + 1};
    found.entries.push_back(*here);
  }
  return found;
}

result<entry> store_impl::fetch(partition_id partition, const located& where, caching how) const {
  const auto damaged = [&](const std::string& what) {
    where.where->note_damage();
    return failure{ec::damaged, "entry " + std::to_string(where.what.index.value) +
                                    " of partition " + name_of(partition) + " (sequence number " +
                                    std::to_string(where.what.sequence) + " in " +
                                    where.where->name() + ") " + what};
  };
  auto read = where.where->entry_bytes(where.what, how);
  if (!read)
    return read.error().code == ec::damaged ? damaged("cannot be read: " + read.error().detail)
                                            : read.error();
  auto found = decode_entry(shared_bytes{std::move(*read)});
  if (!found)
    return damaged("is damaged: " + found.error().detail);
  if (found->partition != partition || found->index != where.what.index ||
      found->hash != where.what.hash)
    return damaged("is not the entry that the index names");
  return found;
}

/// Partitions share the journal, so the kernel cannot guess where a partition continues.
void store_impl::prefetch(partition_id partition, log_index from, std::size_t bytes_max) const {
  const auto found = look(partition, [&](const partition_index& index, page_view& pages) {
    return find_stretch(index, from, bytes_max, pages);
  });
  if (!found)
    return;
  for (const auto& each : found->entries)
    if (each.what.bytes >= prefetch_bytes_min)
      each.where->prefetch(each.what);
}

result<std::vector<entry>> store_impl::read(partition_id partition, log_index from,
                                            std::size_t bytes_max) const {
  std::vector<entry> entries;
  std::size_t bytes = 0;
  for (;;) {
    const auto found = look(partition, [&](const partition_index& index, page_view& pages) {
      return find_stretch(index, from, bytes_max - std::min(bytes, bytes_max), pages);
    });
    if (!found)
      return found.error();
    if (found->entries.empty() && entries.empty() && found->bad)
      return *found->bad;
    if (found->entries.empty())
      return entries;
    for (const auto& each : found->entries) {
      auto content = fetch(partition, each);
      if (!content && content.error().code == ec::not_found)
        break; // the entry was moved or dropped meanwhile: look again
      if (!content && entries.empty())
        return content.error();
      if (!content)
        return entries; // the next read from here reports the error
      from = log_index{content->index.value + 1};
      bytes += content->body.size();
      entries.push_back(std::move(*content));
      if (bytes <= bytes_max)
        continue;
      if (bytes_max >= scan_bytes_min)
        prefetch(partition, from, bytes_max);
      return entries;
    }
  }
}

result<std::optional<entry>> store_impl::entry_with(partition_id partition,
                                                    message_offset offset) const {
  return find_with(partition, offset, caching::fill);
}

result<std::optional<entry>> store_impl::glance_at(partition_id partition,
                                                   message_offset offset) const {
  return find_with(partition, offset, caching::pass_by);
}

result<std::optional<entry>> store_impl::find_with(partition_id partition, message_offset offset,
                                                   caching how) const {
  for (;;) {
    const auto found = look(partition, [&](const partition_index& index, page_view& pages) {
      auto entry = index.with_offset(offset, active_, pages);
      if (entry && entry->what.index > index.last.index)
        entry.reset(); // a tail that is just being dropped
      return entry;
    });
    if (!found)
      return found.error();
    if (!*found)
      return std::optional<entry>{};
    auto content = fetch(partition, **found, how);
    if (content)
      return std::optional{std::move(*content)};
    if (content.error().code != ec::not_found)
      return content.error();
  }
}

result<std::optional<entry>> store_impl::entry_at(partition_id partition, log_index index) const {
  if (index.value == 0)
    return std::optional<entry>{};
  for (;;) {
    const auto found = look(partition, [&](const partition_index& all, page_view& pages) {
      stretch one;
      if (index <= all.last.index || all.damage) // behind the damage there may be more
        one = find_stretch(all, index, 0, pages);
      return one;
    });
    if (!found)
      return found.error();
    if (found->entries.empty() && found->bad)
      return *found->bad;
    if (found->entries.empty() || found->entries.front().what.index != index)
      return std::optional<entry>{};
    auto content = fetch(partition, found->entries.front());
    if (content)
      return std::optional{std::move(*content)};
    if (content.error().code != ec::not_found)
      return content.error();
  }
}

result<std::vector<log_place>> store_impl::places(partition_id partition, log_index from,
                                                  std::size_t most) const {
  std::vector<log_place> found;
  from = std::max(from, log_index{1});
  for (auto next = from; found.size() < most;) {
    auto here = look(partition, [&](const partition_index& index, page_view& pages) {
      return place_after(index, from, next, pages);
    });
    if (!here && here.error().code == ec::damaged)
      if (const auto behind = behind_bad_page(partition, next)) {
        next = *behind;
        continue;
      }
    if (!here)
      return here.error();
    if (!*here)
      break;
    from = next = log_index{(*here)->at.index.value + 1};
    found.push_back(std::move(**here));
  }
  return found;
}

result<std::optional<message_offset>> store_impl::first_message(partition_id partition,
                                                                message_offset offset) const {
  return look(partition, [&](const partition_index& index, page_view& pages) {
    auto first = index.first_message(offset, pages);
    if (first && *first >= index.next_offset)
      first.reset(); // a tail that is just being dropped
    return first;
  });
}

result<page> store_impl::read_whole_page(const sealed_part& part,
                                         const page_summary& summary) const {
  page_view pages{pages_};
  for (;;) {
    pages.begin();
    if (const auto* content = pages.find(part.where, summary))
      return *content;
    if (auto loaded = pages.load_missing(); !loaded)
      return loaded.error();
  }
}

epoch store_impl::promised(partition_id partition) const {
  std::lock_guard lock{mutex_};
  const auto found = promised_.find(partition);
  return found == promised_.end() ? epoch{} : found->second;
}

result<recovered_partition> store_impl::current(partition_id partition) const {
  recovered_partition now;
  {
    std::lock_guard lock{mutex_};
    const auto found = partitions_.find(partition);
    if (found == partitions_.end())
      return unknown(partition);
    const auto& index = found->second;
    now.id = partition;
    now.copy = index.copy;
    now.last = index.last;
    now.next_offset = index.next_offset;
    now.last_stamp = index.last_stamp;
    now.damage = index.damage;
  }
  now.promised = promised(partition);
  auto newest = state_->read_checkpoint(partition);
  if (!newest && !now.damage) // else recovery has reported it, and the replica is to be replaced
    return newest.error();
  if (newest && *newest)
    now.checkpointed = std::move((*newest)->state);
  return now;
}

result<std::optional<checkpoint>> store_impl::newest_checkpoint(partition_id partition) const {
  {
    std::lock_guard lock{mutex_};
    if (!partitions_.contains(partition))
      return unknown(partition);
  }
  return state_->read_checkpoint(partition);
}

result<dropped_books> store_impl::dropped(partition_id partition) const {
  std::lock_guard lock{mutex_};
  const auto index = partitions_.find(partition);
  if (index == partitions_.end())
    return unknown(partition);
  return index->second.dropped;
}

std::vector<piece_summary> store_impl::pieces(partition_id partition) const {
  const std::lock_guard lock{mutex_};
  const auto index = partitions_.find(partition);
  return index == partitions_.end() ? std::vector<piece_summary>{} : index->second.pieces;
}

result<std::optional<std::string>> store_impl::record(const std::string& key) const {
  return state_->record(key);
}

result<std::vector<std::pair<std::string, std::string>>>
store_impl::records(const std::string& prefix) const {
  return state_->records(prefix);
}

store_statistics store_impl::counters() const {
  std::lock_guard lock{mutex_};
  auto now = counters_;
  now.sync_calls = levels_.sync_calls();
  now.generations = sealed_.size() + 1;
  return now;
}

store_statistics store_impl::statistics() const {
  auto now = counters();
  std::lock_guard lock{mutex_};
  now.table_bytes = pages_.bytes();
  for (const auto* index : indexes()) {
    now.table_bytes += index->active.size() * sizeof(table_entry);
    for (const auto& [number, part] : index->sealed)
      now.table_bytes += part.pages.size() * sizeof(page_summary);
  }
  return now;
}

} // namespace waybill
