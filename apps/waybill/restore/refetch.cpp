// The order of a replacement: the archive's last file, the marker, the replica, the archive's
// removal, the marker's. A start repeats everything after the first.
#include "apps/waybill/restore/refetch.hpp"

#include "apps/waybill/audit/line_spool.hpp"
#include "apps/waybill/audit/lost_messages.hpp"
#include "apps/waybill/audit/prepared_lines.hpp"
#include "apps/waybill/backup/archive_reader.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"

#include <fcntl.h>
#include <unistd.h>

namespace waybill::cli::restoring {

namespace {

namespace fs = std::filesystem;

constexpr const char* fetched_folder = "fetched";
constexpr const char* diverged_folder = "diverged";
constexpr std::size_t saved_piece_bytes = 4u << 20;

void sync_path(const fs::path& path) {
  const descriptor opened{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!opened || ::fsync(opened.get()) != 0)
    require(failure{ec::storage_failed, "`" + path.string() + "` cannot be synced: " +
                                            std::generic_category().message(errno)});
}

fs::path made_folder(const target& in, const char* name) {
  auto folder = in.directory() / name;
  std::error_code seen_by_sync;
  fs::create_directory(folder, seen_by_sync);
  sync_path(folder);
  sync_path(in.directory());
  return folder;
}

fs::path emptied_spool(const target& in, partition_id partition) {
  auto folder = made_folder(in, fetched_folder) /
                (std::to_string(partition.topic.value) + "-" + std::to_string(partition.number));
  if (std::error_code unknown; fs::exists(folder, unknown))
    require(remove_base(folder));
  return folder;
}

void replace_from(base_reader& spool, target& into) {
  std::vector<partition_id> partitions;
  for (const auto& [id, each] : spool.index().partitions)
    partitions.push_back(id);
  restoration work{spool, std::nullopt};
  static_cast<void>(value_of(work.plan(partitions))); // only a time can lie in a gap
  if (into.marked() == target::marker::none)
    into.mark(target::marker::replacing);
  require(work.write(into.data(), into.builder(), steady_now(),
                     [](std::size_t) { return result<void>{}; }));
  require(remove_base(spool.folder()));
}

void for_each_entry(const store& data, partition_id partition, log_index next,
                    const std::function<void(const entry&)>& visit) {
  for (std::vector<entry> piece;
       !(piece = value_of(data.read(partition, next, saved_piece_bytes))).empty();
       next = log_index{piece.back().index.value + 1})
    for (const auto& e : piece)
      visit(e);
}

/// A file that is created with its first message.
struct saved_file {
  fs::path path;
  std::uint64_t messages = 0;
  std::optional<output_file> out{};

  void add(const import_text& more) {
    if (more.messages == 0)
      return;
    if (!out)
      out.emplace(path.string(), output_file::opening::anew);
    out->write(more.lines);
    messages += more.messages;
  }
  /// Syncs the file. @returns whether it exists
  [[nodiscard]] bool finish() const {
    if (messages == 0)
      return false;
    sync_path(path);
    sync_path(path.parent_path());
    return true;
  }
};

} // namespace

refetch::refetch(target& into, partition_id partition, const archived_topic& topic,
                 std::function<result<void>(std::size_t)> progress)
    : into_{into}, writer_{emptied_spool(into, partition), {}} {
  require(writer_.put_topic(partition.topic, topic));
  writer_.after_section = [told = std::move(progress)](const archive_section& section) {
    return told(section.bytes);
  };
}

refetch::~refetch() {
  if (std::error_code left_to_next_start; !is_fetched_)
    fs::remove_all(writer_.folder(), left_to_next_start);
}

shipping_outcome refetch::resume(const shipping_goal& goal, shipping_source& source) {
  if (!is_fetched_) {
    auto outcome = value_of(ship(goal, source, writer_, log_));
    if (outcome.what != shipping_outcome::kind::complete)
      return outcome;
    require(writer_.finish_file(this_moment()));
    is_fetched_ = true;
  }
  base_reader spool{writer_.folder()};
  require(spool.load());
  replace_from(spool, into_);
  return {};
}

void refetch::recover(target& into) {
  const auto folder = into.directory() / fetched_folder;
  std::error_code absent;
  for (const auto& each : std::vector<fs::path>(fs::directory_iterator{folder, absent}, {})) {
    base_reader spool{each};
    if (each.extension() != ".tmp" && spool.load() && spool.index().reached != wall_time{})
      replace_from(spool, into);
  }
  fs::remove_all(folder, absent);
}

log_index first_diverged(const store& data, const partition_ref& partition,
                         shipping_source& source) {
  const auto source_has = [&](const log_position& at) {
    const auto slice = source.read_log(partition, at);
    if (!slice) // its code could be taken for one of the standby's own store
      require(failure{ec::unreachable, slice.error().detail});
    return slice->diverged.empty();
  };
  std::uint64_t low = 1, high = value_of(data.current(partition.id)).last.index.value;
  while (low <= high) {
    const auto middle = low + (high - low) / 2;
    const auto own = value_of(data.read(partition.id, log_index{middle}, 1));
    if (!own.empty() && source_has(position_of(own.front())))
      low = own.front().index.value + 1;
    else
      high = middle - 1;
  }
  return log_index{low};
}

std::string save_diverged(target& from, const partition_ref& partition, log_index first) {
  const auto& data = from.data();
  const auto stem = (made_folder(from, diverged_folder) /
                     (partition.topic + "-" + std::to_string(partition.id.number) + "-" +
                      to_string(value_of(data.current(partition.id)).last.hash).substr(0, 8)))
                        .string();
  logged_decisions decided;
  carried_lines carried;
  for_each_entry(data, partition.id, first, [&](const entry& e) {
    decided.read(e);
    if (e.kind == entry_kind::piece)
      carried.add(partition.topic, e, first);
  });
  saved_file committed{stem + ".jsonl"}, undecided{stem + ".undecided"};
  message_offset next{};
  const auto save_carried_before = [&](message_offset end) {
    carried.for_each({next, end}, {}, [&](const std::string& line) { committed.add({line, 1}); });
  };
  for_each_entry(data, partition.id, first, [&](const entry& e) {
    auto lines = is_publish(e.kind) ? import_lines(partition.topic, e) : std::nullopt;
    if (!lines)
      return;
    save_carried_before(e.first_offset);
    next = offsets_of(e).end;
    if (e.kind != entry_kind::prepared)
      return committed.add({*std::move(lines), e.message_count});
    const auto sorted = decided.sort(*lines, e.first_offset);
    committed.add(sorted.committed);
    undecided.add(sorted.undecided);
  });
  save_carried_before(message_offset{UINT64_MAX});
  std::string text = "The standby has no message that the source lacks.";
  if (committed.finish())
    text = "The source lacks " + counted(committed.messages, "message") + ", now saved in `" +
           committed.path.string() + "` for `waybill import`.";
  if (undecided.finish())
    text = (committed.messages > 0 ? text + " It also lacks " : "The source lacks ") +
           counted(undecided.messages, "undecided message") + ", now saved in `" +
           undecided.path.string() + "`: import only those whose transactions were committed.";
  return text;
}

std::string diverged_files(const target& in) {
  const auto folder = in.directory() / diverged_folder;
  std::error_code absent;
  return fs::is_empty(folder, absent) || absent ? std::string{} : folder.string();
}

} // namespace waybill::cli::restoring
