// Dead letters beside checkpoints: what outlasts a start, what a rewind brings back, and the room
// that they take.
#include "tests/unit/storage/segment_support.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <atomic>
#include <random>

namespace waybill {
namespace {

using test::must;
using letter_offsets = std::vector<std::uint64_t>;

/// Two partitions; the first has the group `g`.
struct letter_scene {
  letter_scene() {
    data.options.disk_free = [this] { return free.load(); };
    data.open();
    log = data.begin(1);
    other = data.begin(2);
    data.write({other.next()});
  }

  /// The same offset gives the same letter. Its message cannot be compressed.
  void put(const letter_offsets& offsets, std::size_t bytes = 16) {
    for (const auto offset : offsets) {
      dead_letter letter;
      letter.offset = message_offset{offset};
      std::mt19937_64 random{offset};
      letter.message.resize(bytes);
      std::ranges::generate(letter.message, [&] { return static_cast<char>(random()); });
      const letter_change change{dead_letter_put{log.partition(), "g", letter}};
      must(data->write_dead_letters({&change, 1}));
    }
  }
  void remove(const letter_offsets& offsets) {
    for (const auto offset : offsets) {
      const letter_change change{dead_letter_removed{log.partition(), "g", message_offset{offset}}};
      must(data->write_dead_letters({&change, 1}));
    }
  }
  result<void> try_checkpoint(const letter_offsets& held) {
    const auto left = free.exchange(std::uint64_t{1} << 40);
    data.write({log.next(0)});
    free = left;
    checkpoint made;
    made.state.at = log.last();
    made.state.groups.emplace_back().group = "g";
    for (const auto offset : held)
      made.state.groups[0].dead_letters[message_offset{offset}] = {};
    const std::pair one{log.partition(), made};
    return data->write_checkpoints({&one, 1});
  }
  letter_offsets visible() {
    letter_offsets found;
    for (const auto& each : must(data->dead_letters(log.partition(), "g", {}, SIZE_MAX, SIZE_MAX)))
      found.push_back(each.offset.value);
    return found;
  }
  void tidy_until_smaller_than(std::uint64_t bytes) {
    test::journal_scene::await([&] {
      data.tidy_all();
      return data.disk_bytes() < bytes;
    });
  }

  std::atomic<std::uint64_t> free = std::uint64_t{1} << 40;
  test::store_fixture data;
  test::log_maker log{{}}, other{{}};
};

TEST_CASE("erasing takes even one small deleted letter off the disk", "[store][letters]") {
  letter_scene s;
  s.put({1, 2}, 200);
  must(s.try_checkpoint({1, 2}));
  const auto body = must(s.data->dead_letters(s.log.partition(), "g", {}, 1, SIZE_MAX))[0].message;
  s.remove({1});
  must(s.try_checkpoint({2}));
  const auto is_on_disk = [&] {
    return std::ranges::any_of(s.data.env.files(), [&](const std::string& file) {
      std::string bytes; // a compaction may remove the file meanwhile
      return !leveldb::ReadFileToString(&s.data.env, file, &bytes).ok() ||
             bytes.find(body) != std::string::npos;
    });
  };
  s.data.tidy_all();
  CHECK(is_on_disk());
  s.data->begin_erasing();
  s.data.tidy_all();
  test::journal_scene::await([&] { return !is_on_disk(); });
  CHECK(s.visible() == letter_offsets{2});
}

letter_offsets first_offsets(std::uint64_t count) {
  letter_offsets offsets;
  while (offsets.size() < count)
    offsets.push_back(offsets.size());
  return offsets;
}

TEST_CASE("a rewind leaves exactly the checkpoint's dead letters", "[store][letters]") {
  letter_scene s;
  s.put({1, 2});
  must(s.try_checkpoint({1, 2}));
  s.remove({1});
  s.put({3});
  CHECK(s.visible() == letter_offsets{2, 3});
  if (GENERATE(false, true)) { // another partition's checkpoint syncs what waits
    s.data.checkpoint_at_end(s.other);
    s.data.reopen();
    CHECK(s.visible() == letter_offsets{1, 2, 3});
  }
  s.data->rewind_dead_letters(s.log.partition());
  CHECK(s.visible() == letter_offsets{1, 2});

  // A start does not rewind by itself, so it shows what the previous release would find.
  s.remove({2});
  must(s.try_checkpoint({1}));
  s.data.reopen();
  CHECK(s.visible() == letter_offsets{1});
}

TEST_CASE("a pin keeps the dead letters of a checkpoint that later ones replace",
          "[store][letters]") {
  letter_scene s;
  s.put({1, 2});
  must(s.try_checkpoint({1, 2}));
  const auto pin = s.data->pin();
  const auto sent = *must(s.data->newest_checkpoint(s.log.partition()));
  must(s.try_checkpoint({1, 2}));
  s.remove({1});
  must(s.try_checkpoint({2}));
  s.remove({2});
  must(s.try_checkpoint({}));
  s.data.tidy_all();
  CHECK(s.visible().empty());
  const auto letters = must(s.data->checkpoint_letters(s.log.partition(), sent, 0, SIZE_MAX));
  REQUIRE(letters.size() == 2);
  CHECK(std::get<dead_letter_put>(letters[0]).letter.offset == message_offset{1});
  CHECK(std::get<dead_letter_put>(letters[1]).letter.offset == message_offset{2});
}

TEST_CASE("dead letters give their room back", "[store][letters]") {
  letter_scene s;
  const auto all = first_offsets(120);
  s.put(all, 100'000);
  must(s.try_checkpoint(all));
  REQUIRE(s.data.disk_bytes() > 12'000'000);
  SECTION("when they are purged") {
    s.remove(all);
    must(s.try_checkpoint({}));
  }
  SECTION("when their topic is deleted") { must(s.data->end_copy(s.log.partition())); }
  SECTION("when an earlier process has purged them") {
    s.remove(all);
    must(s.try_checkpoint({}));
    s.data.reopen();
  }
  s.tidy_until_smaller_than(2'000'000);
}

TEST_CASE("a replay's dead letters need no room, and keep nobody from making some",
          "[store][letters]") {
  letter_scene s;
  const auto all = first_offsets(60);
  SECTION("those that are on the disk are not written again") {
    s.put(all, 100'000);
    s.data.checkpoint_at_end(s.other);
    s.data.reopen();
    s.free = s.data->reserved_bytes() / 2;
    s.data->rewind_dead_letters(s.log.partition());
    s.put(all, 100'000);
    must(s.try_checkpoint(all));
    CHECK(s.visible() == all);
  }
  SECTION("others wait in memory until they are purged") {
    s.free = s.data->reserved_bytes() / 2;
    s.put(all, 100'000);
    CHECK(s.visible() == all);
    CHECK(s.try_checkpoint(all).error().code == ec::disk_full);
    s.data.checkpoint_at_end(s.other);
    s.remove(all);
    must(s.try_checkpoint({}));
    CHECK(s.data.disk_bytes() < 1'000'000);
  }
}

} // namespace
} // namespace waybill
