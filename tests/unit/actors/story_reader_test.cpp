// Messages with a key, looked for in a log that is too long for one look.
#include "actors/node/story_reader.hpp"

#include "replica_scene.hpp"
#include "storage/model/records_codec.hpp"
#include "tests/support/keyed_batch.hpp"

using namespace waybill;
using namespace waybill::test;

namespace {

/// One message an entry; every 1,000th has the key "order-17".
entries a_long_log(std::uint64_t length) {
  entries log;
  log_position before;
  while (log.size() < length) {
    auto e = entry_behind(before, epoch{1});
    e.kind = entry_kind::messages;
    e.first_offset = message_offset{log.size()};
    e.message_count = 1;
    e.stamped = wall_time{milliseconds{e.index.value}};
    e.body = encode_publish_body({"till",
                                  producer_epoch{1},
                                  batch_number{e.index.value},
                                  {},
                                  batch_of(1, log.size() % 1'000 == 0 ? "order-17" : "another"),
                                  {}});
    e.hash = chain_hash(e);
    before = position_of(e);
    log.push_back(std::move(e));
  }
  return log;
}

} // namespace

TEST_CASE(
    "a search for a key that had no time to go on says where, and finds the rest from there") {
  fault_env env;
  store_options options;
  options.directory = "/data/node";
  options.env = &env;
  const auto data = *store::open(options);
  REQUIRE(data->begin_copy(partition, copy_id{7}));
  const auto log = a_long_log(10'000);
  REQUIRE(data->write({.entries = log, .records = {}, .promises = {}}));

  std::vector<message_offset> newest;
  int looks = 0;
  for (auto last = log.back().index; last != log_index{}; ++looks) {
    const walk_end at_once{};
    const auto found = find_messages(*data, partition, last, "order-17", 1'000, at_once);
    REQUIRE(found);
    CHECK(found->others == 0);
    newest.insert(newest.end(), found->newest.begin(), found->newest.end());
    if (found->reached == log_index{})
      break;
    REQUIRE(found->reached <= last);
    CHECK(found->told_from == log[found->reached.value - 1].stamped);
    last = log_index{found->reached.value - 1};
  }
  CHECK(looks > 1);
  REQUIRE(newest.size() == 10);
  for (std::uint64_t i = 0; i < newest.size(); ++i)
    CHECK(newest[i] == message_offset{9'000 - 1'000 * i});
}
