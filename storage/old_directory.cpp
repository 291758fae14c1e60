// Reads a data directory that was put aside, through temporary copies of its databases.
#include "storage/old_directory.hpp"

#include "storage/generation.hpp"
#include "storage/model/entry_header.hpp"
#include "storage/model/pieces.hpp"
#include "storage/segments/synced_mark.hpp"
#include "storage/state_db.hpp"

#include <leveldb/db.h>
#include <leveldb/options.h>

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <tuple>
#include <unistd.h>

namespace waybill {

namespace {

namespace fs = std::filesystem;

class temporary_folder {
public:
  temporary_folder() {
    auto name = (fs::temp_directory_path() / "waybill-XXXXXX").string();
    if (::mkdtemp(name.data())) {
      path_ = name;
      return;
    }
    const std::error_code why{errno, std::generic_category()};
    // A container with a read-only root still has this.
    std::string other = "/dev/shm/waybill-XXXXXX";
    if (why != std::errc::read_only_file_system || !::mkdtemp(other.data()))
      throw fs::filesystem_error{name, why};
    path_ = other;
  }
  ~temporary_folder() {
    std::error_code left;
    fs::remove_all(path_, left);
  }
  temporary_folder(const temporary_folder&) = delete;
  temporary_folder& operator=(const temporary_folder&) = delete;
  [[nodiscard]] const fs::path& path() const { return path_; }

private:
  fs::path path_;
};

/// LevelDB writes into a database that it opens, so it gets a copy. Tables and segments are only
/// read, and are linked; the other files are small and are copied. @returns the copy's path
fs::path borrow(const fs::path& database, const temporary_folder& into) {
  auto path = into.path() / database.filename();
  fs::create_directory(path);
  for (const auto& each : fs::directory_iterator{database}) {
    const auto to = path / each.path().filename();
    if (each.path().extension() == ".ldb" || each.path().extension() == ".sst" ||
        each.path() == segment_folder(database))
      fs::create_symlink(fs::absolute(each.path()), to);
    else if (each.is_regular_file())
      fs::copy_file(each.path(), to);
  }
  return path;
}

bool is_in_use(const fs::path& directory) {
  const int file = ::open((directory / "LOCK").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0)
    return false;
  struct flock held {};
  held.l_type = F_WRLCK;
  const bool is_held = ::fcntl(file, F_GETLK, &held) == 0 && held.l_type != F_UNLCK;
  ::close(file);
  return is_held;
}

/// An emptied generation leaves an entry twice, and pieces repeat parts of it.
std::vector<log_place> merged(std::vector<log_place> all) {
  std::ranges::sort(all, {}, [](const log_place& e) {
    return std::tuple{e.at.index, e.at.written, e.at.hash, e.offsets.first};
  });
  std::vector<log_place> log;
  for (const auto& each : all)
    if (!log.empty() && log.back().at == each.at && each.offsets.first <= log.back().offsets.end)
      log.back().offsets.end = std::max(log.back().offsets.end, each.offsets.end);
    else
      log.push_back(each);
  return log;
}

class old_reader {
public:
  /// Set: entries are read with their bodies, and are not listed.
  std::function<void(const entry&)> seen{};

  void read_journal(const fs::path& journal) {
    std::map<std::uint64_t, fs::path, std::greater<>> newest_first;
    for (const auto& each : fs::directory_iterator{journal})
      if (const auto number = generation_number(each.path().filename().string()))
        newest_first.emplace(*number, each.path());
    const auto mark = synced_mark::read(levels_, journal);
    auto synced = mark ? *mark : 0;
    for (const auto& [number, path] : newest_first) {
      read_generation(path, number, synced);
      if (const auto files = levels_.children(segment_folder(path)); files && !files->empty())
        synced = 0; // the mark tells of the newest segment alone
    }
  }

  void read_topics(const fs::path& from) {
    const temporary_folder folder;
    const auto path = fs::is_directory(from) ? borrow(from, folder) : folder.path() / "state";
    const auto opened = state_db::open(levels_, path, state_presence::required);
    const auto records = opened ? (*opened)->records("coordinator/topics/") : opened.error();
    const auto known = opened ? (*opened)->records("known-topics/") : opened.error();
    if (records && known) {
      told_.topics = *records;
      told_.known_topics = *known;
    } else {
      told_.unread.push_back(from.string());
    }
  }

