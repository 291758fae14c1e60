// A client's ledger is replaced on a disk that forgets what was not synced, and whose power fails
// after each call: the old one or the new one is there, whole.
#include "net/client/own_books.hpp"
#include "tests/support/fault_disk.hpp"
#include "tls/private_file.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <vector>

namespace waybill::test {
namespace {

const std::string ledger = "/home/own.ledger";
constexpr std::size_t write_bytes_max = 4096;

/// Which calls answer well, and do nothing.
enum class lie : std::uint8_t { none, sync_of_files, sync_of_directories };

/// What goes wrong on a disk.
struct trouble {
  lie told = lie::none;
  std::size_t last_call = 0; ///< the power fails after it; 0: never
  tail unsynced = tail::lost;
  std::uint64_t seed = 0;
  std::size_t full_at = 0; ///< this call fails
};

/// A disk in memory behind the system's calls.
class disk_in_trouble {
public:
  explicit disk_in_trouble(trouble what) : what_{what} {
    disk_.make_directory("/home");
    disk_.sync_all();
  }
  [[nodiscard]] tls::file_calls calls() {
    return {.open = [this](const char* path, int flags, mode_t) { return open(path, flags); },
            .write = [this](int file, const void* bytes,
                            std::size_t count) { return write(file, bytes, count); },
            .fsync = [this](int file) { return fsync(file); },
            .close = [](int) { return 0; },
            .rename = [this](const char* from, const char* to) { return rename(from, to); },
            .unlink = [](const char*) { return 0; }};
  }
  [[nodiscard]] bool is_off() const { return is_off_; }
  [[nodiscard]] std::size_t calls_made() const { return calls_; }
  /// Nothing: there is no ledger.
  [[nodiscard]] std::optional<std::string> read() const {
    const auto file = disk_.find(ledger);
    return file ? std::optional{file->data} : std::nullopt;
  }

private:
  template <class Action>
  int call(Action action) {
    if (is_off_ || ++calls_ == what_.full_at) {
      errno = is_off_ ? EIO : ENOSPC;
      return -1;
    }
    const int answer = action();
    if (calls_ == what_.last_call) {
      std::mt19937_64 random{what_.seed};
      disk_.power_cut(random, what_.unsynced);
      is_off_ = true;
    }
    return answer;
  }
  int open(const std::string& path, int flags) {
    return call([&] {
      files_.emplace_back(path, disk_.is_directory(path) ? nullptr : disk_.create(path));
      CHECK(disk_.is_directory(path) == ((flags & O_DIRECTORY) != 0));
      return static_cast<int>(files_.size() - 1);
    });
  }
  int write(int file, const void* bytes, std::size_t count) {
    return call([&] {
      const auto taken = std::min(count, write_bytes_max);
      files_.at(file).second->data.append(static_cast<const char*>(bytes), taken);
      return static_cast<int>(taken);
    });
  }
  int fsync(int file) {
    return call([&] {
      const auto& [path, bytes] = files_.at(file);
      if (bytes && what_.told != lie::sync_of_files)
        disk_.sync(path, bytes);
      if (!bytes && what_.told != lie::sync_of_directories)
        disk_.sync_directory();
      return 0;
    });
  }
  int rename(const std::string& from, const std::string& to) {
    return call([&] {
      disk_.rename(from, to);
      return 0;
    });
  }

  const trouble what_;
  fault_disk disk_;
  std::vector<std::pair<std::string, file_ptr>> files_; ///< opened; of a directory no bytes
  std::size_t calls_ = 0;
  bool is_off_ = false;
};

std::string ledger_of(std::uint32_t partitions) {
  own_sums sums;
  for (std::uint32_t p = 0; p < partitions; ++p)
    sums.add({"orders", p, {}, 1, 0}, {message_offset{0}, message_offset{10}});
  return sums.to_text();
}

/// Written one after the other; the first where there was none. Of several pages, and not only
/// growing.
const std::vector<std::string>& versions() {
  static const std::vector<std::string> all{ledger_of(100), ledger_of(300), ledger_of(200)};
  return all;
}

enum class left : std::uint8_t { old_one, new_one, neither, no_cut };

left after_cut(const trouble& what) {
  disk_in_trouble disk{what};
  std::optional<std::string> old;
  for (const auto& text : versions()) {
    const bool is_written{tls::write_file(ledger, text, tls::readers::by_umask, disk.calls())};
    if (disk.is_off()) {
      const auto found = disk.read();
      if (found == text)
        return left::new_one;
      return found == old && !is_written ? left::old_one : left::neither;
    }
    REQUIRE(is_written);
    old = text;
  }
  return left::no_cut;
}

struct findings {
  std::size_t old_ones = 0, new_ones = 0;
  std::vector<std::string> faults;
};

/// After every call, with each fate of what was not synced.
findings after_all_cuts(lie told) {
  findings all;
  for (std::size_t call = 1;; ++call)
    for (const auto unsynced :
         {tail::lost, tail::whole, tail::torn, tail::zeros, tail::garbage, tail::pages})
      for (std::uint64_t seed = 0; seed < 20; ++seed) { // draws which names last, too
        const auto found = after_cut({told, call, unsynced, seed});
        if (found == left::no_cut)
          return all;
        all.old_ones += found == left::old_one;
        all.new_ones += found == left::new_one;
        if (found == left::neither)
          all.faults.push_back("call " + std::to_string(call) + ", tail " +
                               std::to_string(static_cast<int>(unsynced)) + ", seed " +
                               std::to_string(seed));
      }
}

} // namespace

TEST_CASE("a power cut at any step leaves a client's ledger as it was before or is after") {
  const auto found = after_all_cuts(lie::none);
  CAPTURE(found.faults);
  CHECK(found.faults.empty());
  CHECK(found.old_ones > 0);
  CHECK(found.new_ones > 0);
}

TEST_CASE("the same power cuts find a ledger that was not synced, and a name that was not") {
  CHECK_FALSE(after_all_cuts(lie::sync_of_files).faults.empty());
  CHECK_FALSE(after_all_cuts(lie::sync_of_directories).faults.empty());
}

TEST_CASE("a disk that is full at any step leaves a whole ledger, and it is told") {
  disk_in_trouble sound{{}};
  REQUIRE(tls::write_file(ledger, versions()[0], tls::readers::by_umask, sound.calls()));
  const auto calls_before = sound.calls_made();
  REQUIRE(tls::write_file(ledger, versions()[1], tls::readers::by_umask, sound.calls()));
  for (auto call = calls_before + 1; call <= sound.calls_made(); ++call) {
    CAPTURE(call);
    disk_in_trouble disk{{.full_at = call}};
    REQUIRE(tls::write_file(ledger, versions()[0], tls::readers::by_umask, disk.calls()));
    const auto written =
        tls::write_file(ledger, versions()[1], tls::readers::by_umask, disk.calls());
    REQUIRE_FALSE(written);
    CHECK(written.error().detail == ledger + " cannot be written: No space left on device");
    CHECK((disk.read() == versions()[0] || disk.read() == versions()[1]));
    REQUIRE(tls::write_file(ledger, versions()[1], tls::readers::by_umask,
                            disk.calls())); // there is room again
    CHECK(disk.read() == versions()[1]);
  }
}

} // namespace waybill::test
