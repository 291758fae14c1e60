// Which requests get the slice that a node has read ahead for a backup.
#include "actors/rules/backup/log_serving.hpp"
#include "tests/unit/storage/store_fixture.hpp"

using namespace waybill;

namespace {

/// Two partitions with one entry in each slice. The first slice of `log` has been served.
struct served_logs {
  served_logs() {
    store.options.generation_bytes = 64U << 20U;
    store.open();
    log = store.begin(1);
    other = store.begin(2);
    for (int count = 0; count < 4; ++count)
      store.write({log.next(1, slice_bytes + 1), other.next(1, slice_bytes + 1)});
    reader = std::make_unique<log_read_ahead>(*store);
    REQUIRE(test::must(serve(log, 0, 3)).count == 1);
  }

  [[nodiscard]] result<log_slice> serve(const test::log_maker& from, std::uint64_t after,
                                        std::uint64_t commit) const {
    result<log_slice> response = failure{ec::timed_out, "no response"};
    reader->serve(from.partition(), after == 0 ? log_position{} : position_of(from.at(after)),
                  {position_of(from.at(commit)), {}, {}},
                  [&response](const result<log_slice>& slice) { response = slice; });
    return response;
  }

  /// From now on, only a slice that was read ahead can be served.
  void remove_log() { test::must(store->end_copy(log.partition())); }

  test::store_fixture store;
  test::log_maker log{partition_id{}}, other{partition_id{}};
  std::unique_ptr<log_read_ahead> reader;
};

} // namespace

TEST_CASE_METHOD(served_logs, "alternating readers get their own entries, up to the commit") {
  for (std::uint64_t after = 1; after < 3; ++after)
    for (const auto* const each : {&other, &log})
      CHECK(test::must(serve(*each, after, 3)).end.at == position_of(each->at(after + 1)));
  CHECK(test::must(serve(log, 3, 3)).count == 0);
}

TEST_CASE_METHOD(served_logs,
                 "a slice that was read ahead is served once, with the newest commit") {
  remove_log();
  REQUIRE(serve(other, 0, 4));
  const auto slice = test::must(serve(log, 1, 4));
  CHECK(slice.end.at == position_of(log.at(2)));
  CHECK(slice.commit == log_index{4});
  CHECK_FALSE(serve(log, 1, 4));
}

TEST_CASE_METHOD(served_logs, "a slice that was read ahead is not served") {
  remove_log();
  SECTION("for another position") { CHECK_FALSE(serve(log, 2, 4)); }
  SECTION("beyond the commit") { CHECK_FALSE(serve(log, 1, 1)); }
  SECTION("after the log was replaced") {
    log.go_back_to(log_index{1});
    log.next_many(3);
    CHECK_FALSE(serve(log, 1, 4));
  }
  SECTION("after it has expired") {
    reader->clear();
    CHECK_FALSE(serve(log, 1, 4));
  }
}
