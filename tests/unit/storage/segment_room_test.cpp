// The room that segments take: full disks, spares, and bytes written.
#include "tests/unit/storage/segment_support.hpp"

#include <atomic>

namespace waybill {
namespace {

std::uint64_t bytes_in(const test::fault_env& env, const std::string& pattern) {
  std::uint64_t bytes = 0;
  for (const auto& file : env.files({.pattern = pattern}))
    bytes += env.contents(file).size();
  return bytes;
}

} // namespace

TEST_CASE("without room for the next segment the present one is used up, and nothing is half",
          "[segments][room]") {
  test::journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = {.pattern = "*/spare/*"},
                   .on = test::operation::create,
                   .message = "No space left on device"});
  const auto large = s.other.next(1, 100'000);
  CHECK(s.store->write({{large}, {{"key", "value"}}, {}}).error().code == ec::disk_full);
  CHECK_FALSE(test::must(s.store->record("key")));
  for (int i = 0; i < 14; ++i)
    s.store.write({s.one.next()});
  const auto refused = s.one.next();
  CHECK(s.try_write({refused}).error().code == ec::disk_full);
  s.store.env.clear_faults();
  s.store.write({refused, large});
  s.lose_power();
  s.store.open();
  s.check_whole(s.one);
  s.check_whole(s.other);
}

