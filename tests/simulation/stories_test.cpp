// How other brokers have lost messages, each told again with Waybill in its place. Who it was, and
// where that is told: README.md ("What other brokers have lost").
#include "history.hpp"
#include "search.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

/// Nothing goes wrong by itself.
plan quiet_plan(std::uint64_t seed) {
  plan p;
  p.seed = seed;
  p.failing = 0;
  return p;
}

struct story {
  explicit story(const plan& p, disks on = disks::model) : h{p, world::telling::nothing, seen} {
    if (on == disks::journal)
      h.use_journal();
  }
  sightings seen;
  history h;

  /// All replicas are in sync, and something is confirmed.
  void begin() {
    REQUIRE(h.work_until(
        [this] {
          return h.s.record.in_sync.size() == h.s.how.replicas && h.s.eyes.receipts() > 20;
        },
        milliseconds{5'000}));
  }
  [[nodiscard]] host& leader() { return h.s.node(h.s.record.leader.node); }
  [[nodiscard]] host& other(std::uint64_t place) {
    return h.s.node((h.s.record.leader.node - 1 + place) % h.s.hosts.size() + 1);
  }
  void cut(host& one) {
    for (auto& each : h.s.hosts)
      if (each.number != one.number) {
        h.s.cuts.emplace(one.number, each.number);
        h.s.cuts.emplace(each.number, one.number);
      }
  }
  void ends_well() { CHECK_NOTHROW(h.end_well()); }
};

TEST_CASE("the last replica standing loses its disk, and is not elected with nothing on it",
          "[stories]") {
  SECTION("with two needed, nothing was confirmed by it alone") {
    story t{quiet_plan(1)};
    t.begin();
    auto& last = t.leader();
    t.other(1).crash();
    t.other(2).crash();
    t.h.work_for(milliseconds{300});
    last.wipe();
    for (auto& each : t.h.s.hosts)
      each.start();
    t.ends_well();
  }
  SECTION("with one needed, nobody leads without what it had confirmed") {
    auto p = quiet_plan(2);
    p.min_in_sync = 1;
    story t{p};
    t.begin();
    auto& last = t.leader();
    t.other(1).crash();
    t.other(2).crash();
    const auto before = t.h.s.eyes.receipts();
    REQUIRE(
        t.h.work_until([&] { return t.h.s.eyes.receipts() > before + 20; }, milliseconds{2'000}));
    const auto current = t.h.s.record.current;
    last.wipe();
    for (auto& each : t.h.s.hosts)
      each.start();
    t.h.work_for(milliseconds{2'000});
    CHECK(t.h.s.record.current == current);
  }
}

TEST_CASE("who has left the set does not lead by a record from a backup", "[stories]") {
  for (std::uint64_t seed = 500; seed < 520; ++seed) {
    story t{quiet_plan(seed)};
    t.begin();
    const auto backup = t.h.s.record;
    const auto next = std::ranges::find_if(
        backup.in_sync, [&](const replica_name& each) { return each != backup.leader; });
    t.cut(t.h.s.node(next->node)); // who would claim first if the leader were gone
    REQUIRE(t.h.work_until([&] { return t.h.s.record.in_sync.size() < backup.in_sync.size(); },
                           milliseconds{5'000}));
    const auto before = t.h.s.eyes.receipts();
    REQUIRE(
        t.h.work_until([&] { return t.h.s.eyes.receipts() > before + 20; }, milliseconds{2'000}));
    t.leader().crash();
    t.h.s.put_back(backup);
    t.h.s.cuts.clear();
    CHECK_NOTHROW(t.h.work_for(milliseconds{1'000})); // one of the others leads
    CHECK(t.h.s.record.current > backup.current);
    t.ends_well();
  }
}

TEST_CASE("a leader's machine takes a member's way to the coordinator along, and is followed",
          "[stories]") {
  for (std::uint64_t seed = 520; seed < 540; ++seed) {
    story t{quiet_plan(seed)};
    t.begin();
    t.cut(t.other(2)); // so that it has something to catch up
    REQUIRE(t.h.work_until([&] { return t.h.s.record.in_sync.size() == 2; }, milliseconds{5'000}));
    const auto before = t.h.s.eyes.receipts();
    REQUIRE(
        t.h.work_until([&] { return t.h.s.eyes.receipts() > before + 20; }, milliseconds{2'000}));
    const auto current = t.h.s.record.current;
    t.leader().crash();
    t.h.s.coordinator_back = t.h.s.time.now() + milliseconds{60};
    t.h.s.cuts.clear();
    CHECK(t.h.work_until([&] { return t.h.s.record.current > current; }, milliseconds{2'000}));
    t.ends_well();
  }
}

TEST_CASE("who has left the set does not lead by a record in which another one was no member",
          "[stories]") {
  for (std::uint64_t seed = 540; seed < 560; ++seed) {
    story t{quiet_plan(seed)};
    t.begin();
    auto backup = t.h.s.record;
    auto &left = t.other(1), &stays = t.other(2);
    t.cut(left);
    REQUIRE(t.h.work_until([&] { return t.h.s.record.in_sync.size() == 2; }, milliseconds{5'000}));
    const auto before = t.h.s.eyes.receipts();
    REQUIRE(
        t.h.work_until([&] { return t.h.s.eyes.receipts() > before + 20; }, milliseconds{2'000}));
    std::erase_if(backup.in_sync,
                  [&](const replica_name& each) { return each.node == stays.number; });
    t.leader().crash();
    t.h.s.put_back(backup);
    t.h.s.cuts.clear();
    CHECK_NOTHROW(t.h.work_for(milliseconds{1'000}));
    CHECK(t.h.s.record.current == backup.current); // it waits for the leader, who has everything
    t.ends_well();
  }
}

TEST_CASE("a tail that was truncated does not come back after a crash", "[stories]") {
  for (std::uint64_t later = 0; later < 60; later += 2) {
    story t{quiet_plan(100 + later), disks::journal};
    t.begin();
    auto& old = t.leader();
    t.cut(old); // its producers go on sending to it
    REQUIRE(t.h.work_until([&] { return t.h.s.record.leader.node != old.number; },
                           milliseconds{5'000}));
    t.h.s.cuts.clear();
    t.h.work_for(milliseconds{later}); // it follows, and drops what nobody else has
    old.crash();
    t.h.work_for(milliseconds{50});
    old.start();
    t.ends_well();
  }
}

TEST_CASE("a replica that has lost an entry does not say that there was none", "[stories]") {
  story t{quiet_plan(4)};
  t.begin();
  auto &old = t.leader(), &whole = t.other(1), &emptied = t.other(2);
  old.crash();
  whole.crash();
  emptied.wipe();
  emptied.start(); // alone, and with nothing: it must neither lead nor vouch for anything
  t.h.work_for(milliseconds{1'000});
  CHECK(t.h.s.record.leader.node == old.number);
  whole.start();
  t.h.work_for(milliseconds{300});
  old.start();
  t.ends_well();
}

TEST_CASE("what fails always is a dead letter, however often leaders change", "[stories]") {
  auto p = quiet_plan(5);
  p.failing = 1'000;
  story t{p};
  t.begin();
  for (int i = 0; i < 20; ++i) {
    auto& each = t.leader();
    each.crash();
    t.h.work_for(milliseconds{20});
    each.start();
    t.h.work_for(milliseconds{130});
  }
  CHECK(t.seen.counts["dead letter"] > 20);
  t.ends_well();
}

TEST_CASE("a replication request that comes late truncates nothing", "[stories]") {
  for (std::uint64_t seed = 200; seed < 220; ++seed) {
    auto p = quiet_plan(seed);
    p.late = p.twice = 300;
    story t{p};
    t.begin();
    t.h.work_for(milliseconds{800});
    CHECK(t.seen.counts["message late"] > 0);
    CHECK(t.seen.counts["request that was overtaken"] > 0);
    t.ends_well();
  }
}

TEST_CASE("attempts and dead letters survive the loss of all power", "[stories]") {
  auto p = quiet_plan(6);
  p.failing = 700;
  story t{p, disks::journal};
  t.begin();
  for (int i = 0; i < 10; ++i) {
    t.h.work_for(milliseconds{120});
    for (auto& each : t.h.s.hosts)
      each.crash();
    for (auto& each : t.h.s.hosts)
      each.start();
  }
  CHECK(t.seen.counts["dead letter"] > 0);
  t.ends_well();
}

} // namespace
} // namespace waybill::simulation
