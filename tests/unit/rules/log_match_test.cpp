// Where a replica's log and its leader's match, and what follows if they do not.
#include "actors/rules/replication/log_match.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

/// The same index has the same hash in every log, unless another one is said.
log_position at(std::uint64_t index, std::uint64_t written = 1, std::uint64_t hash = 0) {
  const auto said = hash == 0 ? index : hash;
  return {log_index{index}, epoch{written}, hash128{said, said}};
}

/// A leader's log of ten entries: 3 to 5 were dropped, 8 cannot be read.
leaders_log ten_entries(epoch forced = {}) {
  return {.last = at(10),
          .forced = forced,
          .position_at = [](log_index index) -> std::optional<log_position> {
            if (index == log_index{})
              return log_position{};
            const bool is_there = index.value <= 10 && (index.value < 3 || index.value > 5);
            return is_there && index.value != 8 ? std::optional{at(index.value)} : std::nullopt;
          },
          .dropped = []() -> result<dropped_books> {
            return dropped_books{{{{log_index{3}, log_index{5}}, at(2).hash, at(5).hash, {}}}, 0};
          }};
}

const log_position other_end = at(9, 1, 99); ///< an entry that the leader has not got

TEST_CASE("two logs match at the follower's end, else at what it knows as committed",
          "[log_match]") {
  CHECK(match_logs({at(9), at(7)}, ten_entries()) == log_match{at(9)});
  CHECK(match_logs({other_end, at(7)}, ten_entries()) == log_match{at(7)});
  CHECK(match_logs({at(12), at(7)}, ten_entries()) == log_match{at(7)});
  CHECK(match_logs({}, ten_entries()) == log_match{log_position{}}); // a new copy
  CHECK(match_logs({other_end, {}}, ten_entries()) == log_match{log_position{}});
}

TEST_CASE("a log goes on behind the last entry that was dropped, but not from one before",
          "[log_match]") {
  CHECK(match_logs({at(5), at(2)}, ten_entries()) == log_match{at(5)});
  CHECK(match_logs({other_end, at(5)}, ten_entries()) == log_match{at(5)});
  CHECK(match_logs({at(4), at(4)}, ten_entries()) == log_match{log_mismatch::was_dropped});
  CHECK(match_logs({at(5, 1, 55), at(3)}, ten_entries()) == log_match{log_mismatch::was_dropped});
}

TEST_CASE("a leader that lacks what a member knows as committed has lost it", "[log_match]") {
  const auto known = GENERATE(at(11), at(7, 1, 77));
  CHECK(match_logs({known, known, true}, ten_entries()) == log_match{log_mismatch::leader_lacks});
  CHECK(match_logs({known, known, false}, ten_entries()) == log_match{log_mismatch::is_unknown});
}

TEST_CASE("that an entry cannot be read does not say that another is there", "[log_match]") {
  CHECK(match_logs({at(8), at(8), true}, ten_entries()) == log_match{log_mismatch::is_unknown});
}

TEST_CASE("what was committed before a leader by force may have been given up", "[log_match]") {
  const auto known = at(11, 3);
  CHECK(match_logs({known, known, true}, ten_entries(epoch{4})) ==
        log_match{log_mismatch::was_given_up});
  CHECK(match_logs({known, known, true}, ten_entries(epoch{3})) ==
        log_match{log_mismatch::leader_lacks});
}

TEST_CASE("entries that are dropped while it is looked are not taken for missing", "[log_match]") {
  auto ours = ten_entries();
  bool has_dropped = false;
  ours.dropped = [&, before = ours.dropped] {
    has_dropped = true;
    return before();
  };
  ours.position_at = [&, before = ours.position_at](log_index index) {
    CHECK_FALSE(has_dropped); // it would be an older answer than the one that is compared with it
    return before(index);
  };
  CHECK(match_logs({at(4), at(4)}, ours) == log_match{log_mismatch::was_dropped});
}

entry entry_at(std::uint64_t index) {
  entry e;
  e.index = log_index{index};
  e.previous = at(index - 1).hash;
  e.hash = at(index).hash;
  return e;
}

TEST_CASE("of what was read goes out what follows without a gap", "[log_match]") {
  const std::vector read{entry_at(6), entry_at(7), entry_at(9), entry_at(10)};
  CHECK(entries_behind(at(5), read).size() == 2);
  CHECK(entries_behind(at(5), std::span{read}.first(2)).size() == 2);
  CHECK(entries_behind(at(8), std::span{read}.subspan(2)).size() == 2);
  CHECK(entries_behind(at(4), read).empty()); // entry 5 was dropped
  CHECK(entries_behind(at(5, 1, 55), read).empty());
  CHECK(entries_behind(at(10), {}).empty());
}

} // namespace
} // namespace waybill::test
