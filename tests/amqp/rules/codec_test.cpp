// Frames, methods, tables and properties: the fuzzer's seeds, and all that is one byte away.
#include "net/amqp/rules/methods.hpp"
#include "storage/amqp/field_table.hpp"
#include "tests/amqp/fuzz/frame_trial.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::amqp;
using namespace std::string_view_literals;

TEST_CASE("every seed of the fuzzer is understood") {
  for (const auto& each : test::frame_seeds()) {
    const auto told = test::try_frames(each);
    CHECK(told.frames > 0);
    CHECK_FALSE(told.is_refused);
    CHECK(told.broken.empty());
  }
}

TEST_CASE("a seed that is cut short waits, and one with a wrong byte breaks no promise") {
  std::size_t refused = 0;
  for (const auto& seed : test::frame_seeds())
    for (std::size_t at = 0; at < seed.size(); ++at) {
      REQUIRE_FALSE(test::try_frames(seed.substr(0, at)).is_refused);
      for (const char wrong : {'\0', '\1', 'A', 'F', '\x7F', '\xFF'}) {
        auto bytes = seed;
        bytes[at] = wrong;
        const auto told = test::try_frames(bytes);
        REQUIRE(told.broken.empty());
        refused += told.is_refused ? 1 : 0;
      }
    }
  CHECK(refused > 1'000);
}

TEST_CASE("a frame is read as the specification writes it") {
  auto input = "\1\0\5\0\0\0\x0D\0\x3C\0\x78\0\0\0\0\0\0\1\2\2\xCE more"sv;
  const auto found = std::get<frame>(cut_frame(input, frame_max_least));
  CHECK(input == " more");
  CHECK(found.channel == 5);
  const auto nack = std::get<basic_settle>(read_method(found.payload));
  CHECK(nack.which == id::basic_nack);
  CHECK(nack.tag == 258);
  CHECK_FALSE(nack.multiple);
  CHECK(nack.requeue);
}

TEST_CASE("an oversized frame is refused by its head, and a wrong end by its last byte") {
  auto oversized = "\3\0\1\xFF\xFF\xFF\xFF"sv;
  CHECK(std::get<refusal>(cut_frame(oversized, frame_max_least)).code == reply::frame_error);
  auto unended = "\x08\0\0\0\0\0\0\xCD"sv;
  CHECK(std::get<refusal>(cut_frame(unended, frame_max_least)).code == reply::frame_error);
}

TEST_CASE("a body fills its frames to the last byte, and an empty one has none") {
  const auto frames_of = [](std::size_t bytes) {
    std::string out;
    write_content(out, 1, {"\0\0"sv, std::string(bytes, 'x')}, frame_max_least);
    return test::try_frames(out).frames;
  };
  CHECK(frames_of(0) == 1);
  CHECK(frames_of(frame_max_least - frame_overhead) == 2);
  CHECK(frames_of(frame_max_least - frame_overhead + 1) == 3);
}

TEST_CASE("tables nest to a bound") {
  std::string table;
  for (int depth = 1; depth < nesting_max; ++depth)
    table = table_builder{}.table("t", table).bytes();
  CHECK(is_table(table));
  CHECK_FALSE(is_table(table_builder{}.table("t", table).bytes()));
}

TEST_CASE("tables are equal whatever their order and the width of their integers") {
  const auto wide = table_builder{}.integer("n", -2).text("s", "x").bytes();
  const auto narrow = table_builder{}.text("s", "x").add({"n", 's', "\xFF\xFE"}).bytes();
  const auto other = table_builder{}.text("s", "x").add({"n", 'u', "\xFF\xFE"}).bytes();
  CHECK(canonical_table(wide) == canonical_table(narrow));
  CHECK(canonical_table(wide) != canonical_table(other));
}

TEST_CASE("the text of a refusal is cut between two characters") {
  std::string words = "x";
  while (words.size() < 400)
    words += "ä";
  const auto text = refusal{reply::not_found, words}.text();
  CHECK(text.size() <= short_text_max);
  CHECK_THAT(text, Catch::StartsWith("NOT_FOUND - xä") && Catch::EndsWith("ä..."));
}
