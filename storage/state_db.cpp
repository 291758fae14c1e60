// The small store over one LevelDB database.
#include "storage/state_db.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/state_codec.hpp"

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <algorithm>

namespace waybill {
namespace {

leveldb::ReadOptions careful_reads() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  return options;
}

bool begins_with(const leveldb::Slice& key, const std::string& prefix) {
  return key.starts_with(leveldb::Slice{prefix});
}

template <class T>
void keep(std::map<partition_id, result<T>>& in, const partition_id& partition,
          std::optional<T> value, const failure& otherwise) {
  if (value)
    in.insert_or_assign(partition, result<T>{std::move(*value)});
  else
    in.insert_or_assign(partition, result<T>{otherwise});
}

std::optional<epoch> decode_epoch(std::string_view bytes) {
  byte_reader in{bytes};
  const epoch value{in.u64()};
  return in.whole() ? std::optional{value} : std::nullopt;
}

/// A key that is too short for its kind is no letter that anybody could ask for.
void index_letter(stored_state& all, std::string_view key, std::uint64_t bytes) {
  constexpr std::size_t offset_bytes = 8;
  const auto replica_bytes = state_key::of_letters({}, {}).size();
  if (key.size() <= replica_bytes + offset_bytes)
    return;
  byte_reader name{key.substr(1)};
  const auto partition = name.partition();
  const copy_id copy{name.u64()};
  const auto group = key.substr(replica_bytes, key.size() - replica_bytes - offset_bytes - 1);
  const message_offset offset{byte_reader{key.substr(key.size() - offset_bytes)}.u64()};
  all.letters[{partition, copy}].put({std::string{group}, offset, bytes});
}

} // namespace

void state_batch::put(std::string key, std::string_view content) {
  auto value = framed(key, content);
  bytes_ += key.size() + value.size();
  changes_.emplace_back(std::move(key), value_change{std::move(value)});
}

void state_batch::remove(std::string key) {
  bytes_ += key.size();
  changes_.emplace_back(std::move(key), value_change{});
}

void state_batch::put_copy(partition_id partition, const copy_record& record) {
  put(state_key::of(state_key::copy, partition), encode_state(record));
}

void state_batch::end_copy(partition_id partition, copy_id copy, std::uint64_t next_sequence,
                           wall_time when) {
  std::string content;
  byte_writer out{content};
  out.u64(next_sequence);
  out.u64(static_cast<std::uint64_t>(when.time_since_epoch().count()));
  put(state_key::of_ended(partition, copy), content);
  remove(state_key::of(state_key::copy, partition));
  remove(state_key::of(state_key::filling, partition));
  remove(state_key::of(state_key::checkpoint, partition));
  remove(state_key::of(state_key::dropped, partition));
}

void state_batch::put_filling(partition_id partition, const copy_record& record) {
  put(state_key::of(state_key::filling, partition), encode_state(record));
}

void state_batch::put_filled(partition_id partition, const copy_record& record,
                             const checkpoint& up_to, const dropped_books& dropped) {
  remove(state_key::of(state_key::filling, partition));
  put_copy(partition, record);
  put_checkpoint(partition, up_to);
  if (!dropped.ranges.empty())
    put_dropped(partition, dropped);
}

void state_batch::put_promise(partition_id partition, epoch promised) {
  std::string content;
  byte_writer{content}.u64(promised.value);
  put(state_key::of(state_key::promise, partition), content);
}

void state_batch::put_checkpoint(partition_id partition, const checkpoint& value) {
  put(state_key::of(state_key::checkpoint, partition), encode_state(value));
}

void state_batch::put_dropped(partition_id partition, const dropped_books& value) {
  put(state_key::of(state_key::dropped, partition), encode_state(value));
}

void state_batch::put_generation(std::uint64_t number, const generation_record& record) {
  put(state_key::of_generation(number), encode_state(record));
}

void state_batch::remove_generation(std::uint64_t number) {
  remove(state_key::of_generation(number));
}

void state_batch::put_sequence(std::uint64_t sequence) {
  std::string content;
  byte_writer{content}.u64(sequence);
  put(state_key::of_sequence(), content);
}

void state_batch::put_record(const std::string& key, const std::string& value) {
  if (value.empty())
    remove(state_key::of_record(key));
  else
    put(state_key::of_record(key), value);
}

