// Power cuts, kills and failed syncs around a commit.
#include "tests/support/histories.hpp"
#include "tests/unit/storage/segment_support.hpp"

namespace waybill {

using test::held_before;
using test::journal_scene;
using test::must;
using test::tail;

TEST_CASE("a commit of which any sectors reach the disk is whole or absent", "[segments][crash]") {
  const auto before = GENERATE(held_before::zeros, held_before::another_segment);
  std::size_t absent = 0;
  for (const auto seed : test::seeds(24)) {
    CAPTURE(static_cast<int>(before), seed);
    journal_scene s{before};
    s.store.write({s.one.next(), s.other.next()});
    s.store.env.add({.where = test::all_segments, .what = test::effect::lie});
    s.store.env.add({.where = {.pattern = "*/SYNCED"},
                     .on = test::operation::write,
                     .what = test::effect::misdirect});
    s.store.write({s.one.next(1, 700), s.other.next(1, seed % 2 == 0 ? 10 : 6'000)});
    s.lose_power(std::array{tail::pages, tail::torn, tail::whole}[seed % 3], seed);
    s.store.open();
    const auto end = s.end_of(s.one);
    REQUIRE((end == 1 || end == 2));
    absent += end == 1 ? 1 : 0;
    for (auto* log : {&s.one, &s.other})
      log->go_back_to(log_index{end});
    for (int start = 0; start < 2; ++start) {
      s.check_whole(s.one);
      s.check_whole(s.other);
      s.lose_power();
      s.store.open();
    }
  }
  CHECK(absent > 4);
  CHECK(absent < 20);
}

TEST_CASE("nothing of a torn commit is read behind a later one", "[segments][crash]") {
  journal_scene s{GENERATE(held_before::zeros, held_before::another_segment)};
  s.store.write({s.one.next()});
  must(s.store->tidy()); // syncs the mark
  const auto torn = s.one.next(1, 9'000);
  s.store.write({torn});
  const auto place = s.place_of(torn);
  s.lose_power();
  s.store.env.overwrite(place.file, place.block(), std::string(512, '\0'));
  s.store.open();
  s.one.go_back_to(log_index{1});
  const auto later = s.one.next(1, 9'000);
  s.store.write({later});
  CHECK(s.place_of(later).file != place.file);
  s.lose_power();
  s.store.open();
  s.check_whole(s.one);
}

TEST_CASE("what a start finds in memory alone is synced before anybody hears of it",
          "[segments][crash]") {
  enum class ends { amid_write, before_sync, by_failed_sync, before_answer };
  const auto how =
      GENERATE(ends::amid_write, ends::before_sync, ends::by_failed_sync, ends::before_answer);
  journal_scene s{GENERATE(held_before::zeros, held_before::another_segment)};
  s.store.write({s.one.next()});
  if (how == ends::amid_write)
    s.store.env.add({.where = test::all_segments, .on = test::operation::write});
  if (how == ends::before_sync || how == ends::by_failed_sync)
    s.store.env.add({.where = test::all_segments,
                     .what = how == ends::before_sync ? test::effect::lie : test::effect::fail});
  s.store.env.add({.where = {.pattern = "*/SYNCED"}, .on = test::operation::write});
  CHECK(s.try_write({s.one.next(1, 7'000)}).error().code == ec::storage_failed);
  s.kill();
  if (how == ends::amid_write)
    s.one.go_back_to(log_index{1});
  s.store.open();
  s.check_whole(s.one);
  s.lose_power();
  s.store.open();
  s.check_whole(s.one);
}

TEST_CASE("a frame that a start has not found does not turn up after a power cut",
          "[segments][crash]") {
  for (const auto seed : test::seeds(16)) {
    CAPTURE(seed);
    journal_scene s;
    s.store.write({s.one.next()});
    s.store.env.add({.where = test::all_segments, .on = test::operation::write});
    CHECK_FALSE(s.try_write({s.one.next()})); // the half that was written holds the whole entry
    s.kill();
    s.store.open();
    REQUIRE(s.end_of(s.one) == 1);
    s.lose_power(tail::whole, seed);
    s.store.open();
    CHECK(s.end_of(s.one) == 1);
  }
}

TEST_CASE("a start writes the last frame as it has checked it", "[segments][crash]") {
  journal_scene s;
  s.store.env.add({.where = test::all_segments});
  CHECK_FALSE(s.try_write({s.one.next()}));
  const auto place = s.place_of(s.one.at(1));
  s.kill();
  // After the scan the kernel drops the pages, which it calls clean.
  const auto evict = [&](const std::string&) {
    s.store.env.overwrite(place.file, place.at, std::string(99, '\0'));
  };
  s.store.env.add({.where = {.pattern = "*/spare"},
                   .on = test::operation::create,
                   .what = test::effect::call,
                   .times = 1,
                   .hook = evict});
  s.store.open();
  s.store.reopen();
  s.check_whole(s.one);
}

TEST_CASE("a start whose sync of the last frame fails too does not serve", "[segments][crash]") {
  journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = test::all_segments});
  CHECK_FALSE(s.try_write({s.one.next()}));
  s.store.close();
  CHECK(s.store.try_open().error().code == ec::storage_failed);
}

TEST_CASE("syncs that lied are found out once the mark has outlived them", "[segments][crash]") {
  const bool is_marked = GENERATE(false, true);
  journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = test::all_segments, .what = test::effect::lie});
  s.store.write({s.one.next()});
  if (is_marked)
    must(s.store->tidy());
  s.lose_power();
  if (is_marked) {
    CHECK_THAT(s.refusal(), Catch::Matchers::Contains("its end is lost"));
    return;
  }
  s.store.open();
  CHECK(s.end_of(s.one) == 1);
}

// Its entries would get numbers below its first, and the next start would pass over them.
TEST_CASE("a copy that was begun behind a lost end refuses the directory", "[segments][crash]") {
  journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = test::all_segments, .what = test::effect::lie});
  s.store.write({s.one.next()});
  s.store.begin(3);
  s.lose_power();
  CHECK_THAT(s.refusal(), Catch::Matchers::Contains("its end is lost"));
}

TEST_CASE("a power cut amid the change to the next segment takes nothing", "[segments][crash]") {
  const auto mode = GENERATE(tail::lost, tail::whole, tail::pages);
  const bool is_copy_on_write = GENERATE(false, true);
  for (std::uint64_t after = 0; after < 14; ++after) {
    CAPTURE(static_cast<int>(mode), is_copy_on_write, after);
    journal_scene s;
    if (is_copy_on_write) {
      s.store.env.copy_on_write();
      s.store.reopen();
    }
    s.store.write({s.one.next()});
    bool is_confirmed = false;
    s.store.cut_power_in([&] { is_confirmed = bool{s.try_write({s.one.next(1, 70'000)})}; }, after,
                         mode);
    s.store.open();
    REQUIRE(s.end_of(s.one) >= (is_confirmed ? 2 : 1));
    s.one.go_back_to(log_index{s.end_of(s.one)});
    s.store.write({s.one.next()});
    s.store.reopen();
    s.check_whole(s.one);
  }
}

TEST_CASE("no byte counts twice when power fails while files are dropped and used again",
          "[segments][crash]") {
  for (std::uint64_t after = 0; after < 90; after += 2) {
    CAPTURE(after);
    journal_scene s;
    s.store.options.generation_bytes = 256u << 10;
    s.store.reopen();
    while (s.store->counters().generations == 1)
      s.store.write({s.other.next(1, 20'000)});
    s.store.checkpoint_at_end(s.other);
    std::uint64_t confirmed = 0;
    const auto drop_and_write = [&] {
      if (!s.store->tidy())
        return;
      s.await(
          [&] { return s.store.env.is_off() || !s.store.env.FileExists(s.store.generation(1)); });
      while (confirmed < 12 && s.try_write({s.one.next(1, 20'000)}))
        ++confirmed;
    };
    s.store.cut_power_in(drop_and_write, after, tail::torn);
    s.store.open();
    REQUIRE(s.end_of(s.one) >= confirmed);
    s.one.go_back_to(log_index{s.end_of(s.one)});
    s.check_whole(s.one);
    CHECK_FALSE(must(s.store->current(s.other.partition())).damage);
    const auto there = s.store.read_all(s.other.partition()).size();
    CHECK(there + must(s.store->dropped(s.other.partition())).messages == s.other.all().size());
  }
}

} // namespace waybill
