// Filling a copy from a leader's checkpoint: all of it or nothing, whatever happens meanwhile.
#include "storage/checkpoint_codec.hpp"
#include "tests/unit/storage/store_fixture.hpp"

#include <leveldb/db.h>

#include <algorithm>

namespace waybill::filled {
namespace {

using Catch::Matchers::Contains;
using test::check_equal;
using test::must;

const std::vector<std::string> groups{"billing", "shipping"};

void make_small(test::store_fixture& store) {
  store.options.generation_entries = 10;
  store.options.write_buffer_bytes = 64u << 10;
}

/// Those of a partition's dead letters that the checkpoint has, as they are sent.
std::vector<letter_change> letters_in(store& from, partition_id partition) {
  std::vector<letter_change> all;
  for (const auto& group : groups)
    for (auto& each : must(from.dead_letters(partition, group, {}, 1'000, 1u << 30)))
      all.emplace_back(dead_letter_put{partition, group, std::move(each)});
  return all;
}

/// A leader's store that has dropped much, and what it sends.
struct leader {
  test::store_fixture data;
  test::log_maker log{{topic_id{1}, 0}};
  checkpoint up_to;
  dropped_books dropped;
  std::vector<entry> live; ///< up to the checkpoint
  std::vector<letter_change> letters;
  copy_id fresh{777}; ///< the name of the next copy that is filled

  /// @param needed messages that some group needs; of `entries` with two each
  explicit leader(std::size_t entries = 57,
                  std::vector<offset_range> needed = {{message_offset{31}, message_offset{35}},
                                                      {message_offset{70}, message_offset{71}}}) {
    make_small(data);
    data.open();
    log = data.begin(1);
    for (std::size_t i = 0; i < entries; ++i)
      data.write({log.next(i % 4 == 3 ? 0 : 2, 2'000)}); // smaller ones would be packed
    up_to.state.at = log.last();
    up_to.state.next_offset = log.next_offset();
    up_to.state.last_stamp = log.all().back().stamped;
    up_to.needed = std::move(needed);
    for (const auto& name : groups) {
      auto& group = up_to.state.groups.emplace_back();
      group.group = name;
      for (std::uint64_t offset = 3; offset < 20; offset += name.size()) {
        dead_letter letter;
        letter.offset = message_offset{offset};
        letter.message = name + std::string(offset * 100, 'x');
        group.dead_letters[letter.offset] = {};
        letters.emplace_back(dead_letter_put{log.partition(), name, letter});
      }
    }
    must(data->write_dead_letters(letters));
    must(data->write_checkpoints(
        std::vector<std::pair<partition_id, checkpoint>>{{log.partition(), up_to}}));
    data.tidy_all();
    dropped = must(data->dropped(log.partition()));
    live = data.read_all(log.partition());
    REQUIRE(encode_checkpoint(*must(data->newest_checkpoint(log.partition()))) ==
            encode_checkpoint(up_to));
  }
  [[nodiscard]] partition_id partition() const { return log.partition(); }

  void begin(store& to) { must(to.begin_filling(partition(), fresh, up_to, dropped)); }
  void fill_all(store& to) {
    begin(to);
    must(to.fill(partition(), live));
    must(to.fill_letters(partition(), letters));
    must(to.finish_filling(partition()));
  }
};

/// The copy is its leader's, as of the checkpoint.
void check_filled(store& filled, leader& from) {
  const auto now = must(filled.current(from.partition()));
  INFO((now.damage ? now.damage->detail : std::string{}));
  REQUIRE_FALSE(now.damage);
  CHECK(now.copy == from.fresh);
  CHECK(now.last == from.up_to.state.at);
  CHECK(now.next_offset == from.up_to.state.next_offset);
  CHECK(now.last_stamp == from.up_to.state.last_stamp);
  CHECK(encode_checkpoint(*must(filled.newest_checkpoint(from.partition()))) ==
        encode_checkpoint(from.up_to));
  CHECK(encode_dropped(must(filled.dropped(from.partition()))) == encode_dropped(from.dropped));
  check_equal(must(filled.read(from.partition(), log_index{1}, 1u << 30)), from.live);
  CHECK(encode_letters(letters_in(filled, from.partition())) == encode_letters(from.letters));
}

TEST_CASE("the pieces of a checkpoint stay, and a replica is not filled without them",
          "[store][fill]") {
  leader from;
  const auto piece = from.log.next(0, 100, entry_kind::piece);
  const auto replaced = from.log.next(0, 100, entry_kind::piece);
  from.data.write({piece, replaced});
  for (int i = 0; i < 20; ++i)
    from.data.write({from.log.next(2, 2'000)});
  auto& state = from.up_to.state;
  state.at = from.log.last();
  state.next_offset = from.log.next_offset();
  state.last_stamp = from.log.all().back().stamped;
  state.compaction.horizon = {10};
  state.compaction.pieces = {{.offsets = {{0}, {10}}, .entry = piece.index}};
  must(from.data->write_checkpoints(std::vector{std::pair{from.partition(), from.up_to}}));
  from.data.reopen();
  from.data.tidy_all();
  CHECK(must(from.data->entry_at(from.partition(), piece.index)));
  CHECK_FALSE(must(from.data->entry_at(from.partition(), replaced.index)));

  from.dropped = must(from.data->dropped(from.partition()));
  from.live = from.data.read_all(from.partition());
  test::store_fixture store;
  store.open();
  auto lacking = from.up_to;
  lacking.state.compaction.pieces.front().entry = replaced.index;
  CHECK_FALSE(store->begin_filling(from.partition(), from.fresh, lacking, from.dropped));
  from.fill_all(*store);
  check_filled(*store, from);
}

TEST_CASE("a copy that was filled is its leader's, and goes on like any other", "[store][fill]") {
  // The log may end in a live entry, in a dropped range, or have lost its first one.
  const auto entries = GENERATE(57u, 60u, 61u);
  leader from{entries};
  REQUIRE(from.dropped.ranges.size() > 1);
  test::store_fixture store;
  make_small(store);
  store.open();
  auto other = store.begin(2);
  from.begin(*store);
  for (const auto& e : from.live) {
    must(store->fill(from.partition(), std::vector<entry>{e}));
    store.write({other.next()}); // the others go on meanwhile
  }
  must(store->fill_letters(from.partition(), from.letters));
  must(store->finish_filling(from.partition()));
  for (const bool again : {false, true}) {
    if (again)
      store.reopen();
    check_filled(*store, from);
    check_equal(store.read_all(other.partition()), other.all());
  }
  CHECK(store->recovered().at(from.partition()).checkpointed == from.up_to.state);

  for (int i = 0; i < 25; ++i)
    store.write({from.log.next(), other.next()});
  from.log.go_back_to(log_index{entries + 20});
  must(store->truncate(from.partition(), log_index{entries + 20}, from.log.next_many(3)));
  auto expected = from.live;
  for (auto i = entries + 1; i <= from.log.all().size(); ++i)
    expected.push_back(from.log.at(i));
  check_equal(store.read_all(from.partition()), expected);
  store.reopen();
  check_equal(store.read_all(from.partition()), expected);

  store.checkpoint_at_end(from.log);
  store.checkpoint_at_end(other);
  store.tidy_all();
  for (const bool again : {false, true}) {
    if (again)
      store.reopen();
    CHECK_FALSE(must(store->current(from.partition())).damage);
    const auto books = must(store->dropped(from.partition()));
    REQUIRE(books.ranges.size() == 1);
    CHECK(books.ranges[0].after == from.log.at(books.ranges[0].entries.last.value).hash);
    const auto rest = store.read_all(from.partition());
    CHECK(rest.size() + books.ranges[0].entries.last.value == from.log.all().size());
  }
}

TEST_CASE("entries without messages may have been dropped from amid needed messages",
          "[store][fill]") {
  leader from{57, {{message_offset{31}, message_offset{45}}}};
  const auto gone = std::ranges::find(from.live, log_index{24}, &entry::index);
  REQUIRE(gone != from.live.end());
  REQUIRE(offsets_of(*gone) == offset_range{message_offset{36}, message_offset{36}});
  const auto behind = std::ranges::find_if(from.dropped.ranges, [](const dropped_range& each) {
    return each.entries.first > log_index{24};
  });
  from.dropped.ranges.insert(
      behind, {{gone->index, gone->index}, gone->previous, gone->hash, offsets_of(*gone)});
  from.live.erase(gone);
  test::store_fixture store;
  make_small(store);
  store.open();
  from.fill_all(*store);
  check_filled(*store, from);
}

TEST_CASE("the dead letters of a checkpoint are read in pieces, also those that went since",
          "[store][fill]") {
  leader from;
  const auto id = from.partition();
  const auto read_all = [&](std::size_t bytes_max) {
    std::vector<letter_change> all;
    for (;;) {
      const auto some = must(from.data->checkpoint_letters(id, from.up_to, all.size(), bytes_max));
      if (some.empty())
        return all;
      all.insert(all.end(), some.begin(), some.end());
    }
  };
  const auto bytes_max = GENERATE(0u, 2'000u, 1u << 20);
  CHECK(encode_letters(read_all(bytes_max)) == encode_letters(from.letters));
  dead_letter later; // died after the checkpoint, between two that it has
  later.offset = message_offset{4};
  later.message = "later";
  std::vector<letter_change> changes{dead_letter_put{id, "billing", later}};
  for (const std::size_t gone : {0u, 2u, 4u}) {
    const auto& put = std::get<dead_letter_put>(from.letters.at(gone));
    changes.emplace_back(dead_letter_removed{id, put.group, put.letter.offset});
  }
  must(from.data->write_dead_letters(changes));
  auto sent = read_all(bytes_max);
  CHECK(encode_letters(sent) == encode_letters(from.letters));
  for (const std::size_t gone : {0u, 1u, 2u}) // as commit ce17d4b sends them
    sent.at(2 * gone) = changes.at(1 + gone);
  test::store_fixture store;
  store.open();
  from.begin(*store);
  must(store->fill(id, from.live));
  must(store->fill_letters(id, sent));
  must(store->finish_filling(id));
  CHECK(letters_in(*store, id).size() == from.letters.size() - 3);

  ++from.up_to.state.at.index.value;
  CHECK(from.data->checkpoint_letters(id, from.up_to, 0, 1).error().code == ec::bad_argument);
}

TEST_CASE("a follower's uncommitted tail above a filled checkpoint is cut down to it",
          "[store][fill]") {
  leader from{GENERATE(57u, 60u)};
  test::store_fixture store;
  make_small(store);
  store.open();
  from.fill_all(*store);
  const auto end = from.log.last().index;
  for (int i = 0; i < 14; ++i)
    store.write({from.log.next()});
  from.log.go_back_to(end);
  must(store->truncate(from.partition(), end, {}));
  check_filled(*store, from);
  store.reopen();
  check_filled(*store, from);
  store.write({from.log.next()});
  CHECK(must(store->current(from.partition())).last == from.log.last());
}

TEST_CASE("a copy that is being filled is there for nobody", "[store][fill]") {
  leader from;
  test::store_fixture store;
  make_small(store);
  store.open();
  const auto id = from.partition();
  CHECK(store->fill(id, from.live).error().code == ec::unknown_partition);
  CHECK(store->fill_letters(id, from.letters).error().code == ec::unknown_partition);
  CHECK(store->finish_filling(id).error().code == ec::unknown_partition);
  CHECK(store->abandon_filling(id).error().code == ec::unknown_partition);
  from.begin(*store);
  must(store->fill(id, from.live));
  CHECK(store->current(id).error().code == ec::unknown_partition);
  CHECK(store->newest_checkpoint(id).error().code == ec::unknown_partition);
  CHECK(store->read(id, log_index{1}, 1).error().code == ec::unknown_partition);
  CHECK(store->dead_letters(id, "billing", {}, 1, 1).error().code == ec::unknown_partition);
  CHECK(store->end_copy(id).error().code == ec::unknown_partition);
  write_set set;
  set.entries = {from.log.next()};
  CHECK(store->write(set).error().code == ec::unknown_partition);
  CHECK(store->begin_copy(id, copy_id{5}).error().code == ec::bad_argument);
  must(store->abandon_filling(id));
  must(store->begin_copy(id, copy_id{5}));
  CHECK(must(store->current(id)).last == log_position{});
}

TEST_CASE("what is missing, or not of the leader's log, makes no copy", "[store][fill]") {
  leader from;
  test::store_fixture store;
  make_small(store);
  store.open();
  const auto id = from.partition();
  const auto refused = [](const result<void>& outcome, const std::string& words) {
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == ec::damaged);
    CHECK_THAT(outcome.error().detail, Contains(words));
  };
  SECTION("a live entry at the end, or amid others") {
    from.begin(*store);
    const std::span<const entry> live{from.live};
    refused(store->finish_filling(id), "is missing");
    refused(store->fill(id, live.subspan(1)), "is the next one");
    must(store->fill(id, live.first(live.size() - 1)));
    must(store->fill_letters(id, from.letters));
    refused(store->finish_filling(id), "entry 57 is missing");
    refused(store->fill(id, live.first(1)), "is the next one");
    must(store->fill(id, live.last(1))); // what was refused has changed nothing
    refused(store->fill(id, std::vector<entry>{from.log.next()}), "after the checkpoint");
    must(store->finish_filling(id));
    check_filled(*store, from);
  }
  SECTION("a dead letter, unless the log after the checkpoint takes it away") {
    from.begin(*store);
    must(store->fill(id, from.live));
    const auto last = std::get<dead_letter_put>(from.letters.back());
    from.letters.pop_back();
    must(store->fill_letters(id, from.letters));
    refused(store->finish_filling(id), "dead letter " + std::to_string(last.letter.offset.value));
    auto later = last; // died after the checkpoint
    later.letter.offset = message_offset{90};
    must(store->fill_letters(
        id, std::vector<letter_change>{dead_letter_removed{id, last.group, last.letter.offset},
                                       later}));
    must(store->finish_filling(id));
    check_filled(*store, from);
  }
  SECTION("an entry of another chain") {
    from.begin(*store);
    auto& forged = from.live[from.live.size() - 2];
    forged.body = shared_bytes{std::string(100, 'x')};
    forged.hash = chain_hash(forged);
    refused(store->fill(id, from.live), "does not continue the chain");
  }
  SECTION("a last entry that is another one") {
    from.begin(*store);
    auto& forged = from.live.back();
    forged.body = shared_bytes{std::string(100, 'x')};
    forged.hash = chain_hash(forged);
    must(store->fill(id, from.live));
    refused(store->finish_filling(id), "does not lead to the checkpoint");
  }
  SECTION("a dropped range with another edge") {
    auto& range = from.dropped.ranges[1];
    const bool before = GENERATE(true, false);
    (before ? range.before : range.after).low ^= 1;
    from.begin(*store);
    refused(store->fill(id, from.live), "continue the chain");
  }
  SECTION("books that contradict the checkpoint") {
    must(store->begin_copy(id, copy_id{5}));
    const auto begin = [&](const dropped_books& books) {
      return store->begin_filling(id, from.fresh, from.up_to, books);
    };
    auto books = from.dropped;
    ++books.messages;
    refused(begin(books), "were counted");
    books = from.dropped;
    std::swap(books.ranges[0], books.ranges[1]);
    refused(begin(books), "not in order");
    books = from.dropped;
    books.ranges.back().entries.last.value = 100;
    refused(begin(books), "after the checkpoint");
    from.up_to.needed.insert(from.up_to.needed.begin(), {message_offset{1}, message_offset{2}});
    refused(begin(from.dropped), "message 1 was dropped");
    CHECK(must(store->current(id)).copy == copy_id{5}); // which lives on
  }
}

TEST_CASE("a disk without room for a tail is filled with the needed entries alone",
          "[store][fill]") {
  leader from{GENERATE(57u, 60u)};
  test::store_fixture store;
  make_small(store);
  store.options.tail_bytes = 1u << 30;
  store.options.disk_free = [] { return std::uint64_t{100} << 20; };
  store.open();
  from.fill_all(*store);
  store.reopen();
  const auto now = must(store->current(from.partition()));
  CHECK_FALSE(now.damage);
  CHECK(now.last == from.up_to.state.at);
  const auto kept = store.read_all(from.partition());
  REQUIRE(kept.size() == 4); // with the messages 30 to 35, 70 and 71
  CHECK(must(store->dropped(from.partition())).messages + 8 == from.up_to.state.next_offset.value);
}

TEST_CASE("a full disk refuses what fills a copy, and the store goes on", "[store][fill]") {
  leader from;
  test::store_fixture store;
  make_small(store);
  std::uint64_t free = 1u << 30;
  store.options.disk_free = [&free] { return free; };
  store.open();
  const auto id = from.partition();
  const auto first_refused = [&](auto call) {
    free = 0;
    CHECK(call().error().code == ec::disk_full);
    free = 1u << 30;
    must(call());
  };
  first_refused([&] { return store->begin_filling(id, from.fresh, from.up_to, from.dropped); });
  first_refused([&] { return store->fill(id, from.live); });
  first_refused([&] { return store->fill_letters(id, from.letters); });
  first_refused([&] { return store->finish_filling(id); });
  check_filled(*store, from);
  store.reopen();
  check_filled(*store, from);
}

/// Keys of dead letters in a closed store.
std::size_t letters_on_disk(test::store_fixture& store) {
  leveldb::Options options;
  options.env = &store.env;
  leveldb::DB* opened = nullptr;
  REQUIRE(leveldb::DB::Open(options, (store.options.directory / "state").string(), &opened).ok());
  const std::unique_ptr<leveldb::DB> database{opened};
  const std::unique_ptr<leveldb::Iterator> each{database->NewIterator({})};
  std::size_t count = 0;
  for (each->Seek("l"); each->Valid() && each->key().starts_with("l"); each->Next())
    ++count;
  return count;
}

TEST_CASE("of a copy that was not finished, or has ended, nothing stays", "[store][fill]") {
  leader from;
  test::store_fixture store;
  make_small(store);
  store.open();
  auto other = store.begin(2);
  const auto id = from.partition();
  enum class end { abandoned, begun_anew, forgotten, finished_and_ended };
  const auto how =
      GENERATE(end::abandoned, end::begun_anew, end::forgotten, end::finished_and_ended);
  const bool again = GENERATE(false, true);
  INFO("ended as " << static_cast<int>(how) << (again ? ", then a restart" : ""));
  from.begin(*store);
  must(store->fill(id, from.live));
  must(store->fill_letters(id, from.letters));
  store.write({other.next()});
  store.checkpoint_at_end(other); // which writes all dead letters that wait
  if (how == end::finished_and_ended) {
    must(store->finish_filling(id));
    must(store->end_copy(id));
  } else if (how == end::begun_anew) {
    must(store->begin_filling(id, copy_id{778}, from.up_to, from.dropped));
    must(store->abandon_filling(id));
  } else if (how == end::abandoned) {
    must(store->abandon_filling(id));
  }
  if (again || how == end::forgotten)
    store.reopen();
  CHECK_FALSE(store->recovered().contains(id));
  for (int i = 0; i < 12; ++i)
    store.write({other.next()});
  store.checkpoint_at_end(other);
  store.tidy_all();
  CHECK(store->statistics().generations == 1);
  store.close();
  CHECK(letters_on_disk(store) == 0);
  store.open();
  CHECK_FALSE(store->recovered().contains(id));
  must(store->begin_copy(id, copy_id{779}));
  CHECK(store.read_all(id).empty());
}

/// A replica that was too far behind is filled, beside a partition that goes on.
struct scenario {
  leader& from;
  test::log_maker old{from.partition()};
  test::log_maker other{{topic_id{2}, 0}};
  std::size_t other_confirmed = 0;
  enum class state { none, old, gone, filled };
  state confirmed = state::none;
  state tried = state::none;

  /// @returns whether the call went well; from then on `to` is what must be there
  bool reach(state to, const result<void>& outcome) {
    tried = to;
    if (outcome)
      confirmed = to;
    return static_cast<bool>(outcome);
  }
  bool write(store& s, test::log_maker& log) {
    write_set set;
    set.entries = {log.next()};
    return static_cast<bool>(s.write(set));
  }
  bool write_other(store& s) {
    if (!write(s, other))
      return false;
    other_confirmed = other.all().size();
    return true;
  }
  /// @returns false at the first call that fails
  bool run(store& s) {
    if (!s.begin_copy(other.partition(), copy_id{2}) ||
        !reach(state::old, s.begin_copy(old.partition(), copy_id{1})))
      return false;
    for (int i = 0; i < 3; ++i)
      if (!write(s, old) || !write_other(s))
        return false;
    if (!reach(state::gone, s.begin_filling(old.partition(), from.fresh, from.up_to, from.dropped)))
      return false;
    const std::span<const entry> live{from.live};
    for (std::size_t at = 0; at < live.size(); at += 4)
      if (!s.fill(old.partition(), live.subspan(at, std::min<std::size_t>(4, live.size() - at))) ||
          !write_other(s))
        return false;
    return s.fill_letters(old.partition(), from.letters) && write_other(s) &&
           reach(state::filled, s.finish_filling(old.partition())) && write_other(s);
  }
  void check(store& s) {
    const auto found = s.current(old.partition());
    const auto now = !found ? state::gone : found->copy == from.fresh ? state::filled : state::old;
    const auto is = [now](state expected) {
      return now == expected || (now == state::gone && expected == state::none);
    };
    INFO("found " << static_cast<int>(now) << ", confirmed " << static_cast<int>(confirmed)
                  << ", tried " << static_cast<int>(tried));
    REQUIRE((is(confirmed) || is(tried)));
    if (now == state::filled)
      check_filled(s, from);
    if (now == state::old)
      CHECK_FALSE(found->damage);
    if (other_confirmed == 0)
      return;
    const auto end = must(s.current(other.partition())).last.index.value;
    CHECK((end == other_confirmed || end == other.all().size()));
    const auto entries = must(s.read(other.partition(), log_index{1}, 1u << 20));
    CHECK(entries.size() == end);
  }
};

TEST_CASE("a power cut at any step leaves the whole copy or no trace of it", "[store][crash]") {
  leader from;
  std::uint64_t operations = 0;
  {
    test::store_fixture store;
    make_small(store);
    store.open();
    const auto before = store.env.counters().operations;
    scenario all{from};
    REQUIRE(all.run(*store));
    CHECK(store->statistics().generations > 2);
    operations = store.env.counters().operations - before;
    all.check(*store);
  }
  for (std::uint64_t after = 0; after < operations; ++after) {
    INFO("cut after " << after << " of " << operations << " operations");
    test::store_fixture store;
    make_small(store);
    store.open();
    scenario all{from};
    store.cut_power_in([&] { all.run(*store); }, after,
                       after % 2 == 0 ? test::tail::torn : test::tail::whole);
    store.open();
    all.check(*store);
    store.reopen(); // what the first start finished is finished
    all.check(*store);
    store.tidy_all();
    all.check(*store);
    if (store->current(from.partition()))
      continue;
    ++from.fresh.value;
    from.fill_all(*store);
    check_filled(*store, from);
  }
}

} // namespace
} // namespace waybill::filled
