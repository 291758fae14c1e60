// What the journal's space is used for, what long readers hold of it, and what is erased from it.
#include "tests/unit/storage/segment_support.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <algorithm>
#include <atomic>

namespace waybill {
namespace {

using test::must;

offset_range between(std::uint64_t first, std::uint64_t end) {
  return {message_offset{first}, message_offset{end}};
}

/// Two sealed generations of ten messages, and five in the active one.
struct space_scene {
  static constexpr std::uint64_t entry_bytes = 4'000;
  static constexpr std::uint64_t plenty = std::uint64_t{1} << 40U;

  explicit space_scene(std::uint64_t tail_bytes = 0) {
    data.options.generation_entries = 10;
    data.options.tail_bytes = tail_bytes;
    data.options.tail_free_min = 1U << 30U;
    data.options.disk_free = [this] { return free.load(); };
    data.open();
    log = data.begin(1);
    for (int i = 0; i < 25; ++i)
      data.write({log.next(1, entry_bytes - entry_header_bytes)});
  }
  [[nodiscard]] checkpoint at_end(std::vector<offset_range> needed, space_snapshot space) const {
    checkpoint made{.state = {}, .needed = std::move(needed)};
    made.state.at = log.last();
    made.state.next_offset = log.next_offset();
    made.state.last_stamp = log.all().back().stamped;
    made.state.space = std::move(space);
    return made;
  }
  void write(const checkpoint& point) {
    const std::pair one{log.partition(), point};
    must(data->write_checkpoints({&one, 1}));
  }
  void erase() {
    data->begin_erasing();
    data.tidy_all();
  }
  [[nodiscard]] std::size_t entries_left() { return data.read_all(log.partition()).size(); }
  void await_gone(const entry& e) {
    test::journal_scene::await([&] {
      return std::ranges::none_of(data.env.files(), [&](const std::string& file) {
        std::string bytes; // the file may go meanwhile
        return !leveldb::ReadFileToString(&data.env, file, &bytes).ok() ||
               bytes.find(e.body.view()) != std::string::npos;
      });
    });
  }

