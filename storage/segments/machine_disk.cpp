// `journal_disk` by system calls.
#include "storage/segments/journal_disk.hpp"

#include "storage/segments/frame.hpp"

#include <leveldb/status.h>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <system_error>
#include <vector>

namespace waybill {
namespace {

using leveldb::Status;

/// The disk begins with so many bytes of a frame while the next ones are copied. Calls end at
/// multiples of it in the file, so that the page cache can use large folios.
constexpr std::size_t call_bytes_max = 256u << 10;
/// Zeros reach the disk in such pieces, so that a commit waits behind one at the most.
constexpr std::size_t zeros_piece_bytes = 32u << 10, urgent_zeros_bytes = 256u << 10;

Status last_error(const std::string& path) {
  const int error = errno;
  const auto words = std::generic_category().message(error);
  return error == ENOENT ? Status::NotFound(path, words) : Status::IOError(path, words);
}

::off_t as_offset(std::uint64_t bytes) { return static_cast<::off_t>(bytes); }

class machine_file final : public journal_file {
public:
  /// `is_open` and `errno` tell how it went.
  machine_file(std::string path, int flags)
      : path_{std::move(path)}, descriptor_{::open(path_.c_str(), flags | O_CLOEXEC, 0644)} {}
  ~machine_file() override {
    if (is_open())
      ::close(descriptor_);
  }
  machine_file(const machine_file&) = delete;
  machine_file& operator=(const machine_file&) = delete;

  [[nodiscard]] bool is_open() const { return descriptor_ >= 0; }

  Status write(std::uint64_t at, std::span<const std::string_view> parts) override {
    pieces_.clear();
    for (const auto part : parts)
      if (!part.empty())
        pieces_.push_back({const_cast<char*>(part.data()), part.size()});
    for (std::span rest{pieces_}; !rest.empty();) {
      choose_call(rest,
                  call_bytes_max - at % call_bytes_max / journal_block_bytes * journal_block_bytes);
      const auto written =
          ::pwritev(descriptor_, call_.data(), static_cast<int>(call_.size()), as_offset(at));
      if (written < 0 && errno == EINTR)
        continue;
      if (written < 0)
        return last_error(path_);
      rest = behind(rest, static_cast<std::size_t>(written));
      if (!rest.empty()) // only a hint: the sync that follows reports errors
        ::sync_file_range(descriptor_, as_offset(at), written, SYNC_FILE_RANGE_WRITE);
      at += static_cast<std::uint64_t>(written);
    }
    return Status::OK();
  }

  Status read(std::uint64_t at, std::size_t bytes, std::string& to) const override {
    to.resize(bytes);
    std::size_t have = 0;
    while (have < bytes) {
      const auto some = ::pread(descriptor_, &to[have], bytes - have, as_offset(at + have));
      if (some < 0 && errno == EINTR)
        continue;
      if (some < 0)
        return last_error(path_);
      if (some == 0)
        break;
      have += static_cast<std::size_t>(some);
    }
    to.resize(have);
    return Status::OK();
  }

  void prefetch(std::uint64_t at, std::size_t bytes) const override {
    ::posix_fadvise(descriptor_, as_offset(at), as_offset(bytes), POSIX_FADV_WILLNEED);
  }

  Status sync() override { return outcome(::fdatasync(descriptor_)); }
  Status cut(std::uint64_t bytes) override {
    return outcome(::ftruncate(descriptor_, as_offset(bytes)));
  }

  Status allocate(std::uint64_t bytes) {
    int answer = 0;
    do
      answer = ::fallocate(descriptor_, 0, 0, as_offset(bytes));
    while (answer != 0 && errno == EINTR);
    return answer != 0 && errno == EOPNOTSUPP ? Status::OK() : outcome(answer);
  }

  Status write_zeros(std::uint64_t bytes, const fill_pacer& pace) {
    static std::array<char, urgent_zeros_bytes> zeros{}; // never written, so it takes no memory
    for (std::uint64_t at = 0, count = 0; at < bytes; at += count) {
      const bool is_urgent = !pace || pace(static_cast<double>(at) / static_cast<double>(bytes));
      count = std::min<std::uint64_t>(is_urgent ? zeros.size() : zeros_piece_bytes, bytes - at);
      const std::array piece{std::string_view{zeros.data(), count}};
      if (auto written = write(at, piece); !written.ok())
        return written;
      // A write error is reported once, so this call may take it from the sync.
      if (::sync_file_range(descriptor_, as_offset(at), as_offset(count),
                            SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) != 0 &&
          errno != ENOSYS)
        return last_error(path_);
    }
    auto synced = sync();
    advise(POSIX_FADV_DONTNEED); // a small write into a large cached folio dirties all of it
    return synced;
  }

