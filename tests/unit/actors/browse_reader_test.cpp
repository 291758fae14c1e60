// Messages looked at in a log that has lost what every group had settled.
#include "actors/node/browse_reader.hpp"

#include "replica_scene.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"
#include "tests/support/keyed_batch.hpp"

using namespace waybill;
using namespace waybill::test;

namespace {

constexpr std::uint64_t entries_of_log = 20;
constexpr std::uint32_t messages_of_entry = 3;
constexpr message_offset end_of_log{entries_of_log * messages_of_entry};

/// Three messages an entry, a millisecond apart; those of every fourth have the key "order-17".
entries a_log() {
  entries log;
  log_position before;
  while (log.size() < entries_of_log) {
    auto e = entry_behind(before, epoch{1});
    e.kind = entry_kind::messages;
    e.first_offset = message_offset{log.size() * messages_of_entry};
    e.message_count = messages_of_entry;
    e.stamped = wall_time{milliseconds{e.index.value}};
    auto batch = batch_of(messages_of_entry, log.size() % 4 == 0 ? "order-17" : "another");
    e.body = encode_publish_body(
        {"till", producer_epoch{1}, batch_number{e.index.value}, {}, batch, {}});
    e.hash = chain_hash(e);
    before = position_of(e);
    log.push_back(std::move(e));
  }
  return log;
}

struct kept_log {
  kept_log() {
    store_options options;
    options.directory = "/data/node";
    options.env = &env;
    options.generation_entries = 4;
    data = *store::open(options);
    REQUIRE(data->begin_copy(partition, copy_id{7}));
    log = a_log();
    for (const auto& e : log)
      REQUIRE(data->write({.entries = {e}, .records = {}, .promises = {}}));
  }
  /// What is not needed goes, with its generation.
  void drop_all_but(const std::vector<offset_range>& needed) {
    checkpoint done;
    done.state.at = position_of(log.back());
    done.state.next_offset = end_of_log;
    done.needed = needed;
    const std::vector<std::pair<partition_id, checkpoint>> all{{partition, done}};
    REQUIRE(data->write_checkpoints(all));
    for (auto more = data->tidy(); more && *more;)
      more = data->tidy();
  }
  [[nodiscard]] browsed_messages look(const browse_wish& wish) const {
    auto found = browse(*data, partition, end_of_log, wish);
    REQUIRE(found);
    return *std::move(found);
  }

  fault_env env;
  std::unique_ptr<store> data;
  entries log;
};

std::vector<std::uint64_t> offsets_in(const browsed_messages& found) {
  std::vector<std::uint64_t> all;
  for (const auto& each : found.found)
    for (const auto& m : each.messages)
      all.push_back(m.offset.value);
  return all;
}

std::vector<std::uint64_t> numbers(std::uint64_t from, std::uint64_t end) {
  std::vector<std::uint64_t> all;
  for (; from < end; ++from)
    all.push_back(from);
  return all;
}

} // namespace

TEST_CASE("looks that go on where the last one ended show every message once") {
  const kept_log here;
  for (const std::uint32_t most : {1, 2, 7, 100}) {
    std::vector<std::uint64_t> forwards;
    for (browse_wish wish{.messages_max = most}; wish.offset < end_of_log;) {
      const auto found = here.look(wish);
      CHECK(found.first == wish.offset);
      CHECK(found.gone.empty());
      const auto some = offsets_in(found);
      CHECK(some.size() <= most);
      forwards.insert(forwards.end(), some.begin(), some.end());
      wish.offset = found.next;
    }
    CHECK(forwards == numbers(0, end_of_log.value));

    std::vector<std::uint64_t> backwards;
    browse_wish wish{.from = browse_wish::start::before,
                     .offset = message_offset{1'000'000},
                     .messages_max = most};
    while (wish.offset > message_offset{}) {
      const auto found = here.look(wish);
      CHECK(found.next == std::min(wish.offset, end_of_log));
      const auto some = offsets_in(found);
      backwards.insert(backwards.begin(), some.begin(), some.end());
      wish.offset = found.first;
    }
    CHECK(backwards == numbers(0, end_of_log.value));
  }
}

TEST_CASE("what is not committed is not shown") {
  const kept_log here;
  const auto found = browse(*here.data, partition, message_offset{7}, {});
  REQUIRE(found);
  CHECK(offsets_in(*found) == numbers(0, 7));
  CHECK(found->next == message_offset{7});
}

TEST_CASE("a time leads to the first message that was taken then or later") {
  const kept_log here;
  const auto since = [&](int at) {
    return here.look({.from = browse_wish::start::time, .at = wall_time{milliseconds{at}}}).first;
  };
  CHECK(since(0) == message_offset{0});
  CHECK(since(5) == message_offset{12});
  CHECK(since(1'000) == end_of_log);
}

TEST_CASE("messages with a key come with the batch's bytes cut to them, and plain") {
  const kept_log here;
  const auto found = here.look({.offset = message_offset{1}, .key = "order-17"});
  CHECK(offsets_in(found) ==
        std::vector<std::uint64_t>{1, 2, 12, 13, 14, 24, 25, 26, 36, 37, 38, 48, 49, 50});
  for (const auto& each : found.found) {
    const auto messages = read_batch(each.batch.view());
    REQUIRE(messages);
    CHECK(messages->size() == each.messages.size());
    CHECK(messages->front().key == "order-17");
  }
}

TEST_CASE("where messages are gone a look passes over them, and names them") {
  kept_log here;
  here.drop_all_but({{message_offset{0}, message_offset{3}}, {message_offset{30}, end_of_log}});
  const auto gone = here.data->dropped(partition)->ranges;
  REQUIRE_FALSE(gone.empty());

  const auto forwards = here.look({});
  const auto backwards =
      here.look({.from = browse_wish::start::before, .offset = message_offset{1'000'000}});
  CHECK(offsets_in(forwards) == offsets_in(backwards));
  CHECK(forwards.gone == backwards.gone);
  std::uint64_t missing = 0;
  for (const auto& each : forwards.gone)
    missing += each.end.value - each.first.value;
  CHECK(missing > 0);
  CHECK(missing + offsets_in(forwards).size() == end_of_log.value);

  const auto inside = here.look({.offset = forwards.gone.front().first, .messages_max = 1});
  CHECK(inside.gone == std::vector<offset_range>{forwards.gone.front()});
  CHECK(offsets_in(inside) == std::vector<std::uint64_t>{forwards.gone.front().end.value});
}

TEST_CASE("where they lie is told without their bytes") {
  const kept_log here;
  const auto found = here.look({.only_places = true});
  CHECK(offsets_in(found) == numbers(0, end_of_log.value));
  CHECK(found.found.front().batch.size() == 0);
  CHECK(found.found.back().published == here.log.back().stamped);
}
