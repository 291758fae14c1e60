// One generation: its database's keys, reading, writing, and when it is open.
//
// Keys: in format version 1 an entry's sequence number, 8 bytes big-endian. Behind all of these
// (sequence numbers never reach 2^63): 0xff 'L' the last sequence number given out before a
// truncation, 0xff 'P' and 4 bytes a page, 0xff 'T' the table of contents.
#include "storage/generation.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/entry_header.hpp"
#include "storage/segments/segment_pool.hpp"

#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <array>
#include <cstdio>

namespace waybill {
namespace {

constexpr std::string_view table_key = "\xffT";
constexpr std::string_view last_sequence_key = "\xffL";

leveldb::Slice slice(std::string_view text) { return {text.data(), text.size()}; }

std::string sequence_key(std::uint64_t sequence) {
  WAYBILL_ASSERT(sequence < 1ull << 63);
  std::string key;
  byte_writer{key}.u64(sequence);
  return key;
}

std::string page_key(std::uint32_t number) {
  std::string key = "\xffP";
  byte_writer{key}.u32(number);
  return key;
}

leveldb::ReadOptions careful() {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  return options;
}

} // namespace

generation_batch::generation_batch() : batch_{std::make_unique<leveldb::WriteBatch>()} {}
generation_batch::~generation_batch() = default;

void generation_batch::put(std::uint64_t sequence, std::string_view encoded_entry) {
  batch_->Put(sequence_key(sequence), slice(encoded_entry));
}

void generation_batch::remove(std::uint64_t sequence) { batch_->Delete(sequence_key(sequence)); }

void generation_batch::put_page(std::uint32_t number, std::string_view encoded) {
  batch_->Put(page_key(number), slice(encoded));
}

void generation_batch::remove_page(std::uint32_t number) { batch_->Delete(page_key(number)); }

void generation_batch::put_table(std::string_view encoded) {
  batch_->Put(slice(table_key), slice(encoded));
}

void generation_batch::put_last_sequence(std::uint64_t sequence) {
  batch_->Put(slice(last_sequence_key), framed(last_sequence_key, sequence_key(sequence)));
}

void open_generations::opened(const generation_ptr& which) {
  std::vector<generation_ptr> closed;
  {
    std::lock_guard lock{mutex_};
    std::erase_if(open_, [&](const std::weak_ptr<generation>& each) {
      const auto alive = each.lock();
      return !alive || alive == which;
    });
    open_.push_back(which);
    if (open_.size() <= most_)
      return;
    closed = used_longest_ago(open_.size() - most_);
    std::erase_if(open_, [&](const std::weak_ptr<generation>& each) {
      return std::ranges::find(closed, each.lock()) != closed.end();
    });
  }
  for (const auto& each : closed)
    if (each != which)
      each->close_if_idle();
}

std::vector<generation_ptr> open_generations::used_longest_ago(std::size_t count) const {
  // Sorts copies of the times: readers change the originals meanwhile.
  std::vector<std::pair<std::uint64_t, generation_ptr>> by_use;
  for (const auto& each : open_)
    if (auto alive = each.lock()) {
      const auto used = alive->last_used();
      by_use.emplace_back(used, std::move(alive));
    }
  std::ranges::sort(by_use);
  by_use.resize(std::min(count, by_use.size()));
  std::vector<generation_ptr> oldest;
  oldest.reserve(by_use.size());
  for (auto& [used, each] : by_use)
    oldest.push_back(std::move(each));
  return oldest;
}

generation::generation(const level_context& levels, open_generations& open, std::string path,
                       std::uint64_t number, entries_in kind)
    : levels_{levels}, open_{open}, path_{std::move(path)}, number_{number},
      segments_{kind == entries_in::segments
                    ? std::make_unique<segment_files>(levels, segment_folder(path_), number)
                    : nullptr} {}

generation::~generation() = default;

result<generation_ptr> generation::create(const level_context& levels, open_generations& open,
                                          const std::string& journal, std::uint64_t number) {
  auto made =
      std::make_shared<generation>(levels, open, generation_path(journal, number), number,
                                   levels.disk() ? entries_in::segments : entries_in::database);
  auto options = levels.journal_options();
  options.create_if_missing = true;
  options.error_if_exists = true;
  leveldb::DB* database = nullptr;
  const auto status = leveldb::DB::Open(options, made->path_, &database);
  if (!status.ok())
    return write_failure(status, made->name());
  made->database_.reset(database);
  if (made->segments_)
    if (const auto begun = levels.env()->CreateDir(made->segments_->folder()); !begun.ok())
      return write_failure(begun, made->name());
  for (const auto& directory : {made->path_, journal})
    if (auto synced = levels.sync_directory(directory); !synced)
      return synced.error();
  made->last_used_ = open.now();
  open.opened(made);
  return made;
}

result<generation_ptr> generation::existing(const level_context& levels, open_generations& open,
                                            const std::string& journal, std::uint64_t number,
                                            entries_in kind) {
  auto made =
      std::make_shared<generation>(levels, open, generation_path(journal, number), number, kind);
  if (auto opened = made->open_existing(); !opened)
    return opened.error();
  if (made->segments_)
    if (auto listed = made->segments_->list(); !listed)
      return listed.error();
  open.opened(made);
  return made;
}

std::string generation::name() const {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%06llu", static_cast<unsigned long long>(number_));
  return std::string{"generation "} + text.data() + " of the journal (" + path_ + ")";
}

result<void> generation::open_existing() noexcept {
  std::unique_lock alone{use_};
  if (database_ || destroyed_)
    return {};
  // LevelDB would say "does not exist (create_if_missing is false)", which helps nobody.
  if (!levels_.has_database(path_)) {
    if (const auto listed = levels_.children(path_); !listed)
      return listed.error(); // an unreadable disk does not mean a lost generation
    return failure{ec::damaged, name() + " is missing"};
  }
  leveldb::DB* database = nullptr;
  const auto status = leveldb::DB::Open(levels_.journal_options(), path_, &database);
  if (!status.ok())
    return levels_.note(read_failure(status, name()));
  database_.reset(database);
  last_used_ = open_.now();
  return {};
}

template <class F>
auto generation::with_database(F use) noexcept -> decltype(use(std::declval<leveldb::DB&>())) {
  for (;;) {
    {
      std::shared_lock shared{use_};
      if (destroyed_)
        return failure{ec::not_found, name() + " was destroyed"};
      if (database_) {
        last_used_ = open_.now();
        return use(*database_);
      }
    }
    if (auto opened = open_existing(); !opened)
      return opened.error();
    open_.opened(shared_from_this());
  }
}

failure generation::unreadable(const leveldb::Status& status) {
  auto why = read_failure(status, name());
  if (why.code == ec::damaged)
    is_hurt_ = true;
  return why;
}

result<void> generation::write(generation_batch& batch) {
  return with_database([&](leveldb::DB& database) -> result<void> {
    leveldb::WriteOptions options;
    options.sync = true;
    const auto status = database.Write(options, &batch.level());
    if (status.IsCorruption()) // LevelDB met damage while merging tables, and begins no write since
      return unreadable(status);
    if (!status.ok())
      return write_failure(status, name());
    return {};
  });
}

result<void> generation::replace_table(generation_batch& batch) {
  if (auto written = write(batch); !written)
    return written;
  const auto compacted = with_database([](leveldb::DB& database) -> result<void> {
    const auto key = slice(table_key);
    database.CompactRange(&key, &key);
    return {};
  });
  generation_batch nothing; // only the next write reports a failed compaction
  return compacted ? write(nothing) : compacted;
}

result<std::optional<std::string>> generation::value(std::string_view key, caching how) {
  using answer = result<std::optional<std::string>>;
  return with_database([&](leveldb::DB& database) -> answer {
    auto options = careful();
    options.fill_cache = how == caching::fill;
    std::string bytes;
    const auto status = database.Get(options, slice(key), &bytes);
    if (status.IsNotFound())
      return std::optional<std::string>{};
    if (!status.ok())
      return unreadable(status);
    return std::optional{std::move(bytes)};
  });
}

result<std::string> generation::entry_bytes(const table_entry& which, caching how) {
  const auto sequence = which.sequence;
  if (segments_) // the lock keeps the file from becoming another segment meanwhile
    return with_database([&](leveldb::DB&) {
      return segments_->read({sequence, sequence + which.bytes});
    });
  auto bytes = value(sequence_key(sequence), how);
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return failure{ec::damaged,
                   "sequence number " + std::to_string(sequence) + " is missing in " + name()};
  return std::move(**bytes);
}

void generation::prefetch(const table_entry& which) {
  const std::shared_lock shared{use_};
  if (segments_ && database_ && !destroyed_)
    segments_->prefetch({which.sequence, which.sequence + which.bytes});
}

result<page> generation::read_page(const page_summary& summary) {
  const auto where = "page " + std::to_string(summary.number) + " of the table of " + name();
  const auto bytes = value(page_key(summary.number));
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return failure{ec::damaged, where + " is missing"};
  auto entries = decode_page(**bytes, summary);
  if (!entries)
    return failure{ec::damaged, where + ": " + entries.error().detail};
  return entries;
}

result<std::optional<table_of_contents>> generation::read_table() {
  const auto bytes = value(table_key);
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return std::optional<table_of_contents>{};
  auto table = decode_table(**bytes);
  if (!table)
    return failure{ec::damaged, name() + ": " + table.error().detail};
  return std::optional{std::move(*table)};
}

result<std::uint64_t> generation::read_last_sequence() {
  const auto bytes = value(last_sequence_key);
  if (!bytes)
    return bytes.error();
  if (!*bytes)
    return std::uint64_t{0};
  std::string_view content;
  if (!unframe(last_sequence_key, **bytes, content) || content.size() != 8)
    return failure{ec::damaged, name() + ": the record of the last sequence number is damaged"};
  return byte_reader{content}.u64();
}

result<segment_end> generation::scan(std::uint64_t synced, const journal_visitor& visitor) {
  if (segments_)
    return segments_->scan(synced, visitor);
  if (auto scanned = scan_database(visitor); !scanned)
    return scanned.error();
  return segment_end{};
}

result<void> generation::scan_database(const journal_visitor& visitor) {
  return with_database([&](leveldb::DB& database) -> result<void> {
    auto options = careful();
    options.fill_cache = false;
    const std::unique_ptr<leveldb::Iterator> each{database.NewIterator(options)};
    for (each->SeekToFirst(); each->Valid(); each->Next()) {
      const auto key = each->key();
      if (!key.empty() && static_cast<unsigned char>(key[0]) == 0xff)
        break; // the table, its pages and the last sequence number
      if (key.size() != 8)
        return failure{ec::damaged, name() + " holds a key that is not a sequence number"};
      found_entry found{byte_reader{{key.data(), key.size()}}.u64(),
                        {each->value().data(), each->value().size()},
                        std::nullopt,
                        false};
      if (auto whole = check_entry(found.bytes); whole)
        found.has_sound_header = true;
      else
        found.damage = whole.error();
      if (auto visited = visitor.entry(found); !visited)
        return visited;
    }
    if (!each->status().ok())
      return unreadable(each->status());
    return {};
  });
}

void generation::close_if_idle() {
  const std::unique_lock alone{use_, std::try_to_lock};
  if (!alone.owns_lock())
    return;
  database_.reset();
  if (segments_)
    segments_->close();
}

result<void> generation::destroy(segment_pool* spares) {
  const std::unique_lock alone{use_};
  database_.reset();
  if (segments_)
    segments_->close();
  destroyed_ = true;
  return destroy_generation(levels_, path_, spares);
}

std::string generation_path(const std::string& journal, std::uint64_t number) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "/%06llu", static_cast<unsigned long long>(number));
  return journal + text.data();
}

std::optional<std::uint64_t> generation_number(const std::string& name) {
  if (name.size() < 6 || name.size() > 18 ||
      name.find_first_not_of("0123456789") != std::string::npos)
    return std::nullopt;
  return std::stoull(name);
}

result<void> destroy_generation(const level_context& levels, const std::string& path,
                                segment_pool* spares) {
  auto& env = *levels.env();
  const auto folder = segment_folder(path);
  const auto names = levels.children(folder);
  if (!names)
    return names.error();
  leveldb::Status status;
  for (const auto& name : *names)
    if (const auto file = (folder + "/").append(name);
        status.ok() && !(spares && spares->recycle(file)))
      status = env.RemoveFile(file);
  if (status.ok() && env.FileExists(folder))
    status = env.RemoveDir(folder);
  if (status.ok())
    status = leveldb::DestroyDB(path, levels.journal_options());
  if (!status.ok())
    return failure{ec::storage_failed, "removing " + path + " failed: " + status.ToString()};
  return {};
}

} // namespace waybill
