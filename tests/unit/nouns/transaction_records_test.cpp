// The bytes of steps, parts, homes and pages of rollbacks. No two fields have the same value.
#include "storage/model/records_codec.hpp"

#include <catch2/catch.hpp>

namespace waybill {
namespace {

wall_time ms_after_1970(int count) { return wall_time{milliseconds{count}}; }

struct transaction_samples {
  transaction_id id{{{1}, {2}, {3, 4}}, {{5}, 6}, {7}};
  transaction_producer producer{8, {9}};
  held_acks acks{"billing", {{{10}, {11}}, {{12}, {13}}}};
  held_position position{"stock", {14}, std::string{"\0\xff", 2}, 15, {16, 17}};
  listed_part listed{{{18}, 19}, "orders"};
  batch_receipt stored{{20}, {{21}, {22}, {23, 24}}};
  registered_name name{name_kind::producer,
                       std::string{"k\0y", 3},
                       ms_after_1970(25),
                       id,
                       transaction_state::rolled_back,
                       "ann",
                       producer,
                       {26, {27}},
                       milliseconds{28},
                       {29, 30, 31},
                       {stored}};
  home_reset reset{{32}, ms_after_1970(33), true};
};

} // namespace

TEST_CASE_METHOD(transaction_samples, "every step of a transaction comes back from its bytes",
                 "[nouns]") {
  decision_record record{
      .steps = {{transaction_action::reset,
                 id,
                 producer,
                 true,
                 decision_cause::manual,
                 "bob",
                 {{{{34}, 35}, {36}}},
                 acks,
                 position,
                 {listed},
                 milliseconds{37},
                 name,
                 {stored},
                 reset}},
      .pages = {{page_action::store, {38}}, {page_action::load, {39}, acks.messages}}};
  for (std::uint8_t action = 1; action <= 14; ++action)
    record.steps.push_back({static_cast<transaction_action>(action)});
  const auto read = decode_decision_record(encode(record));
  REQUIRE(read);
  CHECK(*read == record);
}

TEST_CASE("a decision with an unknown action is refused", "[nouns]") {
  for (const int action : {0, 15})
    CHECK_FALSE(decode_decision_record(
        encode(decision_record{.steps = {{static_cast<transaction_action>(action)}}})));
  for (const int action : {0, 4})
    CHECK_FALSE(decode_decision_record(
        encode(decision_record{.pages = {{static_cast<page_action>(action)}}})));
}

TEST_CASE_METHOD(transaction_samples,
                 "parts, homes and pages come back from a checkpoint of format 4", "[nouns]") {
  partition_snapshot state;
  CHECK_FALSE(needs_format_4(state));
  SECTION("parts") {
    const part_range range{{{40}, {41}}, stored.entry, ms_after_1970(42)};
    state.transactions.parts = {
        {{id, producer, "bob", ms_after_1970(43), {44}, {45}, true, {range}, {acks}, {position}}},
        {{producer, id, "audit", {46, 47}, ms_after_1970(48)}},
        {{"mail", 49, ms_after_1970(50)}}};
  }
  SECTION("a home") {
    const home_transaction row{id,
                               name_kind::producer,
                               "shop",
                               "bob",
                               producer,
                               ms_after_1970(51),
                               milliseconds{52},
                               {listed},
                               transaction_state::committed,
                               true};
    state.transactions.home = {{row}, {name, {name_kind::key, "unused"}}, reset};
  }
  SECTION("pages") {
    state.transactions.pages = {{{{53}, {54}}, 55, {56, 57}, false}, {{{54}, {58}}, 59, {60, 61}}};
  }
  const auto read = decode_partition_snapshot(encode(state));
  REQUIRE(read);
  CHECK(*read == state);
  CHECK(needs_format_4(state));
}

} // namespace waybill
