// What a follower is sent: entries, and what a new copy is begun from, as bytes.
#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"
#include "tests/unit/storage/store_fixture.hpp"

namespace waybill {
namespace {

using Catch::Matchers::Contains;
using test::check_equal;
using test::must;

TEST_CASE("entries arrive as they were sent, also over a gap", "[codec]") {
  test::log_maker log{{topic_id{1}, 2}};
  log.next_many(20, 2, 300);
  std::vector<entry> sent{log.at(1), log.at(2), log.at(7), log.at(8), log.at(20)};
  const auto bytes = encode_entries(sent);
  check_equal(must(decode_entries(bytes.view(), 5)), sent);
  CHECK(must(decode_entries({}, 0)).empty());
  CHECK(encode_entries({}).size() == 0);
}

TEST_CASE("entries that are cut, changed, miscounted or not of one log are refused", "[codec]") {
  test::log_maker log{{topic_id{1}, 2}};
  log.next_many(4, 2, 30);
  const std::string good{encode_entries(log.all()).view()};
  const auto refusal = [](std::string_view bytes, std::uint32_t count) {
    const auto decoded = decode_entries(bytes, count);
    REQUIRE_FALSE(decoded);
    CHECK(decoded.error().code == ec::damaged);
    return decoded.error().detail;
  };
  for (std::size_t size = 0; size < good.size(); ++size)
    refusal(std::string_view{good}.substr(0, size), 4);
  for (std::size_t at = 0; at < good.size(); ++at) {
    auto changed = good;
    changed[at] ^= 0x10;
    refusal(changed, 4);
  }
  refusal(good, 3);
  refusal(good, 5);
  CHECK_THAT(refusal(good, 4'000'000'000), Contains("cannot hold")); // and allocates nothing
  const auto pair = [&](const entry& first, const entry& second) {
    const std::vector<entry> both{first, second};
    return refusal(encode_entries(both).view(), 2);
  };
  CHECK_THAT(pair(log.at(2), log.at(1)), Contains("does not come after"));
  CHECK_THAT(pair(log.at(2), log.at(2)), Contains("does not come after"));
  auto other = log.at(3);
  other.previous.low ^= 1;
  other.hash = chain_hash(other);
  CHECK_THAT(pair(log.at(2), other), Contains("chain"));
  other = log.at(3);
  ++other.first_offset.value;
  other.hash = chain_hash(other);
  CHECK_THAT(pair(log.at(2), other), Contains("offsets"));
  other = log.at(3);
  other.stamped = {};
  other.hash = chain_hash(other);
  CHECK_THAT(pair(log.at(2), other), Contains("older"));
  test::log_maker stranger{{topic_id{1}, 3}};
  stranger.next_many(3);
  CHECK_THAT(pair(log.at(2), stranger.at(3)), Contains("another partition"));
}

TEST_CASE("checkpoints, dropped ranges and dead letters arrive as they were sent, or not at all",
          "[codec]") {
  checkpoint point;
  point.state.at = {log_index{9}, epoch{2}, {3, 4}};
  point.state.next_offset = message_offset{12};
  point.state.groups.push_back({});
  point.state.groups.back().group = "billing";
  point.state.groups.back().dead_letters[message_offset{3}] = wall_time{milliseconds{5}};
  point.needed = {{message_offset{1}, message_offset{4}}, {message_offset{7}, message_offset{12}}};
  dropped_books books;
  books.ranges.push_back({{log_index{2}, log_index{4}}, {1, 2}, {3, 4}, {}});
  books.messages = 7;
  dead_letter letter;
  letter.offset = message_offset{3};
  letter.message = "body";
  const partition_id partition{topic_id{1}, 2};
  const std::vector<letter_change> letters{
      dead_letter_put{partition, "billing", letter},
      dead_letter_removed{partition, "shipping", message_offset{300}}};

  const auto state = encode_checkpoint(point);
  CHECK(must(decode_checkpoint(state)).state == point.state);
  CHECK(must(decode_checkpoint(state)).needed == point.needed);
  const auto dropped = encode_dropped(books);
  CHECK(encode_dropped(must(decode_dropped(dropped))) == dropped);
  const auto bodies = encode_letters(letters);
  const auto found = must(decode_letters(bodies));
  REQUIRE(found.size() == 2);
  CHECK(std::get<dead_letter_put>(found[0]).letter == letter);
  CHECK(std::get<dead_letter_put>(found[0]).partition == partition);
  CHECK(std::get<dead_letter_removed>(found[1]).group == "shipping");
  CHECK(std::get<dead_letter_removed>(found[1]).offset == message_offset{300});
  CHECK(must(decode_letters(encode_letters({}))).empty());

  CHECK_FALSE(decode_checkpoint(dropped)); // one is not taken for another
  CHECK_FALSE(decode_dropped(state));
  for (std::size_t at = 0; at < state.size(); ++at) {
    auto changed = state;
    changed[at] ^= 1;
    REQUIRE_FALSE(decode_checkpoint(changed));
    REQUIRE_FALSE(decode_checkpoint(std::string_view{state}.substr(0, at)));
  }
  for (std::size_t at = 0; at < bodies.size(); ++at)
    REQUIRE_FALSE(decode_letters(std::string_view{bodies}.substr(0, at)));
}

} // namespace
} // namespace waybill