  std::atomic<std::uint64_t> free = plenty;
  test::store_fixture data;
  test::log_maker log{{}};
};

TEST_CASE("usage tells each generation's firm, history and trash bytes", "[store][space]") {
  space_scene s;
  constexpr auto each = space_scene::entry_bytes;
  CHECK(s.data->usage().at(0).shares.at(0).firm_bytes == 10 * each);
  s.write(s.at_end({between(12, 25)},
                   {.history = {between(12, 16), between(20, 22)}, .trash = {between(16, 19)}}));
  s.data.write({s.log.next(1, each - entry_header_bytes)});
  if (GENERATE(false, true))
    s.data.reopen();
  const auto all = s.data->usage();
  REQUIRE(all.size() == 3);
  CHECK(all[0].bytes >= 10 * each);
  CHECK(all[0].shares.empty());
  const auto sealed = all[1].shares.at(0);
  CHECK(sealed.offsets == between(10, 20));
  CHECK(sealed.history_bytes == 4 * each);
  CHECK(sealed.trash_bytes == 3 * each);
  CHECK(sealed.firm_bytes == each);
  CHECK(sealed.history_end == message_offset{16});
  CHECK(all[2].bytes >= 6 * each);
  CHECK(all[2].shares.at(0).history_bytes == 2 * each);
  CHECK(all[2].shares.at(0).firm_bytes == 4 * each);
}

TEST_CASE("usage counts the batches that a few messages of the trash keep", "[store][space]") {
  space_scene s;
  constexpr auto each = space_scene::entry_bytes;
  const bool are_alike = GENERATE(true, false); // else only reading the entries tells
  std::vector<offset_range> trash;
  for (int i = 0; i < 25; ++i) {
    const bool is_kept = are_alike || i == 7;
    if (is_kept)
      trash.push_back(just(s.log.next_offset()));
    const auto bytes = are_alike ? each : is_kept ? 10 * each : each / 10;
    s.data.write({s.log.next(100, bytes - entry_header_bytes)});
  }
  s.write(s.at_end(trash, {.trash = trash}));
  if (!are_alike)
    s.data.tidy_all();
  std::uint64_t counted = 0;
  for (const auto& generation : s.data->usage())
    for (const auto& share : generation.shares)
      counted += share.trash_bytes;
  CHECK(counted >= (are_alike ? 20 : 10) * each);
}

TEST_CASE("a log's pin holds what is still to be read, until the disk is short", "[store][space]") {
  space_scene s;
  const auto pin = s.data->pin_log(s.log.partition());
  const auto of_another = s.data->pin_log({topic_id{2}, 0});
  s.write(s.at_end({}, {}));
  s.data.tidy_all();
  CHECK(s.entries_left() == 25);
  pin->narrow_to({log_index{11}, log_index{25}});
  s.data.tidy_all();
  CHECK(s.entries_left() == 15);
  CHECK_FALSE(pin->is_revoked());
  s.free = s.data.options.tail_free_min - 1;
  test::journal_scene::await([&] { // spares go first
    s.data.tidy_all();
    return s.entries_left() == 5;
  });
  CHECK(pin->is_revoked());
  CHECK_FALSE(of_another->is_revoked());
}

TEST_CASE("erasing rewrites the generations with deleted bytes, and no others", "[store][space]") {
  space_scene s{1U << 30U};
  s.write(s.at_end({between(1, 25)}, {}));
  s.erase();
  CHECK(s.data->counters().generations == 3);
  CHECK(s.entries_left() == 25);
  SECTION("erased messages, in a sealed generation and in the active one") {
    s.write(s.at_end({between(1, 12), between(13, 24)},
                     {.erased = {between(12, 13), between(24, 25)}}));
    CHECK(s.data->is_erased(s.log.at(13)));
    CHECK_FALSE(s.data->is_erased(s.log.at(1)));
    s.erase();
    CHECK(s.entries_left() == 23);
    s.await_gone(s.log.at(13));
    s.await_gone(s.log.at(25));
  }
  SECTION("the tail's other dead entries stay, so that a backup has no gap there") {
    s.write(s.at_end({}, {.erased = {between(12, 13)}}));
    s.erase();
    s.await_gone(s.log.at(13));
    CHECK(s.entries_left() == 24);
    s.data.reopen();
    CHECK(s.entries_left() == 24);
    CHECK(s.data->dropped(s.log.partition())->messages == 1);
  }
  SECTION("a replica that has ended, also before a start") {
    auto other = s.data.begin(2);
    const auto secret = other.next(1, 5'000);
    s.data.write({secret});
    must(s.data->end_copy(other.partition()));
    if (GENERATE(false, true))
      s.data.reopen();
    s.erase();
    CHECK(s.entries_left() == 25);
    s.await_gone(secret);
  }
  const auto destroyed = s.data->counters().generations_destroyed;
  s.erase();
  CHECK(s.data->counters().generations_destroyed == destroyed);
}

TEST_CASE("a filling drops what is erased, and waits for a cut of history that does not fit",
          "[store][space]") {
  const space_scene from;
  const auto id = from.log.partition();
  const std::span entries{from.log.all()};
  std::atomic<std::uint64_t> free = space_scene::plenty;
  test::store_fixture to;
  to.options.write_buffer_bytes = 64U << 10U;
  to.options.tail_free_min = 400'000;
  to.options.disk_free = [&free] { return free.load(); };
  to.open();
  const auto whole = from.at_end({between(1, 25)}, {.history = {between(1, 24)}});
  must(to->begin_filling(id, copy_id{7}, whole, {}));
  must(to->fill(id, entries.first(20)));
  CHECK(to->usage().back().shares.at(0).history_bytes == 19 * space_scene::entry_bytes);
  free = to.options.tail_free_min - 1;
  CHECK(to->fill(id, entries.subspan(20)).error().code == ec::disk_full);
  free = space_scene::plenty;
  must(to->abandon_filling(id));
  const auto cut = to->refused_history().at(0).history_end.value;
  CHECK((cut > 5 && cut < 24));
  CHECK(to->begin_filling(id, copy_id{8}, whole, {}).error().code == ec::disk_full);
  must(to->begin_filling(
      id, copy_id{9},
      from.at_end({between(cut, 25)}, {.history = {between(cut, 24)}, .erased = {between(0, 1)}}),
      {}));
  CHECK(to->refused_history().empty());
  must(to->fill(id, entries));
  must(to->finish_filling(id));
  CHECK(must(to->dropped(id)).messages == 1);
}

} // namespace
} // namespace waybill
