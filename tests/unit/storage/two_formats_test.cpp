// Directories of format version 1: the change to version 2, and generations of both kinds side by
// side.
#include "tests/unit/storage/store_fixture.hpp"

#include <algorithm>

namespace waybill {
namespace {

/// A log of 25 entries in generations of ten; the store is closed.
struct first_version {
  test::store_fixture store;
  test::log_maker log{{topic_id{1}, 0}};

  explicit first_version(int written_as = 1) {
    store.options.generation_entries = 10;
    store.use_format(written_as);
    store.open();
    log = store.begin(1);
    write(25);
    store.close();
    store.use_format(2);
  }
  void write(int count) {
    for (; count > 0; --count)
      store.write({log.next(1, 2'000)});
  }
  [[nodiscard]] std::string format() const {
    return store.env.contents(store.options.directory / "FORMAT");
  }
  void check_whole() {
    CHECK_FALSE(store->recovered().at(log.partition()).damage);
    test::check_equal(store.read_all(log.partition()), log.all());
  }
};

} // namespace

TEST_CASE("a directory of version 1 opens whole, wherever power fails in its change", "[formats]") {
  const auto mode = GENERATE(test::tail::lost, test::tail::whole, test::tail::torn);
  bool has_opened = false;
  for (std::uint64_t after = 0; !has_opened; ++after) {
    CAPTURE(static_cast<int>(mode), after);
    first_version s;
    REQUIRE(s.format() == "waybill data directory, version 1\n");
    s.store.cut_power_in([&] { has_opened = bool{s.store.try_open()}; }, after, mode);
    s.store.open();
    s.check_whole();
    CHECK(s.format() == "waybill data directory, version 2\n");
    s.write(1);
    CHECK(s.store.env.files({.pattern = "*/entries/*"}).size() == 1);
    s.store.reopen();
    s.check_whole();
  }
}

TEST_CASE("only finalizing gives an old directory a later version, wherever power fails",
          "[formats]") {
  const int version = GENERATE(3, 4, 5);
  const auto mode = GENERATE(test::tail::lost, test::tail::whole, test::tail::torn);
  bool is_raised = false;
  for (std::uint64_t after = 0; !is_raised; ++after) {
    CAPTURE(version, static_cast<int>(mode), after);
    first_version s;
    s.store.open();
    s.store.reopen();
    REQUIRE(s.store->format_version() == 2);
    s.store.cut_power_in([&] { is_raised = bool{s.store->raise_format_to(version)}; }, after, mode);
    s.store.open();
    s.check_whole();
    const auto found = s.store->format_version();
    CHECK((found == version || (found == 2 && !is_raised)));
  }
}

TEST_CASE("a new directory has the newest version, which is never lowered", "[formats]") {
  test::store_fixture store;
  store.open();
  test::must(store->raise_format_to(3));
  store.reopen();
  CHECK(store->format_version() == 5);
}

TEST_CASE("a restored directory has version 3 until it is raised", "[formats]") {
  test::store_fixture store;
  store.options.is_restoring = true;
  store.open();
  store.options.is_restoring = false;
  store.reopen();
  CHECK(store->format_version() == 3);
  test::must(store->raise_format());
  store.reopen();
  CHECK(store->format_version() == 5);
}

TEST_CASE("a directory that is refused stays at version 1", "[formats]") {
  first_version s;
  s.store.env.lose_file(s.store.generation(3) / "CURRENT");
  CHECK(s.store.try_open().error().code == ec::damaged);
  CHECK(s.format() == "waybill data directory, version 1\n");
}

TEST_CASE("an Env that cannot write segments is refused by a directory of version 2", "[formats]") {
  first_version s{2};
  s.store.use_format(1);
  CHECK(s.store.try_open().error().code == ec::version_unsupported);
}

TEST_CASE("segments under a FORMAT that says version 1 are damage", "[formats]") {
  first_version s{2};
  s.store.env.overwrite(s.store.options.directory / "FORMAT", s.format().size() - 2, "1");
  CHECK(s.store.try_open().error().code == ec::damaged);
}

TEST_CASE(
    "a truncation over generations of either kind leaves the old tail, a shorter one, or the new",
    "[formats]") {
  const auto written_as = GENERATE(1, 2);
  const auto keep = GENERATE(36u, 33u, 22u, 8u);
  bool is_done = false;
  for (std::uint64_t after = 0; !is_done; ++after) {
    CAPTURE(written_as, keep, after);
    first_version s{written_as};
    s.store.open();
    s.write(13);
    const auto old = s.log.all();
    s.log.go_back_to(log_index{keep});
    const auto replacement = s.log.next_many(2);
    s.store.cut_power_in(
        [&] { is_done = bool{s.store->truncate(s.log.partition(), log_index{keep}, replacement)}; },
        after, test::tail::torn);
    s.store.open();
    REQUIRE_FALSE(s.store->recovered().at(s.log.partition()).damage);
    const auto found = s.store.read_all(s.log.partition());
    REQUIRE(found.size() >= keep);
    if (is_done || found.back().hash == replacement.back().hash)
      test::check_equal(found, s.log.all());
    else
      test::check_equal(found, {old.begin(), old.begin() + std::ssize(found)});
  }
}

TEST_CASE("entries that were cut do not come back when the generation with the cut is dropped",
          "[formats]") {
  first_version s{GENERATE(1, 2)};
  s.store.open();
  s.write(8);
  test::must(s.store->truncate(s.log.partition(), log_index{15}, {}));
  s.log.go_back_to(log_index{15});
  auto other = s.store.begin(2);
  for (int i = 0; i < 12; ++i)
    s.store.write({other.next()});
  s.store.checkpoint_at_end(other);
  s.store.tidy_all();
  REQUIRE(s.store->counters().generations_destroyed >= 2);
  s.store.reopen();
  s.check_whole();
}

TEST_CASE("old generations are emptied into segments and dropped while traffic goes on",
          "[formats]") {
  first_version s;
  s.store.options.empty_below_percent = 30;
  s.store.open();
  const std::vector<offset_range> needed{{message_offset{3}, message_offset{4}},
                                         {message_offset{27}, message_offset{28}}};
  for (int round = 0; round < 5; ++round) {
    s.write(7);
    s.store.checkpoint_at_end(s.log, needed);
    s.store.tidy_all();
  }
  s.store.reopen();
  for (const std::uint64_t number : {1, 2, 3})
    CHECK_FALSE(s.store.env.FileExists(s.store.generation(number)));
  for (const auto& each : needed)
    CHECK(test::must(s.store->entry_with(s.log.partition(), each.first))->hash ==
          s.log.at(each.first.value + 1).hash);
  CHECK(s.store.read_all(s.log.partition()).size() +
            test::must(s.store->dropped(s.log.partition())).messages ==
        s.log.all().size());
}

} // namespace waybill
