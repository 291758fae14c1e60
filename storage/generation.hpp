// One generation of the journal: its segments, and a LevelDB database for the table of contents
// that seals it. A generation of format version 1 has its entries in that database. Opened when it
// is needed, closed when others are needed more. Source: docs/internals/storage.md.
#pragma once

#include "storage/level.hpp"
#include "storage/model/error.hpp"
#include "storage/segments/segment_files.hpp"
#include "storage/table.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

namespace leveldb {
class Status;
class WriteBatch;
} // namespace leveldb

namespace waybill {

class generation;
class segment_pool;
using generation_ptr = std::shared_ptr<generation>;

/// Changes to one generation's database that become durable together.
class generation_batch {
public:
  generation_batch();
  ~generation_batch();
  generation_batch(const generation_batch&) = delete;
  generation_batch& operator=(const generation_batch&) = delete;
  void put(std::uint64_t sequence, std::string_view encoded_entry);
  void remove(std::uint64_t sequence);
  void put_page(std::uint32_t number, std::string_view encoded);
  void remove_page(std::uint32_t number);
  void put_table(std::string_view encoded);
  /// Entries up to this number existed, also if their keys are gone after a truncation.
  void put_last_sequence(std::uint64_t sequence);
  [[nodiscard]] leveldb::WriteBatch& level() { return *batch_; }

private:
  std::unique_ptr<leveldb::WriteBatch> batch_;
};

/// Keeps at most `most` generations open; the least recently used is closed first.
class open_generations {
public:
  explicit open_generations(std::uint64_t most) : most_{most} {}
  [[nodiscard]] std::uint64_t now() { return ++clock_; }
  void opened(const generation_ptr& which);

private:
  /// @pre `mutex_` is held
  [[nodiscard]] std::vector<generation_ptr> used_longest_ago(std::size_t count) const;
  std::atomic<std::uint64_t> clock_ = 0;
  std::uint64_t most_;
  std::mutex mutex_;
  std::vector<std::weak_ptr<generation>> open_;
};

/// Whether a read fills LevelDB's cache. Either way the read uses what is cached already.
enum class caching : std::uint8_t { fill, pass_by };

/// Any thread may read; writing belongs to the storage writer.
class generation : public std::enable_shared_from_this<generation> {
public:
  /// Creates an empty generation, with segments if there is a `journal_disk`.
  /// @errors `storage_failed`: also when something is there already
  [[nodiscard]] static result<generation_ptr> create(const level_context& levels,
                                                     open_generations& open,
                                                     const std::string& journal,
                                                     std::uint64_t number);
  /// Opens an existing generation at once, so that damage is found now.
  [[nodiscard]] static result<generation_ptr> existing(const level_context& levels,
                                                       open_generations& open,
                                                       const std::string& journal,
                                                       std::uint64_t number, entries_in kind);
  generation(const level_context& levels, open_generations& open, std::string path,
             std::uint64_t number, entries_in kind);
  ~generation();

  [[nodiscard]] std::uint64_t number() const { return number_; }
  /// `generation 000007 of the journal (/var/lib/waybill/journal/000007)`.
  [[nodiscard]] std::string name() const;
  [[nodiscard]] std::uint64_t last_used() const { return last_used_; }

  /// Null: the entries lie in the database.
  [[nodiscard]] segment_files* segments() const { return segments_.get(); }
  [[nodiscard]] entries_in kind() const {
    return segments_ ? entries_in::segments : entries_in::database;
  }

  /// True if damage was met since the generation was opened.
  [[nodiscard]] bool is_hurt() const { return is_hurt_; }
  void note_damage() { is_hurt_ = true; }

  /// Writes to the database and syncs. @errors `storage_failed`: what is on the disk is unknown;
  /// `damaged`, `overloaded`: nothing was written
  [[nodiscard]] result<void> write(generation_batch& batch);
  /// As `write`, for a batch that replaces the table of contents; it also compacts the old one
  /// away. LevelDB does not notice when its log loses its end, and would show the old table again.
  [[nodiscard]] result<void> replace_table(generation_batch& batch);
  /// An entry's bytes. @errors `damaged`: missing or unreadable; `not_found`: the generation was
  /// destroyed, and its entries were moved or dropped
  [[nodiscard]] result<std::string> entry_bytes(const table_entry& which,
                                                caching how = caching::fill);
  /// A hint that the entry will be read soon. Errors are left to that read.
  void prefetch(const table_entry& which);
  [[nodiscard]] result<page> read_page(const page_summary& summary);
  /// Nothing: the generation is not sealed.
  [[nodiscard]] result<std::optional<table_of_contents>> read_table();
  /// Of entries in the database; 0: there was no truncation.
  [[nodiscard]] result<std::uint64_t> read_last_sequence();
  /// Visits all records in the order of their sequence numbers.
  /// @param synced all of the journal before this number was synced
  /// @returns where the segments end; zeros if there is none
  [[nodiscard]] result<segment_end> scan(std::uint64_t synced, const journal_visitor& visitor);
  /// Closes the database unless a reader is using it; the next reader opens it again.
  void close_if_idle();
  /// Waits for readers, then removes the generation from the disk. Later reads get `not_found`.
  /// @param spares may take its segments; may be null
  [[nodiscard]] result<void> destroy(segment_pool* spares);

private:
  // An out-of-memory exception that passes through LevelDB leaves resources held for good.
  // `noexcept` ends the process instead, which then starts again.
  template <class F>
  auto with_database(F use) noexcept -> decltype(use(std::declval<leveldb::DB&>()));
  [[nodiscard]] result<void> open_existing() noexcept;
  [[nodiscard]] result<void> scan_database(const journal_visitor& visitor);
  [[nodiscard]] result<std::optional<std::string>> value(std::string_view key,
                                                         caching how = caching::fill);
  [[nodiscard]] failure unreadable(const leveldb::Status& status);

  const level_context& levels_;
  open_generations& open_;
  const std::string path_;
  const std::uint64_t number_;
  const std::unique_ptr<segment_files> segments_;
  std::atomic<std::uint64_t> last_used_ = 0;
  std::atomic<bool> is_hurt_ = false;
  std::shared_mutex use_; ///< shared: reading and writing; alone: opening, closing, destroying
  std::unique_ptr<leveldb::DB> database_;
  bool destroyed_ = false;
};

/// `journal/000007`.
[[nodiscard]] std::string generation_path(const std::string& journal, std::uint64_t number);
/// The generation number in a directory's name; nothing for any other name.
[[nodiscard]] std::optional<std::uint64_t> generation_number(const std::string& name);
/// Removes the remains of a generation that is not open.
/// @param spares may take its segments; may be null. @errors `storage_failed`
[[nodiscard]] result<void> destroy_generation(const level_context& levels, const std::string& path,
                                              segment_pool* spares = nullptr);

} // namespace waybill