stored_letter state_batch::put_dead_letter(copy_id copy, const dead_letter_put& change) {
  put(state_key::of_dead_letter(change.partition, copy, change.group, change.letter.offset),
      encode(change.letter));
  return {change.group, change.letter.offset, changes_.back().second.framed->size()};
}

void state_batch::remove_dead_letter(const copy_name& of, const stored_letter& letter) {
  remove(state_key::of_dead_letter(of.partition, of.copy, letter.group, letter.offset));
  changes_.back().second.freed_bytes = letter.bytes;
}

state_db::state_db(std::string path) : path_{std::move(path)} {}
state_db::~state_db() = default;

result<std::unique_ptr<state_db>> state_db::open(const level_context& levels,
                                                 const std::string& path, state_presence presence) {
  auto options = levels.state_options();
  options.create_if_missing = presence == state_presence::created_if_missing;
  if (!options.create_if_missing && !levels.has_database(path)) {
    if (const auto listed = levels.children(path); !listed)
      return listed.error(); // an unreadable disk does not mean a lost store
    return failure{ec::damaged,
                   "the state store (" + path +
                       ") is missing, and with it the epochs that this node has promised"};
  }
  std::unique_ptr<state_db> opened{new state_db{path}};
  leveldb::DB* database = nullptr;
  const auto status = leveldb::DB::Open(options, path, &database);
  if (!status.ok())
    return read_failure(status, "the state store (" + path + ")");
  opened->database_.reset(database);
  if (auto synced = levels.sync_directory(path); !synced)
    return synced.error();
  return opened;
}

failure state_db::damage_at(const std::string& key) const {
  return {ec::damaged, "the state store (" + path_ +
                           ") holds a damaged record under a key of kind '" + key.substr(0, 1) +
                           "'"};
}

result<stored_state> state_db::load() noexcept {
  stored_state all;
  const std::unique_ptr<leveldb::Iterator> each{database_->NewIterator(careful_reads())};
  for (each->SeekToFirst(); each->Valid(); each->Next()) {
    const auto key = each->key().ToString();
    const auto frame = each->value();
    garbage_.found(key, frame.size());
    if (auto loaded = load_record(all, key, {frame.data(), frame.size()}); !loaded)
      return loaded.error();
  }
  if (!each->status().ok())
    return read_failure(each->status(), "the state store (" + path_ + ")");
  return all;
}

result<void> state_db::load_record(stored_state& all, const std::string& key,
                                   std::string_view frame) const {
  const auto what = key.empty() ? '\0' : key[0];
  byte_reader name{std::string_view{key}.substr(1)};
  if (what == state_key::dead_letter)
    index_letter(all, key, frame.size());
  if (what == state_key::record || what == state_key::dead_letter)
    return {}; // read on demand
  std::string_view bytes;
  const bool good = unframe(key, frame, bytes);
  const auto when_good = [good, bytes]<class T>(std::optional<T> (*decode)(std::string_view)) {
    return good ? decode(bytes) : std::optional<T>{};
  };
  switch (what) {
  case state_key::copy:
    keep(all.copies, name.partition(), when_good(decode_state<copy_record>), damage_at(key));
    return {};
  case state_key::promise:
    keep(all.promised, name.partition(), when_good(decode_epoch), damage_at(key));
    return {};
  case state_key::checkpoint:
    keep(all.checkpoints, name.partition(), when_good(decode_state<checkpoint>), damage_at(key));
    return {};
  case state_key::dropped:
    keep(all.dropped, name.partition(), when_good(decode_state<dropped_books>), damage_at(key));
    return {};
  case state_key::ended: {
    if (!good)
      return damage_at(key);
    const auto partition = name.partition();
    auto& until = all.ended[partition];
    until = std::max(until, byte_reader{bytes}.u64());
    // Keys are ordered, so all dead letters were seen by now.
    if (const copy_name ended{partition, copy_id{name.u64()}}; all.letters.contains(ended))
      all.letters_of_ended.insert(ended);
    return {};
  }
  case state_key::filling: {
    const auto record = when_good(decode_state<copy_record>);
    if (!record)
      return damage_at(key);
    all.fillings.emplace(name.partition(), *record);
    return {};
  }
  case state_key::generation: {
    const auto record = when_good(decode_state<generation_record>);
    if (!record)
      return damage_at(key);
    all.generations[name.u64()] = *record;
    return {};
  }
  case state_key::sequence:
    if (!good)
      return damage_at(key);
    all.last_sequence = byte_reader{bytes}.u64();
    return {};
  default:
    return damage_at(key);
  }
}

