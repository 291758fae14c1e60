// Options of the databases, directories, and the translation of LevelDB's errors.
#include "storage/level.hpp"

#include "storage/disk_reads.hpp"

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/options.h>
#include <leveldb/status.h>

namespace waybill {
namespace {

/// LevelDB's own log says nothing that an error does not say, and would be one more file per
/// database.
class silent_logger final : public leveldb::Logger {
public:
  void Logv(const char*, std::va_list) override {}
};

journal_disk* disk_of(leveldb::Env* env) {
  if (!env || env == leveldb::Env::Default())
    return &machine_disk();
  return dynamic_cast<journal_disk*>(env);
}

} // namespace

level_context::level_context(leveldb::Env* env, std::uint64_t write_buffer_bytes,
                             std::uint64_t block_cache_bytes)
    : disk_{disk_of(env)}, reads_{env ? disk_reads(env, tables_read_by::env_below)
                                      : disk_reads(leveldb::Env::Default(), tables_read_by::calls)},
      syncs_{reads_.get(),
             env ? sync_counter::manifest_costs::one : sync_counter::manifest_costs::two},
      write_buffer_bytes_{write_buffer_bytes}, cache_{leveldb::NewLRUCache(block_cache_bytes)},
      logger_{std::make_unique<silent_logger>()} {}

level_context::~level_context() = default;

leveldb::Options level_context::journal_options() const {
  leveldb::Options options;
  options.env = env();
  options.info_log = logger_.get();
  options.block_cache = cache_.get();
  options.paranoid_checks = true;
  options.compression = leveldb::kNoCompression; // producers compress, if they want to
  options.block_size = 64u << 10;
  options.write_buffer_size = write_buffer_bytes_;
  options.max_file_size = 64u << 20;
  options.max_open_files = 100;
  return options;
}

leveldb::Options level_context::state_options() const {
  leveldb::Options options;
  options.env = env();
  options.info_log = logger_.get();
  options.block_cache = cache_.get();
  options.paranoid_checks = true;
  options.write_buffer_size = 4u << 20;
  return options;
}

void level_context::make_directories(const std::string& path) const {
  for (auto slash = path.find('/', 1); slash != std::string::npos;
       // May exist; opening reveals other failures.
       slash = path.find('/', slash + 1))
    env()->CreateDir(path.substr(0, slash));
  env()->CreateDir(path);
}

result<void> level_context::sync_directory(const std::string& path) const {
  if (!disk_)
    return {};
  if (const auto status = sync_names(path); !status.ok())
    return write_failure(status, "the directory " + path);
  return {};
}

leveldb::Status level_context::sync_names(const std::string& path) const {
  syncs_.add(1);
  return disk_->sync_directory(path);
}

leveldb::Status level_context::create_file(const std::string& path, std::uint64_t bytes,
                                           file_fill how, const fill_pacer& pace) const {
  syncs_.add(how == file_fill::with_zeros ? 1 : 0);
  return disk_->create(path, bytes, how, pace);
}

result<void> level_context::sync_file(journal_file& file, const std::string& path) const {
  syncs_.add(1);
  if (const auto status = file.sync(); !status.ok())
    return write_failure(status, path);
  return {};
}

result<std::vector<std::string>> level_context::children(const std::string& path) const {
  std::vector<std::string> names;
  const auto status = env()->GetChildren(path, &names);
  if (!status.ok() && !status.IsNotFound())
    return read_failure(status, "the directory " + path);
  std::erase_if(names, [](const std::string& name) { return name == "." || name == ".."; });
  return names;
}

bool level_context::has_database(const std::string& path) const {
  return env()->FileExists(path + "/CURRENT");
}

failure level_context::note(failure why) const {
  std::lock_guard lock{mutex_};
  if (why.code == ec::storage_failed && !failed_)
    failed_ = why;
  return why;
}

std::optional<failure> level_context::failed() const {
  std::lock_guard lock{mutex_};
  return failed_;
}

failure write_failure(const leveldb::Status& status, const std::string& where) {
  return {ec::storage_failed, "writing to " + where + " failed (" + status.ToString() +
                                  "): the state of the disk is unknown, so the node has to stop; "
                                  "check the disk before restarting it"};
}

failure read_failure(const leveldb::Status& status, const std::string& where) {
  if (is_any_of(lack_of_room, status)) // opening the database needs space
    return {ec::disk_full,
            where + " cannot be read (" + status.ToString() + "): free some disk space"};
  if (is_any_of(shortages, status))
    return {ec::overloaded, where + " cannot be read now (" + status.ToString() +
                                "): raise the process's limit of open files or memory"};
  if (status.IsIOError())
    return write_failure(status, where);
  return {ec::damaged, where + " is damaged (" + status.ToString() + ")"};
}

} // namespace waybill
