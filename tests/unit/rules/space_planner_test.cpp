// What gives way on a node's disk, in which order, and that nothing goes in vain.
#include "actors/rules/delivery/space_planner.hpp"
#include "partition_state.hpp"

namespace waybill::bench {
namespace {

constexpr std::uint64_t mebibyte = 1U << 20U;
using evicted_parts = std::vector<std::pair<std::uint32_t, std::uint64_t>>;

/// A disk of 10,000 MiB with a minimum of 1,000. Each partition has generations of its own.
struct planned_disk {
  struct mebibytes {
    std::uint64_t firm = 0, history = 0, trash = 0;
  };
  void add(std::uint32_t partition, mebibytes of) {
    const auto end = 100 * ++generations[partition];
    journal.insert(journal.end() - 1, {(of.firm + of.history + of.trash) * mebibyte,
                                       {{{topic_id{1}, partition},
                                         range(end - 100, end),
                                         of.firm * mebibyte,
                                         of.history * mebibyte,
                                         of.trash * mebibyte,
                                         at(end)}}});
  }
  void discard(discard_cause cause, std::uint64_t size, milliseconds age) {
    const auto partition = static_cast<std::uint32_t>(trash.size());
    add(partition, {.trash = size});
    trash.push_back({{topic_id{1}, partition},
                     {.id = 1,
                      .cause = cause,
                      .bytes = size * mebibyte,
                      .offsets = range(0, 100),
                      .discarded = noon - age}});
  }
  [[nodiscard]] space_plan plan(std::uint64_t free) {
    disk.free = free * mebibyte;
    return plan_space(journal, trash, bounds, disk);
  }
  [[nodiscard]] std::uint64_t cut(std::uint64_t free) {
    return plan(free).cuts[{topic_id{1}, 9}].value;
  }
  [[nodiscard]] evicted_parts evicted(std::uint64_t free) {
    evicted_parts parts;
    for (const auto& each : plan(free).evictions)
      parts.emplace_back(each.of.partition.number, each.offsets.end.value);
    return parts;
  }

  std::vector<generation_usage> journal{{}};
  std::map<std::uint32_t, std::uint64_t> generations;
  std::vector<trash_usage> trash;
  limits bounds;
  disk_space disk{.size = 10'000 * mebibyte, .free_min = 1'000 * mebibyte};
};

} // namespace

TEST_CASE("history gives way oldest first, beyond two fifths of the disk and when it is short",
          "[space]") {
  planned_disk node;
  for (int i = 0; i < 4; ++i)
    node.add(9, {.history = 1'000});
  CHECK(node.cut(5'000) == 0);
  CHECK(node.cut(1'900) == 100);
  CHECK(node.cut(900) == 200);
  node.disk.incoming = 3'500 * mebibyte;
  CHECK(node.cut(5'000) == 100);
  node.disk.incoming = 0;
  node.add(9, {.history = 1'000});
  CHECK(node.cut(4'000) == 100);
  node.bounds.storage.history_bytes = 0;
  CHECK(node.cut(4'000) == 500);
}

TEST_CASE("history stays where its end would free nothing", "[space]") {
  planned_disk node;
  node.add(9, {.firm = 500, .history = 500});
  node.add(9, {.firm = 990, .history = 10});
  CHECK(node.cut(1'900) == 0);
  CHECK(node.cut(1'100) == 100);                  // a full disk is worth rewriting the first
  node.journal.front().bytes += 9'500 * mebibyte; // dead, so the store frees it by itself
  CHECK(node.cut(1'100) == 0);
}

TEST_CASE("routine items give way first, from the partition that has most, and seeks never",
          "[space]") {
  planned_disk node;
  node.discard(discard_cause::seek, 900, 9h);
  node.discard(discard_cause::purge, 100, 8h);
  node.discard(discard_cause::filter, 100, 7h);
  node.discard(discard_cause::time_to_live, 400, 1h);
  CHECK(node.evicted(5'000).empty());
  CHECK(node.evicted(1'550) == evicted_parts{{3, 100}, {2, 50}});
  CHECK(node.evicted(1'400) == evicted_parts{{3, 100}, {2, 100}});
  CHECK(node.evicted(600) == evicted_parts{{3, 100}, {2, 100}, {1, 100}});
  node.disk.is_needed = false;
  CHECK(node.evicted(600) == evicted_parts{{3, 100}, {2, 100}});
  node.add(9, {.history = 1'000});
  CHECK(node.evicted(1'400).empty());
  node.bounds.trash.bytes_max = 400 * mebibyte;
  CHECK(node.evicted(5'000) == evicted_parts{{3, 50}});
}

TEST_CASE("retention's items give way before an older purge", "[space]") {
  planned_disk node;
  node.discard(discard_cause::purge, 600, 8h);
  node.discard(discard_cause::retention, 800, 1h);
  CHECK(node.evicted(5'000) == evicted_parts{{1, 50}});
}

TEST_CASE("a small item gives way where it keeps whole batches", "[space]") {
  planned_disk node;
  node.discard(discard_cause::filter, 1'000, 1h);
  node.trash.back().item.bytes = 10 * mebibyte;
  CHECK(node.evicted(5'000).empty());
  CHECK(node.evicted(1'000) == evicted_parts{{0, 100}});
}

TEST_CASE("a full disk keeps the trash that would free nothing", "[space]") {
  planned_disk node;
  node.discard(discard_cause::purge, 5, 8h);
  node.discard(discard_cause::filter, 5, 7h);
  for (auto& each : std::span{node.journal}.first(2)) {
    each.bytes += 995 * mebibyte;
    each.shares.front().firm_bytes = 995 * mebibyte;
  }
  CHECK(node.plan(500).empty());
}

} // namespace waybill::bench