result<void> state_db::write_synced(leveldb::WriteBatch& batch) noexcept {
  if (failed_)
    return *failed_;
  leveldb::WriteOptions options;
  options.sync = true; // without exception: see `add_pending`
  const auto status = database_->Write(options, &batch);
  if (status.ok())
    return {};
  failed_ = write_failure(status, "the state store (" + path_ + ")");
  return *failed_;
}

result<void> state_db::write(const std::vector<const state_batch*>& batches) noexcept {
  leveldb::WriteBatch all;
  const std::lock_guard lock{write_mutex_};
  for (const auto* batch : batches)
    for (const auto& [key, change] : batch->changes_) {
      if (!change.framed) {
        all.Delete(key);
        if (change.freed_bytes > 0)
          garbage_.deleted(key, change.freed_bytes);
        continue;
      }
      all.Put(key, *change.framed);
      if (key.front() == state_key::dead_letter)
        garbage_.stored(key, change.framed->size());
    }
  return write_synced(all);
}

result<void> state_db::commit(const state_batch& batch) { return write({&batch}); }

// ---- Dead letters that wait in memory -----------------------------------------------------------

void state_db::add_pending(state_batch batch) {
  const std::lock_guard lock{pending_mutex_};
  for (auto& [key, change] : batch.changes_) {
    if (const auto older = pending_.find(key); older != pending_.end())
      erase_pending(older);
    pending_bytes_ += key.size() + (change.framed ? change.framed->size() : 0);
    pending_.emplace(std::move(key), std::move(change));
  }
}

/// @pre `pending_mutex_` is held
void state_db::erase_pending(pending_changes::iterator which) {
  const auto& [key, change] = *which;
  pending_bytes_ -= key.size() + (change.framed ? change.framed->size() : 0);
  pending_.erase(which);
}

std::uint64_t state_db::pending_bytes(std::span<const copy_name> replicas) const {
  std::uint64_t bytes = 0;
  for (const auto& each : replicas) {
    const auto prefix = state_key::of_letters(each.partition, each.copy);
    for (auto at = pending_.lower_bound(prefix);
         at != pending_.end() && at->first.starts_with(prefix); ++at)
      bytes += at->second.framed ? at->second.framed->size() : 0;
  }
  return bytes;
}

result<void> state_db::commit_with_pending(const state_batch& batch) {
  return commit_with_prefixes(batch, {std::string{}});
}

result<void> state_db::commit_with_pending(const state_batch& batch,
                                           std::span<const copy_name> replicas) {
  std::vector<std::string> prefixes;
  for (const auto& each : replicas)
    prefixes.push_back(state_key::of_letters(each.partition, each.copy));
  return commit_with_prefixes(batch, prefixes);
}

result<void> state_db::commit_with_prefixes(const state_batch& batch,
                                            const std::vector<std::string>& prefixes) {
  state_batch pending;
  for (const auto& prefix : prefixes)
    for (auto at = pending_.lower_bound(prefix);
         at != pending_.end() && at->first.starts_with(prefix); ++at)
      pending.changes_.emplace_back(*at);
  if (auto written = write({&pending, &batch}); !written)
    return written;
  const std::lock_guard lock{pending_mutex_};
  for (const auto& [key, change] : pending.changes_)
    if (const auto found = pending_.find(key); found != pending_.end())
      erase_pending(found);
  return {};
}

void state_db::discard_pending(const copy_name& ended) {
  const auto prefix = state_key::of_letters(ended.partition, ended.copy);
  const std::lock_guard lock{pending_mutex_};
  for (auto at = pending_.lower_bound(prefix);
       at != pending_.end() && at->first.starts_with(prefix);)
    if (const auto each = at++; each->second.framed)
      erase_pending(each);
}

// ---- Compaction ---------------------------------------------------------------------------------

void state_db::hurry_compaction() {
  const std::lock_guard lock{write_mutex_};
  garbage_.hurry();
}

