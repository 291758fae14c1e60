// Segments on a real file system.
#include "storage/segments/journal_disk.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>

namespace {
std::atomic<bool> writes_are_short = false;
std::atomic<int> short_writes = 0;
std::atomic<int> writes_amid_blocks = 0;
std::atomic<off_t> prefetched_bytes = 0;
} // namespace

extern "C" int posix_fadvise(int fd, off_t offset, off_t len, int advise) noexcept {
  prefetched_bytes += advise == POSIX_FADV_WILLNEED ? len : 0;
  return ::posix_fadvise64(fd, offset, len, advise);
}

/// Takes the C library's place in this program: every other call is interrupted or writes a little.
extern "C" ssize_t pwritev(int file, const iovec* pieces, int count, off_t at) {
  if (!writes_are_short) {
    writes_amid_blocks += at % 4'096 == 0 ? 0 : 1;
    return ::syscall(SYS_pwritev, file, pieces, count, at, 0);
  }
  if (++short_writes % 2 == 0) {
    errno = EINTR;
    return -1;
  }
  return ::pwrite(file, pieces->iov_base, std::min<std::size_t>(pieces->iov_len, 777), at);
}

namespace waybill {

TEST_CASE("a commit of any shape is one frame, and is read again byte for byte",
          "[segments][disk]") {
  test::store_fixture store{test::medium::disk};
  store.options.generation_entries = 100'000;
  store.options.generation_bytes = 64u << 20; // segments of 4 MiB
  store.open();
  auto log = store.begin(1);
  store.write({log.next()});
  SECTION("5,000 entries") { store.write(log.next_many(5'000, 1, 13)); }
  SECTION("an entry that is larger than a segment") { store.write({log.next(1, 32u << 20)}); }
  SECTION("short and interrupted writes") {
    writes_are_short = true;
    const auto written = store->write({log.next_many(20, 1, 2'001), {}, {}});
    writes_are_short = false;
    CHECK(written);
    CHECK(short_writes > 100);
  }
  CHECK(store->counters().syncs == 2);
  CHECK(writes_amid_blocks == 0);
  store.reopen();
  test::check_equal(store.read_all(log.partition()), log.all());
}

TEST_CASE("a scan prefetches the next entries of its own partition", "[segments][disk]") {
  constexpr off_t entry_bytes = 300'000;
  test::store_fixture store{test::medium::disk};
  store.options.generation_entries = 100'000;
  store.options.generation_bytes = 64U << 20U;
  store.open();
  auto log = store.begin(1);
  auto other = store.begin(2);
  for (int count = 0; count < 10; ++count)
    store.write({log.next(1, entry_bytes), other.next(1, entry_bytes)});
  prefetched_bytes = 0;
  REQUIRE(store->read(log.partition(), log_index{1}, 1U << 20U));
  CHECK(prefetched_bytes == 0);
  const auto scanned = store->read(log.partition(), log_index{1}, 2U << 20U);
  REQUIRE((scanned && scanned->size() == 7));
  CHECK(prefetched_bytes / entry_bytes == 3);
}

TEST_CASE("a new file has its length and reads as zeros", "[segments][disk]") {
  const test::temporary_directory folder;
  const auto path = (folder.path() / "file").string();
  REQUIRE(machine_disk()
              .create(path, 300'000, GENERATE(file_fill::with_zeros, file_fill::allocated), {})
              .ok());
  std::unique_ptr<journal_file> file;
  REQUIRE(machine_disk().open(path, file_use::read, file).ok());
  std::string bytes;
  REQUIRE(file->read(0, 400'000, bytes).ok());
  CHECK(bytes == std::string(300'000, '\0'));
}

TEST_CASE("zeros are written in pieces, at their caller's pace", "[segments][disk]") {
  const test::temporary_directory folder;
  std::vector<double> shares;
  REQUIRE(machine_disk()
              .create((folder.path() / "file").string(), 128u << 10, file_fill::with_zeros,
                      [&](double written) {
                        shares.push_back(written);
                        return written >= 0.5;
                      })
              .ok());
  CHECK(shares == std::vector{0.0, 0.25, 0.5});
}

TEST_CASE("a stopped node's backup by hard links opens after the node has gone on",
          "[segments][disk]") {
  test::store_fixture store{test::medium::disk};
  store.open();
  auto log = store.begin(1);
  store.write({log.next()});
  store.close();
  const auto backup = store.directory.path() / "backup";
  std::filesystem::copy(store.options.directory, backup,
                        std::filesystem::copy_options::recursive |
                            std::filesystem::copy_options::create_hard_links);
  store.open();
  store.write({log.next()});
  store.close();
  store.options.directory = backup;
  store.open();
  test::check_equal(store.read_all(log.partition()), {log.at(1)});
}

TEST_CASE("a segment that a backup has linked is not used again", "[segments][disk]") {
  const test::temporary_directory folder;
  const auto path = folder.path() / "file";
  REQUIRE(machine_disk().create(path, 4'096, file_fill::allocated, {}).ok());
  std::unique_ptr<journal_file> file;
  CHECK(machine_disk().open(path, file_use::reuse, file).ok());
  std::filesystem::create_hard_link(path, folder.path() / "backup");
  CHECK_FALSE(machine_disk().open(path, file_use::reuse, file).ok());
}

} // namespace waybill
