// Who belongs into an in-sync set, and when a change of its record is settled.
#include "actors/rules/replication/in_sync_set.hpp"
#include "ends_the_process.hpp"

#include <algorithm>
#include <random>

namespace waybill::test::sets {
namespace {

using names = std::vector<replica_name>;
using step = recorded_set::next_step;

const replica_name leader{1, copy_id{11}}, near{2, copy_id{22}}, far{3, copy_id{33}},
    near_anew{2, copy_id{99}};

/// A replica that has all up to this index.
replica_state has(const replica_name& who, std::uint64_t stored) {
  return {.name = who, .stored = log_index{stored}};
}

/// Epoch start 8, committed 10.
set_question question(names recorded, std::size_t min_in_sync, std::vector<replica_state> others) {
  return {.self = leader,
          .recorded = std::move(recorded),
          .others = std::move(others),
          .min_in_sync = min_in_sync,
          .start = log_index{8},
          .committed = log_index{10}};
}

// ---- Who belongs into it -----------------------------------------------------------------------

TEST_CASE("a set whose members follow stands as it is", "[in-sync]") {
  CHECK_FALSE(next_in_sync(question({leader, near}, 2, {has(near, 3)})));
  CHECK_FALSE(next_in_sync(question({leader, near}, 1, {}))); // of whom nothing is known yet
}

TEST_CASE("a replica is added when it has the epoch start and all that is committed", "[in-sync]") {
  CHECK_FALSE(next_in_sync(question({leader}, 2, {has(near, 9)})));
  CHECK(next_in_sync(question({leader}, 2, {has(near, 10)})) == names{leader, near});
  auto early = question({leader}, 2, {has(near, 7)});
  early.committed = log_index{4};
  CHECK_FALSE(next_in_sync(early));
  early.others = {has(near, 8)};
  CHECK(next_in_sync(early) == names{leader, near});
}

/// What speaks against a replica, one thing at a time.
void spoil(replica_state& who, int how) {
  who.is_gone = how == 0;
  who.is_late = how == 1;
  who.is_leaving = how == 2;
  who.is_wanted = how != 3;
}

TEST_CASE("who is gone, late, leaving or not wanted is not added, and is removed", "[in-sync]") {
  auto other = has(far, 12);
  spoil(other, GENERATE(0, 1, 2, 3));
  CHECK_FALSE(next_in_sync(question({leader, near}, 1, {has(near, 12), other})));
  CHECK(next_in_sync(question({leader, far, near}, 2, {has(near, 12), other})) ==
        names{leader, near});
}

TEST_CASE("the set never becomes smaller than the least", "[in-sync]") {
  auto gone = has(near, 12);
  gone.is_gone = true;
  CHECK_FALSE(next_in_sync(question({leader, near}, 2, {gone})));
  SECTION("so the missing one is removed when another has caught up") {
    CHECK_FALSE(next_in_sync(question({leader, near}, 2, {gone, has(far, 9)})));
    CHECK(next_in_sync(question({leader, near}, 2, {gone, has(far, 10)})) == names{leader, far});
  }
  SECTION("also where it was too small already") {
    CHECK_FALSE(next_in_sync(question({leader, near}, 3, {gone})));
    CHECK(next_in_sync(question({leader, near}, 3, {gone, has(far, 10)})) == names{leader, far});
  }
  SECTION("and who is gone goes before who is late") {
    auto late = has(far, 12);
    late.is_late = true;
    CHECK(next_in_sync(question({leader, far, near}, 2, {late, gone})) == names{leader, far});
    late.is_late = false;
    late.is_leaving = true;
    CHECK(next_in_sync(question({leader, far, near}, 1, {late, gone})) == names{leader});
  }
}

TEST_CASE("a leader that hears of nobody leaves the set as it is, so that the others can claim",
          "[in-sync]") {
  auto one = has(near, 12), other = has(far, 12);
  one.is_late = other.is_late = true;
  CHECK_FALSE(next_in_sync(question({leader, near, far}, 2, {one, other})));
  CHECK(next_in_sync(question({leader, near, far}, 1, {one, other})) == names{leader});
  other.is_late = false;
  other.is_slow = true; // its time is not over yet
  CHECK_FALSE(next_in_sync(question({leader, near, far}, 2, {one, other})));
  other.is_slow = false;
  CHECK(next_in_sync(question({leader, near, far}, 2, {one, other})) == names{leader, far});
}

TEST_CASE("a new copy takes the place of its node's old one in one write", "[in-sync]") {
  CHECK(next_in_sync(question({leader, near}, 2, {has(near_anew, 10)})) ==
        names{leader, near_anew});
  SECTION("before others go") {
    auto gone = has(far, 12);
    gone.is_gone = true;
    CHECK(next_in_sync(question({leader, far, near}, 3, {gone, has(near_anew, 10)})) ==
          names{leader, far, near_anew});
  }
  SECTION("and until it has caught up the old one goes where it may") {
    CHECK_FALSE(next_in_sync(question({leader, near}, 2, {has(near_anew, 9)})));
    CHECK(next_in_sync(question({leader, near}, 1, {has(near_anew, 9)})) == names{leader});
  }
  SECTION("but an old copy that is still told of does not come back for a member that follows") {
    CHECK_FALSE(
        next_in_sync(question({leader, near_anew}, 1, {has(near, 12), has(near_anew, 12)})));
  }
  SECTION("and another copy on the leader's own node is none") {
    CHECK_FALSE(next_in_sync(question({leader}, 2, {has({1, copy_id{99}}, 12)})));
  }
}

TEST_CASE("the commit index waits for whoever would be added and is near", "[in-sync]") {
  const auto q = question({leader, near}, 2, {});
  const log_index last{50};
  CHECK(is_nearly_in_sync(q, has(far, 45), last, 5));
  CHECK_FALSE(is_nearly_in_sync(q, has(far, 44), last, 5));
  CHECK_FALSE(is_nearly_in_sync(q, has(near, 45), last, 5)); // a member counts anyway
  CHECK_FALSE(is_nearly_in_sync(q, has(far, 0), last, 50));  // it has not answered yet
  auto other = has(far, 45);
  spoil(other, GENERATE(0, 1, 2, 3));
  CHECK_FALSE(is_nearly_in_sync(q, other, last, 5));
}

TEST_CASE("whatever is known of replicas, the next set keeps its leader, its least and what is "
          "committed",
          "[in-sync]") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937_64 random{seed};
  const auto draw = [&](std::uint64_t below) { return random() % below; };
  std::uint64_t changed = 0;
  for (int i = 0; i < 20'000; ++i) {
    auto q = question({leader}, 1 + draw(4), {});
    for (std::uint64_t node = 2; node <= 5; ++node) {
      const replica_name old{node, copy_id{1}}, anew{node, copy_id{2}};
      if (draw(2) == 0)
        q.recorded.insert(q.recorded.begin() + static_cast<long>(draw(q.recorded.size() + 1)), old);
      for (const auto& each : {old, anew}) {
        if (draw(3) == 0)
          continue;
        q.others.push_back(has(each, 5 + draw(10)));
        spoil(q.others.back(), static_cast<int>(draw(8)));
      }
    }
    const auto next = next_in_sync(q);
    if (!next)
      continue;
    ++changed;
    std::set<std::uint64_t> nodes;
    for (const auto& each : *next) {
      REQUIRE(nodes.insert(each.node).second); // two copies on one disk are not two
      if (std::ranges::find(q.recorded, each) != q.recorded.end())
        continue;
      const auto known = std::ranges::find(q.others, each, &replica_state::name);
      REQUIRE(known != q.others.end());
      REQUIRE(known->stored >= q.committed);
      REQUIRE(known->stored >= q.start);
    }
    REQUIRE(nodes.contains(leader.node));
    REQUIRE(next->size() >= std::min(q.min_in_sync, q.recorded.size()));
    q.recorded = *next;
    REQUIRE_FALSE(next_in_sync(q)); // it is what should be: nothing flaps
  }
  CHECK(changed > 5'000);
}

TEST_CASE("a leader that cannot read its log gives way to a member that follows, and to no other",
          "[in-sync]") {
  CHECK(has_heir({leader, near}, leader, {near}));
  CHECK(has_heir({leader, far, near}, leader, {near_anew, far}));
  CHECK_FALSE(has_heir({leader, near}, leader, {})); // its copy may be given up as well
  CHECK_FALSE(has_heir({leader, near}, leader, {near_anew, far}));
  CHECK_FALSE(has_heir({leader}, leader, {near}));
}

// ---- The record --------------------------------------------------------------------------------

/// Epoch 5 at version 7, with a proposal to add `far`.
recorded_set proposing() {
  recorded_set set{epoch{5}, {7, epoch{5}, {leader, near}}};
  set.propose({leader, near, far});
  return set;
}

TEST_CASE("a lost answer settles nothing, nor does the same version read again", "[in-sync]") {
  auto set = proposing();
  CHECK(set.lost_answer() == step::repeat);
  CHECK(set.saw({7, epoch{5}, {leader, near}}) == step::repeat);
  CHECK(set.saw({6, epoch{4}, {near}}) == step::repeat); // older, and told late
  CHECK(set.is_proposing());
  CHECK(set.proposed() == names{leader, near, far});
  CHECK(set.known().in_sync == names{leader, near});
}

TEST_CASE("a proposal is settled by the record at a higher version, whoever wrote it",
          "[in-sync]") {
  auto set = proposing();
  const auto found = GENERATE(names{leader, near, far}, names{leader, near});
  CHECK(set.saw({8, epoch{5}, found}) == step::go_on);
  CHECK_FALSE(set.is_proposing());
  CHECK(set.known().version == 8);
  CHECK(set.known().in_sync == found);
  CHECK(set.lost_answer() == step::go_on);
  CHECK(set.saw({7, epoch{5}, {leader}}) == step::go_on); // an old one changes nothing
  CHECK(set.known().in_sync == found);
}

TEST_CASE("a leader that reads a higher epoch, or no record, steps down", "[in-sync]") {
  auto set = proposing();
  CHECK(set.saw({8, epoch{6}, {near}}) == step::step_down);
  CHECK(set.saw({}) == step::step_down);
}

TEST_CASE("one proposal is under way at a time", "[in-sync]") {
  CHECK(ends_the_process([] { proposing().propose({leader}); }));
  CHECK(ends_the_process([] { recorded_set{epoch{5}, {7, epoch{6}, {leader}}}; }));
}

} // namespace
} // namespace waybill::test::sets
