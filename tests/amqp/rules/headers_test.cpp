// Headers that the node reads: each is taken as its sender means it, or refused.
#include "net/amqp/rules/envelope.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/names.hpp"

#include <catch2/catch.hpp>

#include <bit>

using namespace waybill;
using namespace waybill::amqp;
using namespace std::string_literals;

namespace {

struct typed_value {
  char type;
  std::string bytes;
};

typed_value as_double(double value) {
  std::string bytes;
  wire_writer{bytes}.u64(std::bit_cast<std::uint64_t>(value));
  return {'d', bytes};
}

/// A message to `waybill.topics` with one header.
struct with_header {
  with_header(std::string_view name, const typed_value& value) {
    const auto table = table_builder{}.add({name, value.type, value.bytes}).bytes();
    properties made;
    made[property::headers] = table;
    message.properties = made.write();
    given = *properties::read(message.properties);
  }
  envelope message{topics_exchange, "orders"};
  properties given;
};

} // namespace

TEST_CASE("x-delay is a number of any type, or its text") {
  const auto minute = GENERATE(typed_value{'I', "\0\0\xEA\x60"s}, typed_value{'S', "60000"},
                               typed_value{'S', " +6e4 "}, typed_value{'x', "59999.5"},
                               typed_value{'f', "\x47\x6A\x60\0"s}, as_double(59'999.01),
                               typed_value{'D', "\1\0\x09\x27\xC0"s});
  const with_header sent{"x-delay", minute};
  CHECK_FALSE(check_delay(sent.given));
  CHECK(delay_of(sent.given) == milliseconds{60'000});
}

TEST_CASE("an x-delay that is no number is refused, and an extreme one does not wrap around") {
  for (const auto& each : {typed_value{'S', "1m"}, typed_value{'S', ""}, typed_value{'S', "nan"},
                           typed_value{'t', "\1"}, typed_value{'A', ""}})
    CHECK_THAT(check_delay(with_header{"x-delay", each}.given).value().words,
               Catch::Contains("x-delay"));
  CHECK_FALSE(check_delay(with_header{"x-delay", {'V', ""}}.given));
  CHECK(delay_of(with_header{"x-delay", as_double(1e300)}.given) > std::chrono::days{365});
  CHECK(delay_of(with_header{"x-delay", {'S', "-5"}}.given) == milliseconds{0});
}

TEST_CASE("a whole number as waybill-key is the key of its digits, and other types are refused") {
  for (const auto& each :
       {typed_value{'S', "4711"}, typed_value{'s', "\x12\x67"}, as_double(4711)}) {
    const with_header sent{key_header, each};
    CHECK_FALSE(check_key(sent.given));
    CHECK(sent.message.stored().key == "4711");
  }
  for (const auto& each : {as_double(47.11), as_double(1e18), typed_value{'t', "\1"}})
    CHECK(check_key(with_header{key_header, each}.given));
}

TEST_CASE("an item of CC that is no routing key is refused") {
  CHECK(check_properties(with_header{"CC", {'A', "b\7"}}.given, "guest"));
  CHECK_FALSE(check_properties(with_header{"CC", {'A', "S\0\0\0\1k"s}}.given, "guest"));
}
