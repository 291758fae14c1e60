// The marker is created before the store and removed after its last sync, so a directory without
// one is complete wherever the process is killed.
#include "apps/waybill/restore/target.hpp"

#include "net/admin/json.hpp"
#include "net/client/client.hpp"
#include "tls/private_file.hpp"

#include <sys/file.h>
#include <sys/stat.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <random>

namespace waybill::cli::restoring {

namespace {

namespace fs = std::filesystem;

/// By `target::marker`. A node prints these lines, and a later run recognises them.
constexpr std::array<std::string_view, 4> marker_texts{
    "", "`waybill restore` has not finished; run it again, and it starts over",
    "the standby has not yet read every partition; run `waybill restore --from-cluster` again, or, "
    "if the source is lost for good, delete the file to serve what has arrived",
    "the standby was replacing a partition; run `waybill restore --from-cluster` again, which "
    "finishes that even without the source"};

/// In the store: `waybill restore` has created this directory.
constexpr const char* origin_key = "restore/begun";
/// In the store: milliseconds since 1970, after a line with the record's version.
constexpr const char* reached_key = "restore/reached";
/// In the store: a standby has written a part of a round, or a restore a part of a transaction.
constexpr const char* between_cuts_key = "restore/between-cuts";
/// In the store: the host on which a standby has first run, after a line with the record's version.
constexpr const char* host_key = "restore/host";
/// In the store: every node writes this record when it starts.
constexpr const char* node_key = "cluster-version";

copy_id draw_replica_id() {
  std::random_device source;
  return copy_id{(std::uint64_t{source()} << 32) | source()};
}

client_error file_error(const fs::path& path, const std::string& why) {
  return client_error{{ec::storage_failed, "`" + path.string() + "` cannot be written: " + why}};
}

target::marker read_marker(const fs::path& file) {
  std::error_code unknown;
  if (!fs::exists(file, unknown))
    return target::marker::none;
  std::ifstream in{file};
  std::string line;
  std::getline(in, line);
  const auto* const found = std::ranges::find(marker_texts, line);
  if (line.empty() || found == marker_texts.end())
    throw client_error{{ec::bad_argument, "`" + file.string() +
                                              "` was not written by this release: restore into an "
                                              "empty directory."}};
  return static_cast<target::marker>(found - marker_texts.begin());
}

/// What the directory holds besides a marker and what a new file system has.
std::vector<fs::path> contents_of(const fs::path& directory) {
  std::vector<fs::path> all;
  for (const auto& each : fs::directory_iterator{directory})
    if (const auto name = each.path().filename().string();
        name != "lost+found" && !name.starts_with(restore_marker))
      all.push_back(each.path());
  return all;
}

store_options options_for(const fs::path& directory, const storage_limits& bounds) {
  store_options options;
  options.directory = directory;
  options.generation_bytes = bounds.generation_bytes;
  options.generation_entries = bounds.generation_entries;
  options.write_buffer_bytes = bounds.write_buffer_bytes;
  options.tables_bytes_max = bounds.tables_bytes_max;
  options.empty_below_percent = bounds.empty_below_percent;
  options.tail_bytes = bounds.dead_tail_bytes();
  options.tail_free_min = bounds.disk_free_min / 2 * 3;
  options.is_restoring = true;
  return options;
}

} // namespace

milliseconds steady_now() {
  return std::chrono::duration_cast<milliseconds>(
      std::chrono::steady_clock::now().time_since_epoch());
}

void require(const result<void>& outcome) {
  if (!outcome)
    throw client_error{outcome.error()};
}

/// The store has a lock too, but the directory is examined and emptied before the store is opened.
class target::directory_lock {
public:
  explicit directory_lock(const fs::path& directory)
      : descriptor_{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)} {
    if (descriptor_ < 0)
      throw file_error(directory, std::generic_category().message(errno));
    if (::flock(descriptor_, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
      ::close(descriptor_);
      throw client_error{{ec::directory_held, "Another `waybill restore` is writing `" +
                                                  directory.string() + "`: stop it first."}};
    }
  }
  ~directory_lock() { ::close(descriptor_); }
  directory_lock(const directory_lock&) = delete;
  directory_lock& operator=(const directory_lock&) = delete;

  [[nodiscard]] bool sync() const { return ::fsync(descriptor_) == 0; }

private:
  int descriptor_;
};

target::target(fs::path directory, writer who, const limits& bounds,
               replica_builder::apply_observer observer)
    : directory_{std::move(directory)} {
  try {
    take_directory(who);
  } catch (const fs::filesystem_error& e) {
    throw file_error(directory_, e.code().message());
  }
  data_ = value_of(store::open(options_for(directory_, bounds.storage)));
  // Only a file system without modes refuses this, and a node warns of that.
  static_cast<void>(tls::make_private(directory_));
  if (marker_ == marker::restoring || marker_ == marker::first_pass)
    require(data_->write({{}, {{origin_key, "1\n{}"}}, {}}));
  check_unused_by_node();
  is_at_cut_ = is_saved_at_cut_ = !value_of(data_->record(between_cuts_key));
  builder_.emplace(*data_, bounds, draw_replica_id, std::move(observer));
}

target::~target() = default;

void target::take_directory(writer who) {
  if (fs::create_directories(directory_))
    fs::permissions(directory_, fs::perms::owner_all);
  ::umask(S_IRWXG | S_IRWXO); // only now, so that the directories above stay open
  lock_ = std::make_unique<directory_lock>(directory_);
  marker_ = read_marker(directory_ / restore_marker);
  const auto name = "`" + directory_.string() + "`";
  if (marker_ == marker::restoring && who == writer::standby)
    throw client_error{{ec::bad_argument, name + " holds a restore that has not finished: finish "
                                                 "it, or give the standby an empty directory."}};
  if (marker_ == marker::restoring) {
    for (const auto* const own :
         {"FORMAT", "FORMAT.new", "journal", "state", "HOLDER", "LOCK", "RUNNING"})
      fs::remove_all(directory_ / own);
    if (!lock_->sync())
      throw file_error(directory_, std::generic_category().message(errno));
  }
  const auto contents = contents_of(directory_);
  const bool may_continue =
      who == writer::standby && (marker_ != marker::none || fs::exists(directory_ / "FORMAT"));
  if (contents.empty())
    mark(who == writer::restore ? marker::restoring : marker::first_pass);
  else if (!may_continue)
    throw client_error{{ec::bad_argument,
                        name + " is not empty: it holds `" + contents.front().filename().string() +
                            "`. Move it aside, or name a new directory after --into."}};
}

/// A node's own epochs would look like a divergence, and its messages would be replaced.
void target::check_unused_by_node() const {
  if (!value_of(data_->record(origin_key)) || value_of(data_->record(node_key)))
    throw client_error{
        {ec::bad_argument, "A node has run on `" + directory_.string() +
                               "`, so it may hold messages that the source lacks. Move it aside "
                               "for `waybill lost`, and give the standby an empty directory."}};
}

void target::mark(marker next) {
  const auto file = directory_ / restore_marker;
  if (next == marker_)
    return;
  if (next != marker::none)
    require(tls::write_file(file,
                            std::string{marker_texts.at(static_cast<std::size_t>(next))} + "\n",
                            tls::readers::owner));
  else if (::unlink(file.c_str()) != 0 || !lock_->sync())
    throw file_error(file, std::generic_category().message(errno));
  marker_ = next;
}

std::string_view target::why_marked() const {
  return marker_texts.at(static_cast<std::size_t>(marker_));
}

wall_time target::saved_reached() const {
  const auto line = value_of(data_->record(reached_key)).value_or("");
  return wall_time{milliseconds{std::strtoll(line.c_str() + (line.find('\n') + 1), nullptr, 10)}};
}

void target::save_reached(wall_time reached) {
  if (reached == saved_reached() || !data_->has_room_for_records(0))
    return;
  const auto line = "1\n" + std::to_string(reached.time_since_epoch().count());
  require(data_->write({{}, {{reached_key, line}}, {}}));
}

std::string target::first_host(const std::string& own) {
  const auto line = value_of(data_->record(host_key)).value_or("");
  if (const auto host = try_parse_json(line.substr(line.find('\n') + 1)); host.is_string())
    return host.get<std::string>();
  if (data_->has_room_for_records(0))
    require(data_->write({{}, {{host_key, "1\n" + json(own).dump()}}, {}}));
  return own;
}

void target::set_at_cut(bool is_at_cut) {
  is_at_cut_ = is_at_cut;
  // Homes trust the record's absence, so it is written as long as entries can be.
  if (is_saved_at_cut_ == is_at_cut || (is_at_cut && !data_->has_room_for_records(0)))
    return;
  const auto written = data_->write({{}, {{between_cuts_key, is_at_cut ? "" : "1\n{}"}}, {}});
  if (written)
    is_saved_at_cut_ = is_at_cut;
  else if (written.error().code != ec::disk_full)
    require(written);
}

const replicated_state& target::open(partition_id partition) {
  if (!builder_->state(partition))
    require(builder_->open(partition, steady_now()));
  return *builder_->state(partition);
}

void target::tidy(replica_builder::which checkpoints) {
  const auto free = data_->disk_free();
  if (free && *free < 2 * data_->reserved_bytes())
    checkpoints = replica_builder::which::changed;
  if (const auto written = builder_->write_checkpoints(checkpoints, steady_now());
      !written && written.error().code != ec::disk_full)
    throw client_error{written.error()};
  if (const auto now = steady_now();
      data_->format_version() >= 5 &&
      (!erased_at_ || *erased_at_ + storage_limits{}.erase_interval <= now)) {
    erased_at_ = now;
    data_->begin_erasing();
  }
  for (;;) {
    const auto more = data_->tidy();
    if (!more && more.error().code != ec::disk_full)
      throw client_error{more.error()};
    if (!more || !*more)
      return;
  }
}

} // namespace waybill::cli::restoring
