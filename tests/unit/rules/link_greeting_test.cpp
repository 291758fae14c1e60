// What nodes say when they meet, and when one of them counts as silent.
#include "actors/rules/links/link_greeting.hpp"
#include "actors/rules/links/link_silence.hpp"

#include <catch2/catch.hpp>

#include <random>

using namespace waybill;
using namespace std::chrono_literals;

namespace {

const link_greeting one{6, "depot-1", "depot-2", "/waybill", 17, 64, 128, "aaaa", 3, {"hello"}};
const link_greeting two{6, "depot-2", {}, "/waybill", 18, 64, 128, "bbbb", 4, {"hello", "ping"}};

} // namespace

TEST_CASE("a greeting arrives as it was, and is refused when it is cut anywhere") {
  const auto bytes = encode(one);
  CHECK(decode_greeting(bytes, 6) == one);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    CHECK_FALSE(decode_greeting(std::string_view{bytes}.substr(0, size), 6));
  CHECK_FALSE(decode_greeting(bytes + "x", 6));
}

TEST_CASE("damaged greetings are read as others, or not at all") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  const auto whole = encode(two);
  for (int round = 0; round < 20'000; ++round) {
    auto bytes = whole;
    for (int i = 0; i < 3; ++i)
      bytes[random() % bytes.size()] = static_cast<char>(random() % 2 ? random() : 0xff);
    if (const auto read = decode_greeting(bytes, 6))
      REQUIRE(read->node.size() < bytes.size());
  }
}

TEST_CASE("of another version's greeting the version and the name are known") {
  auto newer = two;
  newer.protocol = 7;
  const auto read = decode_greeting(encode(newer) + "and what version 7 says besides", 6);
  REQUIRE(read);
  CHECK(read->protocol == 7);
  CHECK(read->node == "depot-2");
  const auto why = why_refused(one, *read);
  REQUIRE(why);
  CHECK(why->find("version 7") != std::string::npos);
}

TEST_CASE("two nodes go on when each is whom the other looks for, and both find the same") {
  CHECK_FALSE(why_refused(one, two));
  CHECK_FALSE(why_refused(two, one));
  auto other = two;
  SECTION("another node answers") { other.node = "depot-3"; }
  SECTION("another cluster's") { other.cluster = "/elsewhere"; }
  SECTION("a node has found itself") { other.actors = one.actors; }
  SECTION("another version") { other.protocol = 8; }
  CHECK(why_refused(one, other));
  CHECK(why_refused(other, one));
}

TEST_CASE("a node is silent when no byte has come for its patience, however long a message takes") {
  link_silence line{2s, 0ms};
  for (auto now = 0ms; now < 60s; now += 1'900ms) {
    line.heard(now);
    line.sent(now);
    CHECK(line.judge(now + 1'999ms) == link_silence::verdict::fine);
  }
  line.heard(60s);
  line.sent(62s);
  CHECK(line.judge(62s) == link_silence::verdict::fine);
  CHECK(line.judge(62s + 1ms) == link_silence::verdict::silent);
}

TEST_CASE("a line is stuck when it takes no byte of what waits, and not when nothing waits") {
  link_silence line{2s, 0ms};
  line.heard(10s);
  line.idle(10s);
  CHECK(line.judge(10s) == link_silence::verdict::fine);
  line.heard(12s);
  CHECK(line.judge(12s) == link_silence::verdict::fine);
  line.heard(13s);
  CHECK(line.judge(13s) == link_silence::verdict::stuck);
  line.sent(13s);
  CHECK(line.judge(13s) == link_silence::verdict::fine);
}

TEST_CASE("who has sent nothing owes a sign of life, four times within the other's patience") {
  link_silence line{2s, 0ms};
  CHECK_FALSE(line.owes_sign(499ms));
  CHECK(line.owes_sign(500ms));
  line.sent(500ms);
  CHECK_FALSE(line.owes_sign(999ms));
  CHECK(line.next_sign() == 1s);
}
