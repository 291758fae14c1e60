// Messages as lines of a file, written and read back; and how they are shown.
#include "net/admin/message_record.hpp"

#include "apps/waybill/browse/browse_text.hpp"
#include "net/admin/message_json.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::admin;
using namespace waybill::cli;
using namespace std::chrono_literals;
using namespace std::string_literals;

namespace {

constexpr wall_time new_year{1'767'225'600'123ms}; // 2026-01-01

std::string what_is_wrong_with(const std::string& line) {
  const auto read = parse_message(line, import_as::it_was);
  return read ? "" : read.error().detail;
}

browsed_message a_message() {
  browsed_message m;
  m.partition = 2;
  m.offset = message_offset{17};
  m.published = new_year;
  m.key = "order-17";
  m.headers = {{"till", "3"}, {"photo", "\xff\x00\x01"s}};
  m.body = "two boxes";
  return m;
}

} // namespace

TEST_CASE("a message comes back from a file as it went in, whatever its bytes") {
  auto m = a_message();
  m.deliver_at = new_year + 1h;
  m.expires = new_year + 48h;
  for (const std::string& bytes :
       {"two\nboxes"s, "\xff"s, "\xff\xfe"s, "\x00\xff\x80"s, "Käse ␀"s, ""s}) {
    m.key = bytes;
    m.body = bytes + bytes;
    const auto back = parse_message(json_line(message_json("orders", m)), import_as::it_was);
    REQUIRE(back);
    CHECK(back->key == m.key);
    CHECK(back->body == m.body);
    CHECK(back->deliver_at == m.deliver_at);
    CHECK(back->expires == m.expires);
    auto headers = m.headers;
    headers.emplace_back("waybill-published", "2026-01-01T00:00:00.123Z");
    CHECK(back->headers == headers);
  }
}

TEST_CASE("the time of the first publish outlives a second way through a file") {
  auto m = a_message();
  m.headers = {{"waybill-published", "2025-12-24T18:00:00.000Z"}};
  const auto line = json_line(message_json("orders", m));
  CHECK(parse_message(line, import_as::it_was)->headers == m.headers);
}

TEST_CASE("a message that is to be new has no past") {
  auto m = a_message();
  m.expires = new_year;
  const auto back = parse_message(json_line(message_json("orders", m)), import_as::new_message);
  REQUIRE(back);
  CHECK(back->headers == m.headers);
  CHECK_FALSE(back->has_times());
}

TEST_CASE("a line that somebody wrote by hand needs a body alone") {
  CHECK(parse_message(R"({"body":"hello"})", import_as::it_was)->body == "hello");
  const auto m = parse_message(R"( {"key":"k","headers":{"a":"1"},"body":""} )", import_as::it_was);
  REQUIRE(m);
  CHECK(m->headers == headers{{"a", "1"}});
}

TEST_CASE("a field that is null is absent, but a null body is ambiguous") {
  const auto m = parse_message(
      R"({"key":null,"headers":null,"deliver_at":null,"body":null,"body_base64":"YQ=="})",
      import_as::it_was);
  REQUIRE(m);
  CHECK(m->body == "a");
  CHECK_FALSE(m->has_times());
  CHECK_THAT(what_is_wrong_with(R"({"body":null})"), Catch::Contains("tombstone"));
}

TEST_CASE("what is wrong with a line is said") {
  using Catch::Contains;
  CHECK_THAT(what_is_wrong_with("hello"), Contains("not valid JSON"));
  CHECK_THAT(what_is_wrong_with("{\"body\":\"M\xfcller\"}"), Contains("it is not UTF-8"));
  CHECK_THAT(what_is_wrong_with("{"), Contains("one line"));
  CHECK_THAT(what_is_wrong_with("[1]"), Contains("array"));
  CHECK_THAT(what_is_wrong_with("{}"), Contains("no `body`"));
  CHECK_THAT(what_is_wrong_with(R"({"body":"x","kye":"k"})"),
             Contains("`kye` is not a message field"));
  CHECK_THAT(what_is_wrong_with(R"({"body":{"a":1}})"), Contains("`body` is object"));
  CHECK_THAT(what_is_wrong_with(R"({"body_base64":"a"})"), Contains("base64"));
  CHECK_THAT(what_is_wrong_with(R"({"body_base64":"a*bc"})"), Contains("`*`"));
  CHECK_THAT(what_is_wrong_with(R"({"body":"x","expires":"soon"})"),
             Contains("`expires` is not a time"));
  CHECK_THAT(what_is_wrong_with(R"({"body":"x","headers":[{"value":"1"}]})"),
             Contains("no `name`"));
}

TEST_CASE("a message is shown in two lines, and writes nothing else to a terminal") {
  auto m = a_message();
  m.settled = true;
  m.body = "two\x1b[2J boxes and more";
  CHECK(short_text("orders", m, 12) ==
        "orders/2/17  2026-01-01T00:00:00.123Z  key order-17  2 headers  settled\n"
        "  two\\x1b[2J boxe…\n");
  m = {};
  CHECK(short_text("orders", m, 12) == "orders/0/0  -\n  (empty)\n");
  m.key = "k";
  m.headers = {{"waybill-tombstone", ""}};
  CHECK_THAT(short_text("orders", m, 12), Catch::EndsWith("(tombstone)\n"));
  CHECK_THAT(whole_text("orders", m, {}), Catch::Contains("none: a tombstone"));
}

TEST_CASE("one message is shown whole, with how groups stand to it") {
  auto m = a_message();
  m.headers.resize(1);
  m.body = "two\nboxes";
  m.expires = new_year + 24h;
  CHECK(whole_text("orders", m, {{"billing", "settled"}, {"mailer", "dead-letter"}}) ==
        "Message    orders/2/17\n"
        "Published  2026-01-01T00:00:00.123Z\n"
        "Key        order-17\n"
        "Header     till = 3\n"
        "Expires    2026-01-02T00:00:00.123Z\n"
        "Group      billing: it is settled\n"
        "Group      mailer: it is a dead letter\n"
        "Body       9 bytes\n"
        "\n"
        "two\nboxes\n");
}

TEST_CASE("messages that are gone are named, and why they are") {
  const auto gap = [](std::uint64_t from, std::uint64_t end, bool maybe_unread = false) {
    return browse_gap{2, {message_offset{from}, message_offset{end}}, maybe_unread};
  };
  CHECK(gap_text("orders", gap(0, 12'005)) ==
        "orders/2: 0 to 12,004 were deleted: every group had settled them, or they were purged.");
  CHECK(gap_text("orders", gap(7, 8)) ==
        "orders/2: 7 was deleted: every group had settled it, or it was purged.");
  CHECK(gap_text("orders", gap(7, 9, true)) == "orders/2: 7 to 8 were deleted: settled by every "
                                               "group, or removed by the topic's retention.");
  gap_list many;
  for (std::uint64_t i = 0; i < 8; ++i)
    many.add(gap(100 * i, 100 * i + 10));
  const auto told = many.sentences("orders");
  REQUIRE(told.size() == gap_list::told_max + 1);
  CHECK(told.back() == "Also deleted: 30 messages, in 3 other ranges.");
}
