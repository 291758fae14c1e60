// Messages between two nodes, cut into frames and put together again: over cut, random and hostile
// bytes, and a line that takes what it likes.
#include "actors/rules/links/link_gathering.hpp"
#include "actors/rules/links/link_lanes.hpp"

#include <catch2/catch.hpp>

#include <random>

using namespace waybill;

namespace {

constexpr std::uint64_t mib = 1u << 20;

link_message message_of(std::string_view text) {
  link_message made;
  made.bytes.assign(text.begin(), text.end());
  return made;
}

std::string text_of(std::size_t size, char first) {
  std::string text(size, first);
  for (std::size_t i = 0; i < size; i += 997)
    text[i] = static_cast<char>(i / 997);
  return text;
}

/// All that waits, as it goes over the line.
std::string drain(link_lanes& from) {
  std::string line;
  link_batch batch;
  while (!from.is_empty()) {
    from.take(batch);
    while (!batch.is_done()) {
      const auto part = batch.rest().front();
      line += part;
      batch.written(part.size());
    }
  }
  return line;
}

std::vector<link_frame> frames_of(std::string_view line) {
  std::vector<link_frame> all;
  while (!line.empty()) {
    all.push_back(decode_frame(line));
    line.remove_prefix(link_head_bytes + all.back().piece);
  }
  return all;
}

struct receiver {
  explicit receiver(link_gathering::bounds b) : gathering{b} {}
  std::optional<std::string> read(std::string_view bytes) {
    pending += bytes;
    const auto done = gathering.read(pending, [this](std::string_view whole) {
      got.emplace_back(whole);
      return std::optional<std::string>{};
    });
    pending.erase(0, done.taken);
    return done.why;
  }
  link_gathering gathering;
  std::string pending;
  std::vector<std::string> got;
};

std::string frame(link_frame head, std::string_view piece = {}) {
  const auto bytes = encode(head);
  return std::string{bytes.data(), bytes.size()} + std::string{piece};
}

} // namespace

TEST_CASE("messages arrive whole and in their lane's order, however the line cuts their bytes") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  link_lanes lanes;
  lanes.begin(4 * mib);
  std::map<char, std::vector<std::string>> sent;
  for (int i = 0; i < 300; ++i) {
    const char lane = static_cast<char>('a' + random() % 5);
    const auto size = random() % 8 == 0 ? random() % (2 * mib) : 1 + random() % 3'000;
    auto text = lane + text_of(size, '.');
    // Some of it lies elsewhere, as large bodies do.
    link_message what;
    const auto kept = std::make_shared<const std::string>(text);
    for (std::size_t at = 0; at < text.size();) {
      const auto run = std::min<std::size_t>(text.size() - at, 1 + random() % 300'000);
      const auto part = std::string_view{*kept}.substr(at, run);
      if (random() % 2)
        what.refer(part);
      else
        what.bytes.insert(what.bytes.end(), part.begin(), part.end());
      at += run;
    }
    what.keep(kept);
    REQUIRE(what.size() == text.size());
    lanes.push(static_cast<link_lane>(lane), std::move(what));
    sent[lane].push_back(std::move(text));
  }
  receiver other{{4 * mib, 4 * mib}};
  link_batch batch;
  while (!lanes.is_empty()) {
    lanes.take(batch);
    while (!batch.is_done()) {
      const auto part = batch.rest().front();
      const auto taken = 1 + random() % part.size();
      REQUIRE_FALSE(other.read(part.substr(0, taken)));
      batch.written(taken);
    }
  }
  CHECK(lanes.bytes() == 0);
  CHECK(other.gathering.gathered() == 0);
  std::map<char, std::vector<std::string>> came;
  for (auto& each : other.got)
    came[each.front()].push_back(std::move(each));
  CHECK(came == sent);
}

