// What the tests of segments share: two logs in a store in memory, and where their bytes lie.
#pragma once

#include "storage/segments/frame.hpp"
#include "tests/unit/storage/raw_database.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <string>
#include <thread>

namespace waybill::test {

struct place_in_file {
  std::string file;
  std::uint64_t at = 0;
  /// The beginning of the block: of the frame, for an entry in its first block.
  [[nodiscard]] std::uint64_t block() const {
    return at / journal_block_bytes * journal_block_bytes;
  }
};

/// What the newest segment's file held before.
enum class held_before : std::uint8_t { zeros, another_segment };

inline const file_match all_segments{file_kind::log, "*/entries/*"};

struct journal_scene {
  store_fixture store;
  log_maker one{{topic_id{1}, 0}};
  log_maker other{{topic_id{2}, 0}};

  explicit journal_scene(held_before before = held_before::zeros) {
    if (before == held_before::another_segment)
      store.options.generation_bytes = 1u << 20;
    store.open();
    one = store.begin(1);
    other = store.begin(2);
    if (before == held_before::another_segment)
      reuse_a_segment();
  }

  /// Writes until the journal goes on in a file that a dropped generation has left.
  void reuse_a_segment() {
    auto filler = store.begin(9);
    while (store->counters().generations == 1)
      store.write({filler.next(1, 9'000)});
    store.checkpoint_at_end(filler); // the files of an ended replica would not become spares
    store.tidy_all();
    await([this] { return !store.env.FileExists(store.generation(1)); });
    must(store->end_copy(filler.partition()));
    filler = store.begin(10);
    while (!decode_segment_header(store.env.contents(store.segments(2).back()))->was_used)
      store.write({filler.next(1, 9'000)});
  }

  /// For work of the store's own threads. The test's time limit ends a wait in vain.
  template <class F>
  static void await(F is_done) {
    while (!is_done())
      std::this_thread::yield();
  }

  [[nodiscard]] place_in_file place_of(const entry& e) const {
    const auto bytes = encoded(e);
    for (const auto& file : store.env.files(all_segments))
      if (const auto at = store.env.contents(file).find(bytes); at != std::string::npos)
        return {file, at};
    FAIL("no segment holds the entry");
    return {};
  }

  [[nodiscard]] result<void> try_write(std::vector<entry> entries) {
    return store->write({std::move(entries), {}, {}});
  }

  /// Nothing that is unsynced stays, and the store is closed.
  void lose_power(tail mode = tail::lost, std::uint64_t seed = 0) {
    store.env.power_cut({seed, mode});
    store.close();
    store.env.clear_faults();
    store.env.reboot();
  }

  /// Like SIGKILL: the store syncs nothing more, and the page cache stays.
  void kill() {
    store.env.add({.what = effect::lie});
    store.close();
    store.env.clear_faults();
  }

  void check_whole(const log_maker& log) {
    CHECK_FALSE(must(store->current(log.partition())).damage);
    check_equal(store.read_all(log.partition()), log.all());
  }

  [[nodiscard]] std::uint64_t end_of(const log_maker& log) {
    return must(store->current(log.partition())).last.index.value;
  }

  /// The words with which the directory is refused as damaged, twice alike.
  [[nodiscard]] std::string refusal() {
    const auto first = store.try_open();
    REQUIRE_FALSE(first);
    CHECK(first.error().code == ec::damaged);
    const auto second = store.try_open();
    CHECK((!second && second.error().detail == first.error().detail));
    return first.error().detail;
  }
};

} // namespace waybill::test
