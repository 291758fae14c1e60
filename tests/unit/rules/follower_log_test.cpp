// What a follower takes of its leaders' messages, what it answers, and what it applies.
#include "actors/rules/replication/follower_log.hpp"

#include <catch2/catch.hpp>

#include <string>

namespace waybill::test {
namespace {

entry behind(const log_position& last, std::uint64_t written, std::string body = {}) {
  entry e;
  e.index = log_index{last.index.value + 1};
  e.written = epoch{written};
  e.previous = last.hash;
  e.body = shared_bytes{std::move(body)};
  e.hash = chain_hash(e);
  return e;
}

std::vector<entry> grown(const log_position& last, std::uint64_t written, std::size_t count) {
  std::vector<entry> result;
  for (std::size_t i = 0; i < count; ++i)
    result.push_back(behind(i == 0 ? last : position_of(result.back()), written));
  return result;
}

/// A follower's shell: a disk on which everything is at once, and what was applied.
struct replica {
  std::vector<entry> disk; ///< index 1 first
  follower_log log{};
  std::vector<log_position> applied{};

  [[nodiscard]] entry_reader reader() const {
    return [this](log_index index) -> result<std::optional<entry>> {
      if (index.value == 0 || index.value > disk.size())
        return std::optional<entry>{};
      return std::optional{disk[index.value - 1]};
    };
  }
  void follow(std::uint64_t leading) {
    log.begin(epoch{leading}, disk.empty() ? log_position{} : position_of(disk.back()),
              applied.empty() ? log_position{} : applied.back());
  }
  follower_log::verdict receive(std::uint64_t leading, const log_position& previous,
                                const std::vector<entry>& entries, std::uint64_t committed = 0) {
    const auto how = log.judge({epoch{leading}, previous, log_index{committed}, entries}, reader());
    if (!how.accepted)
      return how;
    const auto fresh = log.take(*how.accepted, entries, log_index{committed});
    if (how.accepted->drop_after)
      disk.resize(how.accepted->drop_after->value);
    disk.insert(disk.end(), fresh.begin(), fresh.end());
    return how;
  }
  void apply() {
    while (log.has_more_to_apply()) {
      if (const auto next = log.next_to_apply()) {
        applied.push_back(position_of(*next));
        continue;
      }
      const auto found = log.to_apply_of(std::span{disk}.subspan(applied.size()));
      REQUIRE_FALSE(found.empty());
      for (const auto& e : found)
        applied.push_back(position_of(e));
    }
  }
};

TEST_CASE("a message is answered with its last entry, and only what is new is written",
          "[follower_log]") {
  const auto leaders = grown({}, 1, 5);
  replica r;
  r.follow(1);
  CHECK(r.receive(1, {}, {leaders[0], leaders[1]}).at == position_of(leaders[1]));
  const auto how = r.receive(1, position_of(leaders[0]), {leaders[1], leaders[2]});
  CHECK(how.answer == replica_answer::kind::stored);
  CHECK(how.at == position_of(leaders[2]));
  CHECK(r.disk.size() == 3);
  CHECK(r.log.end() == position_of(leaders[2]));
  CHECK(r.receive(1, {}, {leaders[0]}).at == position_of(leaders[0])); // it came late
  CHECK(r.log.end() == position_of(leaders[2]));
}

TEST_CASE("nothing is taken of a message from an earlier epoch, of another log, or damaged",
          "[follower_log]") {
  const auto own = grown({}, 2, 3);
  replica r{own};
  r.follow(4);
  const auto end = position_of(own.back());
  const auto refused = r.receive(3, end, {behind(end, 3)});
  CHECK_FALSE(refused.accepted);
  CHECK(refused.answer == replica_answer::kind::refused);

  const auto other = position_of(behind(position_of(own[1]), 3));
  auto damaged = behind(end, 4);
  damaged.previous = {};
  for (const auto& how : {r.receive(4, other, {behind(other, 4)}), r.receive(4, end, {damaged})}) {
    CHECK_FALSE(how.accepted);
    CHECK(how.answer == replica_answer::kind::earlier);
    CHECK(how.at == end);
  }
  CHECK(r.log.end() == end);
}

TEST_CASE("what cannot be read is not taken for another entry, and replaced", "[follower_log]") {
  const auto own = grown({}, 1, 4);
  follower_log log;
  log.begin(epoch{1}, position_of(own.back()), {});
  const auto read = [&](log_index index) -> result<std::optional<entry>> {
    if (index == log_index{2})
      return failure{ec::damaged, "entry 2 is not what was written"};
    return std::optional{own[index.value - 1]};
  };
  const auto all = log.judge({epoch{1}, {}, {}, own}, read);
  CHECK_FALSE(all.accepted);
  REQUIRE(all.unreadable);
  CHECK(all.unreadable->code == ec::damaged);
  CHECK(log.judge({epoch{1}, position_of(own[1]), {}, {}}, read).unreadable);
  CHECK_FALSE(log.judge({epoch{1}, position_of(own[2]), {}, {}}, read).unreadable);
}

TEST_CASE("what a former leader wrote goes where the new one's log differs", "[follower_log]") {
  const auto old = grown({}, 1, 5);
  replica r;
  r.follow(1);
  REQUIRE(r.receive(1, {}, old, 2).accepted);
  r.follow(2);
  const auto replacing = grown(position_of(old[2]), 2, 2);
  const auto how = r.receive(2, position_of(old[1]), {old[2], replacing[0]});
  REQUIRE(how.accepted);
  CHECK(how.accepted->drop_after == log_index{3});
  CHECK(r.log.end() == position_of(replacing[0]));
  CHECK(r.log.position_at(log_index{4}, r.reader()) == position_of(replacing[0]));
  CHECK_FALSE(r.log.position_at(log_index{5}, r.reader()));
  CHECK(r.receive(2, position_of(replacing[0]), {replacing[1]}, 5).accepted);
  r.apply();
  CHECK(r.applied == std::vector{position_of(old[0]), position_of(old[1]), position_of(old[2]),
                                 position_of(replacing[0]), position_of(replacing[1])});
}

TEST_CASE("what an earlier leader sent in vain is forgotten when another is followed",
          "[follower_log]") {
  const auto old = grown({}, 1, 3);
  replica r;
  r.follow(1);
  REQUIRE(r.receive(1, {}, old).accepted);
  r.disk.pop_back(); // its write was refused: the next epoch was promised before
  r.follow(2);
  CHECK(r.log.end() == position_of(old[1]));
  const auto next = behind(position_of(old[1]), 2);
  CHECK(r.receive(2, position_of(old[1]), {next}, 3).accepted);
  r.apply();
  CHECK(r.applied.back() == position_of(next));
}

TEST_CASE("a leader's commit index counts as far as the logs are known to match",
          "[follower_log]") {
  const auto own = grown({}, 1, 4);
  replica r{own};
  r.follow(2);
  CHECK(r.receive(2, position_of(own[0]), {}, 4).accepted);
  r.apply();
  CHECK(r.applied.size() == 1); // what lies behind may be another's in the leader's log
  CHECK(r.receive(2, position_of(own[3]), {}, 2).accepted);
  r.apply();
  CHECK(r.applied.size() == 2);
  r.follow(3); // what matched the last leader's log need not match this one's
  CHECK(r.receive(3, position_of(own[2]), {}, 4).accepted);
  r.apply();
  CHECK(r.applied.size() == 3);
}

TEST_CASE("what is read is applied up to where entries are in memory", "[follower_log]") {
  const auto own = grown({}, 1, 4);
  replica r{own};
  r.follow(2);
  const auto replacing = behind(position_of(own[1]), 2);
  const std::span<const entry> stale{own}; // read before the write that replaces the end
  REQUIRE(r.receive(2, position_of(own[1]), {replacing}, 3).accepted);
  CHECK_FALSE(r.log.next_to_apply());
  const auto found = r.log.to_apply_of(stale);
  REQUIRE(found.size() == 2);
  CHECK(found.back().index == log_index{2});
  const auto next = r.log.next_to_apply();
  REQUIRE(next);
  CHECK(position_of(*next) == position_of(replacing));
  CHECK_FALSE(r.log.has_more_to_apply());
}

TEST_CASE("nothing is applied behind a hole, nor what is not committed", "[follower_log]") {
  const auto own = grown({}, 1, 5);
  replica r{own};
  r.follow(2);
  REQUIRE(r.receive(2, position_of(own[3]), {}, 4).accepted);
  CHECK(r.log.to_apply_of(std::span{own}.subspan(1)).empty());
  const std::vector with_hole{own[0], own[1], own[3]};
  CHECK(r.log.to_apply_of(with_hole).size() == 2);
  CHECK(r.log.to_apply_of(own).size() == 2);
  CHECK_FALSE(r.log.has_more_to_apply());
}

TEST_CASE("a log has a checkpoint's entry if it is the same, or applied long since",
          "[follower_log]") {
  const auto own = grown({}, 1, 4);
  replica r{own};
  r.follow(1);
  CHECK(r.log.has(position_of(own[2]), r.reader()));
  CHECK_FALSE(r.log.has(position_of(behind(position_of(own[1]), 2)), r.reader()));
  CHECK_FALSE(r.log.has(position_of(behind(position_of(own[3]), 1)), r.reader()));
  r.log.commit(log_index{3});
  r.apply();
  CHECK(r.applied.size() == 3);
  CHECK(r.log.has(position_of(own[0]), r.reader()));
}

} // namespace
} // namespace waybill::test
