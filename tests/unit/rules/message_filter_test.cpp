// What one look at a log shows, and where it ends.
#include "actors/rules/books/message_filter.hpp"
#include "actors/rules/filter/expression.hpp"

#include <catch2/catch.hpp>

#include <deque>

using namespace waybill;

namespace {

constexpr message_offset first{100};

/// Messages 100 to 109; every third has the key "order-17".
std::vector<message_view> ten_messages(std::string_view body = "two boxes") {
  std::vector<message_view> all;
  for (int i = 0; i < 10; ++i)
    all.push_back({i % 3 == 0 ? "order-17" : "another", {}, body});
  return all;
}

offset_range offsets(std::uint64_t from, std::uint64_t end) {
  return {message_offset{from}, message_offset{end}};
}

using places = std::vector<std::uint32_t>;

} // namespace

TEST_CASE("a look shows what it was asked for, and says how far it came") {
  message_filter all{{.messages_max = 4}};
  const auto made = all.choose(ten_messages(), first, offsets(102, 110));
  CHECK(made.positions == places{2, 3, 4, 5});
  CHECK(made.seen == offsets(102, 106));
  CHECK(all.is_full());
}

TEST_CASE("a look backwards shows the last messages, in the order of the log") {
  message_filter back{{.from = browse_wish::start::before, .messages_max = 3}};
  const auto made = back.choose(ten_messages(), first, offsets(100, 108));
  CHECK(made.positions == places{5, 6, 7});
  CHECK(made.seen == offsets(105, 108));
}

TEST_CASE("messages with another key are looked at, and not shown") {
  message_filter one_key{{.key = "order-17", .messages_max = 3}};
  const auto made = one_key.choose(ten_messages(), first, offsets(101, 110));
  CHECK(made.positions == places{3, 6, 9});
  CHECK(made.seen == offsets(101, 110));
  CHECK_FALSE(message_filter{{.key = "order-17"}}.takes_whole(1, 1));
}

TEST_CASE(
    "a look ends at its bytes, whether or not anything was found, and sees one message at least") {
  const std::string body(1'000, 'x');
  message_filter bounded{{.key = "nobody's", .bytes_max = 2'500}};
  const auto made = bounded.choose(ten_messages(body), first, offsets(100, 110));
  CHECK(made.positions.empty());
  CHECK(made.seen == offsets(100, 102));
  CHECK(bounded.is_full());

  message_filter tiny{{.bytes_max = 1}};
  CHECK(tiny.choose(ten_messages(body), first, offsets(100, 110)).seen == offsets(100, 101));
  CHECK(tiny.is_full());
}

TEST_CASE("a batch goes as it lies there only if all of it fits") {
  message_filter whole{{.messages_max = 10, .bytes_max = 1'000}};
  CHECK_FALSE(whole.takes_whole(11, 500));
  CHECK_FALSE(whole.takes_whole(5, 1'001));
  CHECK(whole.takes_whole(6, 600));
  CHECK_FALSE(whole.takes_whole(5, 100));
  CHECK(whole.takes_whole(4, 100));
  CHECK(whole.is_full());
}

TEST_CASE("a filter shows what matches, and what it cannot evaluate with the reason") {
  const std::vector<message_view> batch{{"", {{"amount", "120"}}, ""},
                                        {"", {{"amount", "80"}}, ""},
                                        {"", {{"amount", "plenty"}}, ""},
                                        {"", {}, ""}};
  const auto expression = filter_expression::parse("amount > 100");
  REQUIRE(expression);
  message_filter large{{}, &*expression};
  CHECK_FALSE(large.takes_whole(1, 1));
  const auto made = large.choose(batch, first, offsets(100, 104));
  CHECK(made.positions == places{0, 2});
  REQUIRE(made.errors.size() == 1);
  CHECK(made.errors[0].offset == message_offset{102});
  CHECK(made.errors[0].reason.find("amount") != std::string::npos);
}
