// Damage to segments and to the mark is named: of one partition where it is known whose it was, of
// the directory otherwise.
#include "storage/old_directory.hpp"
#include "tests/unit/storage/segment_support.hpp"

#include <fstream>

namespace waybill {
namespace {

using Catch::Matchers::Contains;

/// So many commits with an entry of each log; the store is closed.
struct written_journal : test::journal_scene {
  explicit written_journal(int commits, std::uint64_t generation_entries = 1'000) {
    store.options.generation_entries = generation_entries;
    store.reopen();
    for (int i = 0; i < commits; ++i)
      store.write({one.next(), other.next()});
    if (GENERATE(false, true))
      kill();
    store.close();
  }

  /// The first log does not serve, at this start and after its generation was sealed.
  std::string damage() {
    store.open();
    const auto first = store->recovered().at(one.partition()).damage;
    REQUIRE(first);
    store.tidy_all();
    store.reopen();
    CHECK(store->recovered().at(one.partition()).damage);
    store.write({other.next()});
    check_whole(other);
    return first->detail;
  }

  [[nodiscard]] std::string mark() const { return store.options.directory / "journal/SYNCED"; }
};

} // namespace

TEST_CASE("a flipped bit in an entry damages its partition alone", "[segments][damage]") {
  const auto index = GENERATE(1, 4, 20);              // the last commit too
  const auto byte = GENERATE(2, 24, 33, 52, 75, 100); // kind, epoch, offset, count, hash, body
  CAPTURE(index, byte);
  written_journal s{20};
  const auto place = s.place_of(s.one.at(index));
  s.store.env.flip_bit(place.file, (place.at + byte) * 8 + 5);
  CHECK_THAT(s.damage(), Contains("the entry with sequence number"));
  test::must(s.store->end_copy(s.one.partition())); // the way on: a new copy
  s.store.reopen();
  s.check_whole(s.other);
}

TEST_CASE("a cut of a copy that has ended says nothing of the next copy", "[segments][damage]") {
  written_journal s{9};
  s.store.open();
  const auto id = s.one.partition();
  test::must(s.store->truncate(id, log_index{8}, {}));
  test::must(s.store->end_copy(id));
  test::must(s.store->begin_copy(id, copy_id{77}));
  s.one = test::log_maker{id};
  s.store.write(s.one.next_many(2, 1, 50));
  s.store.close();
  const auto place = s.place_of(s.one.at(2));
  s.store.env.flip_bit(place.file, (place.at + 100) * 8);
  CHECK_THAT(s.damage(), Contains("the entry with sequence number"));
}

TEST_CASE("a flipped bit whose owner nobody knows refuses the directory, with its place",
          "[segments][damage]") {
  written_journal s{5};
  const auto place = s.place_of(s.one.at(GENERATE(2, 5)));
  SECTION("in an entry's length, or a frame's head") {
    s.store.env.flip_bit(place.file, 8 * GENERATE_COPY(place.at + 5, place.block() + 9));
    CHECK_THAT(s.refusal(),
               Contains(place.file + " is damaged at byte " + std::to_string(place.block())));
  }
  SECTION("in an entry's topic") {
    s.store.env.flip_bit(place.file, 8 * (place.at + 10));
    CHECK_THAT(s.refusal(), Contains("the entry with sequence number"));
  }
  SECTION("in a segment's header") {
    s.store.env.flip_bit(place.file, 8 * 33);
    CHECK_THAT(s.refusal(), Contains(place.file + " is damaged at byte 0"));
  }
}

TEST_CASE("a last commit that is hurt before the mark is synced is found only over zeros",
          "[segments][damage]") {
  const auto before = GENERATE(test::held_before::zeros, test::held_before::another_segment);
  test::journal_scene s{before};
  s.store.write({s.one.next()});
  s.store.write({s.one.next()});
  const auto place = s.place_of(s.one.at(2));
  s.lose_power();
  s.store.env.flip_bit(place.file, (place.at + 100) * 8);
  s.store.open();
  const auto& found = s.store->recovered().at(s.one.partition());
  if (before == test::held_before::zeros)
    CHECK(found.damage);
  else // the one gap: it cannot be told from a torn write over old bytes
    CHECK((!found.damage && found.last.index == log_index{1}));
}

TEST_CASE("zeros over frames are damage, and never a shorter journal", "[segments][damage]") {
  const auto frames = GENERATE(1u, 3u);
  test::journal_scene s;
  for (int i = 0; i < 8; ++i)
    s.store.write({s.one.next()});
  const auto place = s.place_of(s.one.at(3));
  s.lose_power(); // the mark tells nothing
  s.store.env.overwrite(place.file, place.block(), std::string(frames * journal_block_bytes, '\0'));
  CHECK_THAT(s.refusal(), Contains("there is no complete frame at that position"));
}

TEST_CASE("an active generation whose segments are not all as they were is refused",
          "[segments][damage]") {
  written_journal s{100};
  const auto files = s.store.segments(1);
  REQUIRE(files.size() == 3);
  auto& env = s.store.env;
  SECTION("the newest is gone") {
    env.lose_file(files[2]);
    CHECK_THAT(s.refusal(), Contains("its end is lost"));
  }
  SECTION("the newest is cut short") {
    env.cut_file(files[2], s.place_of(s.one.at(100)).at - GENERATE(0u, frame_head_bytes));
    CHECK_THAT(s.refusal(), Contains("its end is lost"));
  }
  SECTION("an older one is gone") {
    env.lose_file(files[GENERATE(0u, 1u)]);
    CHECK_THAT(s.refusal(), Contains(files[0]));
  }
  SECTION("two have changed names") {
    REQUIRE(env.RenameFile(files[1], files[1] + ".aside").ok());
    REQUIRE(env.RenameFile(files[2], files[1]).ok());
    REQUIRE(env.RenameFile(files[1] + ".aside", files[2]).ok());
    CHECK_THAT(s.refusal(), Contains("its header names another position"));
  }
}

TEST_CASE("the mark bears damage to one of its places, and not to both", "[segments][damage]") {
  written_journal s{3};
  s.store.env.flip_bit(s.mark(), 8 * (GENERATE(0u, 1u) * journal_block_bytes + 9));
  SECTION("one") {
    s.store.open();
    s.check_whole(s.one);
  }
  SECTION("both") {
    for (const auto place : {0u, 1u})
      s.store.env.flip_bit(s.mark(), 8 * (place * journal_block_bytes + 20));
    CHECK_THAT(s.refusal(), Contains("SYNCED is damaged"));
  }
}

TEST_CASE("a start bears unreadable bytes where nothing counts, and a read that fails once",
          "[segments][damage]") {
  written_journal s{3};
  test::fault unread{.where = test::all_segments, .on = test::operation::read};
  SECTION("a place of the mark") { unread.where = {.pattern = "*/SYNCED"}, unread.times = 2; }
  SECTION("behind the end") { unread.after = 5, unread.times = 4; } // header, three frames, the end
  SECTION("once") { unread.times = 1; }
  s.store.env.add(unread);
  s.store.open();
  s.check_whole(s.one);
}

TEST_CASE("a start makes the mark last that a kill has left in memory", "[segments][damage]") {
  written_journal s{3};
  const auto place = s.place_of(s.one.at(3));
  s.store.open();
  s.lose_power();
  s.store.env.cut_file(place.file, place.block());
  CHECK_THAT(s.refusal(), Contains("its end is lost"));
}

TEST_CASE("a write that lands on a sealed entry is found there, and missed at its place",
          "[segments][damage]") {
  written_journal s{8, 10};
  s.store.open();
  s.store.write({s.other.next()});
  const auto victim = s.place_of(s.one.at(2));
  s.store.env.add({.where = test::all_segments,
                   .on = test::operation::write,
                   .what = test::effect::misdirect,
                   .times = 1,
                   .victim = victim.file,
                   .victim_offset = victim.block()});
  s.store.write({s.other.next()});
  CHECK(s.store->entry_at(s.one.partition(), log_index{2}).error().code == ec::damaged);
  s.store.close();
  CHECK_THAT(s.refusal(), Contains("its end is lost"));
}

TEST_CASE("a sealed segment that is gone damages only those who had entries in it",
          "[segments][damage]") {
  test::journal_scene s;
  s.store.options.generation_entries = 30;
  s.store.reopen();
  for (int i = 0; i < 10; ++i)
    s.store.write({s.one.next()});
  s.store.reopen(); // the next entry begins a segment
  for (int i = 0; i < 25; ++i)
    s.store.write({s.other.next()});
  s.store.close();
  s.store.env.lose_file(s.store.segments(1).front());
  s.store.open();
  REQUIRE(s.store->recovered().at(s.one.partition()).damage);
  CHECK_THAT(s.store->recovered().at(s.one.partition()).damage->detail,
             Contains("missing or truncated"));
  s.check_whole(s.other);
}

TEST_CASE("a directory that was put aside is read past its damage, without what was cut",
          "[segments][damage]") {
  test::store_fixture store{test::medium::disk};
  store.open();
  auto log = store.begin(1);
  for (int i = 0; i < 6; ++i)
    store.write({log.next()});
  test::must(store->truncate(log.partition(), log_index{5}, {}));
  store.close();
  CHECK(test::must(read_old_directory(store.options.directory)).unread.empty());
  std::fstream{store.segments(1).front()}.seekp(2 * journal_block_bytes).put('x');
  const auto found = test::must(read_old_directory(store.options.directory));
  CHECK(found.unread == std::vector{store.generation(1).string()});
  std::vector<std::uint64_t> indexes;
  for (const auto& each : found.logs.at(log.partition()))
    indexes.push_back(each.at.index.value);
  CHECK(indexes == std::vector<std::uint64_t>{1, 3, 4, 5});
}

} // namespace waybill
