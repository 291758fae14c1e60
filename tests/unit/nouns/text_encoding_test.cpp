// Texts as programs save them: what they say, whatever bytes they are made of.
#include "storage/model/text_encoding.hpp"

#include <catch2/catch.hpp>

#include <vector>

using namespace waybill;
using namespace std::string_literals;

namespace {

const std::string letters =
    "one\r\ntw\xc3\xb6 \xe2\x82\xac\n\xf0\x9f\x93\xa6\n"; // 1 to 4 bytes each

std::string utf16_of(const std::u16string& text, text_encoding how) {
  std::string bytes;
  for (const char16_t unit : text) {
    const auto low = static_cast<char>(unit & 0xff), high = static_cast<char>(unit >> 8);
    bytes += how == text_encoding::utf16_little ? low : high;
    bytes += how == text_encoding::utf16_little ? high : low;
  }
  return bytes;
}
const std::u16string units = u"one\r\ntw\u00f6 \u20ac\n\U0001f4e6\n";

/// What comes out when the bytes come in pieces of this size.
result<std::string> decoded(const std::string& bytes, std::size_t piece, unmarked_utf16 how) {
  text_decoder decoder{how};
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += piece)
    if (const auto done = decoder.add(std::string_view{bytes}.substr(at, piece), text); !done)
      return done.error();
  if (const auto done = decoder.end(text); !done)
    return done.error();
  return text;
}

} // namespace

TEST_CASE("UTF-16 becomes UTF-8, however its bytes come", "[text_encoding]") {
  for (const auto how : {text_encoding::utf16_little, text_encoding::utf16_big})
    for (const std::size_t piece : {1, 2, 3, 5, 1'000}) {
      CAPTURE(how, piece);
      const auto read = decoded(utf16_of(u"\ufeff" + units, how), piece, unmarked_utf16::refused);
      REQUIRE(read);
      CHECK(*read == letters);
    }
}

TEST_CASE("all other bytes go through as they are, a mark of UTF-8 included", "[text_encoding]") {
  for (const auto& bytes :
       {""s, "a"s, letters, std::string{byte_order_mark} + letters, "a\0b\n\xff\xfe\n"s, "\xff"s,
        "\xfe"s, "\0"s, "\0\0"s, "k\0ey,nul\n\xff\xfe,bytes\n"s, "\x01\0\x02\0\x03\0\x04\0\x05\0"s,
        "M\xfcller;1\n"s})
    for (const std::size_t piece : {1, 2, 1'000}) {
      CAPTURE(bytes, piece);
      const auto read = decoded(bytes, piece, unmarked_utf16::refused);
      REQUIRE(read);
      CHECK(*read == bytes);
    }
}

TEST_CASE("a first line that is short does not wait for more", "[text_encoding]") {
  text_decoder decoder{unmarked_utf16::refused};
  std::string text;
  REQUIRE(decoder.add("1\n", text));
  CHECK(text == "1\n");
}

TEST_CASE("UTF-16 without a mark is seen by its letters, and read only where that is safe",
          "[text_encoding]") {
  for (const auto* const text : {u"one, two\n", u"\u0418\u043c\u044f; 17\r\n"})
    for (const auto how : {text_encoding::utf16_little, text_encoding::utf16_big}) {
      const auto bytes = utf16_of(text, how);
      const auto refused = decoded(bytes, 1'000, unmarked_utf16::refused);
      REQUIRE_FALSE(refused);
      CHECK(refused.error().detail == "it looks like UTF-16 without a byte-order mark");
      const auto read = decoded(bytes, 1'000, unmarked_utf16::read);
      REQUIRE(read);
      CHECK(read->ends_with("\n"));
      CHECK(read->find('\0') == std::string::npos);
    }
}

TEST_CASE("what is broken or UTF-32 is refused by name", "[text_encoding]") {
  const auto why = [](const std::string& bytes) {
    const auto read = decoded(bytes, 1'000, unmarked_utf16::read);
    return read ? "nothing" : read.error().detail;
  };
  CHECK(why("\xff\xfe\0\0a\0\0\0"s).find("UTF-32") != std::string::npos);
  CHECK(why("\0\0\xfe\xff\0\0\0a"s).find("UTF-32") != std::string::npos);
  for (const auto& bytes : {"\xff\xfe\x61\0\x62"s, "\xff\xfe\x3d\xd8"s, "\xff\xfe\x3d\xd8\x61\0"s,
                            "\xff\xfe\xe6\xdc"s, "\xff\xfe\x3d\xd8\x3d\xd8"s})
    CHECK(why(bytes) == "it is UTF-16 with an incomplete character");
}

TEST_CASE("a whole text is UTF-8 without its mark", "[text_encoding]") {
  CHECK(*plain_text(std::string{byte_order_mark} + "a") == "a");
  CHECK(*plain_text("\xff\xfe\x61\0"s) == "a");
  CHECK(plain_text("")->empty());
}

TEST_CASE("a line of a list is found within what programs put around it", "[text_encoding]") {
  for (const auto* const line :
       {"a b", "a b\r", "  a b\t", "\"a b\"\r", "\xef\xbb\xbf\"a b\"", "'a b'",
        "\xc2\xa0"
        "a b\xc2\xa0"})
    CHECK(bare_line(line) == "a b");
  for (const auto* const line : {"", "\r", "\"\"", " \xef\xbb\xbf \r"})
    CHECK(bare_line(line).empty());
}
