// A store on a disk that it fills itself: what it still takes, and what it gives back.
#include "storage/model/records_codec.hpp"
#include "tests/unit/storage/segment_support.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <atomic>

namespace waybill {
namespace {

using test::must;

/// Generations of the default size on a much smaller disk.
struct small_disk_scene {
  static constexpr std::uint64_t mib = 1u << 20;
  static constexpr std::size_t entry_bytes = 100'000;

  small_disk_scene() {
    data.options.write_buffer_bytes = mib;
    data.options.tail_bytes = 1u << 30;
    data.options.tail_free_min = 36 * mib;
    data.options.disk_free = [this] {
      return capacity - std::min(capacity.load(), data.disk_bytes());
    };
    data.open();
    one = data.begin(1);
    two = data.begin(2);
  }

  /// Until publishing would be refused.
  void fill() {
    while (must(data->disk_free()) >= 24 * mib)
      data.write({one.next(1, entry_bytes), two.next(1, entry_bytes)});
  }
  void tidy_until_free(std::uint64_t bytes) {
    test::journal_scene::await([&] {
      data.tidy_all();
      return must(data->disk_free()) >= bytes;
    });
  }

  std::atomic<std::uint64_t> capacity = 44 * mib;
  test::store_fixture data;
  test::log_maker one{{}}, two{{}};
};

TEST_CASE("a full disk gets back what is dead, wherever it lies", "[store][room]") {
  small_disk_scene s;
  constexpr auto mib = small_disk_scene::mib;
  SECTION("in the active generation") {
    s.fill();
    s.data.checkpoint_at_end(s.one);
    must(s.data->end_copy(s.two.partition()));
    s.tidy_until_free(36 * mib);
    s.data.reopen();
    CHECK(must(s.data->current(s.one.partition())).last == s.one.last());
    s.data.write({s.one.next()});
  }
  SECTION("between entries that are needed") {
    s.fill();
    s.data.checkpoint_at_end(s.one);
    s.data.checkpoint_at_end(s.two, {{message_offset{}, s.two.next_offset()}});
    s.tidy_until_free(27 * mib);
    s.data.reopen();
    test::check_equal(s.data.read_all(s.two.partition(), mib), s.two.all());
  }
}

TEST_CASE("the dead tail stays while there is room", "[store][room]") {
  small_disk_scene s;
  s.capacity = 100 * small_disk_scene::mib;
  s.data.write(s.one.next_many(30, 1, small_disk_scene::entry_bytes));
  s.data.checkpoint_at_end(s.one);
  s.data.tidy_all();
  CHECK(must(s.data->dropped(s.one.partition())).ranges.empty());
  s.capacity = 36 * small_disk_scene::mib;
  test::journal_scene::await([&] { // spare segments go first, on another thread
    s.data.tidy_all();
    return !must(s.data->dropped(s.one.partition())).ranges.empty();
  });
  CHECK(must(s.data->dropped(s.one.partition())).messages == 30);
}

TEST_CASE("the store's reserve serves the writes that make room, and no others", "[store][room]") {
  small_disk_scene s;
  s.data.write({s.two.next()});
  s.capacity = s.data->reserved_bytes() - 1;
  const auto write_first = [&](entry_kind kind, const std::string& body) {
    auto e = test::log_maker{s.one.partition()}.next(kind == entry_kind::messages ? 1 : 0);
    e.kind = kind;
    e.body = shared_bytes{std::string{body}};
    e.hash = chain_hash(e);
    const auto written = s.data->write({{e}, {}, {}});
    return written ? ec::none : written.error().code;
  };
  must(s.data->write({{}, {{"key", "value"}}, {{s.one.partition(), epoch{1}}}}));
  CHECK(write_first(entry_kind::messages, "batch") == ec::disk_full);
  must(s.data->write({{s.two.next(0, 1'000, entry_kind::piece)}, {}, {}}));
  s.capacity = 9 * small_disk_scene::mib;
  CHECK(write_first(entry_kind::piece, std::string(small_disk_scene::mib, 'p')) == ec::disk_full);
  s.capacity = s.data->reserved_bytes() - 1;
  delivery_record record;
  auto& changes = record.groups.emplace_back();
  changes.group = "g";
  changes.dead.emplace_back().message = std::string(16, 'm');
  CHECK(write_first(entry_kind::delivery, encode(record)) == ec::disk_full);
  changes.dead.clear();
  changes.acked.push_back({message_offset{0}, message_offset{1}});
  CHECK(write_first(entry_kind::delivery, encode(record)) == ec::none);
  s.data.checkpoint_at_end(s.two);
}

} // namespace
} // namespace waybill