TEST_CASE("many small messages count for the memory that they take") {
  link_lanes lanes;
  lanes.begin(mib);
  for (link_lane each = 1; each <= 1'000; ++each)
    lanes.push(each, message_of("x"));
  CHECK(lanes.bytes() >= 1'000 * sizeof(link_message));
  drain(lanes);
  CHECK(lanes.bytes() == 0);
}

TEST_CASE("a small message waits for one piece of each large one, and a sign of life for none") {
  link_lanes lanes;
  lanes.begin(64 * mib);
  lanes.push(1, message_of(text_of(10 * mib, '1')));
  lanes.push(2, message_of(text_of(10 * mib, '2')));
  lanes.push(3, message_of("small"));
  lanes.push(urgent_lane, {});
  const auto all = frames_of(drain(lanes));
  REQUIRE(all.size() > 4);
  CHECK(all[0] == link_frame{});
  CHECK(all[1].lane == 1);
  CHECK(all[2].lane == 2);
  CHECK(all[3] == link_frame{3, 5, 5});
  for (const auto& each : all)
    CHECK(each.piece + link_head_bytes <= 64 * 1'024);
}

TEST_CASE("no more is begun than the other node gathers, but for one message") {
  link_lanes lanes;
  lanes.begin(3 * mib);
  for (link_lane each = 1; each <= 6; ++each)
    lanes.push(each, message_of(text_of(2 * mib - 5, static_cast<char>(each))));
  lanes.push(7, message_of(text_of(5 * mib, '7')));
  receiver other{{5 * mib, 5 * mib}}; // else the last one could not arrive
  std::uint64_t most = 0;
  auto line = drain(lanes);
  for (std::string_view rest{line}; !rest.empty();) {
    const auto size = link_head_bytes + decode_frame(rest).piece;
    REQUIRE_FALSE(other.read(rest.substr(0, size)));
    if (decode_frame(rest).lane != 7)
      most = std::max(most, other.gathering.gathered());
    rest.remove_prefix(size);
  }
  CHECK(other.got.size() == 7);
  CHECK(most <= 3 * mib);
}

TEST_CASE("a length that is not allowed is refused by its head, before anything is gathered") {
  receiver other{{mib, 2 * mib}};
  const auto piece = text_of(piece_bytes_max, 'x');
  SECTION("a message that is too large") {
    const auto why = other.read(frame({1, 0x7fffffff, piece_bytes_max}));
    REQUIRE(why);
    CHECK(why->find("links.message-bytes-max") != std::string::npos);
  }
  SECTION("too much that is begun and not ended") {
    REQUIRE_FALSE(other.read(frame({1, mib, piece_bytes_max}, piece)));
    REQUIRE_FALSE(other.read(frame({2, mib, piece_bytes_max}, piece)));
    const auto why = other.read(frame({3, mib, piece_bytes_max}));
    REQUIRE(why);
    CHECK(why->find("links.gathered-bytes-max") != std::string::npos);
  }
  SECTION("a piece that is smaller than it could be: millions of messages could be begun") {
    CHECK(other.read(frame({1, mib, 1})));
  }
  SECTION("a piece that is larger than a frame") { CHECK(other.read(frame({1, mib, 70'000}))); }
  SECTION("a piece of another length than its message's") {
    REQUIRE_FALSE(other.read(frame({1, mib, piece_bytes_max}, piece)));
    CHECK(other.read(frame({1, mib - 1, piece_bytes_max})));
  }
  SECTION("a sign of life in an actor's lane") { CHECK(other.read(frame({1, 0, 0}))); }
  CHECK(other.got.empty());
  CHECK(other.gathering.gathered() <= 2 * mib);
}

TEST_CASE("random and damaged bytes are messages or refused, and what is gathered stays bounded") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  link_lanes lanes;
  lanes.begin(mib);
  for (link_lane each = 1; each < 9; ++each)
    lanes.push(each, message_of(text_of(each * 40'000, 'm')));
  const auto whole = drain(lanes);
  for (int round = 0; round < 300; ++round) {
    auto line = whole;
    if (round % 3 == 0)
      for (auto& each : line)
        each = static_cast<char>(random());
    else
      for (int i = 0; i < 4; ++i)
        line[random() % line.size()] = static_cast<char>(random());
    receiver other{{mib, mib}};
    std::optional<std::string> why;
    for (std::size_t at = 0; at < line.size() && !why; at += 50'000) {
      why = other.read(std::string_view{line}.substr(at, 50'000));
      REQUIRE(other.gathering.gathered() <= mib);
      REQUIRE((why || other.pending.size() < 64 * 1'024));
    }
  }
}

TEST_CASE("who takes messages may end the reading") {
  link_lanes lanes;
  lanes.push(1, message_of("one"));
  lanes.push(2, message_of("two"));
  const auto line = drain(lanes);
  link_gathering gathering{{100, 100}};
  int taken = 0;
  const auto done = gathering.read(line, [&](std::string_view) {
    ++taken;
    return std::optional<std::string>{"enough"};
  });
  CHECK(taken == 1);
  CHECK(done.why == "enough");
}