void state_db::compact(disk_pressure pressure, std::uint64_t free_bytes) {
  if (compactions_ > 0)
    return;
  const std::lock_guard lock{write_mutex_};
  if (free_bytes < garbage_.room_needed())
    return;
  const auto size = [this](const key_range& keys) {
    const leveldb::Range range{keys.first, keys.last};
    std::uint64_t bytes = 0;
    database_->GetApproximateSizes(&range, 1, &bytes);
    return bytes;
  };
  for (auto& range : garbage_.take_due(pressure, size)) {
    ++compactions_;
    compactor_.run([this, range = std::move(range)] {
      compact_range(range);
      --compactions_;
    });
  }
}

/// LevelDB rewrites a file of its last level only for newer keys from above. A value can reach that
/// level together with its deletion, from one memtable or under a snapshot. So the memtable is
/// flushed, and some keys are deleted once more. A failure ends the writer at its next write.
void state_db::compact_range(const key_range& range) noexcept {
  const leveldb::Slice none;
  database_->CompactRange(&none, &none);
  {
    const std::lock_guard lock{write_mutex_};
    leveldb::WriteBatch again;
    for (const auto& key : garbage_.take_deleted_in(range))
      again.Delete(key);
    if (!write_synced(again))
      return;
  }
  const leveldb::Slice first{range.first}, last{range.last};
  database_->CompactRange(&first, &last);
}

// ---- Reading ------------------------------------------------------------------------------------

state_snapshot state_db::snapshot() const {
  return {database_->GetSnapshot(), [database = database_.get()](const leveldb::Snapshot* which) {
            database->ReleaseSnapshot(which);
          }};
}

result<std::optional<std::string>> state_db::content(const std::string& key,
                                                     const state_snapshot& at) const noexcept {
  std::string frame;
  auto options = careful_reads();
  options.snapshot = at.get();
  const auto status = database_->Get(options, key, &frame);
  if (status.IsNotFound())
    return std::optional<std::string>{};
  if (!status.ok())
    return read_failure(status, "the state store (" + path_ + ")");
  std::string_view bytes;
  if (!unframe(key, frame, bytes))
    return damage_at(key);
  return std::optional{std::string{bytes}};
}

result<std::optional<checkpoint>> state_db::read_checkpoint(partition_id partition) const {
  const auto key = state_key::of(state_key::checkpoint, partition);
  const auto bytes = content(key);
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return std::optional<checkpoint>{};
  auto decoded = decode_state<checkpoint>(**bytes);
  if (!decoded)
    return damage_at(key);
  return decoded;
}

result<std::optional<std::string>> state_db::record(const std::string& key) const {
  return content(state_key::of_record(key));
}

result<std::vector<std::pair<std::string, std::string>>>
state_db::records(const std::string& prefix) const noexcept {
  const auto first = state_key::of_record(prefix);
  std::vector<std::pair<std::string, std::string>> found;
  const std::unique_ptr<leveldb::Iterator> each{database_->NewIterator(careful_reads())};
  for (each->Seek(first); each->Valid() && begins_with(each->key(), first); each->Next()) {
    const auto key = each->key().ToString();
    std::string_view bytes;
    if (!unframe(key, {each->value().data(), each->value().size()}, bytes))
      return damage_at(key);
    found.emplace_back(key.substr(1), std::string{bytes});
  }
  if (!each->status().ok())
    return read_failure(each->status(), "the state store (" + path_ + ")");
  return found;
}

result<std::optional<dead_letter>> state_db::letter(const copy_name& of, const std::string& group,
                                                    message_offset offset,
                                                    const state_snapshot& at) const {
  const auto key = state_key::of_dead_letter(of.partition, of.copy, group, offset);
  const auto decoded = [&](std::string_view bytes) -> result<std::optional<dead_letter>> {
    auto found = decode_dead_letter(bytes);
    if (!found)
      return damage_at(key);
    return std::optional{*std::move(found)};
  };
  if (!at) { // a change leaves `pending_` only after it is written
    const std::lock_guard lock{pending_mutex_};
    if (const auto found = pending_.find(key); found != pending_.end()) {
      std::string_view bytes;
      if (!found->second.framed)
        return std::optional<dead_letter>{};
      if (!unframe(key, *found->second.framed, bytes))
        return damage_at(key);
      return decoded(bytes);
    }
  }
  const auto bytes = content(key, at);
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return std::optional<dead_letter>{};
  return decoded(**bytes);
}

} // namespace waybill
