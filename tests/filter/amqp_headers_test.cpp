// Filters on messages as the AMQP gateway stores them.
#include "net/amqp/rules/envelope.hpp"
#include "storage/amqp/field_table.hpp"
#include "tests/filter/verdicts.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {

using namespace std::string_view_literals;

namespace {

/// The verdict on a message with the header `a`, which must be the same in a queue and a topic.
std::string with_field(char type, std::string_view bytes, std::string_view filter) {
  const auto table = amqp::table_builder{}.text("tag", "paid").add({"a", type, bytes}).bytes();
  amqp::properties properties;
  properties[amqp::property::headers] = table;
  amqp::envelope to_queue{"", "jobs"};
  amqp::envelope to_topic{"waybill.topics", "orders"};
  to_queue.properties = to_topic.properties = properties.write();
  auto verdict = verdict_text(filter, to_queue.stored());
  CHECK(verdict_text(filter, to_topic.stored()) == verdict);
  return verdict;
}

} // namespace

TEST_CASE("every scalar type of AMQP can be filtered") {
  using row = std::tuple<char, std::string_view, std::string_view>;
  for (const auto& [type, bytes, filter] : {
           row{'S', "eu", "a = 'eu' AND TAGS = 'paid' AND b IS NULL"},
           {'x', "12", "a = 12"},
           {'t', "\1", "a = TRUE AND a = 'true'"},
           {'t', "\0"sv, "a = FALSE"},
           {'b', "\xff", "a = -1 AND a = '-1'"},
           {'B', "\xff", "a = 255"},
           {'s', "\xff\xfe", "a = -2"},
           {'I', "\0\0\0\x78"sv, "a BETWEEN 120 AND 120"},
           {'l', "\x7f\xff\xff\xff\xff\xff\xff\xff", "a = 9223372036854775807"},
           {'T', "\0\0\0\0\x60\0\0\0"sv, "a = 1610612736"},
           {'f', "\x3d\xcc\xcc\xcd", "a = 0.1"},
           {'d', "\x3f\xb9\x99\x99\x99\x99\x99\x9a", "a = 0.1"},
           {'d', "\x7f\xef\xff\xff\xff\xff\xff\xff", "a > 1e308"},
           {'D', "\2\0\0\x04\xe2"sv, "a = 12.5 AND a = '12.50'"},
           {'D', "\0\0\0\0\0"sv, "a = '0'"},
           {'D', "\3\xff\xff\xff\xfb", "a = '-0.005'"},
           {'D', "\xff\x80\0\0\0"sv, "a = -2147483648e-255"},
           {'V', "", "a IS NULL"},
           {'A', "", "a IS NOT NULL"},
       }) {
    CAPTURE(type, filter);
    CHECK(with_field(type, bytes, filter) == "matches");
  }
}

TEST_CASE("an AMQP value that cannot be compared is invalid") {
  CHECK(with_field('F', "", "a = 'x'") ==
        "the header `a` is an AMQP array or table, which cannot be compared");
  CHECK(with_field('f', "\x7f\x80\0\0"sv, "a > 1") == "the header `a` is not a number");
}

TEST_CASE("a native header named amqp is an ordinary header") {
  CHECK(verdict_text("amqp = 'yes' AND a IS NULL", {"", {{"amqp", "yes"}}, ""}) == "matches");
}

} // namespace waybill::test
