// The Env that reads tables by system calls and reports unreadable files as corruption.
#include "storage/disk_reads.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <atomic>
#include <fcntl.h>
#include <memory>
#include <string>
#include <sys/resource.h>
#include <system_error>
#include <unistd.h>

namespace waybill {
namespace {

using leveldb::Status;

std::string text_of(int error) { return std::generic_category().message(error); }

/// The status that LevelDB gets for a read.
Status judged(const std::string& path, const Status& status) {
  if (status.ok() || status.IsCorruption() || is_any_of(shortages, status))
    return status;
  const auto said = status.ToString();
  return Status::Corruption(said.find(path) == std::string::npos ? path + ": " + said : said);
}

/// Tables that hold a descriptor between two reads. There are more tables than descriptors: LevelDB
/// keeps up to a hundred of each generation open.
class descriptor_share {
public:
  descriptor_share() {
    constexpr std::int64_t most = 1'000;
    rlimit allowed{};
    if (::getrlimit(RLIMIT_NOFILE, &allowed) == 0 && allowed.rlim_cur / 5 < most)
      left_ = static_cast<std::int64_t>(allowed.rlim_cur / 5); // the rest is for connections
    else
      left_ = most;
  }
  [[nodiscard]] bool take() {
    if (left_.fetch_sub(1) > 0)
      return true;
    give_back();
    return false;
  }
  void give_back() { left_.fetch_add(1); }

private:
  std::atomic<std::int64_t> left_;
};

class read_table final : public leveldb::RandomAccessFile {
public:
  /// @param descriptor open; kept if the share allows, else each read opens its own
  read_table(std::string path, int descriptor, descriptor_share& share)
      : path_{std::move(path)}, share_{share}, kept_{share.take() ? descriptor : -1} {
    if (kept_ < 0)
      ::close(descriptor);
  }
  ~read_table() override {
    if (kept_ < 0)
      return;
    ::close(kept_);
    share_.give_back();
  }
  read_table(const read_table&) = delete;
  read_table& operator=(const read_table&) = delete;

  /// Reads all `bytes`, or fails: LevelDB asks only for bytes that were written.
  Status Read(std::uint64_t offset, std::size_t bytes, leveldb::Slice* read,
              char* scratch) const override {
    *read = {};
    const int from = kept_ < 0 ? ::open(path_.c_str(), O_RDONLY | O_CLOEXEC) : kept_;
    const int why = from < 0 ? errno : read_whole(from, offset, bytes, scratch);
    if (from >= 0 && from != kept_)
      ::close(from);
    if (why == ends_too_early)
      return Status::IOError(path_, "it ends before byte " + std::to_string(offset + bytes) +
                                        ", which was written");
    if (why != 0)
      return Status::IOError(path_, text_of(why));
    *read = {scratch, bytes};
    return Status::OK();
  }

private:
  static constexpr int ends_too_early = -1;

  /// @returns 0, `ends_too_early`, or errno
  static int read_whole(int from, std::uint64_t offset, std::size_t bytes, char* to) {
    while (bytes > 0) {
      const auto some = ::pread(from, to, bytes, static_cast<::off_t>(offset));
      if (some < 0 && errno == EINTR)
        continue;
      if (some <= 0)
        return some < 0 ? errno : ends_too_early;
      offset += static_cast<std::uint64_t>(some);
      to += some;
      bytes -= static_cast<std::size_t>(some);
    }
    return 0;
  }

  const std::string path_;
  descriptor_share& share_;
  const int kept_; ///< -1: none
};

class judged_table final : public leveldb::RandomAccessFile {
public:
  judged_table(std::string path, leveldb::RandomAccessFile* below)
      : path_{std::move(path)}, below_{below} {}
  Status Read(std::uint64_t offset, std::size_t bytes, leveldb::Slice* read,
              char* scratch) const override {
    return judged(path_, below_->Read(offset, bytes, read, scratch));
  }

private:
  const std::string path_;
  const std::unique_ptr<leveldb::RandomAccessFile> below_;
};

/// Logs, MANIFEST, CURRENT.
class judged_file final : public leveldb::SequentialFile {
public:
  judged_file(std::string path, leveldb::SequentialFile* below)
      : path_{std::move(path)}, below_{below} {}
  Status Read(std::size_t bytes, leveldb::Slice* read, char* scratch) override {
    return judged(path_, below_->Read(bytes, read, scratch));
  }
  Status Skip(std::uint64_t bytes) override { return judged(path_, below_->Skip(bytes)); }

private:
  const std::string path_;
  const std::unique_ptr<leveldb::SequentialFile> below_;
};

class disk_reads_env final : public leveldb::EnvWrapper {
public:
  disk_reads_env(leveldb::Env* below, tables_read_by how) : EnvWrapper{below}, how_{how} {}

  /// A missing table is damage too: NotFound would be taken for a missing key.
  Status NewRandomAccessFile(const std::string& path, leveldb::RandomAccessFile** file) override {
    const auto opened = how_ == tables_read_by::calls ? open_table(path, file)
                                                      : target()->NewRandomAccessFile(path, file);
    if (opened.ok())
      *file = new judged_table{path, *file}; // the caller deletes it
    return judged(path, opened);
  }
  Status NewSequentialFile(const std::string& path, leveldb::SequentialFile** file) override {
    const auto opened = target()->NewSequentialFile(path, file);
    if (opened.ok())
      *file = new judged_file{path, *file}; // the caller deletes it
    return opened.IsNotFound() ? opened : judged(path, opened);
  }
  Status GetChildren(const std::string& path, std::vector<std::string>* names) override {
    const auto listed = target()->GetChildren(path, names);
    return listed.IsNotFound() ? listed : judged(path, listed);
  }

private:
  Status open_table(const std::string& path, leveldb::RandomAccessFile** file) {
    *file = nullptr;
    const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0)
      return Status::IOError(path, text_of(errno));
    *file = new read_table{path, descriptor, share_};
    return Status::OK();
  }

  const tables_read_by how_;
  descriptor_share share_;
};

} // namespace

bool is_any_of(std::initializer_list<int> errors, const Status& status) {
  const auto said = status.ToString();
  return std::ranges::any_of(
      errors, [&](int error) { return said.find(text_of(error)) != std::string::npos; });
}

std::unique_ptr<leveldb::Env> disk_reads(leveldb::Env* below, tables_read_by how) {
  return std::make_unique<disk_reads_env>(below, how);
}

} // namespace waybill