  /// The other name may be a backup's, made by hard links.
  [[nodiscard]] bool has_one_name() const {
    struct stat about {};
    return ::fstat(descriptor_, &about) == 0 && about.st_nlink == 1;
  }

  void advise(int advice) const { ::posix_fadvise(descriptor_, 0, 0, advice); }

  /// EINVAL: the file system does not sync directories.
  Status sync_names() {
    return ::fsync(descriptor_) == 0 || errno == EINVAL ? Status::OK() : last_error(path_);
  }

private:
  /// Every call but the last takes whole blocks: a sector that reached the disk half filled would
  /// look like damage.
  void choose_call(std::span<const iovec> rest, std::size_t bytes_max) {
    std::size_t count = 0;
    std::size_t bytes = 0;
    for (; count < rest.size() && count < IOV_MAX && bytes <= bytes_max; ++count)
      bytes += rest[count].iov_len;
    if ((count < rest.size() || bytes > bytes_max) && bytes >= journal_block_bytes)
      bytes = std::min(bytes, bytes_max) / journal_block_bytes * journal_block_bytes;
    call_.clear();
    for (auto piece = rest.begin(); bytes > 0; ++piece) {
      call_.push_back({piece->iov_base, std::min(piece->iov_len, bytes)});
      bytes -= call_.back().iov_len;
    }
  }

  /// What is left of `pieces` after so many bytes.
  static std::span<iovec> behind(std::span<iovec> pieces, std::size_t bytes) {
    for (; !pieces.empty() && pieces.front().iov_len <= bytes; pieces = pieces.subspan(1))
      bytes -= pieces.front().iov_len;
    if (!pieces.empty())
      pieces.front() = {static_cast<char*>(pieces.front().iov_base) + bytes,
                        pieces.front().iov_len - bytes};
    return pieces;
  }

  [[nodiscard]] Status outcome(int answer) const {
    return answer == 0 ? Status::OK() : last_error(path_);
  }

  const std::string path_;
  const int descriptor_;
  std::vector<iovec> pieces_;
  std::vector<iovec> call_;
};

class machine_files final : public journal_disk {
public:
  Status create(const std::string& path, std::uint64_t bytes, file_fill how,
                const fill_pacer& pace) override {
    machine_file file{path, O_WRONLY | O_CREAT | O_TRUNC};
    if (!file.is_open())
      return last_error(path);
    if (bytes == 0)
      return Status::OK();
    auto allocated = file.allocate(bytes);
    return allocated.ok() && how == file_fill::with_zeros ? file.write_zeros(bytes, pace)
                                                          : allocated;
  }

  Status open(const std::string& path, file_use use, std::unique_ptr<journal_file>& file) override {
    const bool reads = use == file_use::read || use == file_use::scan;
    auto opened = std::make_unique<machine_file>(path, reads ? O_RDONLY : O_RDWR);
    if (!opened->is_open())
      return last_error(path);
    if (use == file_use::reuse && !opened->has_one_name())
      return Status::IOError(path, "it has another hard link");
    if (use == file_use::reuse)
      opened->advise(POSIX_FADV_DONTNEED);
    if (use == file_use::scan)
      opened->advise(POSIX_FADV_SEQUENTIAL);
    file = std::move(opened);
    return Status::OK();
  }

  Status sync_directory(const std::string& path) override {
    machine_file directory{path, O_RDONLY | O_DIRECTORY};
    if (directory.is_open())
      return directory.sync_names();
    // A directory that we may not read was not made by us.
    return errno == EACCES ? Status::OK() : last_error(path);
  }

  [[nodiscard]] bool writes_in_place(const std::string& path) const override {
    constexpr std::uint32_t zfs = 0x2fc12fc1;
    constexpr std::uint32_t bcachefs = 0xca451a4e;
    struct statfs about {};
    if (::statfs(path.c_str(), &about) != 0)
      return true;
    const auto kind = static_cast<std::uint32_t>(about.f_type);
    return kind != BTRFS_SUPER_MAGIC && kind != zfs && kind != bcachefs;
  }
};

} // namespace

journal_disk& machine_disk() {
  static machine_files disk;
  return disk;
}

} // namespace waybill
