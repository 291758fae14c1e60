// Tables and segments that cannot be read, whatever the reason: cut short, empty, gone, a bad
// sector. That concerns the partitions that lie there, and nobody else; the store goes on.
#include "tests/unit/storage/store_fixture.hpp"

#include <algorithm>

namespace waybill {
namespace {

using Catch::Matchers::Contains;
using test::check_equal;
using test::must;

/// One log fills the first generation, in several files; another one lies behind it.
struct two_generations {
  test::store_fixture store;
  std::optional<test::log_maker> hurt;
  std::optional<test::log_maker> whole;

  /// @param version of the format that they are written in
  two_generations(test::medium where, int version, std::uint64_t generation_entries = 40)
      : store{where} {
    store.use_format(version);
    store.options.generation_entries = generation_entries;
    store.options.write_buffer_bytes = 64u << 10;
    store.options.block_cache_bytes = 0; // each read is one of the disk
    store.options.tables_bytes_max = 0;
    store.open();
    hurt = store.begin(1);
    whole = store.begin(2);
    for (int i = 0; i < 40; ++i)
      store.write({hurt->next(1, 8'000)});
    for (int i = 0; i < 5; ++i)
      store.write({whole->next()});
    store.reopen(); // what lay in logs is in tables now
    store.use_format(2);
    if (generation_entries == 40) // the change of version would seal an active generation
      store.reopen();
  }

  /// The first generation's segments and tables, the oldest entries first.
  [[nodiscard]] std::vector<std::filesystem::path> tables() const {
    std::vector<std::filesystem::path> found;
    for (const auto& each : std::filesystem::directory_iterator{store.generation(1)})
      if (each.path().extension() == ".ldb")
        found.push_back(each.path());
    std::ranges::sort(found);
    const auto segments = store.segments(1);
    found.insert(found.begin(), segments.begin(), segments.end());
    REQUIRE(found.size() > 2);
    return found;
  }

  [[nodiscard]] ec reading(std::uint64_t index) {
    const auto read = store->entry_at(hurt->partition(), log_index{index});
    return read ? ec::none : read.error().code;
  }

  /// The other partition has all that it had, and takes more.
  void check_whole() {
    CHECK_FALSE(must(store->current(whole->partition())).damage);
    store.write({whole->next()});
    check_equal(store.read_all(whole->partition()), whole->all());
  }
};

/// Reads of the tables and segments of one generation fail.
test::fault unread(const std::string& generation, std::string why = "Input/output error") {
  return {.where = {.pattern = "*/" + generation + "/@(*.ldb|entries/*)"},
          .on = test::operation::read,
          .message = std::move(why)};
}

} // namespace

TEST_CASE("a table that was cut short, emptied or removed damages the partition that lies in it",
          "[store][damage]") {
  enum class harm { cut_short, emptied, removed };
  const auto how = GENERATE(harm::cut_short, harm::emptied, harm::removed);
  const bool is_all = GENERATE(false, true); // with the table of contents
  two_generations s{test::medium::disk, GENERATE(1, 2)};
  s.store.close();
  auto tables = s.tables();
  if (!is_all)
    tables.resize(1);
  for (const auto& each : tables)
    if (how == harm::removed)
      std::filesystem::remove(each);
    else
      std::filesystem::resize_file(each, how == harm::emptied ? 0
                                         : each.has_extension()
                                             ? std::filesystem::file_size(each) - 100
                                             : 5'000);
  s.store.open();
  CHECK(s.reading(1) == ec::damaged);
  CHECK(s.store->read(s.hurt->partition(), log_index{1}, 1).error().code == ec::damaged);
  if (is_all)
    CHECK(s.store->recovered().at(s.hurt->partition()).damage);
  s.check_whole();
  must(s.store->end_copy(s.hurt->partition())); // the way on: a new copy
  s.store.reopen();
  s.check_whole();
}

TEST_CASE("a table that is cut while it is open is an answer, and no end of the process",
          "[store][damage]") {
  two_generations s{test::medium::disk, GENERATE(1, 2)};
  REQUIRE(s.reading(1) == ec::none);
  std::filesystem::resize_file(s.tables().front(), GENERATE(0u, 1'000u));
  CHECK(s.reading(1) == ec::damaged);
  CHECK(s.reading(40) == ec::none); // in another table
  s.check_whole();
}

TEST_CASE("what a disk refuses to read is damaged, and what the process lacks passes",
          "[store][damage]") {
  two_generations s{test::medium::memory, GENERATE(1, 2)};
  SECTION("a bad sector, a permission that is gone") {
    s.store.env.add(unread("000001", GENERATE("Input/output error", "Permission denied")));
    CHECK(s.reading(1) == ec::damaged);
    CHECK_THAT(s.store->entry_at(s.hurt->partition(), log_index{1}).error().detail,
               Contains("generation 000001") && Contains("is damaged"));
  }
  SECTION("too many open files") {
    s.store.env.add(unread("000001", "Too many open files"));
    CHECK(s.reading(1) == ec::overloaded);
  }
  s.check_whole();
  s.store.env.clear_faults();
  CHECK(s.reading(1) == ec::none);
}

TEST_CASE("a write that fails when a closed generation is opened to be read ends the store, unless "
          "there was no room",
          "[store][damage]") {
  const bool is_full = GENERATE(false, true);
  two_generations s{test::medium::memory, GENERATE(1, 2)};
  s.store.options.open_generations_max = 1;
  s.store.reopen();
  s.store.write({s.whole->next()}); // the newest generation is open, and no other
  s.store.env.add({.where = {.pattern = "*/000001/*"},
                   .on = test::operation::create,
                   .message = is_full ? "No space left on device" : "Input/output error"});
  CHECK(s.reading(1) == (is_full ? ec::disk_full : ec::storage_failed));
  s.store.env.clear_faults();
  const auto written =
      s.store->write({.entries = {s.whole->next()}, .records = {}, .promises = {}});
  CHECK(bool{written} == is_full);
}

TEST_CASE("tidying leaves alone what it cannot read, and the store goes on", "[store][damage]") {
  two_generations s{test::medium::memory, GENERATE(1, 2)};
  const auto tidy_with_some_needed = [&] { // which ones, only the page tells
    s.store.checkpoint_at_end(*s.hurt, {{message_offset{3}, message_offset{4}}});
    s.store.tidy_all();
    return s.store->statistics().generations_destroyed;
  };
  s.store.env.add(unread("000001", GENERATE("Input/output error", "Too many open files")));
  CHECK(tidy_with_some_needed() == 0);
  s.check_whole();
  s.store.env.clear_faults();
  CHECK(tidy_with_some_needed() == 1);
  CHECK(s.reading(4) == ec::none);
  s.check_whole();
}

TEST_CASE("a log that cannot be truncated is damaged, and the others go on", "[store][damage]") {
  two_generations s{test::medium::memory, GENERATE(1, 2)};
  for (int i = 0; i < 80; ++i)
    s.store.write({s.hurt->next()});
  s.store.reopen();
  const auto id = s.hurt->partition();
  SECTION("before anything was dropped") {
    s.store.env.add(unread("000001"));
    CHECK(s.store->truncate(id, log_index{30}, {}).error().code == ec::damaged);
    CHECK_FALSE(must(s.store->current(id)).damage);
  }
  SECTION("amid it") {
    s.store.env.add(unread("00000[23]")); // the change of version has sealed the second early
    CHECK(s.store->truncate(id, log_index{30}, {}).error().code == ec::damaged);
    CHECK(must(s.store->current(id)).damage);
  }
  s.store.write({s.whole->next()});
  s.store.env.clear_faults();
  s.store.reopen();
  CHECK_FALSE(must(s.store->current(id)).damage);
  s.check_whole();
}

TEST_CASE("an active generation that cannot be read is sealed, so that a start finds whose it was",
          "[store][damage]") {
  two_generations s{test::medium::disk, 2, 1'000};
  std::filesystem::resize_file(s.tables().front(), 0);
  REQUIRE(s.store->statistics().generations == 1);
  CHECK(s.reading(1) == ec::damaged);
  s.store.tidy_all();
  CHECK(s.store->statistics().generations == 2);
  s.store.reopen();
  s.check_whole();
  CHECK(s.reading(1) == ec::damaged);
}

TEST_CASE("an active generation that cannot be read at a start is refused, with what to do",
          "[store][damage]") {
  two_generations s{test::medium::disk, GENERATE(1, 2), 1'000};
  s.store.close();
  std::filesystem::resize_file(s.tables().front(), GENERATE(0u, 1'000u));
  const auto refused = s.store.try_open();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == ec::damaged);
  CHECK_THAT(refused.error().detail,
             Contains("journal/000001") && Contains("is damaged") && Contains("move it aside"));
}

} // namespace waybill
