// The codec on good and bad bytes. tests/kafka/protocol_test.py checks it against a client's.
#include "net/kafka/rules/apis.hpp"
#include "net/kafka/rules/log_messages.hpp"
#include "tests/kafka/fuzz/request_trial.hpp"
#include "tests/support/histories.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill::kafka::codec_tests {

using namespace std::string_view_literals;

constexpr wire_format compact{0, true};

TEST_CASE("texts, nulls and counts have both encodings") {
  for (const auto& [format, bytes] : {std::pair{wire_format{}, "\0\2hi\xff\xff\0\0\0\2\xff\xfe"sv},
                                      std::pair{compact, "\3hi\0\3\xff\xfe\0"sv}}) {
    writer out{format};
    out.text("hi");
    out.nullable_text(std::nullopt);
    out.count(2);
    out.int16(-2);
    out.end_struct();
    CHECK(out.take() == bytes);
    reader in{bytes, format};
    CHECK(in.text() == "hi");
    CHECK(!in.nullable_text());
    CHECK(in.count() == 2);
    CHECK(in.int16() == -2);
    in.end_struct();
    CHECK((in.good() && in.rest().empty()));
  }
}

TEST_CASE("unknown tagged fields are skipped") {
  reader in{"\2\0\1x\x81\1\2yz!"sv, compact};
  in.end_struct();
  CHECK(in.rest() == "!");
}

TEST_CASE("a count that is negative, overlong or above the bytes left is malformed") {
  for (auto in :
       {reader{"\0\0\0\3xy"sv, {}}, reader{"\xff\xff\xff\xfe"sv, {}}, reader{"\4xy"sv, compact},
        reader{"\x81\x80\x80\x80\x10"sv, compact}, reader{"\x80\x80\x80\x80\x80\0"sv, compact}}) {
    CHECK(in.count() == 0);
    CHECK(!in.good());
  }
}

TEST_CASE("all arrays of a request share one limit") {
  writer out{compact};
  out.count(request_items_max);
  out.count(1);
  const auto bytes = out.take() + std::string(request_items_max, '\0');
  reader in{bytes, compact};
  CHECK(in.count() == request_items_max);
  CHECK(in.count() == 0);
  CHECK(!in.good());
}

TEST_CASE("a fetch's large batches are sent without a copy, in their order") {
  const shared_bytes large{std::string(5'000, 'l')};
  fetch_message message{
      .topics = {{"orders", {}, {{.batches = {shared_bytes{"x"}, large, shared_bytes{"z"}}}}}}};
  writer out{{11}};
  const auto pieces = write_fetch(out, message);
  REQUIRE(pieces.size() == 3);
  CHECK(pieces[0].view().ends_with("\0\0\x13\x8ax"sv));
  CHECK((pieces[1].view().data() == large.view().data()));
  CHECK(pieces[2].view() == "z");
}

TEST_CASE("PLAIN lets nobody act as another user") {
  CHECK(read_plain_token("\0shop\0secret"sv).value().password == "secret");
  CHECK(read_plain_token("shop\0shop\0secret"sv).value().user == "shop");
  for (const auto each : {"root\0shop\0secret"sv, "\0shop\0"sv, "shop\0secret"sv, ""sv})
    CHECK(!read_plain_token(each));
}

TEST_CASE("a produce whose outcome is unknown gets no code that means not stored") {
  for (const auto each :
       {ec::not_leader, ec::timed_out, ec::stopping, ec::storage_failed, ec::unreachable})
    CHECK(produce_error_of(each) == error::request_timed_out);
  CHECK(produce_error_of(ec::partition_offline) == error::not_leader_or_follower);
}

TEST_CASE("a request of every API is read to its last byte, and refused without it") {
  std::size_t records = 0;
  for (const auto& seed : fuzz::request_seeds()) {
    INFO(read_header(seed).description());
    const auto told = fuzz::try_request(seed);
    CHECK(!told.is_refused);
    CHECK(told.broken == std::string{});
    records += told.records;
    for (std::size_t size = 0; size < seed.size(); ++size)
      REQUIRE(fuzz::try_request(seed.substr(0, size)).is_refused);
  }
  CHECK(records == 10);
}

TEST_CASE("mutated requests break no promise of the codec") {
  std::mt19937 random{Catch::rngSeed()};
  const auto seeds = fuzz::request_seeds();
  std::size_t accepted = 0;
  for (std::uint64_t round = 0; round < test::histories(100'000); ++round) {
    auto frame = seeds[random() % seeds.size()];
    for (auto changes = 1 + random() % 3; changes > 0; --changes)
      frame[random() % frame.size()] = static_cast<char>(random() % (round % 2 == 0 ? 14 : 256));
    const auto told = fuzz::try_request(frame);
    if (!told.broken.empty())
      FAIL("seed " << Catch::rngSeed() << ", round " << round << ": " << told.broken);
    accepted += told.is_refused ? 0 : 1;
  }
  CHECK(accepted > test::histories(10'000));
}

} // namespace waybill::kafka::codec_tests