  old_directory end() {
    for (auto& [id, log] : told_.logs)
      log = merged(std::move(log));
    return std::move(told_);
  }

private:
  /// A database that does not open is first repaired from its remains.
  void read_generation(const fs::path& from, std::uint64_t number, std::uint64_t synced) {
    const temporary_folder folder;
    const auto path = borrow(from, folder);
    const auto kind =
        fs::is_directory(segment_folder(from)) ? entries_in::segments : entries_in::database;
    auto opened = generation::existing(levels_, open_, folder.path(), number, kind);
    const bool is_whole = bool{opened};
    if (!is_whole && leveldb::RepairDB(path, levels_.journal_options()).ok())
      opened = generation::existing(levels_, open_, folder.path(), number, kind);
    if (opened && seen)
      return show_entries(**opened, synced, seen);
    if (!opened || (!read_table(**opened) && !read_entries(**opened, synced)) || !is_whole)
      told_.unread.push_back(from.string());
    if (opened) // a table does not say which entries are pieces
      show_entries(**opened, synced, [this](const entry& e) { add_carried(e); });
  }

  void add_carried(const entry& e) {
    if (e.kind != entry_kind::piece)
      return;
    if (const auto runs = decode_piece_runs(e.body.view()))
      for (const auto& each : *runs)
        told_.logs[e.partition].push_back({each.entry, each.offsets, std::nullopt});
  }

  void add(partition_id id, const table_entry& e) {
    if (e.message_count > 0)
      told_.logs[id].push_back(
          {{e.index, e.written, e.hash}, {e.first_offset, end_offset(e)}, std::nullopt});
  }

  /// A listed entry existed, even if it is damaged now. @returns whether the table is whole
  bool read_table(generation& from) {
    const auto table = from.read_table();
    if (!table || !*table)
      return false;
    for (const auto& [id, pages] : (*table)->partitions)
      for (const auto& summary : pages) {
        const auto entries = from.read_page(summary);
        if (!entries)
          return false;
        for (const auto& e : *entries)
          add(id, e);
      }
    return true;
  }

  bool read_entries(generation& from, std::uint64_t synced) {
    bool is_whole = true;
    std::map<partition_id, page> found;
    const auto take = [&](const found_entry& e) {
      if (e.has_sound_header)
        found[read_entry_header(e.bytes).partition].push_back(describe(e.bytes, e.sequence));
      is_whole = is_whole && !e.damage;
      return result<void>{};
    };
    const auto cut = [&found](const log_cut& at, std::uint64_t) {
      std::erase_if(found[at.partition], [&at](const table_entry& e) { return e.index > at.keep; });
    };
    const auto pass_over = [&is_whole](const failure&) {
      is_whole = false;
      return result<void>{};
    };
    const auto read = from.scan(synced, {take, cut, pass_over});
    for (const auto& [id, entries] : found)
      for (const auto& e : entries)
        add(id, e);
    return read && is_whole;
  }

  static void show_entries(generation& from, std::uint64_t synced,
                           const std::function<void(const entry&)>& visit) {
    const auto take = [&visit](const found_entry& e) {
      if (!e.damage)
        if (const auto whole = decode_entry(e.bytes); whole)
          visit(*whole);
      return result<void>{};
    };
    // The caller knows from the list which entries are missing.
    (void)from.scan(synced, {take, [](const log_cut&, std::uint64_t) {},
                             [](const failure&) { return result<void>{}; }});
  }

  level_context levels_{nullptr, 4u << 20, 8u << 20};
  open_generations open_{1};
  old_directory told_;
};

result<void> read_guarded(const fs::path& path, const std::function<void()>& read) {
  std::error_code none;
  if (!fs::is_directory(path / "journal", none))
    return failure{ec::bad_argument, path.string() + " is not a node's data directory"};
  if (is_in_use(path))
    return failure{ec::directory_held,
                   path.string() + " is in use by a node: stop that node first"};
  try {
    read();
    return {};
  } catch (const fs::filesystem_error& e) {
    return failure{ec::storage_failed,
                   std::string{"the old directory cannot be read: "} + e.what()};
  }
}

} // namespace

result<old_directory> read_old_directory(const fs::path& path) {
  old_reader reader;
  const auto read = read_guarded(path, [&] {
    reader.read_journal(path / "journal");
    reader.read_topics(path / "state");
  });
  if (!read)
    return read.error();
  return reader.end();
}

result<void> read_old_entries(const fs::path& path, const std::function<void(const entry&)>& seen) {
  old_reader reader;
  reader.seen = seen;
  return read_guarded(path, [&] { reader.read_journal(path / "journal"); });
}

} // namespace waybill