TEST_CASE("a frame that finds a copy-on-write disk full leaves nothing behind",
          "[segments][room]") {
  const auto fitting = GENERATE(30u, 5'000u, 20'400u); // the last: all but its padding
  const bool goes_on = GENERATE(false, true);
  test::journal_scene s;
  s.store.env.copy_on_write();
  s.store.reopen();
  s.store.write({s.one.next()});
  s.store.env.limit_space(fitting);
  CHECK(s.try_write({s.other.next(1, 20'000)}).error().code == ec::disk_full);
  s.store.env.limit_space(std::nullopt);
  if (goes_on)
    s.store.write({s.one.next()});
  s.lose_power(test::tail::whole);
  s.store.open();
  s.check_whole(s.one);
  CHECK(s.end_of(s.other) == 0);
}

TEST_CASE("a shortage in the background does not end the store later", "[segments][room]") {
  test::journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = {.pattern = "*/spare/*"},
                   .on = test::operation::create,
                   .times = 1,
                   .message = "Too many open files"});
  for (int i = 0; i < 20; ++i)
    s.store.write({s.one.next()});
  s.check_whole(s.one);
}

TEST_CASE("without a descriptor for the next segment the present one grows", "[segments][room]") {
  test::journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add({.where = {.pattern = "*/spare/*"},
                   .on = GENERATE(test::operation::create, test::operation::open),
                   .message = "Too many open files"});
  for (int i = 0; i < 30; ++i)
    s.store.write({s.one.next()});
  CHECK(s.store.segments(1).size() == 1);
  s.store.env.clear_faults();
  s.store.write({s.one.next()});
  CHECK(s.store.segments(1).size() == 2);
  s.lose_power();
  s.store.open();
  s.check_whole(s.one);
}

TEST_CASE("without a descriptor for a segment that has its name, commits are refused for the while",
          "[segments][room]") {
  test::journal_scene s;
  s.store.write({s.one.next()});
  s.store.env.add(
      {.where = test::all_segments, .on = test::operation::open, .message = "Too many open files"});
  const auto large = s.other.next(1, 70'000);
  const auto small = s.one.next();
  CHECK(s.try_write({large}).error().code == ec::disk_full);
  CHECK(s.try_write({small}).error().code == ec::disk_full);
  s.store.env.clear_faults();
  if (GENERATE(false, true))
    s.store.reopen();
  s.store.write({small, large, s.one.next(1, 400'000)});
  s.lose_power();
  s.store.open();
  s.check_whole(s.one);
  s.check_whole(s.other);
}

TEST_CASE("a step of emptying reads a bounded number of entries", "[segments][room]") {
  test::journal_scene s;
  s.store.options.generation_entries = 5'000;
  s.store.reopen();
  s.store.write({s.other.next(1, 9u << 20)});
  s.store.write(s.one.next_many(5'000, 1, 8));
  s.store.write({s.other.next()});
  s.store.checkpoint_at_end(s.one, {{message_offset{0}, s.one.next_offset()}});
  s.store.checkpoint_at_end(s.other);
  test::must(s.store->tidy());
  CHECK(s.store->counters().entries_rewritten == 4'096);
}

TEST_CASE("bodies are written once", "[segments][room]") {
  test::journal_scene s;
  const auto before = s.store.env.counters().bytes_written;
  for (int i = 0; i < 40; ++i)
    s.store.write(s.one.next_many(4, 1, 64u << 10));
  const auto bodies = 40 * 4 * (std::uint64_t{64} << 10);
  CHECK(s.store.env.counters().bytes_written - before < bodies * 103 / 100);
}

TEST_CASE("spares are bounded, go when room is short, and do not outlive a start",
          "[segments][room]") {
  std::atomic<std::uint64_t> free = std::uint64_t{1} << 40;
  test::journal_scene s;
  s.store.options.generation_bytes = 256u << 10;
  s.store.options.tail_free_min = 1u << 30;
  s.store.options.disk_free = [&free] { return free.load(); };
  s.store.reopen();
  while (s.store->counters().generations < 5)
    s.store.write({s.one.next(1, 9'000)});
  s.store.checkpoint_at_end(s.one);
  s.store.tidy_all();
  s.await([&] { return !s.store.env.FileExists(s.store.generation(4)); });
  constexpr std::uint64_t prepared = 64u << 10;
  CHECK(bytes_in(s.store.env, "*/spare/*") > 2 * prepared);
  CHECK(bytes_in(s.store.env, "*/spare/*") <= s.store.options.generation_bytes + prepared);
  if (GENERATE(false, true)) {
    free = 1u << 29;
    s.store.tidy_all();
  } else {
    s.store.reopen();
  }
  s.await([&] { return bytes_in(s.store.env, "*/spare/*") <= prepared; });
  s.store.close();
}

TEST_CASE("the folder of spares may be removed while the node runs", "[segments][room]") {
  test::store_fixture store{test::medium::disk};
  store.open();
  auto log = store.begin(1);
  const auto spares = store.options.directory / "journal/spare";
  for (int i = 0; i < 10; ++i)
    store.write({log.next()});
  test::journal_scene::await([&] { return !std::filesystem::is_empty(spares); });
  std::filesystem::remove_all(spares);
  for (int i = 0; i < 10; ++i)
    store.write({log.next()});
  test::check_equal(store.read_all(log.partition()), log.all());
}

TEST_CASE("a generation of lone small commits is packed, once", "[segments][room]") {
  test::journal_scene s;
  s.store.options.generation_entries = 50;
  s.store.options.empty_below_percent = GENERATE(10, 90);
  s.store.reopen();
  for (int i = 0; i < 50; ++i)
    s.store.write({s.one.next()});
  const std::vector<offset_range> all{{message_offset{0}, s.one.next_offset()}};
  for (int round = 0; round < 3; ++round) {
    s.store.write(s.other.next_many(50));
    s.store.checkpoint_at_end(s.one, all);
    s.store.checkpoint_at_end(s.other, {{message_offset{0}, s.other.next_offset()}});
    s.store.tidy_all();
  }
  CHECK(s.store->counters().entries_rewritten == 50);
  s.check_whole(s.one);
}

TEST_CASE("a reader of a segment that is dropped and used again never gets other bytes",
          "[segments][room]") {
  test::journal_scene s;
  s.store.options.generation_bytes = 256u << 10;
  s.store.reopen();
  while (s.store->counters().generations == 1)
    s.store.write({s.one.next(1, 9'000)});
  s.store.checkpoint_at_end(s.one);
  test::gate held;
  s.store.env.add({.where = test::all_segments,
                   .on = test::operation::read,
                   .what = test::effect::call,
                   .times = 1,
                   .hook = [&held](const std::string&) { held.pass(); }});
  std::optional<result<std::optional<entry>>> read;
  std::thread reader{[&] { read = s.store->entry_at(s.one.partition(), log_index{1}); }};
  held.await_arrival();
  s.store.tidy_all();
  for (int i = 0; i < 20; ++i)
    s.store.write({s.other.next(1, 9'000)});
  CHECK(s.store.env.FileExists(s.store.generation(1)));
  held.open();
  reader.join();
  CHECK(test::must(*read)->hash == s.one.at(1).hash);
  CHECK_FALSE(test::must(s.store->entry_at(s.one.partition(), log_index{1})));
}

} // namespace waybill
