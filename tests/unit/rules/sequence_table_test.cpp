// Which batches of Kafka's idempotent producers a partition takes, and which it recognises.
#include "actors/rules/delivery/sequence_table.hpp"
#include "storage/model/records_codec.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

struct sequence_scene {
  producer_limits limits{.producers_max = 2, .age_max = milliseconds{1'000}};
  sequence_table table{limits, {}};
  entry last;

  void commit(const sequence_claim& claim) {
    REQUIRE(takes(claim));
    ++last.index.value;
    last.first_offset = offsets_of(last).end;
    last.message_count = claim.records;
    table.appended(claim, last.index);
    table.apply(claim, last);
  }
  void restart() {
    partition_snapshot state;
    table.snapshot(state);
    table = {limits, *decode_partition_snapshot(encode(state))};
  }
  [[nodiscard]] bool takes(const sequence_claim& claim) const {
    return std::holds_alternative<take_it>(table.judge(claim));
  }
  [[nodiscard]] ec refusal(const sequence_claim& claim) const {
    return std::get<failure>(table.judge(claim)).code;
  }
};

TEST_CASE("the last five batches are recognised by their sequences, also after a restart") {
  sequence_scene s;
  for (std::uint64_t first = 0; first < 18; first += 3)
    s.commit({7, {}, {first}, 3});
  s.restart();
  CHECK(std::get<already_committed>(s.table.judge({7, {}, {3}, 3})).as.first_offset.value == 3);
  CHECK(s.refusal({7, {}, {0}, 3}) == ec::out_of_order);
  CHECK(s.refusal({7, {}, {15}, 4}) == ec::out_of_order);
  CHECK(s.refusal({7, {}, {19}, 1}) == ec::out_of_order);
  CHECK(s.takes({7, {}, {18}, 1}));
}

TEST_CASE("only a gap that lies before this leader's epoch may be one of lost batches") {
  sequence_scene s;
  CHECK(s.table.may_lack_earlier({7, {}, {10}, 2}, epoch{5}));
  s.last.written = epoch{5};
  s.commit({7, {}, {0}, 3});
  CHECK_FALSE(s.table.may_lack_earlier({7, {}, {10}, 2}, epoch{5}));
  CHECK(s.table.may_lack_earlier({7, {}, {10}, 2}, epoch{6}));
  CHECK_FALSE(s.table.may_lack_earlier({7, {}, {1}, 1}, epoch{6}));
}

TEST_CASE("a checkpoint with very many of Kafka's groups and producers can be read") {
  partition_snapshot state;
  state.groups.resize(50'000);
  state.sequences.resize(state.groups.size());
  for (std::uint64_t i = 0; i < state.groups.size(); ++i) {
    state.groups[i].group = "cache-" + std::to_string(i);
    state.groups[i].position = {message_offset{i}};
    state.sequences[i].producer = "waybill-kafka";
    state.sequences[i].instance = i;
  }
  const auto decoded = decode_partition_snapshot(encode(state));
  REQUIRE(decoded);
  const bool is_same = *decoded == state;
  CHECK(is_same);
}

TEST_CASE("a sequence counts from the moment its batch is appended") {
  sequence_scene s;
  CHECK(s.refusal({7, {}, {2}, 2}) == ec::out_of_order);
  s.table.appended({7, {}, {0}, 2}, log_index{4});
  CHECK(std::get<already_appended>(s.table.judge({7, {}, {0}, 2})).entry.value == 4);
  CHECK(s.takes({7, {}, {2}, 2}));
}

TEST_CASE("other records under a known sequence are never confirmed as a retry") {
  sequence_scene s;
  s.commit({7, {}, {0}, 1, {1, 1}});
  s.commit({7, {}, {0}, 1, {2, 2}});
  s.restart();
  CHECK(std::get<already_committed>(s.table.judge({7, {}, {0}, 1, {2, 2}})).as.first_offset.value ==
        1);
  s.commit({7, {}, {1}, 1, {3, 3}});
  CHECK(s.refusal({7, {}, {0}, 1, {4, 4}}) == ec::out_of_order);
}

TEST_CASE("a higher producer epoch begins at sequence 0, and fences the lower one") {
  sequence_scene s;
  s.commit({7, {0}, {0}, 2});
  CHECK(s.refusal({7, {1}, {2}, 2}) == ec::out_of_order);
  s.commit({7, {1}, {0}, 2});
  CHECK(s.refusal({7, {0}, {2}, 2}) == ec::fenced);
}

TEST_CASE("sequences wrap around after the highest 32-bit integer") {
  sequence_scene s;
  s.commit({7, {}, {0}, INT32_MAX});
  s.commit({7, {}, {INT32_MAX}, 3});
  CHECK(s.takes({7, {}, {2}, 1}));
}

TEST_CASE("a forgotten Kafka producer continues with any sequence, and a new one does not") {
  sequence_scene s;
  s.commit({7, {}, {0}, 1});
  s.table.pass_time(wall_time{milliseconds{1'000}});
  CHECK_FALSE(s.takes({7, {}, {9}, 1}));
  SECTION("by age") { s.table.pass_time(wall_time{milliseconds{1'001}}); }
  SECTION("by number") {
    s.commit({8, {}, {0}, 1});
    s.commit({9, {}, {0}, 1});
  }
  s.restart();
  CHECK(s.takes({7, {}, {9}, 1}));
  CHECK(s.refusal({10, {}, {9}, 1}) == ec::out_of_order);
}

} // namespace
} // namespace waybill
