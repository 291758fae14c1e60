// A message between AMQP and its topic, and a dead letter on its way to an exchange.
#include "net/amqp/rules/deaths.hpp"
#include "storage/amqp/field_table.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <span>

using namespace waybill;
using namespace waybill::amqp;

namespace {

envelope an_order(std::string_view exchange, const std::string& headers = {}) {
  properties given;
  given[property::headers] = headers;
  given[property::expiration] = "500";
  envelope made{exchange, "eu"};
  made.properties = given.write();
  made.body = "two boxes";
  return made;
}

envelope dies(const envelope& message, const std::string& queue, failed_because why) {
  dead_letter letter;
  letter.why = why;
  return dead_lettered(letter, message.stored(),
                       {.name = queue, .terms = {.dead_letter_exchange = "next"}});
}

std::string headers_of(const envelope& message) {
  return std::string{properties::read(message.properties)->headers()};
}

} // namespace

TEST_CASE(
    "a consumer gets the properties byte for byte, and the count from the second attempt on") {
  const auto sent = an_order("shop", table_builder{}.add({"odd", 'D', "\2abcd"}).bytes());
  const opened_message first{sent.stored(), "topic", 1}, third{sent.stored(), "topic", 3};
  CHECK(first.properties == sent.properties);
  CHECK((first.exchange == "shop" && first.routing_key == "eu" && first.body == "two boxes"));
  CHECK(find_integer(properties::read(third.properties)->headers(), "x-delivery-count") == 2);
}

TEST_CASE("a stored BCC, which no grant was checked for, leads a dead letter nowhere") {
  const auto sent = an_order("shop", table_builder{}.array("BCC", 'S', {"bank"}).bytes());
  CHECK_FALSE(find_field(headers_of(dies(sent, "work", failed_because::nack)), "BCC"));
}

TEST_CASE("a header amqp that a native producer has made up is shown as any other") {
  const message_view native{"key", {{"amqp", "nonsense"}, {"amqp-to", "\xFF"}}, "body"};
  const opened_message opened{native, "orders", 1};
  const auto headers = properties::read(opened.properties)->headers();
  CHECK((opened.exchange == topics_exchange && opened.routing_key == "orders"));
  CHECK(find_text(headers, "amqp") == "nonsense");
  CHECK(find_text(headers, key_header) == "key");
}

TEST_CASE(
    "a message to a topic has its key and its plain headers as text, but none of the broker's") {
  const auto sent = an_order(topics_exchange, table_builder{}
                                                  .text(key_header, "k")
                                                  .text("a", "b")
                                                  .integer("n", -12)
                                                  .yes("urgent")
                                                  .table("nested", {})
                                                  .text("waybill-redrives", "7")
                                                  .bytes());
  const auto stored = sent.stored();
  CHECK(stored.key == "k");
  const decltype(stored.headers) copied{{"a", "b"}, {"n", "-12"}, {"urgent", "true"}};
  CHECK(std::ranges::equal(std::span{stored.headers}.subspan(2), copied));
}

TEST_CASE("the shorter time to live counts, from the end of a delay on") {
  const auto sent = an_order("shop");
  const auto given = *properties::read(sent.properties);
  CHECK(spans_of(given, {}, {}).time_to_live == milliseconds{500});
  CHECK(spans_of(given, {.message_ttl = milliseconds{20}}, milliseconds{100}).time_to_live ==
        milliseconds{120});
  CHECK(spans_of({}, {}, {}).time_to_live == milliseconds{0});
  CHECK(spans_of({}, {.message_ttl = milliseconds{0}}, {}).time_to_live > milliseconds{0});
}

TEST_CASE("x-death counts each queue and reason, the newest first") {
  auto message = dies(an_order("shop"), "work", failed_because::nack);
  CHECK_FALSE((*properties::read(message.properties))[property::expiration]);
  message = dies(dies(message, "wait", failed_because::expired), "work", failed_because::nack);
  const auto headers = headers_of(message);
  const auto deaths = items_of(find_field(headers, "x-death")->value);
  REQUIRE(deaths.size() == 2);
  CHECK(find_text(deaths[0].value, "queue") == "work");
  CHECK(find_integer(deaths[0].value, "count") == 2);
  CHECK(find_text(deaths[0].value, "original-expiration") == "500");
  CHECK(find_text(deaths[1].value, "reason") == "expired");
  CHECK(find_text(headers, "x-first-death-exchange") == "shop");
  CHECK(find_text(headers, "x-last-death-exchange") == "next");
}

TEST_CASE("a way back is a cycle only if no client has rejected the message on it") {
  const auto expired =
      dies(dies(an_order("shop"), "a", failed_because::expired), "b", failed_because::expired);
  CHECK(is_cycle(headers_of(expired), "a"));
  CHECK_FALSE(is_cycle(headers_of(expired), "c"));
  CHECK_FALSE(is_cycle(headers_of(dies(expired, "c", failed_because::nack)), "a"));
}

TEST_CASE("a client's publish begins a new round, whatever x-death it has kept") {
  dead_letter letter;
  letter.why = failed_because::expired;
  const auto round_after = [&letter](const envelope& message, const char* before,
                                     const char* queue) {
    auto stored = message.stored();
    if (before)
      stored.headers.emplace_back(round_header, before);
    return deaths_of_round(letter, stored, {.name = queue});
  };
  const auto retried = dies(dies(an_order("shop"), "a", letter.why), "b", letter.why);
  const auto again = dies(retried, "a", letter.why);
  CHECK(round_after(retried, nullptr, "a") == 1);
  CHECK_FALSE(is_cycle(headers_of(again), "b", 1));
  CHECK(round_after(again, "1", "b") == 2);
  CHECK(is_cycle(headers_of(dies(again, "b", letter.why)), "a", 2));
  CHECK(round_after(retried, "2", "a") == 2);
}

TEST_CASE("the node's own headers give way to a frame's size, and the client's never do") {
  const auto own = table_builder{}.text("large", std::string(4'000, 'x')).bytes();
  const auto sent = an_order("shop", own);
  const auto dead = dies(dies(sent, "a", failed_because::nack), "b", failed_because::nack);
  bool has_kept_one_death = false;
  for (auto room = dead.properties.size(); room >= sent.properties.size(); --room) {
    const auto shorter = without_own_headers(dead.properties, room);
    REQUIRE((shorter && shorter->size() <= room));
    const auto headers = properties::read(*shorter)->headers();
    REQUIRE(headers.starts_with(own));
    if (const auto deaths = find_field(headers, "x-death");
        deaths && items_of(deaths->value).size() == 1)
      has_kept_one_death = find_text(items_of(deaths->value).front().value, "queue") == "b";
  }
  CHECK(has_kept_one_death);
  CHECK_FALSE(without_own_headers(dead.properties, 4'000));
}
