// The memory bound: its default, its shares, and the pools that keep to them.
#include "config/memory_plan.hpp"

#include <catch2/catch.hpp>

#include <fstream>
#include <vector>

#include <unistd.h>

using namespace waybill;

namespace {

constexpr std::uint64_t mebibyte = 1u << 20, gibibyte = 1u << 30;

/// The files of a machine with 8 GiB, below a temporary directory.
class machine_files {
public:
  machine_files() { write("proc/meminfo", "MemTotal:        8388608 kB\nMemFree: 1 kB\n"); }
  ~machine_files() { std::filesystem::remove_all(root); }
  machine_files(const machine_files&) = delete;
  machine_files& operator=(const machine_files&) = delete;

  void write(const std::filesystem::path& name, const std::string& text) const {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream{root / name} << text;
  }
  const std::filesystem::path root =
      std::filesystem::temp_directory_path() / ("waybill-memory-" + std::to_string(::getpid()));
};

} // namespace

TEST_CASE("a process may use the least of the machine's memory and its cgroups' limits") {
  const machine_files machine;
  CHECK(available_memory(machine.root) == 8 * gibibyte);
  SECTION("version 2, with the limit on a group above") {
    machine.write("proc/self/cgroup", "0::/pod/node\n");
    machine.write("proc/self/mountinfo",
                  "30 20 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 none rw\n");
    machine.write("sys/fs/cgroup/pod/node/memory.max", "max\n");
    CHECK(available_memory(machine.root) == 8 * gibibyte);
    machine.write("sys/fs/cgroup/pod/memory.max", "1073741824\n");
    CHECK(available_memory(machine.root) == gibibyte);
    machine.write("sys/fs/cgroup/pod/node/memory.high", "536870912\n");
    CHECK(available_memory(machine.root) == 512 * mebibyte);
  }
  SECTION("version 1, in a container that sees only its own group") {
    machine.write("proc/self/cgroup", "5:cpu:/other\n4:memory:/docker/a1\n0::/\n");
    machine.write("proc/self/mountinfo",
                  "40 36 0:36 /docker/a1 /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n");
    machine.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    CHECK(available_memory(machine.root) == 8 * gibibyte);
    machine.write("sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n");
    CHECK(available_memory(machine.root) == 256 * mebibyte);
  }
  CHECK_FALSE(available_memory(machine.root / "nowhere"));
}

TEST_CASE("caches and pools together fit under the memory bound") {
  const auto available = GENERATE(std::uint64_t{1}, 300 * mebibyte, 2 * gibibyte, 64 * gibibyte);
  const auto fitted = fit_to_memory({}, available);
  CHECK(fitted.memory.bytes_max == std::max(available / 2, 64 * mebibyte));
  CHECK_FALSE(find_conflict(fitted));
  node_memory pools;
  set_limits(pools, fitted);
  const auto& caches = fitted.storage;
  auto sum = caches.tail_bytes_max + caches.tables_bytes_max + caches.block_cache_bytes +
             2 * caches.write_buffer_bytes + fitted.http.series_bytes;
  for (const auto& each :
       {pools.publishes, pools.calls, pools.sockets, pools.batches, pools.uncommitted,
        pools.read_ahead, pools.deliveries, pools.unpacking, pools.producers})
    sum += each->limit;
  CHECK(sum <= fitted.memory.bytes_max);
}

TEST_CASE("only a memory bound that was chosen lowers a cache that was chosen") {
  limits configured;
  configured.storage.tail_bytes_max = gibibyte;
  CHECK(fit_to_memory(configured, 4 * gibibyte).storage.tail_bytes_max == gibibyte);
  configured.memory.bytes_max = 256 * mebibyte;
  configured = with_dependent_sizes(configured);
  CHECK(fit_to_memory(configured, 4 * gibibyte).storage.tail_bytes_max == 16 * mebibyte);
  configured.memory.bytes_max = 63 * mebibyte;
  CHECK(find_conflict(configured).value().key == "memory.bytes-max");
}

TEST_CASE("a holder that is stuck leaves room in its pool for the others") {
  const auto pool = std::make_shared<memory_pool>();
  pool->limit = 1'000;
  const memory_account stuck{pool};
  std::vector<memory_reservation> held;
  while (held.emplace_back(stuck).try_resize(100)) {
  }
  CHECK(stuck.held() == 500);
  memory_reservation other{memory_account{pool}};
  CHECK(other.try_resize(200));
  CHECK_FALSE(memory_reservation{memory_account{pool}}.try_resize(200));
  CHECK(pool->denials == 2);
  held.clear();
  CHECK(other.try_resize(5'000)); // nothing is too large for ever
  other = {};
  CHECK(pool->used == 0);
}
