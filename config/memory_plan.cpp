// The shares of the memory bound, and the files in which Linux tells a process's limit.
// Source: cgroups(7), proc(5).
#include "config/memory_plan.hpp"

#include "config/limit_table.hpp"

#include <fstream>
#include <sstream>
#include <vector>

namespace waybill {

namespace {

namespace fs = std::filesystem;

/// Where the system tells nothing: the bound under which every cache keeps its default.
constexpr std::uint64_t memory_bytes_usual = 2 * limit_table::gib;
/// More batches of the gateway than this make no disk faster.
constexpr std::uint64_t gateway_batch_bytes_max = 64 * limit_table::mib;

void lower_to(std::optional<std::uint64_t>& least, std::uint64_t bytes) {
  least = std::min(least.value_or(bytes), bytes);
}

std::vector<std::string> fields_of_line(const std::string& line, char separator) {
  std::vector<std::string> fields;
  std::istringstream in{line};
  for (std::string each; std::getline(in, each, separator);)
    fields.push_back(each);
  return fields;
}

bool lists_memory(const std::string& controllers) {
  return ("," + controllers + ",").find(",memory,") != std::string::npos;
}

enum class cgroup_version : std::uint8_t { one, two };

/// The process's group in that hierarchy. Lines read `4:memory:/a/b`, or in version 2 `0::/a/b`.
std::optional<fs::path> own_cgroup(const fs::path& root, cgroup_version version) {
  std::ifstream in{root / "proc/self/cgroup"};
  for (std::string line; std::getline(in, line);) {
    const auto fields = fields_of_line(line, ':');
    if (fields.size() >= 3 &&
        (version == cgroup_version::two ? fields[1].empty() : lists_memory(fields[1])))
      return line.substr(fields[0].size() + fields[1].size() + 2);
  }
  return std::nullopt;
}

/// @param mount a line of mountinfo: the group at its top, its place, and at the end its type,
/// source and options
void read_cgroup_limits(const fs::path& root, const std::vector<std::string>& mount,
                        std::optional<std::uint64_t>& least) {
  constexpr std::size_t fields_least = 10;
  if (mount.size() < fields_least)
    return;
  const auto& type = mount[mount.size() - 3];
  if (type != "cgroup2" && (type != "cgroup" || !lists_memory(mount.back())))
    return;
  const auto own = own_cgroup(root, type == "cgroup2" ? cgroup_version::two : cgroup_version::one);
  if (!own)
    return;
  auto folder = root / fs::path{mount[4]}.relative_path();
  const auto read_folder = [&] {
    for (const auto* const name : {"memory.max", "memory.high", "memory.limit_in_bytes"})
      if (std::uint64_t bytes = 0; std::ifstream{folder / name} >> bytes) // `max` is no number
        lower_to(least, bytes);
  };
  read_folder();
  for (const auto& step : own->lexically_relative(mount[3])) {
    if (step == "..")
      break; // the mount does not show the group
    folder /= step;
    read_folder();
  }
}

/// A cache or buffer has at most the bound divided by `parts`, and never less than `least`.
struct memory_share {
  std::string_view key;
  std::uint64_t parts = 1;
  std::uint64_t least = 0;
};

} // namespace

std::optional<std::uint64_t> available_memory(const fs::path& root) {
  std::optional<std::uint64_t> least;
  std::ifstream machine{root / "proc/meminfo"};
  for (std::string word; !least && machine >> word;)
    if (std::uint64_t kib = 0; word == "MemTotal:" && machine >> kib)
      least = kib * limit_table::kib;
  std::ifstream mounts{root / "proc/self/mountinfo"};
  for (std::string line; std::getline(mounts, line);)
    read_cgroup_limits(root, fields_of_line(line, ' '), least);
  return least;
}

limits fit_to_memory(limits configured, std::optional<std::uint64_t> available) {
  auto& bound = configured.memory.bytes_max;
  const bool is_chosen = bound != 0;
  if (!is_chosen && available) { // a small machine has no room for the largest default batch
    bound = std::max<std::uint64_t>(*available / 2, 1);
    configured.net = with_dependent_sizes(configured).net;
  }
  const auto batch = configured.net.batch_bytes_max;
  if (!is_chosen) // the other half is for the state of partitions, and for the page cache
    bound = std::max(available ? *available / 2 : memory_bytes_usual, memory_batches_least * batch);
  const auto between_nodes = configured.links.message_bytes_max;
  for (const auto& share :
       {memory_share{"storage.tail-bytes-max", 16}, memory_share{"storage.tables-bytes-max", 16},
        memory_share{"storage.block-cache-bytes", 32},
        memory_share{"storage.write-buffer-bytes", 64}, memory_share{"http.series-bytes", 16},
        memory_share{"storage.pending-bytes-max", 4, batch},
        memory_share{"net.connection-bytes-max", 16, batch},
        memory_share{"amqp.exclusive-bytes-max", 8, batch},
        memory_share{"links.waiting-bytes-max", 4, between_nodes},
        memory_share{"links.gathered-bytes-max", 16, between_nodes}}) {
    const auto& key = *find_limit(share.key);
    const auto now = key.read(configured);
    const limit_value most{std::max(bound / share.parts, share.least)};
    if (is_chosen || now == key.read(limits{}))
      key.write(configured, std::min(now, std::max(most, key.low)));
  }
  return configured;
}

void set_limits(node_memory& of, const limits& fitted) {
  const auto bound = fitted.memory.bytes_max;
  of.publishes->limit = bound / 4;
  of.uncommitted->limit = bound / 8;
  of.batches->limit = std::min(bound / 16, gateway_batch_bytes_max);
  of.read_ahead->limit = bound / 16;
  of.deliveries->limit = bound / 16;
  of.calls->limit = bound / 16;
  of.producers->limit = bound / 16;
  of.sockets->limit = bound / 32;
  of.unpacking->limit = bound / 32;
}

} // namespace waybill
